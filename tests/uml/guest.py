"""Runs in a box as process 1: carries out the shell commands that the host sends, and reaps orphans.

A request is a script, ended by the end of the stream. The answer is its output, a zero byte and its exit code.
"""
import os
import signal
import socket

ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LANG": "C.UTF-8"}


def serve(connection):
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    script = b""
    while part := connection.recv(65536):
        script += part
    out = connection.fileno()
    child = os.posix_spawn("/bin/sh", ["sh", "-ec", script], ENVIRONMENT, setsid=True, setsigdef=[signal.SIGPIPE],
                           file_actions=[(os.POSIX_SPAWN_OPEN, 0, "/dev/null", os.O_RDONLY, 0),
                                         (os.POSIX_SPAWN_DUP2, out, 1), (os.POSIX_SPAWN_DUP2, out, 2)])
    connection.sendall(b"\0%d" % os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
    connection.shutdown(socket.SHUT_RDWR)


signal.signal(signal.SIGCHLD, signal.SIG_IGN)
listener = socket.create_server((os.environ["hs_address"], 23))
while True:
    accepted, _ = listener.accept()
    if os.fork() == 0:
        try:
            serve(accepted)
        finally:
            os._exit(0)
    accepted.close()
