"""What a service finds at its mounts after they are moved, removed, renamed and nested. The service's own view judges."""

import json
import os

import test_folders
from cluster import UnixConnection
from support import long_only, run

REGISTRY = "127.33.133.200:5000"
IMAGE = f"{REGISTRY}/busybox:1"
VOLUMES = "volumes: {a: {}, b: {}}\n"


def service(name: str, *mounts: str, more: str = "", image: str = IMAGE) -> str:
    return test_folders.service(name, *mounts, more=more, image=image)


class Mounts(test_folders.FolderCase):
    SIZE, FIRST, IMAGES_AT = 1, "127.33.133.1", REGISTRY

    def put_stack(self, stack: object, query: str = "") -> int:
        connection = UnixConnection(os.path.join(self.cluster.nodes[0].data, "api.sock"), 30)
        try:
            connection.request("PUT", f"/v1/stacks/{self.stack}{query}", json.dumps(stack))
            return int(connection.getresponse().status)
        finally:
            connection.close()

    @long_only
    def test_a_database_that_comes_back_has_its_data(self) -> None:
        db, web = service("db", "./data/db:/db"), service("web", "./data/web:/web")
        self.send(db)
        self.sh("db", "echo 1 >/db/row")
        self.send(db + web + service("backup", "./data:/all"))
        self.send(web)
        self.send(db + web)
        self.assertEqual(self.files("db", "/db"), {"row": "1"})

    def test_folders_with_like_names_are_apart_and_stay_emptied(self) -> None:
        self.put({"数据/order": "1", "日志/log": "2", "app.conf": ""})
        said = self.send(service("a", "./数据:/in", "./日志:/log", "./app.conf:/app.conf"))
        self.assertIn("app.conf is mounted read-only", said)
        self.assertEqual((self.files("a", "/in"), self.files("a", "/log")), ({"order": "1"}, {"log": "2"}))
        self.sh("a", "rm /in/order")
        self.anew("a", "restart", "a")
        self.assertEqual(self.files("a", "/in"), {})

    def test_every_way_to_other_content_asks(self) -> None:
        self.send(service("db", "a:/db") + VOLUMES)
        self.sh("db", "echo 1 >/db/row")
        first = self.cluster.nodes[0].get(f"/v1/stacks/{self.stack}")
        self.assertEqual(self.put_stack(first), 200)
        moved = service("db", "a:/db2") + VOLUMES
        self.assertIn("would get the files of its image", self.send(moved, code=1))
        self.assertIn("data: db has the volume", self.send(moved, "plan", code=2))
        self.send(moved, "deploy", "--yes")
        self.assertEqual(self.put_stack(first), 409)
        refused = run(self.cluster, "--data", self.cluster.nodes[0].data, "rollback", self.stack)
        self.assertEqual(refused.returncode, 1)
        self.assertRegex(refused.stderr, "(?s)at /db2.*--yes")
        self.anew("db", "rollback", self.stack, "--yes")
        self.assertEqual(self.files("db", "/db"), {"row": "1"})

    def test_parents_are_mounted_first(self) -> None:
        tmpfs = "tmpfs: [/pg/data/tmp/in, /pg/data/tmp, /ro/t]"
        self.send(service("db", "b:/pg/data", "a:/pg", "b:/ro:ro", more=tmpfs) + VOLUMES)
        self.sh("db", "echo 1 >/pg/data/row; echo 2 >/pg/data/tmp/x; echo 3 >/ro/t/x")
        self.assertEqual(self.sh("db", "cat /ro/row; ls /ro/tmp; stat -fc %T /pg/data/tmp/in").split(), ["1", "tmpfs"])

    @long_only
    def test_a_renamed_service_asks_for_the_volume_of_its_image(self) -> None:
        image = test_folders.with_volume(self.project, "/pg", REGISTRY)
        self.send(service("db", image=image))
        self.assertIn(f"db has the volume {self.stack}_db.pg at /pg", self.send(service("pg", image=image), code=1))

    @long_only
    def test_the_volume_of_a_read_only_image_is_writable(self) -> None:
        image = test_folders.with_volume(self.project, "/etc", REGISTRY)
        self.send(service("one", more="read_only: true", image=image)
                  + service("two", more="read_only: true, deploy: {replicas: 2}", image=image))
        for name in ("one", "two"):
            self.assertEqual(self.sh(name, "echo 1 >/etc/row && head -c 5 /etc/passwd && cat /etc/row"), "root:1\n")
