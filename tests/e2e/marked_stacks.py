"""Draws a stack that fails in every way, with a marked value in every place that takes one."""

import dataclasses
import random
import re
from typing import Any

# Shell words and values with a password, as people write them. No test runs these programs or calls these addresses.
COMMANDS = ["redis-server --requirepass {}", "app --db-password={}", "app --api-key '{}'", "redis-cli -h db -a {} ping",
            "mysqladmin ping -uroot -p{}", "PGPASSWORD={} pg_dump shop", "curl -u admin:{} http://app.invalid",
            "curl -H 'Authorization: Bearer {}' http://app.invalid", "java -Dspring.datasource.password={} -jar app.jar",
            "mongosh -u root -p {}", "sqlcmd -U sa -P {}", "wget 'http://app.invalid/ping?x=1&token={}'",
            "curl -uadmin:{} app.invalid", "curl -H 'X-Api-Key:{}' app.invalid", "app --webhook-url=https://app.invalid/{}"]
VALUES = ["jdbc:postgresql://db/shop?user=shop&password={}", "Server=db;User Id=sa;Password={};", "host=db password={} user=a",
          "amqp://shop:{}@queue/", "shop:{}@tcp(db:3306)/shop", "jdbc:oracle:thin:shop/{}@db:1521/x", '{{"apiKey": "{}"}}',
          "https://hooks.slack.invalid/services/T0/B0/{}", "https://chat.invalid/api/webhooks/1/{}", "https://{}@dsn.invalid/1",
          "postgres://shop:a/{}@db/shop", "nats://{}@bus:4222", "shop:{}@/shop", "define('DB_PASSWORD', '{}');",
          "rails['smtp_password'] = '{}'"]


@dataclasses.dataclass(frozen=True)
class Mark:
    place: str
    seen_by: tuple[str, ...]  # roles


class Marks:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.planted: dict[str, Mark] = {}

    def plant(self, place: str, *seen_by: str) -> str:
        value = f"mk{self.random.getrandbits(40):010x}"
        self.planted[value] = Mark(place, seen_by)
        return value

    def word(self, place: str) -> str:
        """No password, but a part of a command, a variable or output."""
        return self.plant(place, "deploy", "admin")

    def script(self, place: str, then: str, count: int = 2) -> str:
        """The shell skips the drawn commands, and runs `then`."""
        drawn = [form.format(self.plant(f"{place}: {form}")) for form in self.random.sample(COMMANDS, count)]
        return "".join(f": {words}; " for words in [self.word(place), *drawn]) + then

    def found_in(self, text: str) -> set[Mark]:
        return {self.planted[value] for value in re.findall("mk[0-9a-f]{10}", text) if value in self.planted}


def draw_stack(marks: Marks, box: str, folder: str, image: str) -> dict[str, Any]:
    """All services run on `box`, and mount their volumes below `folder`."""
    def service(name: str, then: str = "exec sleep 9999", **more: Any) -> dict[str, Any]:
        variables = {"DB_PASSWORD": marks.plant(f"{name}: password"), "PLAIN": marks.word(f"{name}: variable"),
                     "STORE": marks.random.choice(VALUES).format(marks.plant(f"{name}: connection"))}
        return {name: {"command": ["sh", "-c", marks.script(f"{name}: command", then)], "environment": variables,
                       "stop_grace_period": "0s", "healthcheck": {"test": "true"},
                       "deploy": {"placement": {"constraints": [f"node.hostname == {box}"]}}, **more}}

    def check(name: str, then: str, timeout: str = "20s") -> dict[str, Any]:
        return {"test": marks.script(f"{name}: check", then), "interval": "1s", "retries": 2, "timeout": timeout}

    def backed_up(name: str, by: str, back: str) -> dict[str, Any]:
        return {name: {"x-copies": {"every": "1h", "keep": 9, "by": marks.script(f"{name}: by", by),
                                    "back": marks.script(f"{name}: back", back)}}}

    container: dict[str, Any] = {"image": image, "network_mode": "none"}
    blurts = "echo $$PLAIN $$DB_PASSWORD $$STORE $$(cat /run/secrets/key) >&2; exit 3"
    services = {
        **service("forms", command=["sh", "-c", marks.script("command", "exec sleep 9999", len(COMMANDS))],
                  environment={f"V{i}": form.format(marks.plant(form)) for i, form in enumerate(VALUES)}),
        **service("refused", healthcheck=check("refused", blurts), secrets=["key"], **container),
        **service("hollow", command=[marks.word("program of a container")], **container),
        **service("slow", healthcheck=check("slow", "sleep 99", "200ms")),
        **service("killed", healthcheck=check("killed", "kill -9 $$$$")),
        **service("crashes", "echo $$PLAIN; exit 4"),
        **service("absent", command=["/" + marks.word("program"), "--token", marks.plant("argument")]),
        **service("nightly", command=["/" + marks.word("scheduled program")], restart="no", **{"x-cron": "0 0 1 1 *"}),
        **service("web", "exec python3 -S -m http.server -b 127.0.0.1 $$PORT 2>/dev/null"),
        **service("undumped", volumes=[f"bad:{folder}/bad"], secrets=["key"]),
        **service("db", volumes=[f"good:{folder}/good"], secrets=["key"]),
        **service("batch", "echo $$PLAIN >&2"),
    }
    for name in ("web", "batch", "nightly"):
        del services[name]["healthcheck"]
    del services["batch"]["deploy"]
    # This reads like a failed check of an older box, and must still come back whole.
    common = marks.word("a word that is a password too")
    services["forms"]["environment"].update(PROBE=f"GET /ping?db={common}", DB_PASSWORD=common)
    services["batch"]["x-job"] = {"tasks": 1, "reduce": marks.script("reduce", blurts)}
    services["web"]["x-health"] = {"http": f"/none?a={marks.word('query')}&token={marks.plant('token in a query')}",
                                   "interval": "1s"}
    services["web"]["x-http"] = {"host": "web.invalid", "ask": f"http://web:80/auth?key={marks.plant('ask')}"}
    dump = marks.plant("content of a backup", "admin")
    return {"name": "shop", "services": services, "secrets": {"key": {"file": "key"}},
            "volumes": {**backed_up("bad", blurts, "cat"), **backed_up("good", f"echo {dump[:4]}''{dump[4:]}", blurts)}}
