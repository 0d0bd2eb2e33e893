"""Debian's aiosmtpd with a log-in, run with Debian's Python: mail_server.py HOST PORT MAILDIR USER PASSWORD.

It refuses the recipient nobody@. While the file MAILDIR/busy exists, it stores one mail and still answers with 451.
"""

import os
import signal
import sys
from typing import Any

from aiosmtpd.controller import Controller
from aiosmtpd.handlers import Mailbox
from aiosmtpd.smtp import AuthResult

HOST, PORT, MAILDIR, USER, PASSWORD = sys.argv[1:]


class Handler(Mailbox):
    async def handle_RCPT(self, _server: Any, _session: Any, envelope: Any, address: str, _options: Any) -> str:
        if address.startswith("nobody@"):
            return "550 no such user"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server: Any, session: Any, envelope: Any) -> str:
        answer: str = await super().handle_DATA(server, session, envelope)
        if not os.path.exists(os.path.join(MAILDIR, "busy")):
            return answer
        os.remove(os.path.join(MAILDIR, "busy"))
        return "451 try again"


def log_in(_server: Any, _session: Any, _envelope: Any, _mechanism: str, given: Any) -> AuthResult:
    return AuthResult(success=(given.login, given.password) == (os.fsencode(USER), os.fsencode(PASSWORD)), handled=False)


if __name__ == "__main__":
    Controller(Handler(MAILDIR), hostname=HOST, port=int(PORT), server_hostname="mail.test", authenticator=log_in,
               auth_required=True, auth_require_tls=False).start()
    print("ready", flush=True)
    signal.pause()
