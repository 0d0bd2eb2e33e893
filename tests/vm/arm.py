"""An arm64 machine with Debian 12, for `Machines.add(arm.disk(), arm.Machine)`.

No program of arm64 runs while its disk is made. The packages are unpacked and entered into dpkg's database, and this file
does the few things of their scripts that a box needs.
"""
import glob
import os
import shutil

import disks
import machines

PACKAGES = ("?essential", "mawk", "apt", "systemd-sysv", "udev", "dbus", "kmod", "iproute2", "procps", "openssh-server",
            "busybox-static", "linux-image-cloud-arm64", *disks.NEEDED)
MODULES = ("virtio_pci", "virtio_blk", "crc32c_generic", "ext4")  # to mount the disk
ENTER = ('for deb in "$1"/var/cache/apt/archives/*.deb; do dpkg-deb -f "$deb"; printf "Status: install ok installed\\n\\n"; done'
         ' > "$1/status"')
INIT = """#!/busybox sh
/busybox mount -t devtmpfs none /dev
for module in /modules/*; do /busybox insmod $module; done
until /busybox mount -t ext4 /dev/vda /root; do /busybox sleep 1; done
exec /busybox switch_root /root /lib/systemd/systemd
"""


def configure(root):
    shutil.move(root + "/status", root + "/var/lib/dpkg/status")
    for name in ("passwd", "group"):
        shutil.copy(f"{root}/usr/share/base-passwd/{name}.master", f"{root}/etc/{name}")
    shutil.copy(root + "/usr/share/openssh/sshd_config", root + "/etc/ssh")
    shutil.copy(root + "/usr/share/libc-bin/nsswitch.conf", root + "/etc")
    os.symlink("mawk", root + "/usr/bin/awk")
    os.makedirs(root + "/var/lib/dpkg/info", exist_ok=True)
    disks.write(root, "/var/lib/dpkg/info/format", "1\n")
    disks.write(root, "/etc/sysusers.d/sshd.conf", "u sshd - - /run/sshd\n")
    disks.write(root, "/etc/machine-id", "")
    disks.write(root, "/etc/apt/sources.list", "")
    disks.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", root + "/etc/ssh/ssh_host_ed25519_key")
    disks.write_settings(root)
    units = root + "/etc/systemd/system"
    os.makedirs(units + "/multi-user.target.wants", exist_ok=True)
    for unit in ("ssh.service", "systemd-networkd.service"):
        os.symlink(f"/lib/systemd/system/{unit}", f"{units}/multi-user.target.wants/{unit}")
    for unit in disks.MASKED:
        os.symlink("/dev/null", f"{units}/{unit}")


def make_initrd(root, folder):
    kernel = os.listdir(root + "/lib/modules")[0]
    disks.run("depmod", "-b", root, kernel)
    steps = disks.run("modprobe", "-d", root, "-S", kernel, "--show-depends", "-a", *MODULES).splitlines()
    first = folder + "/first"
    for name in ("dev", "root", "modules"):
        os.makedirs(f"{first}/{name}")
    for number, module in enumerate(dict.fromkeys(step.split()[1] for step in steps if step.startswith("insmod"))):
        shutil.copy(module, f"{first}/modules/{number:02}.ko")
    shutil.copy(folder + "/busybox", first)
    disks.write(first, "/init", INIT, 0o755)
    disks.run("env", "-C", first, "sh", "-c", "find . | busybox cpio -o -H newc > ../initrd.img")
    shutil.rmtree(first)


def disk():
    """A folder with `disk`, `vmlinuz`, `initrd.img`, and a static `busybox` for images."""
    disks.bare_root("bookworm")  # makes the key that logs in
    with disks.making("arm64-" + disks.print_of(PACKAGES, disks.MASKED, INIT)) as (folder, missing):
        if missing:
            root = folder + "/root"
            disks.run("mmdebstrap", "--variant=extract", "--architectures=arm64", "--extract-hook=" + ENTER,
                      *(f"--include={package}" for package in PACKAGES), "bookworm", root, disks.archive())
            configure(root)
            shutil.copy(root + "/bin/busybox", folder)
            shutil.copy(glob.glob(root + "/boot/vmlinuz-*")[0], folder + "/vmlinuz")
            make_initrd(root, folder)
            disks.run("mkfs.ext4", "-q", "-d", root, folder + "/disk", "4G")
            shutil.rmtree(root)
    return folder


class Machine(machines.Machine):
    def hardware(self):
        return ["qemu-system-aarch64", "-machine", "virt", "-cpu", "cortex-a72", "-append", self.kernel_words("ttyAMA0")]
