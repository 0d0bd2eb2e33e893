"""Compose projects from a seed: files, the caller's variables, flags and a working directory.

Texts are put together from fragments that each have a meaning to one of the readers (YAML, env files, interpolation,
word splitting), without regard to whether the result is valid. The generator leaves out only the forms that
docs/COMPOSE.md lists as differences from Compose; test_compose_values.py has a case for each of those.
"""

import json
import os
import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any, TypeVar

T = TypeVar("T")
Tree = dict[str, Any]

NAMES = ["A", "B", "C", "TAG", "db_host", "_X1"]
INCLUDED_NAMES = ["D", "E"]  # the only ones that the .env of an included project adds
OPERATORS = [":-", "-", ":+", "+"] * 6 + [":?", "?"]
WORDS = ["a", "v42", "s3cret", "x y", "é", "日本", "0", "1.10", "true", "null", "pg://u:p@h/db", "a=b", "a,b", "*", "~", "%"]
MARKS = ["#", " #", "# ", "\t#", " ", "  ", "\t", "=", ":", ": ", "-", "?", "+", "{", "}", "{}", '{"a":1}', "{{x}}", "[", "!",
         "$$", "$$$$", "$ ", "$1", "$-", "\u00a0", "'a'", '"b"', "&", ";", "|", " > ", " 2>", "`a b`", "$$(a b)"]
ESCAPES = ["\\n", "\\t", "\\r", "\\\\", '\\"', "\\'", "\\$", "\\d+", "C:\\Users\\me", "\\a", "\\c", "\\0101", "\\0351", "\\012",
           "\\x41", "\\u00e9", "\\ "]
BROKEN = ["${", "${}", "${1}", "${A", "${A:}", "${A B}", "${A/x/y}", "${A:=x}", "'", '"', "\\", "$", "\n", "(", "`"]


@dataclass
class Project:
    files: dict[str, str]
    variables: dict[str, str] = field(default_factory=dict)
    flags: list[str] = field(default_factory=list)
    cwd: str = "."

    def write(self, directory: str) -> str:
        """Returns the working directory."""
        for name, text in self.files.items():
            path = os.path.join(directory, name)
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(path, "wb") as file:
                file.write(text.encode(errors="surrogateescape"))
        cwd = os.path.normpath(os.path.join(directory, self.cwd))
        os.makedirs(cwd, exist_ok=True)
        return cwd

    def __str__(self) -> str:
        head = f"in {self.cwd}, with {self.variables} and {self.flags}\n"
        return head + "".join(f"--- {name}\n{text}\n" for name, text in self.files.items())


@dataclass
class Tagged:
    tag: str
    value: Any


