#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Start a server of galera.yaml as an operator would. The arguments are further options for mariadbd.

The server joins the primary component. If all servers answer that there is none, the one with the latest
commit founds it. Galera's own recovery needs the same gvwstate.dat everywhere, which a power loss can undo.
"""
import contextlib
import os
import re
import shutil
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

import pymysql  # type: ignore

IP, SERVERS = os.environ["IP"], os.environ["GROUP_IPS"].split()
DATA = Path("/var/lib/mysql")
STATE = DATA / "grastate.dat"
NO_CLUSTER = "00000000-0000-0000-0000-000000000000"
POSITION_PORT = 4569
# By default, InnoDB reserves 8 TiB of address space, which the guest kernel refuses.
STORAGE = ["--no-defaults", f"--datadir={DATA}", "--innodb-log-file-size=8M", "--innodb-buffer-pool-size=32M",
           "--loose-innodb-buffer-pool-size-max=32M"]
MARIADBD = ["/usr/sbin/mariadbd", *STORAGE, "--socket=/run/mysql.sock", "--skip-grant-tables",
            "--skip-name-resolve", "--binlog-format=ROW", "--wsrep-on=ON", "--wsrep-sync-wait=1",
            "--wsrep-provider=/usr/lib/galera/libgalera_smm.so", f"--wsrep-node-address={IP}",
            f"--wsrep-cluster-address=gcomm://{','.join(SERVERS)}",
            "--wsrep-provider-options=gcache.size=16M;pc.recovery=no", *sys.argv[1:]]
# Nothing else syncs the name of grastate.dat, or the files of a state transfer. The # drops the arguments.
SYNC_ON_CHANGE = f"--wsrep-notify-cmd=sync -f {DATA} #"


def recover() -> tuple[str, int]:
    """Return the cluster and the number of the last commit. Discard an unfinished installation or copy."""
    if STATE.exists() and NO_CLUSTER not in STATE.read_text(errors="replace"):
        log = subprocess.run([*MARIADBD, "--wsrep-recover"], capture_output=True, errors="replace").stderr
        if not (found := re.search(r"Recovered position: ([-\w]+):(-?\d+)", log)):
            sys.exit(log)
        if found[1] != NO_CLUSTER:
            return found[1], int(found[2])
    shutil.rmtree(DATA, ignore_errors=True)
    DATA.mkdir()
    return NO_CLUSTER, -1


def announce(position: int) -> None:
    listener = socket.create_server(("", POSITION_PORT))
    while True:
        with contextlib.suppress(OSError), listener.accept()[0] as peer:
            peer.sendall(b"%d" % position)


def query(server: str, sql: str) -> dict[str, str]:
    with pymysql.connect(host=server, user="root", connect_timeout=1, read_timeout=2) as db:
        cursor = db.cursor()
        cursor.execute(sql)
        return dict(cursor.fetchall())


def is_primary(server: str) -> bool:
    """Unlike the status, a read does not succeed on a server that has yet to notice that it is alone."""
    try:
        query(server, "SELECT v, v FROM test.t LIMIT 1")
    except pymysql.Error:
        return False
    return True


def rank(server: str) -> tuple[int, bool, str]:
    """Return the position, whether mariadbd runs, and the address of a server without a primary component."""
    try:
        with socket.create_connection((server, POSITION_PORT), timeout=1) as peer:
            return int(peer.recv(32)), False, server
    except ConnectionRefusedError:
        status = query(server, "SHOW STATUS LIKE 'wsrep%'")
    if status["wsrep_cluster_status"] != "non-Primary":
        raise ValueError("the server may be in a primary component")
    return int(status["wsrep_last_committed"]), True, server


def await_turn() -> bool:
    """Return whether this server has to found the primary component."""
    while not any(map(is_primary, SERVERS)):
        with contextlib.suppress(OSError, ValueError, pymysql.Error):
            _, runs, latest = max(map(rank, SERVERS))
            if latest == IP:
                return True
            if runs:
                query(latest, "SET GLOBAL wsrep_provider_options = 'pc.bootstrap=yes'")
        time.sleep(0.5)
    return False


def install() -> None:
    schema = Path("/run/schema.sql")
    schema.write_text("CREATE TABLE test.t (v char(16) BINARY PRIMARY KEY);\n")
    subprocess.run(["mariadb-install-db", *STORAGE, f"--extra-file={schema}"], stdout=subprocess.DEVNULL,
                   check=True)
    subprocess.run(["sync", "-f", DATA], check=True)


cluster, position = recover()
threading.Thread(target=announce, args=[position], daemon=True).start()
founds = await_turn()
if founds and not STATE.exists():
    install()
STATE.write_text(f"version: 2.1\nuuid: {cluster}\nseqno: -1\nsafe_to_bootstrap: {founds:d}\n")
# The script for state transfers calls sync, which would flush every disk of the machine.
Path("/run/bash-env").write_text(f"sync() {{ command sync -f {DATA}; }}\n")
os.environ["BASH_ENV"] = "/run/bash-env"
os.execv(MARIADBD[0], [*MARIADBD, SYNC_ON_CHANGE, f"--wsrep-start-position={cluster}:{position}",
                       *(["--wsrep-new-cluster"] if founds else [])])
