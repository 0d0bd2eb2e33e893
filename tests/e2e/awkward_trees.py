"""Trees of files that are hard to copy, drawn from a seed, and a description of any tree by system calls alone.

Names are bytes throughout. Folders are entered by descriptor, since a path may be longer than PATH_MAX.
"""

import hashlib
import os
import random
import stat
import struct
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

Description = dict[bytes, dict[str, Any]]

# Pairs that a conversion of names makes equal stand side by side.
TEXT_NAMES = [name.encode() for name in (
    "caf\u00e9", "cafe\u0301", "\u1112\u1161\u11ab", "\ud55c", "A", "a", "a\U000e0041", "\U0001f600", "\u212b", "two\nlines",
    " blank ", "-rf", "back\\slash", "100%25", "a=b", "PaxHeader", "._fork", "x" * 100, "y" * 101, "e\u0301" * 85)]
OTHER_NAMES = [b"caf\xe9", b"caf\xe8", b"\xff\xfe", b"\xc0\xaf", b"\x80" * 255]
SURROGATES = b"\xed\xa0\xbd\xed\xb8\x80"  # U+1F600, as Java writes it
ATTRIBUTES = [b"user.plain", b"user.with blank", "user.e\u0301".encode(), "user.\u00e9".encode(), b"user.\xff", b"user.a=b",
              b"user.50%", b"user.%41"]
TIMES_NS = [0, 1000, 1_700_000_000_123_456_789, 1_700_000_000_000_000_000, 9_000_000_000_500_000_000, -86_400_250_000_000]
OWNERS = [0, 70, 999, 2_097_152, 4_000_000_000]
NET_BIND_SERVICE = struct.pack("<5I", 0x02000001, 1 << 10, 0, 0, 0)


@dataclass(frozen=True)
class Features:
    """What a tree may have, beside plain files, folders and links that stay inside."""

    any_bytes: bool = True  # in names
    special: bool = True  # FIFOs, devices, and links that lead anywhere
    attributes: bool = True  # and ACLs
    deep: bool = True  # paths longer than PATH_MAX
    beyond_libarchive: bool = True  # what it changes while it packs: surrogates in names, numbers from 2**31 in ACLs


def acl(draw: random.Random, users: list[int]) -> bytes:
    rows = [(1, 7, -1), (2, draw.randrange(8), draw.choice(users)), (4, draw.randrange(8), -1), (8, 5, 4242),
            (16, draw.randrange(8), -1), (32, 0, -1)]
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHI", tag, rights, who % 2**32) for tag, rights, who in rows)


class Grower:
    def __init__(self, seed: int, features: Features) -> None:
        self.draw, self.features = random.Random(seed), features
        self.names = TEXT_NAMES + (OTHER_NAMES if features.any_bytes else [])
        self.names += [SURROGATES] if features.any_bytes and features.beyond_libarchive else []
        self.users = OWNERS if features.beyond_libarchive else OWNERS[:-1]
        self.files: list[tuple[int, bytes]] = []
        self.folders: list[int] = []

    def enter(self, name: bytes, folder: int | None) -> int:
        self.folders.append(os.open(name, os.O_RDONLY | os.O_DIRECTORY, dir_fd=folder))
        return self.folders[-1]

    def fill(self, folder: int, depth: int) -> None:
        for name in self.names if depth == 0 else self.draw.sample(self.names, 4):
            kinds = ["file"] * 4 + ["holes", "link", "hard"] + ["folder"] * (3 - depth) + ["special"] * self.features.special
            self.make(self.draw.choice(kinds), folder, name, depth)
            self.dress(folder, name)

    def make(self, kind: str, folder: int, name: bytes, depth: int) -> None:
        draw = self.draw
        if kind == "folder":
            os.mkdir(name, dir_fd=folder)
            self.fill(self.enter(name, folder), depth + 1)
        elif kind == "link":
            start = draw.choice([b"", b"/", b"../../../../"]) if self.features.special else b""
            os.symlink(start + b"/".join(draw.sample(self.names, draw.randint(1, 3))), name, dir_fd=folder)
        elif kind == "special":
            os.mknod(name, draw.choice([stat.S_IFIFO, stat.S_IFCHR]), os.makedev(1, 3), dir_fd=folder)
        elif kind == "hard" and self.files:
            source, first = draw.choice(self.files)
            os.link(first, name, src_dir_fd=source, dst_dir_fd=folder)
        else:
            file = os.open(name, os.O_WRONLY | os.O_CREAT, dir_fd=folder)
            if kind == "holes":
                for place in draw.sample(range(64), draw.choice([0, 1, 30])):
                    os.pwrite(file, draw.randbytes(100), place << 14)
                os.ftruncate(file, draw.choice([os.fstat(file).st_size, 2 << 20]))
            else:
                os.write(file, draw.choice([draw.randbytes, bytes])(draw.choice([0, 1, 511, 512, 1024, 5000, 5000, 300_000])))
            os.close(file)
            self.files.append((folder, name))

    def dress(self, folder: int, name: bytes) -> None:
        draw, path = self.draw, path_of(folder, name)
        mode = os.lstat(path).st_mode
        os.lchown(path, draw.choice(OWNERS), draw.choice(OWNERS))
        if not stat.S_ISLNK(mode):
            os.chmod(path, draw.choice([0o644, 0o755, 0o600, 0, 0o4755, 0o2770, 0o1777]))
        if self.features.attributes and (stat.S_ISREG(mode) or stat.S_ISDIR(mode)):
            for key in draw.sample(ATTRIBUTES, draw.randrange(3)):
                os.setxattr(path, key, draw.choice([b"", b"a\nb=\0c", draw.randbytes(200)]))
            if draw.random() < 0.3:
                os.setxattr(path, "system.posix_acl_access", acl(draw, self.users))
            if draw.random() < 0.3:
                os.setxattr(path, *(("system.posix_acl_default", acl(draw, self.users)) if stat.S_ISDIR(mode)
                                    else ("security.capability", NET_BIND_SERVICE)))
        os.utime(path, ns=(0, draw.choice(TIMES_NS)), follow_symlinks=False)


