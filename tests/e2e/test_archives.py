"""What is unpacked is what was packed, or it is refused. The judges are system calls, GNU tar, bsdtar and Python's tarfile."""

import bz2
import gzip
import io
import itertools
import lzma
import os
import shutil
import stat
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

import needs
from awkward_trees import Description, Features, describe, differences, grow
from cluster import binary_path
from released import V0_3, V0_4, V0_5
from support import LONG

SEEDS = range(20 if LONG else 3)
HELPER = os.path.join(os.path.dirname(binary_path()), "homeostat-bundle")
SHALLOW = Features(deep=False)  # other programs stop at PATH_MAX
OF_LIBARCHIVE = Features(deep=False, beyond_libarchive=False)
PLAIN = Features(deep=False, attributes=False)
OF_BUNDLES = Features(deep=False, special=False)
GNU_ALL = ["--xattrs", "--xattrs-include=*", "--acls", "--numeric-owner"]
CP_END = b"\nhomeostat: the archive is whole\n"


def call(*words: str, given: bytes = b"", locale: str = "C.UTF-8", user: int | None = None) -> subprocess.CompletedProcess[bytes]:
    return subprocess.run(words, input=given, capture_output=True, timeout=120, check=False, user=user, group=user,
                          env={"PATH": os.environ["PATH"], "LC_ALL": locale})


def zstd(plain: bytes) -> bytes:
    return call("zstd", "-c", given=plain).stdout


def by_python(tree: str, form: int = tarfile.PAX_FORMAT) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=form, encoding="utf-8") as archive:
        archive.add(tree, ".")
    return out.getvalue()


