"""Other proxies with the door's route and the headers that it sets, each on one thread, for `bench/door.py --peers`."""

import os
import string
import subprocess

TRAEFIK = """\
http:
  routers:
    near: {rule: "Host(`near.test`)", service: near}
  services:
    near: {loadBalancer: {servers: [{url: "http://$replica"}]}}
"""
CADDY = """\
{
    admin off
    auto_https off
    persist_config off
}
http://near.test:$port {
    bind $ip
    reverse_proxy $replica {
        header_up X-Real-IP {remote_host}
        transport http {
            keepalive_idle_conns_per_host 200
        }
    }
}
"""
NGINX = """\
daemon off; master_process off; pid nginx.pid; error_log stderr;
events { worker_connections 4096; }
http {
  access_log off; keepalive_requests 1000000;
  upstream near { server $replica; keepalive 200; keepalive_requests 1000000; }
  server {
    listen $ip:$port; server_name near.test;
    location / {
      proxy_pass http://near; proxy_http_version 1.1;
      proxy_set_header Connection ""; proxy_set_header Host $$host; proxy_set_header Forwarded "";
      proxy_set_header X-Real-IP $$remote_addr; proxy_set_header X-Forwarded-For $$remote_addr;
      proxy_set_header X-Forwarded-Proto $$scheme;
    }
  }
}
"""
# Program -> the name and text of its configuration, and its arguments.
PEERS = {
    "traefik": ("routes.yaml", TRAEFIK,
                "--global.checknewversion=false --entrypoints.web.address=$ip:$port --providers.file.filename=$file"),
    "caddy": ("Caddyfile", CADDY, "run --config $file"),
    "nginx": ("nginx.conf", NGINX, "-p . -c $file"),
}


def start_peer(program: str, folder: str, address: str, replica: str) -> "subprocess.Popen[bytes]":
    """Makes `folder`, which its command line names, and keeps its files there."""
    name, text, arguments = PEERS[program]
    ip, port = address.split(":")
    values = {"ip": ip, "port": port, "replica": replica, "file": os.path.join(folder, name)}
    os.mkdir(folder)
    with open(values["file"], "w", encoding="utf-8") as file:
        file.write(string.Template(text).substitute(values))
    argv = [program, *(string.Template(word).substitute(values) for word in arguments.split())]
    with open(os.path.join(folder, "log"), "wb") as log:
        return subprocess.Popen(argv, cwd=folder, stdout=log, stderr=log, start_new_session=True,
                                env={"PATH": os.environ["PATH"], "HOME": folder, "GOMAXPROCS": "1"})
