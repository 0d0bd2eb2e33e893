"""tools/deps on a machine that a person uses, judged by the real apt, dpkg and Debian's helpers for services."""

import os
import signal
import subprocess
import unittest

from apt_box import UBUNTU_22, AptBox

DEPS = "/srv/clone/tools/deps"
AS_USER = "setpriv --reuid=65534 --regid=65534 --clear-groups"
OTHERS = """libc6-dev binutils ninja-build ccache libcli11-dev protobuf-compiler python3 git mount libssl-dev
    libsqlite3-dev libyaml-cpp-dev libfmt-dev libxxhash-dev libprotobuf-dev libarchive-dev libacl1-dev libbz2-dev libexpat1-dev
    liblzma-dev libzstd-dev zlib1g-dev libgtest-dev libgmock-dev libboost-dev""".split()


def service(name: str, first: str = "") -> dict[str, str]:
    """The files of a package that enables and starts its services in each of Debian's ways."""
    unit = "[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=default.target\n"
    return {
        f"usr/lib/systemd/system/{name}.service": unit, f"usr/lib/systemd/user/{name}.service": unit,
        f"usr/lib/systemd/system/{name}.timer": "[Timer]\nOnCalendar=daily\n[Install]\nWantedBy=timers.target\n",
        f"etc/init.d/{name}": "#!/bin/sh\n### BEGIN INIT INFO\n# Default-Start: 2\n# Default-Stop: 0\n### END INIT INFO\n",
        "DEBIAN/postinst": f"""#!/bin/sh -e
            {first}
            enable() {{ if deb-systemd-helper --quiet $2 was-enabled $1; then deb-systemd-helper $2 enable $1; fi; }}
            enable {name}.service; enable {name}.timer; enable {name}.service --user
            update-rc.d {name} defaults
            invoke-rc.d {name} start
            deb-systemd-invoke restart {name}.service {name}.timer\n"""}


