"""`backup restore` of files keeps what it replaces, and can replace one path. The files on disk judge."""

import os
import pathlib
import re
import shutil
import subprocess
import unittest

import needs
from restic_case import STACK, ResticCase, tree
from support import long_only

RESTORE = ("backup", "restore", "keep_data", "--yes")
IN_FOLDER = STACK.replace('"restic:{repository}", keys: store', '"{repository}"')
ODD = "a [1]*\\.jpg"


class FileRestores(ResticCase):
    FIRST = "127.62.84.1"

    def back_up_files(self, stack: str) -> pathlib.Path:
        self.succeeds("deploy", "-f", self.compose(stack=stack))
        self.assertIn("copy.made", self.first_outcome())
        self.serving()
        volume = self.volume()
        for name in ("index", f"photos/2026/{ODD}", "photos/2026/a 1.jpg", "photos/2027/b.jpg"):
            (volume / name).parent.mkdir(mode=0o750, parents=True, exist_ok=True)
            (volume / name).write_text(f"saved {name}")
        (volume / "out").symlink_to(self.top / "outside")
        self.back_up()
        return volume

    def restore_and_find_kept(self, *words: str) -> pathlib.Path:
        done = self.command(*RESTORE, *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        names = re.findall(r"volume rm (keep_data\.kept-\S+)", done.stderr)
        self.assertEqual(len(names), 1, done.stderr)
        return self.volume().with_name(names[0])

    def restore_paths_and_all(self, stack: str) -> None:
        self.start()
        volume = self.back_up_files(stack)
        saved, photos = tree(volume), volume / "photos"
        (volume / "index").write_text("newer")
        (photos / "2027/later.jpg").write_text("later")
        shutil.rmtree(photos / "2026")
        present = tree(volume)
        self.succeeds(*RESTORE, "--path", f"photos/2026/{ODD}")
        present.update({name: saved[name] for name in ("photos/2026", f"photos/2026/{ODD}")})
        self.assertEqual(tree(volume), present)

        kept = self.restore_and_find_kept("--path", "/photos/2027/")
        self.assertEqual((kept / "photos/2027/later.jpg").read_text(), "later")
        del present["photos/2027/later.jpg"]
        self.assertEqual(tree(volume), present)

        kept = self.restore_and_find_kept()
        self.assertEqual((tree(volume), tree(kept)), (saved, present))
        self.until(lambda: kept.name in self.succeeds("volume", "ls"), "the kept volume is listed")
        self.succeeds("volume", "rm", kept.name)

    def test_from_an_archive(self) -> None:
        self.restore_paths_and_all(IN_FOLDER)

    @long_only
    def test_from_restic(self) -> None:
        self.restore_paths_and_all(STACK)

    @long_only
    def test_a_wrong_path_changes_nothing(self) -> None:
        (self.top / "outside").mkdir()
        (self.top / "outside/b.jpg").write_text("private")
        outside = tree(self.top / "outside")
        for stack in (IN_FOLDER, STACK):
            self.repository = f"{self.folder}/repository-{len(stack)}"
            os.mkdir(self.repository)
            self.start()
            volume = self.back_up_files(stack)
            shutil.rmtree(volume / "photos/2027")
            (volume / "photos/2027").symlink_to(self.top / "outside")
            present = tree(volume)
            for path, why in (("", "not a path inside"), ("photos/../../x", "not a path inside"), ("nothing", "has no nothing"),
                              ("photos/2027/b.jpg", "symbolic link"), ("out/b.jpg", "symbolic link|has no out")):
                self.fails(why, *RESTORE, "--path", path)
            self.assertEqual((tree(volume), tree(self.top / "outside")), (present, outside))
            self.cluster.close()

    @long_only
    @needs.mounts
    def test_a_full_disk_keeps_only_what_is_small(self) -> None:
        self.start()
        volumes = pathlib.Path(self.cluster.any_node().data, "volumes")
        volumes.mkdir(exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=100m", "small", volumes], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", volumes], check=True)
        volume = self.back_up_files(IN_FOLDER)
        saved = tree(volume)
        (volume / "large").write_bytes(bytes(97 << 20))
        (volume / "index").write_text("newer")
        kept = self.restore_and_find_kept("--path", "index")
        self.assertEqual((kept / "index").read_text(), "newer")
        done = self.command(*RESTORE)
        self.assertIn("too little disk space to keep it", done.stderr)
        self.assertEqual((done.returncode, tree(volume), list(volumes.glob("*.kept-*"))), (0, saved, [kept]))


if __name__ == "__main__":
    unittest.main()
