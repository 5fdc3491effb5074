# SPDX-License-Identifier: MIT
"""A shop that reads from its replica, but never shows a customer an outdated order."""
import os
import time
from collections.abc import Callable
from contextlib import closing

import psycopg2  # type: ignore


def query(server: str, sql: str) -> object:
    address = os.environ[f"GOSSIPNET_ADDR_{server.upper()}_5432"]
    with closing(psycopg2.connect(f"postgresql://postgres@{address}")) as db, db, db.cursor() as cursor:
        cursor.execute(sql)
        return cursor.fetchone()[0] if cursor.description else None


class Shop:
    def write(self, sql: str) -> None:
        query("primary", sql)
        self.written = query("primary", "SELECT pg_current_wal_lsn()")

    def orders(self) -> tuple[object, str]:
        is_current = query("replica", f"SELECT pg_last_wal_replay_lsn() >= '{self.written}'")
        server = "replica" if is_current else "primary"
        return query(server, "SELECT count(*) FROM orders"), server


def eventually(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def test_orders_survive_a_cut(net: Callable[..., str]) -> None:
    shop = Shop()
    shop.write("CREATE TABLE orders(item text)")
    eventually(lambda: shop.orders() == (0, "replica"))

    net("fault", "partition", "tokyo")
    shop.write("INSERT INTO orders VALUES('tea')")
    time.sleep(0.5)  # without the cut, the order would reach Tokyo in this time
    assert shop.orders() == (1, "primary")

    net("fault", "heal")
    eventually(lambda: shop.orders() == (1, "replica"))