class Deps(unittest.TestCase):
    def setUp(self) -> None:
        self.box = self.enterContext(AptBox())
        self.box.offer("haproxy", files=service("haproxy"))
        for name in ("nftables", "skopeo"):
            self.box.offer(name)

    def has_build_packages(self, *more: str) -> None:
        self.box.offer("others", "Provides: " + ", ".join([*OTHERS, *more]))
        self.box.install("others")

    def services(self) -> str:
        """What a boot would start, and what was started or stopped."""
        return self.box.run("find /etc/systemd -type l | sort; find /etc/rc2.d -name 'S*'; cat /run/calls")

    def read_until(self, process: subprocess.Popen[str], words: str) -> None:
        assert process.stdout
        self.assertTrue(any(words in line for line in process.stdout), words)

    def test_docker_ce_stays(self) -> None:
        self.box.install_docker_ce()
        said = self.box.run(f"{DEPS} run")
        self.assertEqual(self.box.installed(), {"docker-ce", "containerd.io", "haproxy", "nftables", "skopeo"})
        self.assertRegex(said, r"apt took \d+ s")
        self.assertEqual(self.box.run(f"{DEPS} run"), "")

    def test_a_conflict_is_named_and_removes_nothing(self) -> None:
        self.box.offer("runc")
        self.box.offer("theirs", "Conflicts: haproxy, skopeo")
        self.box.install("theirs")
        self.assertIn("haproxy is needed and cannot be installed: apt would remove theirs", self.box.run(f"{DEPS} run", 1))
        self.assertEqual(self.box.installed(), {"theirs"})
        self.box.write("/usr/local/sbin/haproxy", "#!/bin/sh\n")
        self.assertIn("skopeo is left out: apt would remove theirs", self.box.run(f"{DEPS} run"))
        self.assertEqual(self.box.installed(), {"theirs", "nftables", "runc"})

    def test_an_older_boost_stays_and_the_headers_go_below_build(self) -> None:
        self.has_build_packages("lld")
        self.box.offer("libboost1.74-dev")
        self.box.offer("libboost1.81-dev", "Conflicts: libboost1.74-dev", {"usr/include/boost/json.hpp": "1.81"})
        self.box.install("libboost1.74-dev")
        self.box.run(f"{DEPS} build")
        self.assertEqual(self.box.installed(), {"others", "libboost1.74-dev"})
        self.assertEqual(self.box.run("cat /srv/clone/build/boost/usr/include/boost/json.hpp"), "1.81")

    def test_the_toolchain_does_not_come_from_apt_and_an_old_one_is_named(self) -> None:
        self.box.write("/etc/os-release", UBUNTU_22)
        self.has_build_packages()
        for name in ("g++", "cmake", "nodejs", "lld"):
            self.box.offer(name)
        self.box.run(f"{DEPS} build")
        self.assertEqual(self.box.installed(), {"others", "lld"})
        self.assertNotIn("as root", self.box.run(f"{AS_USER} {DEPS} build"))
        self.box.write("/usr/local/bin/g++", "#!/bin/sh\necho 12.2.0\n")
        self.box.write("/usr/local/bin/cmake", "#!/bin/sh\necho cmake version 4.10.0\n")
        said = self.box.run("/srv/clone/tools/build", 1)
        self.assertIn("g++ 16 or newer (found: 12.2.0)", said)
        self.assertNotIn("CMake", said)
        self.box.write("/usr/local/bin/g++", "#!/bin/sh\necho 16.1.0\n")
        self.assertEqual(self.box.run("/srv/clone/tools/toolchain"), "")

    def test_new_services_stay_off_and_others_are_not_touched(self) -> None:
        self.box.offer("theirs", files=service("theirs"))
        self.box.install("theirs")
        before = self.services()
        for words in ("timers.target.wants/theirs.timer", "user/default.target.wants", "S01theirs", "start theirs"):
            self.assertIn(words, before)
        self.box.offer("theirs", files=service("theirs"), version=2)
        self.box.offer("runc", "Depends: theirs (>= 2)")
        self.box.run(f"{DEPS} run")
        self.assertLessEqual({"haproxy", "runc"}, self.box.installed())
        self.assertEqual(self.services(), before)
        self.box.offer("haproxy", files=service("haproxy"), version=2)
        self.box.install("haproxy")
        self.assertEqual(self.services(), before)

    def test_a_package_that_was_removed_does_not_get_its_service_back(self) -> None:
        self.box.offer("runc")
        self.box.install("haproxy")
        self.box.run(f"dpkg --remove haproxy; : >/run/calls; {DEPS} run")
        self.assertEqual(self.services(), "")

    def test_ctrl_c_leaves_nothing_for_a_later_apt_to_start(self) -> None:
        self.box.offer("runc", files=service("runc", "[ ! -e /run/here ] || { echo >/run/here; cat /run/go; }"))
        self.box.run("mkfifo /run/here /run/go")
        deps = self.box.start(f"exec env --default-signal=INT {DEPS} run")
        self.box.run("cat /run/here; rm /run/here")
        os.killpg(deps.pid, signal.SIGINT)
        self.box.run("timeout 20 sh -c 'echo >/run/go' || true")
        self.assertNotIn("apt took", deps.communicate(timeout=120)[0])
        self.box.run("dpkg --configure -a")
        self.assertIn("runc", self.box.installed())
        self.assertEqual(self.services(), "")

    def test_it_waits_for_each_lock_of_another_apt(self) -> None:
        self.box.offer("runc")
        for lock in ("/var/lib/apt/lists/lock", "/var/lib/dpkg/lock-frontend", "/var/cache/apt/archives/lock"):
            with self.box.locked(lock):
                deps = self.box.start(f"{DEPS} run")
                self.read_until(deps, f"for another apt: {lock}")
            said = deps.communicate(timeout=120)[0]
            self.assertIn("runc", self.box.installed(), said)
            self.box.run("dpkg --purge runc")

    def test_a_user_without_sudo_gets_one_command_and_needs_no_test_package(self) -> None:
        self.has_build_packages("libboost1.81-dev")
        self.box.offer("lld")
        self.box.run("chown 65534 /srv/clone")
        self.box.run(self.box.run(f"{AS_USER} {DEPS} build", 1).splitlines()[-1])
        self.assertEqual(self.box.installed(), {"others", "lld"})
        self.box.install("haproxy")
        self.assertIn("tests that need them are skipped", self.box.run(f"{AS_USER} {DEPS} test"))