class Generator:
    """Draws only with random(), whose sequence no version of Python changes."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed).random
        self.project = Project({})
        self.broken = self.pick([0, 0, 0, 0.01, 0.04])  # share of fragments
        self.dense = self.pick([0.1, 0.25, 0.5])  # share of the keys that a service has
        self.profiles = self.chance(0.3)
        self.count = 0
        self.written: set[tuple[Any, ...]] = set()

    def chance(self, share: float) -> bool:
        return self.random() < share

    def pick(self, choices: Sequence[T]) -> T:
        return choices[int(self.random() * len(choices))]

    def some(self, choices: Sequence[T], most: int = 3) -> list[T]:
        return [self.pick(choices) for _ in range(self.pick(range(1, most + 1)))]

    def distinct(self, choices: Sequence[T], most: int = 3) -> list[T]:
        return list(dict.fromkeys(self.some(choices, most)))

    def number(self) -> int:
        self.count += 1
        return self.count

    def first(self, *entry: Any) -> bool:
        """Whether the project has no such entry yet. Compose loses an entry that sets a value back to an earlier one."""
        fresh = entry not in self.written
        self.written.add(entry)
        return fresh

    # ---------------------------------------------------------------------------------------------------- texts

    def reference(self, depth: int) -> str:
        name = self.pick(NAMES + INCLUDED_NAMES + ["UNSET"])
        form = self.random()
        if form < 0.25:
            return "$" + name
        if form < 0.5 or depth > 2:
            return "${" + name + "}"
        operator = self.pick(OPERATORS if self.broken else OPERATORS[:4])
        return "${" + name + operator + self.text(depth + 1) + "}"

    def fragment(self, depth: int) -> str:
        if self.chance(self.broken):
            return self.pick(BROKEN)
        kind = self.random()
        if kind < 0.35:
            return self.reference(depth)
        fragment = self.pick(WORDS if kind < 0.65 else MARKS if kind < 0.87 else ESCAPES)
        # An open brace in a default mostly makes the whole project invalid, which would leave few values to compare.
        return self.fragment(depth) if depth > 0 and fragment in ("{", "{}") and not self.broken else fragment

    def text(self, depth: int = 0) -> str:
        return "".join(self.fragment(depth) for _ in range(self.pick([0, 1, 1, 2, 2, 3, 4] if depth == 0 else [0, 1, 1, 2])))

    def indirect(self, value: str) -> str:
        """The same value, perhaps by way of a variable."""
        if self.chance(0.75) or "$" in value:
            return value
        if self.chance(0.5):
            return "${UNSET" + self.pick([":-", "-"]) + value + "}"
        name = f"V{self.number()}"
        self.project.variables[name] = value
        return "${" + name + "}"

    def store(self, path: str, text: str) -> None:
        if self.chance(0.15):
            text = text.replace("\n", "\r\n")
        self.project.files[os.path.normpath(path)] = ("\ufeff" if self.chance(0.1) else "") + text

    # ------------------------------------------------------------------------------------------------ env files

    def env_line(self, names: Sequence[str]) -> str:
        name = self.pick(names)
        if self.chance(0.15):
            return self.pick(["", "  ", "# a comment", "  #A=1", "# it's", name, name + " ", "export " + name])
        if self.chance(self.broken):
            return self.pick(["a b", "=====", "a b=1", "A$=1", "A # c", '"A"=1', "A='x';", 'A="x" y z'])
        value, quote = self.text(), self.pick(["", "", '"', '"', "'"])
        if quote and not self.chance(self.broken):
            value = value.replace("\\" + quote, quote).replace(quote, "\\" + quote)
        if quote and self.chance(0.1):
            value += "\n" + self.pick(WORDS + ["B=1", "# c"])
        if not quote and value.lstrip(" \t\u00a0")[:1] in ("'", '"') and not self.broken:
            value = "x" + value
        return (self.pick([""] * 6 + ["export ", "  ", "\t", "export\t "]) + name +
                self.pick(["="] * 6 + [" = ", "= ", ": ", ":"]) +
                quote + value + quote + self.pick([""] * 6 + [" ", " # note", "\t# note", "#x"]))

    def env_file(self, path: str, names: Sequence[str], more: str = "") -> None:
        lines = [self.env_line(names) for _ in range(self.pick(range(6)))]
        self.store(path, more + "".join(line + "\n" for line in lines) + self.pick(["", "", f"{names[0]}=last", "# end"]))

    def env_file_entry(self, directory: str) -> Any:
        name = self.pick(["a.env", "b.env", "env/c.env", "raw.env"])
        path = os.path.normpath(os.path.join(directory, name))
        if self.chance(0.05):
            return {"path": "absent.env", "required": self.chance(self.broken * 10)}
        if name == "raw.env":
            lines = [self.pick(["", " "]) + self.pick(NAMES) + self.pick(["", "=" + self.text()]) for _ in range(3)]
            if path not in self.project.files:
                self.store(path, "# raw\n" + "\n".join(lines))
            return {"path": name, "format": "raw"}
        if path not in self.project.files:
            self.env_file(path, NAMES + ["a.b", "a-b", "L[0]", "export_x", "größe"])
        return self.pick([name, name, "./" + name, {"path": name}, {"path": name, "required": False}, self.indirect(name)])

    # ------------------------------------------------------------------------------------------------- services

    def assignments(self, key: str, names: Sequence[str], value: Callable[[], str]) -> Any:
        def one(name: str) -> str | None:
            if self.chance(0.2) and self.first(key, name, "alone"):
                return None
            return value() if self.first(key, name) else f"n{self.number()}.{value()}"

        pairs = [(name, one(name)) for name in self.some(names, 4)]
        if self.chance(0.5):
            return {name: self.number() + self.pick([100, 0.5, -900]) if self.chance(0.1) else text for name, text in pairs}
        entries = [self.indirect(name) if text is None else f"{self.indirect(name)}={text}" for name, text in pairs]
        return [self.indirect(entry) if entry.isascii() and not set(entry) & set("{}\n") else entry for entry in entries]

    def texts(self, choices: Sequence[str], alone: bool = False) -> Any:
        entries = [self.indirect(text) for text in self.distinct(choices)]
        return entries[0] if alone and self.chance(0.4) else entries

    def command(self) -> Any:
        words = ["run"] + [self.text() for _ in range(self.pick(range(4)))]
        if self.chance(0.4):
            return self.pick([words, words, words, [], None, ""])
        quotes = [self.pick(["", "", "'", '"']) for _ in words]
        return self.pick([" ", " ", "  ", "\n"]).join(quote + word + quote for word, quote in zip(words, quotes))

    def hosts(self) -> Any:
        pairs = [(host, self.pick(["10.0.0.1", "10.0.0.2", "::1", "[fd00::2]"])) for host in self.distinct(["db", "x", "y.z"])]
        if self.chance(0.5):
            return [host + self.pick(":=") + self.indirect(address) for host, address in pairs]
        return {host: self.pick([address, [address, "10.0.0.9"]]) for host, address in pairs}

    def port(self) -> Any:
        """Of one service only, since a published port belongs to one service of a cluster."""
        number, protocol = self.pick([0, 1, 2]), self.pick(["", "", "tcp", "udp"])
        if self.chance(0.3):
            return {"target": 80 + number, "published": self.pick([9000 + number, str(9000 + number)]),
                    **({"protocol": protocol} if protocol else {})}
        return f"{self.indirect(str(9000 + number))}:{80 + number}" + ("/" + protocol if protocol else "")

    def volume(self) -> Any:
        source, target = self.pick(["data", "logs", "/srv/a"]), self.pick(["/x", "/y", "/z/deep"])
        if not self.first(source, target):
            source = f"/srv/{self.number()}"
        if self.chance(0.3):
            return {"type": "bind" if source[0] == "/" else "volume", "source": source, "target": self.indirect(target),
                    "read_only": self.chance(0.5)}
        return self.indirect(f"{source}:{target}" + self.pick(["", "", ":ro", ":rw"]))

    def secret(self) -> Any:
        source, target = self.pick(["key", "token"]), self.pick(["", "", "/run/secrets/key", "/etc/s"])
        if not self.first(source, target):
            target = f"/etc/s{self.number()}"
        return {"source": source, "target": target} if target else self.pick([source, {"source": source}])

    def dependencies(self) -> Any:
        if self.chance(0.4):
            return ["db"]
        terms = {"condition": self.pick(["service_started", "service_healthy", "service_completed_successfully"])}
        return {"db": {**terms, **{key: self.chance(0.5) for key in ("restart", "required") if self.chance(0.4)}}}

    def subset(self, makers: dict[str, Callable[[], Any]], share: float) -> Tree:
        return {key: make() for key, make in makers.items() if self.chance(share)}

    def healthcheck(self) -> Tree:
        test = self.pick(["check " + self.text(), ["CMD", "check", self.text()], ["CMD-SHELL", "check " + self.text()]])
        return {"test": test, **self.subset({"interval": lambda: self.indirect(self.pick(["5s", "1m30s", "1.5s"])),
                                             "retries": lambda: self.pick([2, "4", self.indirect("5")])}, 0.5)}

    def service(self, directory: str, tags: bool = False, **more: Callable[[], Any]) -> Tree:
        def files() -> Any:
            entries = [self.env_file_entry(directory) for _ in range(self.pick([1, 1, 2, 3]))]
            return entries[0] if isinstance(entries[0], str) and self.chance(0.4) else entries

        service = self.subset({"environment": lambda: self.assignments("environment", NAMES, self.text), "env_file": files}, 0.6)
        service |= self.subset({
            "image": lambda: "app:" + self.indirect(self.pick(["1", "2"])),
            "command": self.command,
            "entrypoint": self.command,
            "labels": lambda: self.assignments("labels", ["a", "b.c", "C"],
                                               self.pick([self.text, lambda: "$COMPOSE_PROJECT_NAME"])),
            "user": lambda: self.indirect(self.pick(["me", "1000:1000"])),
            "working_dir": lambda: self.indirect(self.pick(["/a", "/b c"])),
            "read_only": lambda: self.pick([True, False, self.indirect("true"), self.indirect("false")]),
            "dns": lambda: self.texts(["10.0.0.1", "10.0.0.2", "10.0.0.3"], alone=True),
            "dns_search": lambda: self.texts(["a.test", "b.test"], alone=True),
            "tmpfs": lambda: self.texts(["/run", "/tmp", "/var/cache"], alone=True),
            "cap_add": lambda: self.texts(["NET_ADMIN", "SYS_TIME", "CHOWN"]),
            "extra_hosts": self.hosts,
            "sysctls": lambda: {name: self.number() for name in self.distinct(["net.a", "net.b"])} if self.chance(0.5)
            else [f"{name}={self.number()}" for name in self.distinct(["net.a", "net.b"])],
            "ulimits": lambda: {name: self.pick([100, 200, {"soft": 10, "hard": 300}])
                                for name in self.distinct(["nofile", "nproc"])},
            "volumes": lambda: [self.volume() for _ in range(self.pick([1, 2, 3]))],
            "secrets": lambda: [self.secret() for _ in range(self.pick([1, 2]))],
            "networks": lambda: self.texts(["front", "back"]) if self.chance(0.5)
            else {name: self.pick([None, {"aliases": self.texts(["w", "www"])}]) for name in self.distinct(["front", "back"])},
            "healthcheck": self.healthcheck,
            "mem_limit": lambda: self.indirect(self.pick(["64m", "1g", "1.5GB", "100000000"])),
            "deploy": lambda: {"replicas": self.pick([1, 2, self.indirect("3")])},
            "build": lambda: self.pick([".", {"context": ".", "args": self.assignments("args", NAMES, self.text)}]),
            "x-note": self.text,
            **more}, self.dense)
        for key, value in service.items():
            if tags and key != "image" and value is not None and self.chance(0.15):
                service[key] = self.pick([Tagged("!reset", None), Tagged("!reset", value), Tagged("!override", value)])
        return service

    def extend(self, service: Tree, directory: str, depth: int = 0) -> None:
        """By a service of a new file."""
        name = self.pick(["", "base/", "base/deep/"]) + f"common{self.number()}.yaml"
        path = os.path.normpath(os.path.join(directory, name))
        base = self.service(os.path.dirname(path), tags=True)
        services = {"base": base}
        if self.chance(0.3):
            services["root"] = self.service(os.path.dirname(path))
            base["extends"] = self.pick(["root", {"service": "root"}])
        elif depth < 2 and self.chance(0.3):
            self.extend(base, os.path.dirname(path), depth + 1)
        self.yaml_file(path, {"services": services})
        service["extends"] = {"file": self.indirect(name), "service": "absent" if self.chance(self.broken) else "base"}

    def include(self, directory: str, name: str) -> Any:
        """An entry of `include` whose project has the service `name`."""
        folder = f"part{self.number()}"
        entry: Tree = {"path": [f"{folder}/compose.yaml"]}
        if self.chance(0.2) and not directory:
            entry["project_directory"] = folder + "/home"
            self.project.files[os.path.normpath(os.path.join(directory, folder, "home/keep"))] = ""
        home = os.path.join(directory, entry.get("project_directory", folder))
        service = {"image": "part", **self.service(home, tags=True)}
        tree: Tree = {"services": {name: service}, **({"name": "other"} if self.chance(0.3) else {})}
        if self.chance(0.2):
            self.extend(service, home)
        if not directory and self.chance(0.2):
            tree["include"] = [self.include(home, "inner")]
        self.yaml_file(os.path.join(directory, entry["path"][0]), tree)
        if self.chance(0.25):
            entry["path"].append(f"{folder}/more/over.yaml")
            self.yaml_file(os.path.join(directory, entry["path"][1]), {"services": {name: self.service(home, tags=True)}})
        if self.chance(0.6):
            self.env_file(os.path.join(home, ".env"), INCLUDED_NAMES + ["SHARED"])
        if not directory and self.chance(0.25):
            entry["env_file"] = [f"{folder}/{file}" for file in self.distinct(["one.env", "two.env"])]
            for file in entry["env_file"]:
                self.env_file(file, INCLUDED_NAMES)
        return entry["path"][0] if len(entry) == len(entry["path"]) == 1 and self.chance(0.6) else entry

    # ----------------------------------------------------------------------------------------------------- YAML

    def scalar(self, value: Any, indent: str) -> str:
        if not isinstance(value, str):
            return self.pick(["null", "~", ""]) if value is None else json.dumps(value)
        style = self.random()
        printable = value.replace("\n", "").isprintable()
        plain = (value[:1].isalpha() or value[:1] in ("$", "/")) and value not in ("true", "false", "null")
        if style < 0.4 and plain and value.isprintable() and value[-1] not in " :" and ": " not in value and " #" not in value:
            return value + self.pick(["", "", " # note"])
        if style < 0.7 and value.isprintable():
            return "'" + value.replace("'", "''") + "'"
        if style < 0.78 and printable and value and value == value.strip() and "\n " not in value:
            return self.pick(["|-", ">-"] if "\n" not in value else ["|-"]) + "".join(
                f"\n{indent}  {line}" for line in value.split("\n"))
        return json.dumps(value, ensure_ascii=self.chance(0.3))

    def yaml(self, value: Any, indent: str) -> str:
        """What follows the colon of a key or the dash of an entry."""
        if isinstance(value, Tagged):
            return " " + value.tag + self.yaml(value.value, indent)
        if not isinstance(value, (dict, list)):
            return " " + self.scalar(value, indent)
        if not value or (self.chance(0.15) and "Tagged" not in repr(value)):
            return " " + json.dumps(value, ensure_ascii=False)
        inner = indent + "  "
        if isinstance(value, list):
            return "".join(f"\n{inner}-{self.yaml(entry, inner)}" for entry in value)
        entries = list(value.items())
        merged = ""
        if len(entries) > 1 and "Tagged" not in repr(value) and self.chance(0.1):
            merged = f"\n{inner}<<:{self.yaml(dict(entries[:2]), inner)}"
            entries = entries[self.pick([1, 2]):]
        return merged + "".join(f"\n{inner}{key}:{self.yaml(entry, inner)}" for key, entry in entries)

    def yaml_file(self, path: str, tree: Tree) -> None:
        head = self.pick(["", "", "", "---\n", "# a comment\n"])
        self.store(path, head + "".join(f"{key}:{self.yaml(value, '')}\n" for key, value in tree.items()))

    # ------------------------------------------------------------------------------------------------- projects

    def main_file(self) -> Tree:
        web = {"image": "web", **self.service("", tags=True, depends_on=self.dependencies, ports=self.ports)}
        services = {"web": web, "db": {"image": "db", **self.service("")}}
        tree: Tree = {"services": services, "volumes": {"data": None, "logs": {}}, "networks": {"front": None, "back": {}},
                      "secrets": {"key": {"external": True}, "token": {"external": True}}}
        if self.chance(0.3):
            tree["name"] = self.indirect("named")
        if self.chance(0.3):
            tree["include"] = [self.include("", name) for name in self.some(["part", "part", "db", "extra"], 2)]
        if self.chance(0.25):
            self.extend(web, "")
        elif self.chance(0.2):
            web["extends"] = "db"
        if self.chance(0.5):
            services["tool"] = {"image": "tool", **self.service("", tags=True)}
            if self.chance(0.4):
                services["tool"]["extends"] = {"service": "db"}
        for name in "tool", "db":
            if self.profiles and name in services and self.chance(0.8 if name == "tool" else 0.2):
                services[name]["profiles"] = self.texts(["debug", "big", "test"])
        services["plain"] = {"image": "plain", "environment": {name: self.text() for name in self.distinct(NAMES, 4)}}
        return tree

    def ports(self) -> Any:
        return [self.port() for _ in range(self.pick([1, 2]))]

    def override(self, first: bool) -> Tree:
        services: Tree = {"web": self.service("", tags=True, depends_on=self.dependencies, ports=self.ports)}
        if self.chance(0.2):
            self.extend(services["web"], "")
        if self.chance(0.4):
            services["db"] = self.service("", tags=True)
        if self.chance(0.15):
            services["tool"] = self.pick([Tagged("!reset", None), Tagged("!override", {"image": "new"}), {"image": "new"}])
        if first and self.chance(0.3):
            services["plain"] = {"environment": {self.pick(NAMES): Tagged(self.pick(["!reset", "!override"]), "x")}}
        return {"services": services, **({"name": "renamed"} if self.chance(0.1) else {})}

    def setting(self, name: str, value: str) -> str:
        """Gives a COMPOSE_* variable to the shell, or returns its line for .env."""
        if self.chance(0.5):
            return f"{name}={value}\n"
        self.project.variables[name] = value
        return ""

    def compose_files(self) -> str:
        """Writes them, and says how they are found. Returns lines for .env."""
        names = [self.pick(["compose.yaml"] * 3 + ["compose.yml", "docker-compose.yml", "docker-compose.yaml"])]
        self.yaml_file(names[0], self.main_file())
        way = self.pick(["search", "search", "flags", "variable"])
        if way == "search":
            names += self.distinct(["compose.override.yaml", "compose.override.yml", "docker-compose.override.yml"], 2)
            names = names[:self.pick([1, 2, 2, 3])]
        else:
            names += self.distinct(["prod.yaml", "deploy/more.yaml", "compose.override.yaml"])
        for name in names[1:]:
            self.yaml_file(name, self.override(first=name == names[1] or way == "search"))
        if len(names) > 1 and self.chance(0.05):
            self.store(names[-1], "# nothing yet\n")
        if self.chance(0.2):
            self.project.cwd = "sub"
            self.env_file("sub/.env", NAMES)
        paths = [os.path.relpath(name, self.project.cwd) for name in names]
        if way == "flags":
            self.project.flags += [word for path in paths for word in ("-f", path)]
        if way != "variable":
            return ""
        separator = self.pick([":", ":", ";", "::"])
        if separator != ":":
            self.project.variables["COMPOSE_PATH_SEPARATOR"] = separator
        return self.setting("COMPOSE_FILE", separator.join(paths))

    def generate(self) -> Project:
        project = self.project
        project.variables |= {name: self.pick(WORDS + MARKS + ["", "", "$B", "a\\nb"]) for name in NAMES if self.chance(0.25)}
        settings = self.compose_files()
        if self.chance(0.15):
            settings += self.setting("COMPOSE_PROJECT_NAME", "given")
        if self.profiles and self.chance(0.6):
            settings += self.setting("COMPOSE_PROFILES", self.pick([",", ", "]).join(self.some(["debug", "big", "*", "no"], 2)))
        if self.profiles and self.chance(0.3):
            project.flags += [word for name in self.some(["debug", "test", "*"], 2) for word in ("--profile", name)]
        self.env_file(".env", NAMES, settings)
        for way in "flag", "variable":
            if self.chance(0.12):
                files = self.distinct(["prod.env", "env/more.env"])
                for name in files:
                    self.env_file(os.path.join(project.cwd, name), NAMES, settings)
                files += ["absent.env"] * self.chance(self.broken * 5)
                if way == "flag":
                    project.flags += [word for name in files for word in ("--env-file", name)]
                else:
                    project.variables["COMPOSE_ENV_FILES"] = ",".join(files)
        if self.chance(0.06):
            project.variables["COMPOSE_DISABLE_ENV_FILE"] = self.pick(["1", "true", "false", "0", "yes"])
        return project


def generate(seed: int) -> Project:
    return Generator(seed).generate()
