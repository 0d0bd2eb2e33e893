"""WordPress, and a built app with PostgreSQL and a secret, lose all boxes and their checkouts twice. Clients log in and read."""

import glob
import pathlib
import re
import shutil
import subprocess
import unittest

import needs
from image_machine import ImageMachine
from lost_cluster import PASSWORD, LostClusterCase
from registry import Registry
from support import long_only

REGISTRY = "127.62.72.200:5000"
BLOG = f"""
name: blog
services:
  wordpress:
    image: {REGISTRY}/wordpress:6
    environment: {{WORDPRESS_DB_HOST: mariadb, WORDPRESS_DB_NAME: blog, WORDPRESS_DB_USER: blog,
                  WORDPRESS_DB_PASSWORD: "${{PASSWORD}}"}}
    volumes: [site:/var/www/html]
    depends_on: {{mariadb: {{condition: service_healthy}}}}
    healthcheck: {{test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/80"], interval: 3s, start_period: 5m}}
    x-http: {{host: blog.test}}
  mariadb:
    image: {REGISTRY}/mariadb:10.11
    environment: {{MARIADB_DATABASE: blog, MARIADB_USER: blog, MARIADB_PASSWORD: "${{PASSWORD}}",
                  MARIADB_ROOT_PASSWORD: "${{PASSWORD}}"}}
    volumes: [data:/var/lib/mysql]
    healthcheck: {{test: mariadb-admin ping -h 127.0.0.1, interval: 3s, start_period: 5m}}
volumes:
  site: {{x-copies: {{every: 24h, to: "REPOSITORY", keys: store}}}}
  data: {{x-copies: {{every: 24h, dump: mariadb, test: never, to: "REPOSITORY", keys: store}}}}
secrets: {{store: {{file: ./keys}}}}
"""
SHOP = f"""
name: shop
services:
  app:
    build: .
    secrets: [password]
    expose: [80]
    depends_on: {{postgres: {{condition: service_healthy}}}}
    x-http: {{host: shop.test}}
    stop_grace_period: 0s
  postgres:
    image: {REGISTRY}/postgres:15
    environment: {{POSTGRES_PASSWORD_FILE: /run/secrets/password}}
    secrets: [password]
    volumes: [data:/var/lib/postgresql/data]
    healthcheck: {{test: pg_isready -h 127.0.0.1, interval: 3s, start_period: 5m}}
volumes:
  data: {{x-copies: {{every: 24h, dump: postgres, test: never, to: "REPOSITORY", keys: repository}}}}
secrets: {{password: {{file: ./password}}, repository: {{file: ./keys}}}}
"""
PSQL = max(glob.glob("/usr/lib/postgresql/*/bin/psql"), default="")
DOCKERFILE = """FROM scratch
COPY programs /
COPY --chmod=755 orders /www/cgi-bin/orders
ENTRYPOINT ["/busybox", "httpd", "-f", "-p", "80", "-h", "/www"]
"""
# The client's password is the secret. The query string, if any, becomes an order.
ORDERS = """#!/busybox sh
export PGPASSWORD="$(/busybox cat /run/secrets/password)" PGHOST=postgres PGUSER=postgres
test "$HTTP_X_PASSWORD" = "$PGPASSWORD" || { printf 'Status: 403\\r\\n\\r\\n'; exit; }
printf 'Content-Type: text/plain\\r\\n\\r\\n'
/bin/psql -qAt -c "set client_min_messages=error" -c "create table if not exists orders (item text)" \\
  -c "insert into orders select nullif('$QUERY_STRING', '')" \\
  -c "select item from orders where item is not null order by 1" 2>&1
"""
BLOG_HOST, SHOP_HOST = ("-H", "Host: blog.test"), ("-H", "Host: shop.test")


def copy_programs(root: pathlib.Path) -> None:
    for library in re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd", PSQL], text=True)):
        (root / library[1:]).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(library, root / library[1:])
    (root / "bin").mkdir()
    shutil.copy(PSQL, root / "bin")
    shutil.copy("/bin/busybox", root)


@long_only
@unittest.skipUnless(PSQL, "needs postgresql: HS_LONG=1 tools/deps full")
@needs.programs("podman")
class RealSites(LostClusterCase):
    def deploy_both(self) -> None:
        with Registry(REGISTRY, self.top / "registry") as registry:
            registry.push("wordpress", "mariadb", "postgres")
            machine = ImageMachine(self.cluster, "podman")
            try:
                copy_programs(machine.project / "programs")
                (machine.home / "registries.conf").write_text(f'[[registry]]\nlocation = "{REGISTRY}"\ninsecure = true\n')
                machine.write({"compose.yaml": SHOP.replace("REPOSITORY", f"restic:{self.repository}"), "Dockerfile": DOCKERFILE,
                               "orders": ORDERS, "password": "swordfish", "keys": f"RESTIC_PASSWORD={PASSWORD}\n"})
                machine.cli("deploy", "--timeout", "7m")
            finally:
                machine.close()
            with self.checkout({"compose.yaml": BLOG, ".env": "PASSWORD=only-in-the-checkout\n"}) as folder:
                self.command("deploy", "-f", f"{folder}/compose.yaml", "--timeout", "7m")
        self.curl("/wp-admin/install.php?step=2", *BLOG_HOST, "-d",
                  "weblog_title=Test&user_name=admin&admin_password=pw&admin_password2=pw&admin_email=admin@blog.test")

    def log_in(self) -> tuple[str, ...]:
        jar = pathlib.Path(self.cluster.directory, "cookies")
        self.curl("/wp-login.php", *BLOG_HOST, "-c", str(jar), "-d", "log=admin&pwd=pw")
        self.assertIn("wordpress_logged_in", jar.read_text())
        return (*BLOG_HOST, "-b", str(jar))

    def write(self, name: str) -> None:
        session = self.log_in()
        nonce = self.curl("/wp-admin/admin-ajax.php?action=rest-nonce", *session)
        self.curl("/?rest_route=/wp/v2/media", *session, "-H", f"X-WP-Nonce: {nonce}", "-H", "Content-Type: text/plain",
                  "-H", f"Content-Disposition: attachment; filename={name}.txt", "--data-binary", name)
        self.assertIn(name, self.curl(f"/cgi-bin/orders?{name}", *SHOP_HOST, "-H", "X-Password: swordfish").split())
        for volume in ("blog_site", "blog_data", "shop_data"):
            self.command("backup", "now", volume, "--yes")

    def assert_reads(self, *names: str) -> None:
        library = self.curl("/?rest_route=/wp/v2/media", *self.log_in()).replace("\\/", "/")
        files = re.findall(r'"source_url":"http://blog.test([^"]+)"', library)
        self.assertEqual(sorted(self.curl(path, *BLOG_HOST) for path in files), list(names))
        self.assertEqual(self.curl("/cgi-bin/orders", *SHOP_HOST, "-H", "X-Password: swordfish").split(), list(names))

    def test_both_come_back_twice(self) -> None:
        with self.boxes(3):
            self.deploy_both()
            self.back_up_cluster()
            self.write("first")
            self.await_saved()
        with self.boxes():
            self.recover("--yes")
            self.assert_reads("first")
            self.write("second")
            self.await_saved()
        with self.boxes():
            self.recover("--yes")
            self.assert_reads("first", "second")


if __name__ == "__main__":
    unittest.main()
