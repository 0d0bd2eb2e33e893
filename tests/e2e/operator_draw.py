"""Draws the steps of tests/e2e/operator from a seed. Each uses only some kinds of mounts and steps, so that they meet often."""

import random

from operator_projects import BACKED_UP, FOLDERS, HOST_PATHS, NAMED, NEIGHBOUR, SHARED, UNBOUND, Mount, draw_service, place_of

EDITS = ("service", "drop", "uploads", "checkout")  # they change files of the project, and do not count as steps


class Drawing:
    """Each method of THEMES returns a few lines."""

    THEMES = {"change": 6, "migration": 3, "folder": 3, "level": 3, "archive": 4, "backup": 3, "objects": 3, "box": 3, "twin": 2,
              "neighbour": 4, "schedule": 3}
    OPTIONAL = ["migration", "level", "archive", "objects", "box", "twin", "neighbour", "schedule"]

    def __init__(self, seed):
        self.random = random.Random(seed)
        groups = self.random.sample([NAMED, NAMED, BACKED_UP, FOLDERS, HOST_PATHS, UNBOUND], self.random.choice([1, 2, 2]))
        self.sources = sorted({source for group in groups for source in self.random.sample(group, 3)})
        self.themes = ["change", *self.random.sample(self.OPTIONAL, 3),
                       *["backup"] * (BACKED_UP in groups), *["folder"] * (FOLDERS in groups)]
        if "neighbour" in self.themes and not set(self.sources) & set(SHARED):
            self.sources.append(self.pick(*SHARED))
        self.services, self.volumes, self.versions = {}, [], 0

    def pick(self, *choices):
        return self.random.choice(choices)

    def put(self, service):
        self.versions += 1
        self.services[service.name] = service = service.but(version=str(self.versions))
        for mount in service.mounts:
            store, _ = place_of(service, mount, None)
            self.volumes += [store[1]] if store[0] == "volume" else ["shop.data"] if mount.source == "./data" else []
        return f"service {service}"

    def drop(self, name):
        del self.services[name]
        return f"drop {name}"

    def service(self):
        return self.services[self.pick(*sorted(set(self.services) - {"m"}))]

    def volume(self):
        return self.pick(*self.volumes[-3:] or ["shop_plain"])

    def holder(self):
        """A box, named by a volume on it where there is one."""
        return self.volume() if self.volumes else self.pick(1, 2, 3)

    def new(self, name):
        return self.put(draw_service(self.random, name, self.sources))

    def change(self):
        old, free = self.service(), sorted(set("abcd") - set(self.services))
        what = self.pick("version", "version", "redraw", "add", "drop", "rename", "broken", "rollback", "rm")
        if what == "rollback":
            return [f"rollback {self.pick(1, 1, 2)}"]
        if what == "rm":
            return ["rm", *self.pick([], [f"remove {self.volume()}"]), "deploy"]
        if what == "broken":
            return [self.put(old.but(broken="yes")), "deploy", f"remove {self.volume()}", self.put(old), "deploy"]
        if what == "add" and len(free) > 1:
            return [self.new(free[0]), "deploy"]
        if what == "drop" and len(free) < 3:
            return [self.drop(old.name), "deploy", f"remove {self.volume()}"]
        if what == "rename":
            return [self.drop(old.name), self.put(old.but(name=self.pick(*free))), "deploy"]
        return [self.new(old.name) if what == "redraw" else self.put(old), self.pick("deploy", "deploy", "deploy no")]

    def migration(self):
        old, volume, migration = self.service(), self.volume(), draw_service(self.random, "m", self.sources, "once")
        new = self.pick(old, draw_service(self.random, old.name, self.sources), old.but(mounts=(Mount("own", "a"),)))
        failing = [self.put(migration.but(broken="yes")), self.put(new.but(after="m")), "deploy", f"remove {volume}"]
        return failing + self.pick([self.put(migration), "deploy"], [self.put(migration), "rollback 1"])

    def folder(self):
        service = self.service().but(mode="one", mounts=(Mount("./data", "a"),))
        mounting = [] if any(Mount("./data", "a") in each.mounts for each in self.services.values()) else [self.put(service)]
        return [*mounting, "uploads", "deploy", self.pick("uploads", "checkout", "checkout"), self.pick("deploy", "deploy no")]

    def level(self):
        name = self.service().name
        return self.pick(lambda: [f"restart {name}"], lambda: [f"scale {name} {self.pick(0, 2)}", f"scale {name} auto"],
                         lambda: [f"stop {name}", *self.change(), f"start {name}"])()

    def archive(self):
        volume = self.volume()
        return [f"write {self.pick('accents', 'bytes', 'many')}",
                *self.pick([f"move {volume} {self.pick(1, 2)}"], [f"copy {volume}"],
                           *[[f"export {volume}", f"import {volume} {how}"] for how in ("whole", "cut")])]

    def backup(self):
        volume = self.volume()
        return [f"write {self.pick('accents', 'bytes', 'many')}", f"backup {volume}",
                *self.pick([f"restore {volume}"], [f"off {volume} killed", "retire 1", "on"], ["cluster", "deploy"])]

    def objects(self):
        slot = self.pick(1, 2, 3)
        return [f"put {self.pick(1, 1, 2)}", *self.pick(["delete"], [f"retire {slot} {self.pick('yes', 'no')}", "undrain", "on"],
                                                        [f"off {slot} killed", "days", self.pick("on", "retire 1"), "on"])]

    def box(self):
        box = self.pick(self.holder(), self.pick(1, 2, 3))
        meanwhile = self.pick(list, self.change, self.level)()
        return self.pick([f"off {box} {self.pick('silent', 'killed', 'shutdown', 'leave')}", *meanwhile, "on"],
                         [f"drain {box}", *meanwhile, "undrain"],
                         [*meanwhile, f"retire {box}", f"remove {self.volume()}", "undrain", "on"])

    def neighbour(self):
        """A second stack mounts what the first one has or may get."""
        self.versions += 1
        service = draw_service(self.random, NEIGHBOUR, [source for source in self.sources if source in SHARED])
        words = str(service.but(version=str(self.versions))).partition(" ")[2]
        then = self.pick(list, lambda: ["rm", f"remove {self.volume()}", "deploy"], lambda: [*self.change(), "rm blog"])
        return [f"neighbour {words}", *then()]

    def schedule(self):
        free = sorted(set("abcd") - set(self.services))
        name = self.pick(self.service().name, *free[:len(free) > 1])  # one name stays free for a rename
        return [self.put(draw_service(self.random, name, self.sources, "cron")), "deploy", f"tick {name}",
                *self.pick(self.change, self.level)(), f"tick {name}"]

    def twin(self):
        return [f"image {self.holder()}", "write many", "clone", "deploy"]


def draw_steps(seed, count):
    """Lines with `count` steps, and the edits between them."""
    drawing = Drawing(seed)
    lines = [drawing.new(name) for name in "ab"[:drawing.pick(1, 2)]] + ["deploy"]
    while count_steps(lines) < count:
        theme, = drawing.random.choices(drawing.themes, [drawing.THEMES[theme] for theme in drawing.themes])
        lines += getattr(drawing, theme)()
    while count_steps(lines) > count:
        lines.pop()
    return lines


def count_steps(lines):
    return sum(line.split()[0] not in EDITS for line in lines)
