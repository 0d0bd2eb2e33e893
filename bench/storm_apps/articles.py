"""A WSGI app whose pages read PostgreSQL and take 200 ms. It sleeps, so its capacity does not depend on the machine.

With EXCLUSIVE_S, each page holds one lock in the database for so many seconds. More replicas then serve no more pages.
With SUMMED_ROWS, each page makes the database compute a sum of so many rows.
"""

import os
import threading
import time
from typing import Any, Callable

import psycopg2

PAGE_S = float(os.environ.get("PAGE_S", 0.2))
EXCLUSIVE_S = float(os.environ.get("EXCLUSIVE_S", 0))
SUMMED_ROWS = int(os.environ.get("SUMMED_ROWS", 0))
kept = threading.local()


def query(statement: str) -> Any:
    if not hasattr(kept, "database") or kept.database.closed:
        kept.database = psycopg2.connect(host="db", user="postgres")
        kept.database.autocommit = True
    with kept.database.cursor() as cursor:
        cursor.execute(statement)
        return cursor.fetchone()[0]


def application(request: dict[str, Any], start_response: Callable[..., object]) -> list[bytes]:
    body = b"ok"
    if request["PATH_INFO"] != "/health":
        if EXCLUSIVE_S:
            query(f"SELECT pg_advisory_xact_lock(1), pg_sleep({EXCLUSIVE_S})")
        if SUMMED_ROWS:
            query(f"SELECT sum(sqrt(n::numeric)) FROM generate_series(1, {SUMMED_ROWS}) AS n")
        body = f"<html>{'<p>An article.</p>' * 400}{query('SELECT name FROM products')}</html>".encode()
        time.sleep(PAGE_S - EXCLUSIVE_S)
    start_response("200 OK", [("Content-Type", "text/html"), ("Content-Length", str(len(body)))])
    return [body]
