"""The pages of docs/guides work as they are written, on the three boxes of test_tutorial.py.

Each command must succeed. The answers of apps and databases must be those on the page. Homeostat's own output has ids and times,
and is not compared. To refresh it on a page, set HS_TRANSCRIPT=FILE, which records all commands with their output.
"""

import contextlib
import http.server
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile
import threading
import unittest

import authority
import docker_engine
import needs
import weed
from cluster import binary_path, remove_cgroups_of
from compose_judge import find_compose
from registry import MAKE
from support import long_only, run
from test_https import make_certificate
from test_tutorial import HOST, OUTSIDE, PATIENCE, Boxes, mount
from tutorial_page import PAGE, Command, File, steps_of

GUIDES = PAGE.parent / "guides"
APP_GUIDES = ("deploy", "https", "scale", "monitor", "outage", "ci")  # they share a folder, in this order
DATA_GUIDES = ("database", "backup", "from-compose")
DRBD_HEADING = "## 4. Wait until the mirror is in sync"  # tests/uml and tests/vm cut the power under PostgreSQL
COMPARED = re.compile(r"(curl|homeostat exec|docker compose exec) [^|]*")
ALERTS_PORT = 9000


def text_of(guide):
    return (GUIDES / f"{guide}.md").read_text()


def save_certificate(folder):
    for made, name in zip(make_certificate(str(folder), "made", f"DNS:{HOST}"), ("origin.crt", "origin.key")):
        os.rename(made, folder / name)


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.events.append(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["event"])
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class GuideBoxes(Boxes):
    """The tables list all that differs from the pages."""

    lines = Boxes.lines | {
        "# Save the certificate as ../origin.crt and its key as ../origin.key.": "trust_only_origin",
        "# To rehearse, disconnect box3 from the network.": "disconnect",
        "# Connect box3 again.": "reconnect",
        '# To rehearse, deploy app.py with "import missing" as its first line.': "deploy_broken_app",
        "# Destroy all boxes, install a new cluster, and copy the three files to it.": "replace_cluster",
    }
    words = Boxes.words | {
        "/var/lib/docker": "$HOME/docker/data",
        "sh deploy.sh": "env -u HOMEOSTAT_ADDR sh deploy.sh",  # a CI runner has only the token
        "https://alerts.example.org": f"http://alerts.example.org:{ALERTS_PORT}",
        "YOUR_KEY_ID": weed.KEYS["accessKey"],
        "YOUR_SECRET_KEY": weed.KEYS["secretKey"],
        "https://s3.example.org": f"http://{OUTSIDE}:8333",
    }
    functions = {
        "ssh": '(BOX=$1; eval "$2")',
        "systemctl": '[ "$*" = "restart homeostat" ] && touch "$HOME/$BOX.restart"',
        "ufw": ":",  # these boxes have no firewall
        "docker": f'shift; DOCKER_HOST=unix://$HOME/docker/socket "{find_compose()}" -f compose.yaml -f ~/offline.yaml "$@"',
    }
    programs = (*Boxes.programs, "cat", "env", "grep", "mktemp", "openssl", "rm", "sed", "sh", "tail", "tar")

    def __init__(self, exits, image):
        super().__init__(exits, [image])
        names = " ".join(f"{name}.example.org" for name in ("app", "api", "staging", "www"))
        hosts = [f"{box.ip} {box.name} {box.name}.example.org" for box in self.cluster.nodes]
        hosts += ["127.0.0.1 localhost", f"{self.here.ip} {names}", f"{OUTSIDE} alerts.example.org"]
        (self.home / "hosts").write_text("\n".join(hosts) + "\n")
        mount(exits, "--bind", self.home / "hosts", "/etc/hosts")
        (self.home / "storage.conf").write_text(
            f'[storage]\ndriver = "vfs"\ngraphroot = "{self.home}/images"\nrunroot = "{self.home}/images-run"\n')

    def environment(self):
        return super().environment() | {"CONTAINERS_STORAGE_CONF": str(self.home / "storage.conf")}

    def shell(self, line):
        """Returns stderr too, as a terminal shows it."""
        return super().shell(f"exec 2>&1; {line}")

    def trust_only_origin(self):
        save_certificate(self.home)
        shutil.copy(self.home / "origin.crt", self.home / "root.crt")

    def disconnect(self):
        self.net.unplug(2)
        self.follow(Command("homeostat nodes | grep 'box3.*unreachable'", repeat=True))

    def reconnect(self):
        self.net.mend()

    def deploy_broken_app(self):
        self.shell("sed -i '1i import missing' app.py; homeostat deploy && exit 1; sed -i 1d app.py")

    def replace_cluster(self):
        for box in self.cluster.nodes:
            box.kill_box()
        for box in self.cluster.nodes:
            remove_cgroups_of(box.data)
            self.net.run(box.number, "nft", "flush", "ruleset")
            box.data = str(self.home / f"new{box.number}")
        self.join()

    def follow(self, step):
        if isinstance(step, File):
            for word, instead in self.words.items():
                step.text = step.text.replace(word, instead)
        return super().follow(step)


