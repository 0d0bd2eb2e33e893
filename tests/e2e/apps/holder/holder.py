"""An app that holds connections open.

/held says how many, /held/poll how many of a kind. Two workers share the paths of WORK_SECONDS. /wait needs none.
All requests of /compute share one processor, as those of PHP do. So does any request with the header X-Compute.
/fail/5 makes /page answer with status 500 at once for 5 s. /cache/5 does the same with status 200.
/query takes 0.03 s during that time of /cache, and otherwise 0.8 s. It needs no worker.
/api takes 0.1 s during that time, and otherwise 10 s. /other always takes 0.1 s.
/chat is a long poll that a message ends after 3 s on average.
/feed takes 0.02 s, and 3 to 25 s for a request with the header X-Poll.
/report waits for /compute of the instance that serves the Unix socket DATABASE. That one has IS_DATABASE set.
"""

import asyncio
import os
import random
import time

HEADS = {
    "/socket": b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
               b"Sec-WebSocket-Accept: ICX+Yqv66kxgM0FcWaLWlFLwTAI=\r\n\r\n",  # for a key of zeros
    "/events": b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n",
    "/download": b"HTTP/1.1 200 OK\r\nContent-Length: 1000000000\r\n\r\nfirst bytes",
    "/poll": b"",
    "/upload": b"",
}
WORK_SECONDS = {"/work": 0.04, "/page": 0.1, "/slow": 0.4, "/files/404.css": 0.1, "/thumbs/1.jpg": 0.1}
held = {}
workers = asyncio.Semaphore(2)
upset = {"fail": 0.0, "cache": 0.0}  # until when


async def serve(reader, writer):
    try:
        head = await reader.readuntil(b"\r\n\r\n")
        path = "/compute" if b"\nx-compute:" in head.lower() else head.split()[1].decode()
        if path in HEADS:
            writer.write(HEADS[path])
            held[writer] = path
            while await reader.read(4096):
                pass
            return
        word, _, seconds = path[1:].partition("/")
        if word in upset:
            upset[word] = time.monotonic() + float(seconds)
        if path == "/page" and time.monotonic() < upset["fail"]:
            writer.write(b"HTTP/1.1 500 Internal Server Error\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
            return
        if path in WORK_SECONDS and time.monotonic() >= upset["cache"]:
            async with workers:
                await asyncio.sleep(WORK_SECONDS[path])
        if word == "report":
            answer, question = await asyncio.open_unix_connection(os.environ["DATABASE"])
            question.write(b"GET /compute HTTP/1.1\r\n\r\n")
            await answer.read()
            question.close()
        if word == "wait":
            await asyncio.sleep(2)
        if word == "chat":
            await asyncio.sleep(random.expovariate(1 / 3))
        if word == "feed":
            await asyncio.sleep(random.uniform(3, 25) if b"\nx-poll:" in head.lower() else 0.02)
        if word == "query":
            await asyncio.sleep(0.03 if time.monotonic() < upset["cache"] else 0.8)
        if word == "other":
            await asyncio.sleep(0.1)
        if word == "api":
            await asyncio.sleep(0.1 if time.monotonic() < upset["cache"] else 10)
        for _ in range(60 if path.startswith("/compute") else 0):
            end = time.monotonic() + 0.005
            while time.monotonic() < end:
                pass
            await asyncio.sleep(0)
        body = str(sum(path in ("/held", "/held" + kind) for kind in held.values())).encode()
        writer.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
    except (OSError, asyncio.IncompleteReadError):
        pass
    finally:
        held.pop(writer, None)
        writer.close()


async def main():
    if "IS_DATABASE" in os.environ:
        await asyncio.start_unix_server(serve, os.environ["DATABASE"], backlog=4096)
    server = await asyncio.start_server(serve, os.environ["HOST"], int(os.environ["PORT"]), backlog=4096)
    await server.serve_forever()

asyncio.run(main())
