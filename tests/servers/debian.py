#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Start servers from Debian's packages with their default tuning, and send each a request from another node.

    debian.py [SERVER...]

Each server runs as root and as an ordinary user, in a plain node and in one that is prepared for clock and
disk faults. A command may set addresses, paths and access rights, as an installation would, but nothing that
works around gossipnet: if a server fails here and not on a machine, correct gossipnet.
"""
import json
import os
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from cases import GN, WORK, case, finish, skip  # noqa: E402


class Server(NamedTuple):
    packages: str
    command: str
    request: str  # a command in another node, in which $TO is the name of the server's node
    reply: str  # a pattern for the output of the request
    count: int = 1


SERVERS = {
    # The second member copies the first one's files. The row is written to one and read from the other.
    "galera": Server("mariadb-server galera-4 rsync", """
        mkdir /run/mysqld
        mariadb-install-db --datadir=/var/lib/mysql
        [ $INDEX = 1 ] && first=--wsrep-new-cluster
        exec mariadbd --bind-address=$IP --skip-grant-tables --binlog-format=ROW --wsrep-on=ON \\
            --wsrep-provider=/usr/lib/galera/libgalera_smm.so --wsrep-node-address=$IP \\
            --wsrep-cluster-address=gcomm://$(echo $GROUP_IPS | tr ' ' ,) $first""", """
        mariadb -h ${TO%1}2 -e 'CREATE OR REPLACE TABLE test.t (v int PRIMARY KEY); INSERT test.t VALUES (42)'
        mariadb -h $TO -e 'SET wsrep_sync_wait = 1; SELECT v FROM test.t'""", "42", count=2),
    "rabbitmq": Server("rabbitmq-server python3-pika", """
        mkdir /var/lib/rabbitmq /var/log/rabbitmq
        echo loopback_users = none >/run/rabbitmq.conf
        RABBITMQ_CONFIG_FILE=/run/rabbitmq.conf exec /usr/lib/rabbitmq/bin/rabbitmq-server""", """
        /usr/bin/python3 -c "import pika
        c = pika.BlockingConnection(pika.ConnectionParameters('$TO')).channel()
        c.confirm_delivery()
        c.queue_declare('q', durable=True)
        c.basic_publish('', 'q', 'stored', pika.BasicProperties(delivery_mode=2))
        print(c.basic_get('q')[2].decode())" """, "^stored"),
    "zookeeper": Server("zookeeper python3-kazoo", """
        mkdir /var/log/zookeeper
        exec /usr/share/zookeeper/bin/zkServer.sh start-foreground""", """
        /usr/bin/python3 -c "import kazoo.client
        c = kazoo.client.KazooClient('$TO')
        c.start()
        print(c.get(c.create('/k', b'stored', sequence=True))[0].decode())" """, "^stored"),
    "postgresql": Server("postgresql", """
        PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH
        mkdir /run/postgresql
        initdb -U postgres /var/lib/postgresql
        echo host all all all trust >>/var/lib/postgresql/pg_hba.conf
        exec postgres -D /var/lib/postgresql -h $IP""", """
        psql -h $TO -U postgres -c 'CREATE TABLE t AS SELECT 6 * 7' -c 'TABLE t'""", "42"),
    "redis": Server("redis-server", "exec redis-server --dir /var/lib --protected-mode no",
                    "redis-cli -h $TO set k stored; redis-cli -h $TO save; redis-cli -h $TO get k", "stored"),
    "etcd": Server("etcd-server etcd-client", """
        exec etcd --data-dir /var/lib/etcd --listen-client-urls http://$IP:2379 \\
            --advertise-client-urls http://$IP:2379""",
                   "etcdctl --endpoints $TO:2379 put k stored; etcdctl --endpoints $TO:2379 get k", "stored"),
    "nginx": Server("nginx-light", "mkdir /var/lib/nginx /var/log/nginx; exec nginx -g 'daemon off;'",
                    "curl -sSI $TO", "200 OK"),
    "apache": Server("apache2", """
        mkdir /run/apache2 /run/lock/apache2 /var/log/apache2
        . /etc/apache2/envvars
        exec apache2 -D FOREGROUND""", "curl -sSI $TO", "200 OK"),
    "memcached": Server("memcached netcat-openbsd", "exec memcached",
                        r"printf 'set k 0 0 6\r\nstored\r\nget k\r\nquit\r\n' | nc $TO 11211", "stored"),
    "bind": Server("bind9 bind9-dnsutils", """
        echo 'options { directory "/var/lib"; };' >/run/named.conf
        exec named -g -c /run/named.conf""", "dig +short @$TO version.bind chaos txt", '^"9[.]'),
    "openldap": Server("slapd ldap-utils", r"""
        printf '%s\n' 'include /etc/ldap/schema/core.schema' 'moduleload back_mdb' 'database mdb' \
            'directory /var/lib' 'suffix o=test' 'rootdn o=test' 'rootpw test' >/run/slapd.conf
        exec slapd -d 0 -f /run/slapd.conf""", r"""
        printf 'dn: o=test\nobjectClass: organization\n' | ldapadd -x -H ldap://$TO -D o=test -w test
        ldapsearch -x -H ldap://$TO -b o=test""", "numEntries: 1"),
    "influxdb": Server("influxdb", "exec influxd -config /etc/influxdb/influxdb.conf", """
        curl -sS $TO:8086/query -d 'q=CREATE DATABASE d'
        curl -sS $TO:8086/write?db=d -d 'm v="stored"'
        curl -sS $TO:8086/query -d 'db=d&q=SELECT v FROM m'""", "stored"),
    "prometheus": Server("prometheus", "exec prometheus", "curl -sS $TO:9090/api/v1/query -d query=6*7",
                         '"42"'),
    "varnish": Server("varnish", """
        mkdir /var/lib/varnish
        exec varnishd -F -a :6081 -f /etc/varnish/default.vcl""", "curl -sSI $TO:6081", "503 Backend fetch"),
    "squid": Server("squid", "mkdir /var/log/squid; exec squid --foreground", "curl -sSI $TO:3128",
                    "Server: squid"),
}
NODES = {"plain": {}, "prepared": {"faults": ["clock", "disk", "reads", "power"]}}
STARTERS = {"root": [], "user": ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]}