@needs.special_files
class ArchiveCase(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = tempfile.mkdtemp(prefix="hs-archives-")
        self.addCleanup(subprocess.run, ["rm", "-rf", self.directory], check=True)

    def folder(self) -> str:
        return tempfile.mkdtemp(dir=self.directory)

    def tree(self, seed: int, features: Features = Features()) -> str:
        return grow(os.path.join(self.folder(), "tree"), seed, features)

    def released(self) -> list[str]:
        return [release.program(self.folder()) + "-bundle" for release in (V0_3, V0_4, V0_5)]

    def output(self, *words: str, given: bytes = b"", locale: str = "C.UTF-8") -> bytes:
        done = call(*words, given=given, locale=locale)
        self.assertEqual(done.returncode, 0, done.stderr[-600:])
        return done.stdout

    def restored(self, archive: bytes, helper: str = HELPER, locale: str = "C.UTF-8") -> str:
        self.output(helper, "restore", into := self.folder(), "-", given=archive, locale=locale)
        return into

    def assert_same(self, tree: str, copy: str, *without: str) -> None:
        self.assertEqual(differences(describe(tree, without), describe(copy, without)), [])


class Volumes(ArchiveCase):
    def test_all_comes_back_in_any_locale(self) -> None:
        for seed in SEEDS:
            tree = self.tree(seed)
            for pack, locale in (("-", "C"), ("gzip", "C.UTF-8"), ("zstd", "de_DE.ISO-8859-1")):
                with self.subTest(seed=seed, pack=pack):
                    archive = self.output(HELPER, "save", tree, pack, ".", locale=locale)
                    self.assert_same(tree, self.restored(archive, locale=locale))

    def test_other_programs_unpack_ours(self) -> None:
        for seed in SEEDS:
            tree = self.tree(seed, SHALLOW)
            archive = self.output(HELPER, "save", tree, "-", ".")
            with self.subTest(seed=seed, by="GNU tar"):
                self.output("tar", "-xp", *GNU_ALL, "-C", into := self.folder(), given=archive)
                # It lets files inherit the default ACL of their folder, and sets a folder's time before its late links.
                self.assert_same(tree, into, "attributes", "time")
                for name, facts in describe(tree).items():
                    path = os.path.join(os.fsencode(into), name)
                    for key, value in facts["attributes"].items():
                        self.assertEqual(os.getxattr(path, key), value, (name, key))
                self.assertEqual(self.output("tar", "-d", "--numeric-owner", "-C", tree, given=archive), b"")
                self.assertEqual(call("tar", "-t", "--ignore-zeros", given=archive).stderr, b"")
            with self.subTest(seed=seed, by="Python"), tarfile.open(fileobj=io.BytesIO(archive), encoding="utf-8") as opened:
                opened.extraction_filter = lambda member, _: member
                opened.extractall(into := self.folder(), numeric_owner=True)
                self.assert_same(tree, into, "attributes", "time")

    def test_archives_of_other_programs_come_back(self) -> None:
        for seed in SEEDS:
            full, plain = self.tree(seed, OF_LIBARCHIVE), self.tree(seed, PLAIN)
            rows = [(full, ["tar", "--format=pax", f"--sparse-version={form}", *GNU_ALL], ()) for form in ("0.0", "0.1", "1.0")]
            rows += [(full, ["bsdtar", "--format=pax", f"--options=xattrheader={form}"], ()) for form in ("ALL", "LIBARCHIVE")]
            rows += [(plain, ["tar", "--format=gnu", "--sparse"], ("time",)), (plain, ["tar", "--format=pax", "-z"], ("holes",))]
            for tree, words, without in rows:
                with self.subTest(seed=seed, by=words):
                    archive = self.output(*words, "-cf", "-", "-C", tree, ".", locale="C")
                    self.assert_same(tree, self.restored(archive), *without)
            for form in (tarfile.PAX_FORMAT, tarfile.GNU_FORMAT):
                with self.subTest(seed=seed, by="Python", form=form):
                    self.assert_same(plain, self.restored(by_python(plain, form)), "time", "holes")

    def test_archives_of_the_released_version_come_back(self) -> None:
        for old, seed in itertools.product(self.released(), SEEDS):
            with self.subTest(seed=seed, by=old):
                tree = self.tree(seed, OF_LIBARCHIVE)
                print_ = self.output(old, "print", tree, ".").decode().strip()
                self.output(HELPER, "receive", into := self.folder(), print_, ".", given=self.output(old, "save", tree, "-", "."))
                self.assert_same(tree, into)

    def test_the_released_version_unpacks_ours(self) -> None:
        for old, seed in itertools.product(self.released(), SEEDS):
            with self.subTest(seed=seed, by=old):
                tree = self.tree(seed, SHALLOW)
                self.assert_same(tree, self.restored(self.output(HELPER, "save", tree, "zstd", "."), old), "attributes", "time")

    def test_an_acl_by_name_gets_the_number_of_this_box(self) -> None:
        def with_acl(user: str) -> bytes:
            entry = tarfile.TarInfo("file")
            entry.pax_headers = {"SCHILY.acl.access": f"user::rw-\nuser:{user}:r--\ngroup::---\nmask::r--\nother::---\n"}
            return entry.tobuf() + bytes(1024)
        acl = os.getxattr(os.path.join(self.restored(with_acl("nobody")), "file"), "system.posix_acl_access")
        self.assertEqual(acl[12:20], b"\2\0\4\0" + (65534).to_bytes(4, "little"))
        self.assertIn(b"user or group does not exist",
                      call(HELPER, "restore", self.folder(), "-", given=with_acl("no-such")).stderr)

    def test_what_tar_has_appended_replaces_the_earlier_file(self) -> None:
        tree, archive = self.folder(), Path(self.directory, "ours.tar")
        Path(tree, "a").write_text("old")
        archive.write_bytes(self.output(HELPER, "save", tree, "-", "."))
        Path(tree, "a").write_text("new")
        self.output("tar", "-rf", str(archive), "-C", tree, "a")
        self.assert_same(tree, self.restored(archive.read_bytes()), "time")


class Refusals(ArchiveCase):
    def setUp(self) -> None:
        super().setUp()
        self.small = self.folder()
        for name, size in (("a", 512), ("b", 0), ("n" * 120, 700)):
            Path(self.small, name).write_bytes(os.urandom(size))
        self.ours = self.output(HELPER, "save", self.small, "-", ".")
        self.gnu = self.output("tar", "-c", "--blocking-factor=1", "-C", self.small, ".")

    def accepted(self, archives: dict[int, bytes]) -> list[int]:
        return [key for key, data in archives.items() if call(HELPER, "restore", self.folder(), "-", given=data).returncode != 1]

    def test_a_cut_anywhere(self) -> None:
        for name, whole in (("ours", self.ours), ("gnu", self.gnu)):
            with self.subTest(name):
                cuts = [*range(0, len(whole), 512), *range(1, len(whole), 777), len(whole) - 1]
                self.assertEqual(self.accepted({len(whole): whole, **{cut: whole[:cut] for cut in cuts}}), [len(whole)])

    def test_a_cut_in_or_between_compressed_members(self) -> None:
        for pack in (gzip.compress, zstd, lzma.compress, bz2.compress):
            with self.subTest(pack.__module__):
                members = [pack(self.gnu[at:at + 1024]) for at in range(0, len(self.gnu), 1024)]
                whole = b"".join(members)
                self.assert_same(self.small, self.restored(whole), "time")
                ends = [len(b"".join(members[:count])) for count in range(1, len(members))]
                cuts = [*ends, *(end + 3 for end in ends), len(whole) - 4, len(whole) - 1]
                self.assertEqual(self.accepted({cut: whole[:cut] for cut in cuts}), [])

    def test_damage_that_tar_does_not_notice(self) -> None:
        def flipped(whole: bytes) -> bytes:
            at = whole.index(Path(self.small, "a").read_bytes())
            return whole[:at] + bytes([whole[at] ^ 1]) + whole[at + 1:]
        last = tarfile.open(fileobj=io.BytesIO(self.ours)).getmembers()[-1].offset
        damaged = [flipped(self.ours), flipped(gzip.compress(self.gnu, 0)), self.ours.replace(b" mtime=1", b" mtime=2", 1),
                   self.ours[:last] + self.ours[-1536:], self.ours[:last].ljust(len(self.ours), b"\0"), self.gnu + self.gnu,
                   self.gnu[:512] + bytes(512) + self.gnu[512:]]
        self.assertEqual(self.accepted(dict(enumerate(damaged))), [])

    @needs.mounts
    def test_a_file_system_that_cannot_keep_an_attribute(self) -> None:
        into = self.folder()
        self.output("mount", "-t", "ramfs", "plain", into)
        self.addCleanup(self.output, "umount", into)
        os.setxattr(os.path.join(self.small, "a"), "user.note", b"kept")
        archive = self.output(HELPER, "save", self.small, "-", ".")
        self.assertIn(b"a: its attribute user.note cannot be set", call(HELPER, "restore", into, "-", given=archive).stderr)
        self.output(HELPER, "take", "-", "-", into, "copy", ".", "-", given=archive + CP_END)  # `cp` keeps what it can
        self.assert_same(self.small, os.path.join(into, "copy"), "attributes", "time")


class Copies(ArchiveCase):
    def sent(self, tree: str) -> bytes:
        return self.output(HELPER, "send", "-", "-", os.path.dirname(tree), "tree", "-") + CP_END

    def assert_same_but_harmless(self, tree: str, copy: str, *without: str) -> None:
        wanted = {name: facts for name, facts in describe(tree, without).items() if facts["kind"] != stat.S_IFCHR}
        for facts in wanted.values():
            facts.get("attributes", {}).pop("security.capability", None)
            if facts["kind"] != stat.S_IFDIR:
                facts["mode"] = oct(int(facts["mode"], 8) & 0o1777)
        self.assertEqual(differences(wanted, describe(copy, without)), [])

    def test_cp_out_keeps_all_but_devices_and_privileges(self) -> None:
        for seed in SEEDS:
            with self.subTest(seed=seed):
                tree, into = self.tree(seed), self.folder()
                self.output(HELPER, "take", "-", "-", into, ".", "tree", "keep", given=self.sent(tree))
                self.assert_same_but_harmless(tree, os.path.join(into, "tree"))

    @needs.mounts
    def test_cp_in_keeps_all_also_into_another_mount(self) -> None:
        for seed in SEEDS:
            with self.subTest(seed=seed):
                tree, into, outer = self.tree(seed), self.folder(), self.folder()
                self.output(HELPER, "take", "/", "-", into, ".", "tree", "keep", given=self.sent(tree))
                self.assert_same(tree, os.path.join(into, "tree"))
                self.assertEqual(os.listdir(into), ["tree"])

                name, volume = os.path.basename(os.path.dirname(tree)), self.folder()
                os.mkdir(point := os.path.join(outer, name))
                self.output("mount", "--bind", volume, point)
                self.addCleanup(self.output, "umount", point)
                archive = self.output(HELPER, "send", "-", "-", self.directory, name, "-") + CP_END
                self.output(HELPER, "take", "/", "-", outer, ".", name, "keep", given=archive)
                self.assert_same(tree, os.path.join(volume, "tree"))
                self.assertEqual((os.listdir(volume), os.listdir(outer)), (["tree"], [name]))

    def test_a_user_without_rights_gets_names_and_content(self) -> None:
        os.chmod(self.directory, 0o755)
        helper = shutil.copy(HELPER, self.directory)
        for seed in SEEDS:
            with self.subTest(seed=seed):
                tree, into = self.tree(seed, OF_BUNDLES), self.folder()
                os.chmod(tree, 0o755)
                os.chown(into, 65534, 65534)
                done = call(helper, "take", "-", "-", into, ".", "tree", "-", given=self.sent(tree), user=65534)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assert_same_but_harmless(tree, os.path.join(into, "tree"), "owner", "attributes")


class BundlesAndLayers(ArchiveCase):
    NAMES_ONLY = ("mode", "owner", "time", "first", "attributes", "holes")

    def bundle(self, helper: str, verb: str, tree: str) -> bytes:
        self.output(helper, verb, tree, out := os.path.join(self.folder(), "bundle"), locale="C")
        return Path(out).read_bytes()

    def test_a_bundle_keeps_names_and_content(self) -> None:
        for seed in SEEDS:
            tree = self.tree(seed, OF_BUNDLES)
            for verb in ("pack", "seed"):
                with self.subTest(seed=seed, verb=verb):
                    self.output(HELPER, "unpack", into := self.folder(), given=self.bundle(HELPER, verb, tree))
                    self.assert_same(tree, into, *self.NAMES_ONLY)

    def test_a_bundle_has_the_bytes_of_the_released_version(self) -> None:
        for old, seed in itertools.product(self.released(), SEEDS):
            tree = self.tree(seed, Features(deep=False, special=False, any_bytes=False))
            for verb in ("pack", "seed"):
                self.assertTrue(self.bundle(HELPER, verb, tree) == self.bundle(old, verb, tree), (seed, verb))

    @needs.mounts
    def test_a_layer_keeps_names_and_attributes_of_users(self) -> None:
        def of_users(root: str) -> Description:
            return {name: {key: value for key, value in facts["attributes"].items() if key.startswith("user.")}
                    for name, facts in describe(root).items() if name != b"."}
        for seed in SEEDS:
            with self.subTest(seed=seed):
                tree = self.tree(seed, OF_BUNDLES)
                self.output(HELPER, "layer", into := self.folder(), given=self.output("tar", "-cz", *GNU_ALL, "-C", tree, "."))
                self.assert_same(tree, into, *self.NAMES_ONLY)
                self.assertEqual(differences(of_users(tree), of_users(into)), [])
