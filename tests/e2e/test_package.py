"""The Debian package: its files, manual pages and shell completion, and what a wrong configuration file says."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest

import needs
from cluster import ROOT

UP = ("homeostat", "up", "--config")


@needs.plain_build
class Package(unittest.TestCase):
    folder: str
    root: str  # the package, unpacked

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = tempfile.mkdtemp(prefix="homeostat-package-")
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        package = subprocess.run([os.path.join(ROOT, "tools", "package"), "--no-build", cls.folder], check=True,
                                 env={**os.environ, "DPKG_DEB_COMPRESSOR_LEVEL": "0"},
                                 stdout=subprocess.PIPE, text=True).stdout.strip()
        cls.root = os.path.join(cls.folder, "root")
        subprocess.run(["dpkg-deb", "--raw-extract", package, cls.root], check=True)

    def run_in(self, *argv: str) -> subprocess.CompletedProcess[str]:
        """With the package's programs first on the PATH, and nothing of the caller's own."""
        path = os.path.join(self.root, "usr/bin") + ":/usr/sbin:/usr/bin:/sbin:/bin"
        return subprocess.run(argv, env={"PATH": path, "HOME": self.folder}, capture_output=True, text=True, timeout=30)

    def read(self, path: str) -> str:
        with open(os.path.join(self.root, path), encoding="utf-8") as file:
            return file.read()

    def test_files_are_where_debian_looks_for_them(self) -> None:
        modes = {"usr/lib/homeostat/homeostat": 0o755, "usr/lib/homeostat/homeostat-shim": 0o755,
                 "usr/lib/homeostat/homeostat-bundle": 0o755, "usr/lib/homeostat/homeostat-resolver": 0o755,
                 "usr/lib/homeostat/homeostat-task": 0o755, "usr/lib/homeostat/homeostat-tunnel": 0o755,
                 "usr/lib/homeostat/homeostat-data": 0o755, "usr/lib/homeostat/homeostat-mirror": 0o755,
                 "usr/lib/homeostat/homeostat-fence": 0o755,
                 "lib/systemd/system/homeostat.service": 0o644,
                 "lib/systemd/system/homeostat-shutdown.service": 0o644, "usr/lib/homeostat/at-shutdown": 0o755,
                 "usr/share/man/man1/homeostat.1.gz": 0o644, "usr/share/man/man5/homeostat.conf.5.gz": 0o644,
                 "usr/share/bash-completion/completions/homeostat": 0o644,
                 "usr/share/zsh/vendor-completions/_homeostat": 0o644,
                 "usr/share/fish/vendor_completions.d/homeostat.fish": 0o644,
                 "usr/share/doc/homeostat/monitoring/grafana.json": 0o644,
                 "usr/share/doc/homeostat/README.md": 0o644, "usr/share/doc/homeostat/VOLUMES.md": 0o644,
                 # A join token may stand in it.
                 "etc/homeostat/homeostat.conf": 0o600}
        for path, mode in modes.items():
            with self.subTest(path):
                self.assertEqual(os.stat(os.path.join(self.root, path)).st_mode & 0o777, mode)
        self.assertEqual(self.read("DEBIAN/conffiles"), "/etc/homeostat/homeostat.conf\n")
        self.assertRegex(self.read("DEBIAN/control"), r"(?m)^Depends: .*libc6 .*haproxy")

    def test_the_programs_use_the_systems_openssl_and_libarchive(self) -> None:
        for program, symbol in (("homeostat", "SSL_read"), ("homeostat-tunnel", "SSL_read"), ("homeostat-data", "SSL_read"),
                                ("homeostat-resolver", "EVP_DecryptUpdate"), ("homeostat-bundle", "archive_read_new")):
            self.assertIn(f" U {symbol}", self.run_in("nm", "-D", f"{self.root}/usr/lib/homeostat/{program}").stdout, program)
        self.assertRegex(self.read("DEBIAN/control"), r"(?m)^Depends: .*libssl3 .*libarchive13 ")

    def test_a_build_on_debian_12_runs_with_the_glibc_of_ubuntu_22_04(self) -> None:
        built_with = int(os.confstr("CS_GNU_LIBC_VERSION").split(".")[1])
        allowed = 35 if built_with == 36 else built_with
        symbols = self.run_in("sh", "-c", f"readelf -W --dyn-syms {self.root}/usr/lib/homeostat/homeostat*").stdout
        needed = re.findall(r"(\w+)@GLIBC_2\.(\d+)", symbols)
        self.assertTrue(needed)
        self.assertEqual({name for name, minor in needed if int(minor) > allowed}, set())
        self.assertLessEqual(int(re.findall(r"libc6 \(>= 2\.(\d+)", self.read("DEBIAN/control"))[0]), allowed)

    def test_the_link_on_the_path_finds_the_helper_programs(self) -> None:
        # Packing a bundle runs homeostat-bundle, which lies beside the program and not beside the link.
        stack = os.path.join(self.folder, "compose.yaml")
        os.makedirs(os.path.join(self.folder, "app"))
        with open(stack, "w", encoding="utf-8") as file:
            file.write("services: {web: {command: 'true', x-process: {bundle: app}}}\n")
        done = self.run_in("homeostat", "deploy", stack, "--addr", os.path.join(self.folder, "none.sock"))
        self.assertIn("none.sock", done.stderr)

    def test_manual_pages_render_without_a_warning(self) -> None:
        page = os.path.join(self.root, "usr/share/man/man1/homeostat.1.gz")
        done = self.run_in("sh", "-c", f"zcat {page} | groff -ww -man -Tutf8 -P-cbou")
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        text = re.sub(r"\s+", " ", done.stdout)
        for words in ("deploy [OPTIONS] [FILE ...]", "--no-discovery", "token revoke", "revisions_kept", "HOMEOSTAT_TOKEN"):
            self.assertIn(words, text)

    def test_bash_completes(self) -> None:
        script = os.path.join(self.root, "usr/share/bash-completion/completions/homeostat")
        done = self.run_in("bash", "-uc", f"source {script}; COMP_WORDS=(homeostat token cr) COMP_CWORD=2; _homeostat; "
                           "echo \"${COMPREPLY[@]}\"; complete -p homeostat")
        self.assertEqual((done.stdout, done.stderr), ("create\ncomplete -F _homeostat homeostat\n", ""))

    def test_zsh_loads_its_completion(self) -> None:
        folder = os.path.join(self.root, "usr/share/zsh/vendor-completions")
        done = self.run_in("zsh", "-fc", f"fpath=({folder} $fpath); autoload -U compinit; compinit -D; "
                           "echo $_comps[homeostat]; autoload +X _homeostat && zsh -n $functions_source[_homeostat]")
        self.assertEqual((done.stdout, done.stderr), ("_homeostat\n", ""))

    def test_fish_completes(self) -> None:
        script = os.path.join(self.root, "usr/share/fish/vendor_completions.d/homeostat.fish")
        done = self.run_in("fish", "--no-config", "-c", f"source {script}; complete -C 'homeostat token cr'")
        self.assertEqual((done.stdout, done.stderr), ("create\tMake a token; it is shown only now\n", ""))

    def test_a_wrong_setting_is_named_with_file_line_and_key(self) -> None:
        path = os.path.join(self.folder, "wrong.conf")
        with open(path, "w", encoding="utf-8") as file:
            file.write("name = two words\n\nlable = zone=a\nlabel = zone\nset = probe_interval=fast\n")
        done = self.run_in(*UP, path)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        problems = done.stderr.splitlines()
        self.assertEqual(len(problems), 4, done.stderr)
        for line, key in ((1, "name"), (3, "lable"), (4, "label"), (5, "set")):
            start = f"homeostat: {path}:{line}: {key}: "
            self.assertTrue(any(each.startswith(start) for each in problems), done.stderr)

    def test_each_example_of_the_configuration_file_is_a_setting(self) -> None:
        examples = re.findall(r"(?m)^#(\w+ = .*)$", self.read("etc/homeostat/homeostat.conf"))
        self.assertGreater(len(examples), 3)
        path = os.path.join(self.folder, "examples.conf")
        with open(path, "w", encoding="utf-8") as file:
            file.write("\n".join(examples) + "\nlisten = nowhere\n")  # so that no node starts
        done = self.run_in(*UP, path)
        self.assertRegex(done.stderr, rf"^homeostat: {path}:\d+: listen: [^\n]*\n$")


if __name__ == "__main__":
    unittest.main()