class Pages(unittest.TestCase):
    def test_each_guide_is_run_and_each_substitute_is_needed(self):
        guides = [page.stem for page in GUIDES.glob("*.md")]
        self.assertCountEqual(guides, ("install", *APP_GUIDES, *DATA_GUIDES))
        text = "".join(map(text_of, guides))
        self.assertEqual([word for word in (*GuideBoxes.lines, *GuideBoxes.words, DRBD_HEADING) if word not in text], [])

    def test_each_verb_and_option_exists(self):
        general = run(binary_path(), "--help").stdout
        text = "".join(page.read_text() for page in GUIDES.glob("*.md"))
        for line in sorted(set(re.findall(r"^\$ (?:.*[|;] )?homeostat ([^|>#\n]+)", text, re.M))):
            with self.subTest(line):
                words = shlex.split(line)[:2 if line.startswith("exec ") else None]
                said = run(binary_path(), *words[:1 if line.startswith("exec ") else None], "--help").stdout
                verbs = re.search(r"^Usage: homeostat ([a-z -]*)", said, re.M)[1].split()
                self.assertEqual(verbs[:1], words[:1])
                if "SUBCOMMAND" in said:
                    self.assertEqual(verbs, words)
                options = {word for word in words if re.match(r"--?[a-z]", word)}
                self.assertLessEqual(options, set(re.findall(r"--?[a-z-]+", said + general)))

    def test_each_deployed_compose_file_is_accepted(self):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        save_certificate(home)
        File("password.txt", "example", False).write(home / "work")
        for guide in (*APP_GUIDES, *DATA_GUIDES):
            for step in steps_of(text_of(guide)):
                if isinstance(step, File):
                    step.write(home / "work")
                elif deploy := re.search(r"homeostat deploy(.*)|deploy\.sh (\w+)", step.line):
                    options = ["--env-file", f"{deploy[2]}.env"] if deploy[2] else deploy[1].split()
                    done = subprocess.run([os.path.abspath(binary_path()), "config", *options], cwd=home / "work", text=True,
                                          capture_output=True, check=False)
                    self.assertEqual((done.returncode, done.stderr), (0, ""), guide)


@long_only
@needs.containers
@unittest.skipUnless(authority.INSTALLED, "needs pebble and uacme")
class Guides(unittest.TestCase):
    def install(self, image):
        self.boxes = GuideBoxes(self.enterContext(contextlib.ExitStack()), image)
        self.follow(text_of("install"))

    def follow(self, page):
        for step in steps_of(page):
            printed = self.boxes.follow(step)
            if isinstance(step, File):
                continue
            with open(os.environ.get("HS_TRANSCRIPT", os.devnull), "a", encoding="utf-8") as transcript:
                transcript.write(f"$ {step.line}\n{printed or ''}")
            if COMPARED.fullmatch(step.line):
                self.assertEqual(printed, step.output, step.line)

    @needs.programs("buildah")
    def test_an_app_from_its_first_deploy_to_ci(self):
        self.install("python")
        (self.boxes.home / "bin" / "buildah").symlink_to(shutil.which("buildah"))
        webhook = self.enterContext(http.server.HTTPServer((OUTSIDE, ALERTS_PORT), Webhook))
        webhook.events = []
        threading.Thread(target=webhook.serve_forever, daemon=True).start()
        self.addCleanup(webhook.shutdown)
        for guide in APP_GUIDES:
            with self.subTest(guide):
                self.follow(text_of(guide))
        self.assertIn("test", webhook.events)

    def test_the_database_stores_a_row(self):
        self.install("postgres")
        self.follow(text_of("database").partition(DRBD_HEADING)[0])

    @unittest.skipIf(weed.missing(), weed.missing())
    def test_a_row_survives_a_mistake_and_the_loss_of_all_boxes(self):
        self.install("postgres")
        store = self.enterContext(contextlib.closing(weed.Store(OUTSIDE)))
        self.boxes.cluster.wait(lambda: store.make_bucket("backups"), PATIENCE, "the store has a bucket", 1)
        self.follow(text_of("backup"))

    @unittest.skipIf(docker_engine.missing(), docker_engine.missing())
    def test_a_value_moves_from_docker(self):
        self.install("redis")
        home = self.boxes.home
        engine = self.enterContext(contextlib.closing(docker_engine.DockerEngine(str(home / "docker"))))
        self.boxes.cluster.wait(engine.answers, PATIENCE, "Docker answers", 1)
        layout = run(MAKE, "redis").stdout.strip()
        engine.run("skopeo", "--insecure-policy", "copy", f"oci:{layout}", f"docker-archive:{home}/redis.tar:redis:7-alpine")
        engine.run("docker", "load", "-i", f"{home}/redis.tar")
        (home / "offline.yaml").write_text("services: {db: {network_mode: none}}\n")
        self.follow(text_of("from-compose"))


if __name__ == "__main__":
    unittest.main()
