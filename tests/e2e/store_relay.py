"""An HTTP relay in front of an S3 store, with which a test makes the store misbehave."""

import dataclasses
import http.client
import http.server
import ssl
import threading
import typing


@dataclasses.dataclass
class Answer:
    status: int
    body: bytes = b""
    headers: dict[str, str] = dataclasses.field(default_factory=dict)
    cut_at: int | None = None  # the connection is closed after so many bytes of the body; 0: before the head


Forward = typing.Callable[[], Answer]
Behaviour = typing.Callable[[str, str, Forward], Answer]  # method, target, and the way to the store
# Method, target, headers in small letters and body. Returns a refusal, or the headers that the store gets.
Gate = typing.Callable[[str, str, dict[str, str], bytes], Answer | dict[str, str]]


class Relay:
    """Serves until `close`. `behaviour` may be replaced at any time. `pem`: a certificate with its key, for https."""

    def __init__(self, ip: str, store_ip: str, behaviour: Behaviour, pem: str = "", gate: Gate | None = None) -> None:
        self.behaviour = behaviour
        relay = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def answer(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", "0")))

                def forward() -> Answer:
                    headers = {name.lower(): value for name, value in self.headers.items()}
                    passed = gate(self.command, self.path, headers, body) if gate else headers
                    if isinstance(passed, Answer):
                        return passed
                    store = http.client.HTTPConnection(store_ip, 8333, timeout=120)
                    store.request(self.command, self.path, body, passed)
                    reply = store.getresponse()
                    kept = {name: value for name, value in reply.getheaders() if name.lower() in ("etag", "content-range")}
                    whole = Answer(reply.status, reply.read(), kept)
                    store.close()
                    return whole

                answer = relay.behaviour(self.command, self.path, forward)
                self.close_connection = answer.cut_at is not None
                if answer.cut_at == 0:
                    return
                self.send_response(answer.status)
                for name, value in {**answer.headers, "Content-Length": str(len(answer.body))}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(answer.body[:answer.cut_at])

            do_GET = do_PUT = do_POST = do_DELETE = answer

            def log_message(self, *_: typing.Any) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer((ip, 0), Handler)
        if pem:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(pem)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.url = f"{'https' if pem else 'http'}://{ip}:{self.server.server_address[1]}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()
