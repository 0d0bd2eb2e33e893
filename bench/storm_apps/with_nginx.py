"""Settings of gunicorn that start nginx once gunicorn listens. A new replica thus opens its port when it can serve."""

import subprocess

preload_app = True


def when_ready(_: object) -> None:
    subprocess.run(["nginx", "-c", "/app/nginx.conf"], check=True)
