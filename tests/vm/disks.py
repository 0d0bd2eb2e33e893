"""Disk images of Debian for the machines of tests/vm. Each is made once and kept in ~/.cache/homeostat/machines.

A disk has systemd, sshd and Debian's own kernel. Its apt knows one archive, which lies on the disk and holds OFFERED, so
`apt install` works without a network.
"""
import contextlib
import fcntl
import glob
import hashlib
import os
import shutil
import subprocess

CACHE = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "homeostat", "machines")
KEY = os.path.join(CACHE, "key")  # logs in as root
NETWORK = "10.77.0"
MACHINES_MAX = 6
BASE = ("systemd-sysv", "udev", "dbus", "kmod", "iproute2", "procps", "openssh-server", "sudo", "initramfs-tools", "zstd",
        "linux-image-cloud-amd64")
NEEDED = ("haproxy", "curl", "nftables", "runc", "skopeo", "uacme")  # what the package depends on or recommends
MIRRORING = ("drbd-utils", "e2fsprogs", "etcd-server")  # what x-survive needs
OFFERED = NEEDED + MIRRORING + ("ufw", "docker.io", "ipmitool")
RELEASED = {"bookworm": ("libfmt9", "libarchive13", "libsqlite3-0")}  # what the package of 0.2 depends on as well
# They only cost time on an emulated processor.
MASKED = ("apt-daily.timer", "apt-daily-upgrade.timer", "dpkg-db-backup.timer", "e2scrub_all.timer", "e2scrub_reap.service",
          "fstrim.timer", "getty.target", "systemd-pstore.service", "ldconfig.service")


def run(*words):
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
                          env={**os.environ, "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C"})
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(words)} failed:\n{(done.stdout + done.stderr)[-3000:]}")
    return done.stdout


def write(root, path, text, mode=0o644):
    os.makedirs(os.path.dirname(root + path), exist_ok=True)
    with open(root + path, "w", encoding="utf-8") as file:
        file.write(text)
    os.chmod(root + path, mode)


def archive():
    """The address of Debian's archive that apt uses here."""
    rows = run("apt-get", "indextargets", "--format", "$(ORIGIN) $(CODENAME) $(REPO_URI)").splitlines()
    return next(row.split()[2] for row in rows if row.startswith("Debian ") and "-" not in row.split()[1])


def hardware_address(number):
    return f"02:00:00:00:00:{number:02x}"


@contextlib.contextmanager
def making(name):
    """Yields the folder of this name in the cache, and whether it must be made. Other processes wait meanwhile."""
    os.makedirs(CACHE, exist_ok=True)
    folder = os.path.join(CACHE, name)
    with open(folder + ".lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        missing = not os.path.exists(folder + "/done")
        if missing:
            shutil.rmtree(folder, ignore_errors=True)
            os.makedirs(folder)
        yield folder, missing
        write(folder, "/done", "")


def print_of(*values):
    return hashlib.sha256(repr(values).encode()).hexdigest()[:8]


def name_of(suite, packages):
    return f"{suite}-{print_of(BASE, OFFERED, RELEASED, MASKED, packages)}"


def write_settings(root):
    for number in range(1, MACHINES_MAX + 1):
        write(root, f"/etc/systemd/network/box{number}.network",
              f"[Match]\nMACAddress={hardware_address(number)}\n"
              f"[Network]\nAddress={NETWORK}.{number}/24\nGateway={NETWORK}.254\nLinkLocalAddressing=no\nIPv6AcceptRA=no\n")
    write(root, "/etc/resolv.conf", f"nameserver {NETWORK}.254\n")
    write(root, "/etc/hosts", "127.0.0.1 localhost\n" +
          "".join(f"{NETWORK}.{number} box{number}\n" for number in range(1, MACHINES_MAX + 1)))
    write(root, "/etc/fstab", "/dev/vda / ext4 defaults 0 0\n")
    write(root, "/etc/ssh/sshd_config.d/tests.conf", "UsePAM no\nUseDNS no\nMaxSessions 50\n")
    with open(KEY + ".pub", encoding="utf-8") as key:
        write(root, "/root/.ssh/authorized_keys", key.read(), 0o600)
    with contextlib.suppress(FileNotFoundError):
        os.remove(root + "/etc/hostname")  # the kernel's command line names the machine


def configure(root):
    write_settings(root)
    run("chroot", root, "systemctl", "enable", "systemd-networkd")
    run("chroot", root, "systemctl", "mask", *MASKED)


def bare_root(suite):
    """A folder with a Debian on which nothing of OFFERED is installed."""
    with making("keys") as (_, missing):
        if missing:
            for old in glob.glob(KEY) + glob.glob(KEY + ".pub"):
                os.remove(old)
            run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "tests", "-f", KEY)
    with making("root-" + name_of(suite, ())) as (folder, missing):
        root = folder + "/root"
        if missing:
            # A small initial RAM disk halves the time of a boot.
            write(folder, "/first/etc/initramfs-tools/conf.d/small", "MODULES=list\nCOMPRESSLEVEL=1\nBUSYBOX=n\nRESUME=none\n")
            write(folder, "/first/usr/share/initramfs-tools/modules.d/small", "virtio_pci\nvirtio_blk\next4\ncrc32c\n")
            run("mmdebstrap", "--variant=apt", "--include=" + ",".join(BASE), "--dpkgopt=force-unsafe-io",
                f"--essential-hook=sync-in {folder}/first /",
                '--customize-hook=mkdir -p "$1/srv/debs/partial"',
                '--customize-hook=chroot "$1" apt-get -y -d -o Dir::Cache::Archives=/srv/debs --no-install-recommends install ' +
                " ".join(OFFERED + RELEASED.get(suite, ())), suite, root, archive())
            write(root, "/srv/debs/Packages", run("env", "-C", root + "/srv/debs", "dpkg-scanpackages", "."))
            write(root, "/etc/apt/sources.list", "deb [trusted=yes] file:/srv/debs ./\n")
            run("chroot", root, "apt-get", "update")
            configure(root)
    return root


def disk(suite, installed):
    """A folder with `disk`, `vmlinuz` and `initrd.img`. `installed`: packages of OFFERED."""
    bare = bare_root(suite)
    with making(name_of(suite, tuple(sorted(installed)))) as (folder, missing):
        if missing:
            root = folder + "/root"
            run("cp", "-a", bare, root)
            if installed:
                write(root, "/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n", 0o755)  # starts no service here
                run("unshare", "--net", "--pid", "--fork", "--mount-proc=" + root + "/proc", "chroot", root,
                    "apt-get", "-y", "--no-install-recommends", "install", *installed, *RELEASED.get(suite, ()))
                os.remove(root + "/usr/sbin/policy-rc.d")
            for name in ("vmlinuz", "initrd.img"):
                shutil.copy(glob.glob(f"{root}/boot/{name}-*")[0], f"{folder}/{name}")
            run("mkfs.ext4", "-q", "-d", root, folder + "/disk", "4G")
            shutil.rmtree(root)
    return folder