def script(text):
    return text.replace("\n        ", "\n").strip()


def topology(server):
    nodes = [{"name": name, "count": server.count, "command": script(server.command), **keys}
             for name, keys in NODES.items()]
    request = f"{{ {script(server.request)}; }} | grep -E '{server.reply}'"
    requests = [{"node": "client", "run": f"TO={name}1; {request}", "within": "2m"} for name in NODES]
    return {"until": "done", "nodes": [*nodes, {"name": "client"}], "networks": ["default"],
            "schedule": requests}


def run(name, who):
    """Return whether the server has answered in both nodes, and what explains a failure."""
    result = WORK / "results" / f"{name}-{who}"
    done = subprocess.run([*STARTERS[who], WORK / "gossipnet", "run", "--no-report", "--kernel", "host",
                           f"{name}.yaml", "-o", result], cwd=WORK, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True)
    summary = [line for line in done.stdout.splitlines() if not line.startswith("running")]
    logs = [line for path in sorted(result.glob("nodes/*/output"))
            for line in (f"{path.parent.name}:", *path.read_text(errors="replace").splitlines()[-10:])]
    shutil.rmtree(result, ignore_errors=True)
    # Status 3 only means that the verdict is invalid.
    return (done.returncode in (0, 3) and "2 of 2 commands passed" in done.stdout,
            "\n# ".join([f"status {done.returncode}", *summary, *logs]))


def is_installed(package):
    return subprocess.run(["dpkg-query", "-W", "-f", "${db:Status-Status}", package], capture_output=True,
                          text=True).stdout == "installed"


def main():
    names = sys.argv[1:] or list(SERVERS)
    if os.getuid() or not shutil.which("dpkg-query"):
        skip("needs root and Debian's packages")
    packages = {"curl", *(package for name in names for package in SERVERS[name].packages.split())}
    missing = sorted(package for package in packages if not is_installed(package))
    if missing:
        skip(f"needs the packages {' '.join(missing)}")
    WORK.chmod(0o755)
    shutil.copy(GN, WORK / "gossipnet")
    (WORK / "results").mkdir()
    os.chown(WORK / "results", 65534, 65534)
    os.environ["PATH"] = "/usr/sbin:/usr/bin"
    for name in names:
        (WORK / f"{name}.yaml").write_text(json.dumps(topology(SERVERS[name])))
    runs = [(name, who) for name in names for who in STARTERS]
    with ThreadPoolExecutor(2) as pool:
        for (name, who), outcome in zip(runs, pool.map(run, *zip(*runs))):
            case(f"{name}, as {who}: answers in a plain and in a prepared node", *outcome)
    finish()


main()