def path_of(folder: int, name: bytes) -> bytes:
    return b"/proc/self/fd/%d/%s" % (folder, name)


def grow(root: str, seed: int, features: Features = Features()) -> str:
    """Makes the folder `root`, and returns it."""
    os.makedirs(root)
    grower = Grower(seed, features)
    folder = top = grower.enter(os.fsencode(root), None)
    grower.fill(top, 0)
    for _ in range(20 if features.deep else 3):
        os.mkdir(b"d" * 250, dir_fd=folder)
        folder = grower.enter(b"d" * 250, folder)
    grower.fill(folder, 2)
    grower.dress(top, b".")
    for each in grower.folders:
        os.close(each)
    return root


def walk(path: bytes, name: bytes) -> Iterator[tuple[bytes, bytes]]:
    yield path, name
    if stat.S_ISDIR(os.lstat(path).st_mode):
        folder = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
        for part in sorted(os.listdir(path)):
            yield from walk(path_of(folder, part), name + b"/" + part)
        os.close(folder)


def describe(root: str, without: tuple[str, ...] = ()) -> Description:
    """For each name all that the file has, but the keys in `without`."""
    found: Description = {}
    first_names: dict[int, bytes] = {}
    for path, name in walk(os.fsencode(root), b"."):
        info = os.lstat(path)
        facts = {"kind": stat.S_IFMT(info.st_mode), "mode": oct(stat.S_IMODE(info.st_mode)), "owner": (info.st_uid, info.st_gid),
                 "time": info.st_mtime_ns, "device": info.st_rdev, "first": first_names.setdefault(info.st_ino, name),
                 "attributes": {key: os.getxattr(path, key, follow_symlinks=False)
                                for key in os.listxattr(path, follow_symlinks=False)}}
        if stat.S_ISLNK(info.st_mode):
            facts["target"] = os.readlink(path)
        if stat.S_ISREG(info.st_mode):
            with open(path, "rb") as file:
                facts["content"] = hashlib.sha1(file.read()).hexdigest()
            facts["holes"] = info.st_size > 1 << 19 and info.st_blocks * 512 < info.st_size // 2
        found[name] = {key: value for key, value in facts.items() if key not in without}
    return found


def differences(packed: Description, unpacked: Description) -> list[str]:
    """The first few."""
    found = [f"{name[-60:]!r} is {'missing' if name in packed else 'new'}" for name in sorted(packed.keys() ^ unpacked.keys())]
    for name in sorted(packed.keys() & unpacked.keys()):
        found += [f"{name[-60:]!r}: {key} {value!r:.150} became {unpacked[name].get(key)!r:.150}"
                  for key, value in packed[name].items() if unpacked[name].get(key) != value]
    return found[:4]
