"""The sites: their compose services, and what a visit to each loads. The service `web` answers on port 80."""

import dataclasses
import pathlib
import shutil
from typing import Any

REGISTRY = "127.76.1.200:5000"
APPS = pathlib.Path(__file__).resolve().parent.parent / "storm_apps"
ASSET_BYTES = {"/static/site.css": 9_000, "/static/site.js": 30_000, "/static/logo.png": 4_000, "/static/photo.jpg": 40_000,
               "/static/font.woff2": 15_000}

Service = dict[str, Any]


@dataclasses.dataclass(frozen=True)
class Site:
    services: dict[str, Service]
    marker: str  # what a right page contains
    assets: tuple[str, ...] = tuple(ASSET_BYTES)
    page: str = "/"
    health: str = "/health"
    capacity: float | None = None  # visits a second; None: it is measured
    install: tuple[str, str] | None = None  # the path and the content of a form that sets the site up
    lock: tuple[str, ...] = ()  # a command in `db` that locks what pages read, for {seconds}
    volumes: dict[str, Any] = dataclasses.field(default_factory=dict)

    def images(self) -> set[str]:
        return {service["image"].split("/")[1].split(":")[0] for service in self.services.values()}

    def with_keys(self, name: str, keys: Service) -> "Site":
        """Adds the service, or sets these keys of it."""
        return dataclasses.replace(self, services={**self.services, name: {**self.services.get(name, {}), **keys}})


def write_app(folder: pathlib.Path) -> None:
    """Creates the folder that the containers mount."""
    shutil.copytree(APPS, folder)
    (folder / "public/static").mkdir(parents=True)
    for path, size in ASSET_BYTES.items():
        (folder / f"public{path}").write_bytes(b"x" * size)
    (folder / "split.conf").write_text((APPS / "nginx.conf").read_text().replace("127.0.0.1:8000", "app:8000"))


def _app(image: str, command: str) -> Service:
    return {"image": f"{REGISTRY}/{image}", "command": ["sh", "-c", command], "volumes": ["./app:/app:ro"]}


def _nginx(configuration: str) -> Service:
    return _app("gunicorn:20", f"exec nginx -c /app/{configuration} -g 'daemon off;'")


def _gunicorn(flags: str) -> str:
    return f"exec gunicorn --chdir /app --bind 0.0.0.0:8000 {flags} articles"


def _nginx_and_gunicorn(flags: str) -> Service:
    return _app("gunicorn:20", _gunicorn(f"--config /app/with_nginx.py {flags}"))


_POSTGRES = {"image": f"{REGISTRY}/postgres:15", "command": ["postgres", "-c", "max_connections=1000"],
             "environment": {"POSTGRES_HOST_AUTH_METHOD": "trust", "POSTGRES_INITDB_ARGS": "--no-sync"},
             "volumes": ["./app/shop.sql:/docker-entrypoint-initdb.d/shop.sql:ro"]}

GUNICORN = Site({"web": _nginx_and_gunicorn("--workers 4"), "db": _POSTGRES}, "Blue teapot", capacity=4 / 0.2,
                lock=("psql", "-U", "postgres", "-c", "BEGIN; LOCK products; SELECT pg_sleep({seconds}); COMMIT"))

BLOG = dataclasses.replace(GUNICORN, page="/articles/{word}", capacity=4 / 0.7).with_keys(
    "web", {"environment": {"PAGE_S": "0.7"}})

WIDE = dataclasses.replace(GUNICORN, capacity=16 / 0.7).with_keys(
    "web", {**_nginx_and_gunicorn("--workers 16"), "environment": {"PAGE_S": "0.7"}})

PAGES = dataclasses.replace(GUNICORN, page="/articles/{letter}")

SPLIT = (GUNICORN.with_keys("web", {**_nginx("split.conf"), "depends_on": ["app"]})
         .with_keys("app", {**_app("gunicorn:20", _gunicorn("--workers 4")), "expose": [8000]}))

SCALED = dataclasses.replace(GUNICORN, capacity=None).with_keys(
    "web", {**_nginx_and_gunicorn("--threads 32"), "environment": {"EXCLUSIVE_S": "0.05"}, "x-scale": {"min": 1, "max": 20}})

REPORTS = dataclasses.replace(PAGES, capacity=None).with_keys("db", {"cpus": 0.5}).with_keys(
    "web", {**_nginx_and_gunicorn("--threads 64"), "environment": {"PAGE_S": "0", "SUMMED_ROWS": "150000"}})

STATIC = Site({"web": _nginx("nginx.conf")}, "xxx", assets=(), page="/static/site.css")

NODE = Site({"web": _app("node:18", "exec node /app/chat.js")}, "Chat room")

STREAMED = dataclasses.replace(NODE, page="/streamed", capacity=4 / 0.2)

WORDPRESS = Site(
    {"web": {"image": f"{REGISTRY}/wordpress:6", "cpus": 0.3,
             "environment": {"WORDPRESS_DB_HOST": "db", "WORDPRESS_DB_NAME": "site", "WORDPRESS_DB_USER": "site",
                             "WORDPRESS_DB_PASSWORD": "bench", "WORDPRESS_CONFIG_EXTRA": "$$_SERVER['HTTPS'] = 'on';"}},
     "db": {"image": f"{REGISTRY}/mariadb:10.11",
            "environment": {"MARIADB_DATABASE": "site", "MARIADB_USER": "site", "MARIADB_PASSWORD": "bench",
                            "MARIADB_ROOT_PASSWORD": "bench"}}},
    "Hello world!", health="/wp-login.php",
    assets=tuple(f"/wp-includes/{name}" for name in ("css/dashicons.min.css", "css/classic-themes.min.css", "js/wp-embed.min.js",
                                                     "js/comment-reply.min.js", "images/w-logo-blue.png")),
    install=("/wp-admin/install.php?step=2",
             "weblog_title=Bench&user_name=admin&admin_password=bench&admin_password2=bench&admin_email=admin@storm.test"),
    lock=("mariadb", "-usite", "-pbench", "site", "-e", "LOCK TABLES wp_options WRITE; DO SLEEP({seconds})"))
