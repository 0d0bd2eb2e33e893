"""Random stacks and networks, and which ways between their services the manual opens and closes."""

import dataclasses
import random

NETWORKS = "networks: {front: {enable_ipv6: true}, back: {internal: true}, shared: {external: true}}\n"
# What a route has beside its host. No caller of the test has that address or a password.
ROUTES = {"public": "", "from": ", from: [192.0.2.0/24]", "users": ", users: ['ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=']"}


@dataclasses.dataclass(frozen=True)
class Service:
    name: str
    stack: str
    box: int
    networks: tuple[str, ...]  # none: a plain process in a stack of its own
    route: str = ""

    def __str__(self) -> str:
        return f"{self.name} ({self.stack}, box {self.box}, {'+'.join(self.networks)}, route {self.route or 'none'})"

    @property
    def confined(self) -> bool:
        return self.networks == ("back",)

    def reaches(self, other: "Service") -> bool:
        common = set(self.networks) & set(other.networks)
        return "shared" in common or (bool(common) and self.stack == other.stack)


def draw(seed: int, stacks: int, boxes: int) -> list[Service]:
    """Three containers a stack, and a plain process a box. Names stay from seed to seed, so a deploy changes them."""
    chance = random.Random(seed)

    def dealt(certain, possible):
        cards = certain + chance.choices(possible, k=3 * stacks - len(certain))
        return chance.sample(cards, len(cards))
    networks = dealt([("back",), ("front", "back"), ("shared",), ("front", "shared")],
                     [("default",), ("front",), ("back",), ("back", "shared"), ("default", "front")])
    routes, places = dealt(["", "public", *ROUTES], ["", *ROUTES]), dealt(list(range(boxes)) * 2, range(boxes))
    return [*(Service(f"app{i}", f"stack{i // 3}", places[i], networks[i], routes[i]) for i in range(3 * stacks)),
            *(Service(f"plain{box}", "plain", box, ()) for box in range(boxes))]


def by_internal_name(caller: Service, called: Service, box: int) -> bool:
    """At the door of `box`."""
    return box == caller.box and caller.reaches(called)


def by_route(caller: Service, called: Service, box: int) -> bool:
    return called.route == "public" and (not caller.confined or by_internal_name(caller, called, box))
