"""`deploy` on a new cluster brings the data back, or says why it does not. The volume's files judge."""

import pathlib
import re
import shlex
import typing
import unittest

import weed
from restic_case import ResticCase
from support import long_only

STACK = """
services:
  db:
    command: sleep 10000
    healthcheck: {{test: "true", interval: 200ms}}
    stop_grace_period: 0s
    volumes: [{mount}]
volumes:
  data: {{{copies}}}
secrets: {{store: {{file: ../keys}}}}
"""


class NewCluster(ResticCase):
    FIRST = "127.62.85.1"

    def deploy_from(self, project: str, plan: str, folder: str = "") -> typing.Any:
        """With `folder`, the service mounts that folder of the project instead of the volume `data`."""
        (self.top / project).mkdir(exist_ok=True)
        if not (self.top / "keys").exists():
            self.write("keys", b"RESTIC_PASSWORD=correct horse\n")
        copies = f"x-copies: {{every: 24h, test: never, {plan}}}"
        mount = f"{{type: bind, source: ./{folder}, target: {self.folder}/seen, {copies}}}"
        text = STACK.format(mount=mount if folder else f"'data:{self.folder}/seen'", copies="" if folder else copies)
        return self.command("deploy", "-f", self.write(f"{project}/compose.yaml", text.encode()), "--timeout", "100s")

    def deploys(self, project: str, plan: str, folder: str = "") -> str:
        done = self.deploy_from(project, plan, folder)
        self.assertEqual(done.returncode, 0, done.stderr)
        return str(done.stderr)

    def files(self, volume: str) -> pathlib.Path:
        box = next(row["node"] for row in self.cluster.any_node().get("/v1/volumes") if row["volume"] == volume)
        return pathlib.Path(next(node.data for node in self.cluster.nodes if node.name == box), "volumes", volume)

    def save_rows(self, volume: str) -> None:
        self.until(lambda: self.told("copy.made"), "the first backup is made")
        self.serving()
        (self.files(volume) / "rows").write_bytes(self.rows)
        self.succeeds("backup", "now", volume, "--yes")

    def lose_cluster(self, plan: str) -> None:
        self.start()
        self.assertNotIn("warning", self.deploys("shop", plan))
        self.save_rows("shop_data")
        self.cluster.close()
        self.start()

    def run_advice(self, said: str, volume: str) -> None:
        commands = re.findall(r"warning: .* homeostat (backup restore .*)", said)
        self.assertEqual(len(commands), 1, said)
        self.assertFalse((self.files(volume) / "rows").exists())
        self.succeeds(*shlex.split(commands[0]), "--yes")
        self.assertEqual((self.files(volume) / "rows").read_bytes(), self.rows)

    def clone_under_another_name(self, plan: str) -> None:
        self.lose_cluster(plan)
        self.run_advice(self.deploys("clone", plan), "clone_data")
        self.assertNotIn("warning", self.deploys("clone", plan))

    def dumps(self, back: str = "") -> str:
        return f'to: {self.repository}, by: "cat {self.folder}/seen/rows || echo none"' + (back and f', back: "{back}"')

    def test_another_name_with_a_folder(self) -> None:
        self.clone_under_another_name(f"to: {self.repository}")

    @long_only
    def test_another_name_with_restic(self) -> None:
        self.clone_under_another_name(f'to: "restic:{self.repository}", keys: store')

    @long_only
    def test_another_name_with_a_bucket(self) -> None:
        if weed.missing():
            self.skipTest(weed.missing())
        store = weed.Store("127.62.85.200")
        self.addCleanup(store.close)
        self.start()
        self.until(lambda: store.make_bucket("backups") or store.ask("backups"), "there is a bucket")
        self.until(lambda: store.returns_bytes("backups/probe"), "the store has started")
        self.cluster.close()
        self.write("keys", (f"aws_access_key_id = {weed.KEYS['accessKey']}\naws_secret_access_key = {weed.KEYS['secretKey']}\n"
                            f"endpoint_url = {store.url}\n").encode())
        self.clone_under_another_name('to: "s3://backups", keys: store')

    @long_only
    def test_dumps_without_back(self) -> None:
        self.lose_cluster(self.dumps())
        said = self.deploys("shop", self.dumps())
        self.deploys("shop", self.dumps(f"cat >{self.folder}/seen/rows"))
        self.run_advice(said, "shop_data")

    @long_only
    def test_a_restore_that_fails_fails_the_deploy(self) -> None:
        self.lose_cluster(self.dumps())
        for _ in range(2):
            done = self.deploy_from("shop", self.dumps("echo ERROR 1045: Access denied >&2; exit 1"))
            self.assertEqual(done.returncode, 1, done.stderr)
            self.assertRegex(done.stderr, "shop_data cannot be restored .* failed 3 times.* Access denied")
        self.deploys("shop", self.dumps(f"cat >{self.folder}/seen/rows"))
        self.assertEqual((self.files("shop_data") / "rows").read_bytes(), self.rows)

    def uploads_return(self, plan: str, size: int) -> None:
        folder, volume = "my.media", "shop.my..media"
        (self.top / "shop" / folder).mkdir(parents=True)
        self.write(f"shop/{folder}/logo", b"first")
        self.start(size)
        self.assertNotIn("x-copies", self.deploys("shop", plan, folder))
        self.save_rows(volume)
        if size > 1:
            home = next(node for node in self.cluster.nodes if self.files(volume).is_relative_to(node.data))
            home.kill_box()
            self.cluster.wait_members(size - 1)
            self.succeeds("nodes", "rm", home.name, "--yes")
            self.until(lambda: any("as it was in" in line for line in self.told("volume.back")), "the volume is restored")
            self.assertEqual((self.files(volume) / "rows").read_bytes(), self.rows)
        self.write(f"shop/{folder}/icon", b"added")
        self.cluster.close()
        self.start()
        self.deploys("shop", plan, folder)
        found = {path.name: path.read_bytes() for path in self.files(volume).iterdir()}
        self.assertEqual(found, {"rows": self.rows, "logo": b"first", "icon": b"added"})

    def test_uploads_in_a_folder_of_the_project(self) -> None:
        self.uploads_return(f"to: {self.repository}", 1)

    @long_only
    def test_uploads_in_restic_also_return_on_another_box(self) -> None:
        self.uploads_return(f'to: "restic:{self.repository}", keys: store', 3)


if __name__ == "__main__":
    unittest.main()
