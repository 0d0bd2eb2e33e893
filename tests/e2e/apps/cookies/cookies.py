"""Answers with the size of the request's cookies. `/N` also sets N bytes of cookies, 4,000 in each."""

import os
import socketserver


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        lines = list(iter(lambda: self.rfile.readline().rstrip(), b""))
        if not lines:
            return
        body = str(sum(len(line) - 8 for line in lines if line.lower().startswith(b"cookie: ")))
        size = int(lines[0].split()[1][1:] or 0)
        cookies = "".join(f"Set-Cookie: c{at}={'x' * 4000}\r\n" for at in range(size // 4000))
        self.wfile.write(f"HTTP/1.1 200 OK\r\n{cookies}Connection: close\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
