#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""gossipnet proxy and rpc with real RabbitMQ, sshd and Slurm: every method, and what may go wrong."""
import base64
import contextlib
import getpass
import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.parse

TESTS = pathlib.Path(__file__).resolve().parents[1]
GN = os.path.abspath(os.environ.get("GN", TESTS.parent / "gossipnet"))
sys.dont_write_bytecode = True
sys.path.insert(0, str(TESTS))
import crashes  # noqa: F401
try:
    import pika
    from proxy_client import PATIENCE, Client, Failure
except ImportError:
    print("skipped: needs the package python3-pika")
    sys.exit(77)

RUN_KEYS = set("stdout stderr encoding command shell env exited pty hide error".split())
BYTES = random.Random(1).randbytes(300001)
ODD = "-r \"it's\" $(touch made) `touch made`;\\ ü *\nline\n"
bad = False


def same(what, got, wanted):
    global bad
    bad |= got != wanted
    print(f"ok - {what}" if got == wanted else f"not ok - {what}: got {got!r:.900}, wanted {wanted!r:.300}",
          flush=True)


def has(what, text, pattern):
    same(what, pattern if re.search(pattern, text) else text, pattern)


def until(condition):
    end = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < end, "waited in vain"
        time.sleep(0.1)


def server(name, verb, *more):
    if status := subprocess.call([TESTS / name, verb, work / name, *more]):
        sys.exit(status)


def port_of(url):
    return urllib.parse.urlparse((work / "broker" / url).read_text()).port


def connect():
    return Client(port_of("url"), "tester", password)


def configure(file, **amqp):
    ssh = dict(type="ssh", hostname="127.0.0.1", username=getpass.getuser(), SSHkey="cluster/key",
               port=int((work / "cluster/port").read_text()), known_hosts="cluster/known_hosts",
               ssh_config="/dev/null")
    (work / file).write_text(json.dumps(dict(
        amqp=dict(hostname="127.0.0.1", port=port_of("url"), username="tester", password=password) | amqp,
        machines=dict(test=dict(type="dummy"), spare=dict(type="dummy"), slow=ssh,
                      hpc=ssh | dict(local_dir="local", setup="PATH=~/bin:$PATH"),
                      linked=ssh | dict(setup=f"export PATH={work}/cluster/bin:$PATH SBATCH_CLUSTERS=far"),
                      other=ssh | dict(type="openssh", remote_base_dir="base", SSHkey="cluster/key.pub",
                                       scheduler="none"),
                      stranger=ssh | dict(known_hosts="/dev/null"), hasty=ssh | dict(timeout="300ms"),
                      throttled=ssh | dict(min_wait_ms=1000, max_wait_ms=1000)))))
    return work / file


class Proxy:
    def __init__(self, *machines, config="proxy.yaml"):
        self.file = pathlib.Path(tempfile.mkstemp(dir=work, suffix=".log")[1])
        self.process = subprocess.Popen([GN, "proxy", "-v", "-c", work / config, *machines], cwd=home,
                                        stderr=self.file.open("a"))
        cleanup.callback(self.stop)
        self.machines = machines
        self.await_connection(1)

    def log(self):
        return self.file.read_text()

    def connections(self, machine):
        assert self.process.poll() is None, self.log()
        return self.log().count(f" {machine}: serving")

    def await_connection(self, n):
        until(lambda: all(self.connections(m) >= n for m in self.machines))

    def stop(self):
        self.process.terminate()
        return self.process.wait(PATIENCE)


def outcome(request):
    try:
        return client.answer(request)
    except Failure as failure:
        return "failure" if failure.args == ("An error occurred",) else failure


def fails(reason, machine, method, body, **properties):
    before = len(proxy.log())
    result = outcome(client.send(machine, method, body, **properties))
    has(f"{machine}.{method} fails: {reason}", f"{result!s:.99} {proxy.log()[before:]}",
        rf"(?s)^failure .*{machine}\.{method} failed: [^\n]*{reason}")


def hpc(method, **arguments):
    return client.call("hpc", method, **arguments)


def held(name):
    """A command that counts its starts, and goes on until it is released."""
    (home / f"{name}.hold").touch()
    return f"echo started >>~/{name}; while [ -e ~/{name}.hold ]; do sleep 0.2; done"


def hold(machine, name, **properties):
    request = client.send(machine, "run", dict(cmd=held(name)), **properties)
    until(lambda: (home / name).exists() and (home / name).read_text())
    return request


def release(name):
    (home / f"{name}.hold").unlink()


def job(**other):
    return dict(num_nodes=1, requested_walltime="0:17:00", directory="", executable="job.sh") | other


def dummy():
    def call(method, **arguments):
        return client.call("test", method, **arguments)

    (home / "real").write_text("real")
    before = set(home.iterdir())
    result = call("run", cmd="touch made", env={"A": "b"})
    same("dummy: run", (set(result), result["stdout"], result["exited"]), (RUN_KEYS, "dummy execution", 0))
    same("dummy: no results", [call("put", src_bytes=b"x", dest="made"), call("cd", dirname="base"),
                               call("mkdir", d="made"), call("cp", src="real", dest="made", args="-R"),
                               call("mv", src="real", dest="made"), call("rm", filename="real"),
                               call("rmdir", dirname="base")], [None] * 7)
    same("dummy: get", base64.b64decode(call("get", src="real")), b"Some data")
    same("dummy: getcwd, ls, getstatus", [call("getcwd"), call("ls"), call("getstatus")],
         ["/home/vestec", ["README.md"], "connected"])
    same("dummy: the status manager's methods",
         [call("getDetailedStatus"), call("getHistoricalStatus", start_time="09:00", end_time="12:00")],
         ["", ""])
    same("dummy: copies", [call("upload", src_file="real", dest_file="made"),
                           call("download", src_file="real", dest_file="made"),
                           call("remote_copy", src_file="real", dest_machine="a", dest_file="made")],
         [None] * 3)
    (ok, a), (_, b) = call("submitJob", **job()), call("submitJob", **job())
    same("dummy: submitJob, cancelJob", (ok, call("cancelJob", queue_id=b)), (True, None))
    for status in "RUNNING", "COMPLETED":
        same(f"dummy: {status}", call("getJobStatus", queue_id=[a, b, "Q99999"]),
             {a: [status, "0:0:1", "-", "-"], b: ["CANCELLED", "0:0:1", "-", "-"],
              "Q99999": ["UNKNOWN", "0:0:0", "-", "-"]})
    same("dummy: touches nothing", set(home.iterdir()), before)


def commands():
    cmd = 'cat; printf %s "$A"; echo "$0" >&2; exit 255'
    result = hpc("run", cmd=cmd, env={"A": ODD})
    same("run", result, dict(stdout=ODD, stderr=result["shell"] + "\n", encoding="utf-8", command=cmd,
                             shell=result["stderr"].strip(), env={"A": ODD}, exited=255, pty=False,
                             hide=["stdout", "stderr"], error=True))
    result = hpc("run", cmd=r"printf 'a\0\377'; printf '\303' >&2", env=None)
    same("run: bytes", [result[k] for k in ("stdout", "stderr", "error")], ["a\0\ufffd", "\ufffd", False])
    fails("more than 8388608 bytes", "hpc", "run", dict(cmd="yes"))
    fails("the machine's timeout of 300ms", "hasty", "run", dict(cmd=held("hasty")))
    release("hasty")
    fails("key", "stranger", "run", dict(cmd="true"))
    start = time.monotonic()
    for _ in range(2):
        client.call("throttled", "getcwd")
    same("connections keep their distance", time.monotonic() - start >= 1, True)


def files():
    there = home / ODD
    same("getcwd at first", hpc("getcwd"), str(home))
    same("mkdir, cd", (hpc("mkdir", d=ODD), hpc("cd", dirname=ODD), there.is_dir()), (None, None, True))
    fails("cannot enter", "hpc", "cd", dict(dirname="none"))
    same("cd holds", (hpc("getcwd"), hpc("run", cmd="pwd")["stdout"]), (str(there), f"{there}\n"))
    same("ls of nothing", hpc("ls"), [])
    same("put", (hpc("put", src_bytes=BYTES, dest=ODD), (there / ODD).read_bytes()), (None, BYTES))
    hpc("cp", src=ODD, dest=ODD * 2)
    hpc("mv", src=ODD * 2, dest="-")
    same("cp, mv, get", base64.b64decode(hpc("get", src="-")), BYTES)
    (there / "-").chmod(0o750)
    hpc("put", src_bytes=b"", dest=str(there / "-"))
    same("put keeps the mode", (hpc("get", src="-"), (there / "-").stat().st_mode & 0o777), ("", 0o750))
    (there / os.fsdecode(b".\xff")).symlink_to("none")
    same("ls", sorted(hpc("ls", dirname="~/" + ODD)), ["-", ODD, ".\ufffd"])
    hpc("mkdir", d="~/a/b", args="-p  -m 700")
    same("mkdir with options", (home / "a/b").stat().st_mode & 0o777, 0o700)
    hpc("cp", src=f"{there}/*", dest="../a/b", args="-R")
    same("cp of a directory's content", sorted(os.listdir(home / "a/b")), ["-", ODD])
    fails("No such file", "hpc", "rm", dict(filename="*"))
    fails("not empty", "hpc", "rmdir", dict(dirname=str(there)))
    fails("No such file", "hpc", "get", dict(src="none"))
    fails("No such file", "hpc", "ls", dict(dirname="none"))
    fails("Is a directory", "hpc", "put", dict(src_bytes=b"x", dest="."))
    fails("invalid option", "hpc", "mkdir", dict(d="made", args="-p;touch"))
    hpc("rm", filename=ODD)
    hpc("rm", filename="-")
    (there / os.fsdecode(b".\xff")).unlink()
    same("rm, rmdir", (hpc("rmdir", dirname=str(there)), there.exists()), (None, False))
    fails("cannot start the command", "hpc", "run", dict(cmd="touch made"))
    hpc("cd", dirname="~")
    same("names stay text", list(home.rglob("made")), [])
    (home / "base/five").write_text("12345")
    same("openssh lists lines, in remote_base_dir",
         [line.split()[4::4] for line in client.call("other", "ls", dirname="five")], [["5", "five"]])


def transfers():
    fails("more than 33554432 bytes", "hpc", "get", dict(src="/dev/zero"))
    (home / "large").write_bytes(bytes(2 << 20))
    same("an answer that the broker refuses",
         outcome(client.send("hpc", "get", dict(src="large"))), "failure")
    same("reaches rpc in chunks",
         (gn("rpc", "hpc", "get", "src=large", "-o", "large"), (work / "large").stat().st_size), ("0 ", 2 << 20))
    login = work / "cluster/login"
    whole = login.read_text()
    login.write_text("head -c 100000 | " + whole)
    fails("cannot write", "hpc", "put", dict(src_bytes=BYTES, dest="real"))
    login.write_text(whole)
    same("half a put leaves nothing",
         ((home / "real").read_bytes(), list(home.glob(".*put*"))), (b"real", []))


def stand_in(name, script):
    (home / "bin").mkdir(exist_ok=True)
    (home / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
    (home / "bin" / name).chmod(0o755)


def copies():
    local, large = work / "local", BYTES * 8  # more than the broker accepts
    local.mkdir()
    (local / ODD).write_bytes(large)
    same("upload", (hpc("upload", src_file=ODD, dest_file="a:b"), (home / "a:b").read_bytes() == large),
         (None, True))
    hpc("download", src_file="a:b", dest_file=str(local / "back"))
    same("download", (local / "back").read_bytes() == large, True)
    fails("No such file", "hpc", "download", dict(src_file="none", dest_file="back"))
    same("a failed download keeps the old file", (local / "back").stat().st_size, len(large))
    (local / "link").symlink_to(work / "proxy.yaml")
    (local / "dangling").symlink_to(work / "made")
    for name in "../proxy.yaml", "link", f"{local}-2":
        fails("not inside the local_dir", "hpc", "upload", dict(src_file=name, dest_file="made"))
    fails("not a regular file", "hpc", "download", dict(src_file="real", dest_file="dangling"))
    fails('set the machine.s key "local_dir"', "other", "upload", dict(src_file=ODD, dest_file="made"))
    cluster = work / "cluster"
    stand_in("scp", f'exec {shutil.which("scp")} -O -F /dev/null -P $(cat {cluster}/port) -i {cluster}/key '
                    f'-o UserKnownHostsFile={cluster}/known_hosts "$@"')
    hpc("remote_copy", src_file="a:b", dest_machine="127.0.0.1", dest_file="third")
    same("remote_copy", (home / "third").read_bytes() == large, True)
    stand_in("scp", 'echo "$*" >asked')
    hpc("remote_copy", src_file="a", dest_machine="me@::1", dest_file="b")
    has("... to an IPv6 address", (home / "asked").read_text(), r" me@\[::1\]:b$")
    fails("must not begin with -", "hpc", "remote_copy", dict(src_file="a", dest_machine="-v", dest_file="b"))


def jobs():
    def status(one, machine="hpc"):
        return client.call(machine, "getJobStatus", queue_id=[one])[one]

    there = home / "my $(jobs)"
    there.mkdir()
    (there / "job.sh").write_text("#!/bin/sh\n#SBATCH --exclusive\n"
                                  f"squeue -h -j $SLURM_JOB_ID -o %l >limit\n{held('job')}\n")
    ok, first = hpc("submitJob", **job(directory=there.name))
    until((home / "job").exists)
    same("submitJob, with its walltime", (ok, (there / "limit").read_text()), (True, "17:00\n"))
    second = hpc("submitJob", **job(directory=str(there)))[1]
    same("getstatus", hpc("getstatus"), "Connected (Q=1,R=1)")
    has("getDetailedStatus", "".join(sorted(hpc("getDetailedStatus").splitlines(True))),
        rf"^{first} RUNNING 00:0\d:\d\d 1 \d+ \d+\n{second} QUEUED N/A 1 \d+ -\n\Z")
    has("getHistoricalStatus without accounting",
        hpc("getHistoricalStatus", start_time="2020-01-01T00:00:00", end_time="2099-01-01T00:00:00"),
        rf"^{first} 1 \d+ 1020\n\Z")
    same("... of another period",
         hpc("getHistoricalStatus", start_time="2020-01-01", end_time="2020-01-02"), "")
    result = hpc("getJobStatus", queue_id=[first, second, "999", ODD])
    same("getJobStatus", {one: (r[0], r[3] == "-") for one, r in result.items()},
         {first: ("RUNNING", False), second: ("QUEUED", True), "999": ("UNKNOWN", True),
          ODD: ("UNKNOWN", True)})
    same("getJobStatus of none", hpc("getJobStatus", queue_id=[]), {})
    fails("id", "hpc", "cancelJob", dict(queue_id="--help"))
    same("cancelJob", (hpc("cancelJob", queue_id=second), status(second)[0]), (None, "CANCELLED"))
    release("job")
    until(lambda: status(first)[0] not in ("RUNNING", "ENDING"))
    has("a job's end", " ".join(status(first)), r"^COMPLETED 00:0\d:\d\d \d+ \d+$")
    for other, reason in ((dict(num_nodes=9), "sbatch: error"), (dict(executable="none"), "none"),
                          (dict(requested_walltime="soon"), "HOURS:MM:SS")):
        has(f"refused: {other}", str(hpc("submitJob", **job(directory=there.name, **other))),
            rf"^\[False, .*{reason}")
    client.call("other", "put", src_bytes=b"#!/bin/sh\ntouch ran\n", dest="job.sh")
    one = client.call("other", "submitJob", **job())[1]
    until(lambda: status(one, "other")[0] not in ("QUEUED", "RUNNING"))
    same("without a scheduler", (status(one, "other")[0], (home / "base/ran").exists()), ("COMPLETED", True))


def history():
    """The times are those that VESTEC's status manager sends."""
    (home / "accounted").write_text("7|COMPLETED|1-02:00:00|1000|1090|00:05:00|1200\n"
                                    "8|PENDING|10:00|1000|Unknown|00:00:00|1\n"
                                    "9|RUNNING|UNLIMITED|1000|1001|00:05:00|2\n"
                                    "10|CANCELLED by 5|10:00|1000|None|00:00:00|1\n"
                                    "11|TIMEOUT|10:00|1000|1000|00:10:01|4\n")
    stand_in("scontrol", "echo AccountingStorageType = accounting_storage/slurmdbd")
    stand_in("sacct", 'echo "$*" >asked; cat accounted')
    same("getHistoricalStatus", hpc("getHistoricalStatus", start_time="08:09", end_time="11:09"),
         "7 1200 90 93600\n11 4 0 600\n")
    has("... asks for all users", (home / "asked").read_text(), " -a -S 08:09 -E 11:09 ")
    hpc("getHistoricalStatus", start_time="22:30", end_time="01:30")
    has("... across midnight", (home / "asked").read_text(), r" -S \d{4}-\d\d-\d\dT22:30 -E 01:30 ")
    stand_in("sacct", "echo Connection refused >&2; exit 1")
    fails("Connection refused", "hpc", "getHistoricalStatus", dict(start_time="08:09", end_time="11:09"))
    shutil.rmtree(home / "bin")
    same("... without a scheduler",
         client.call("other", "getHistoricalStatus", start_time="08:09", end_time="11:09"), "")


def clusters():
    def states():
        result = client.call("linked", "getJobStatus", queue_id=[near, far])
        return result[near][0], result[far][0]

    (home / "held.sh").write_text("#!/bin/sh\n#SBATCH --hold\n")
    near = hpc("submitJob", **job(executable="held.sh"))[1]
    (work / "far").mkdir()
    (work / "far/more.conf").write_text(f"FirstJobId={near}\n")
    cleanup.callback(subprocess.call, [TESTS / "cluster", "stop", work / "far"])
    subprocess.check_call([TESTS / "cluster", "start", work / "far"])
    server("cluster", "link", work / "far")
    far = client.call("linked", "submitJob", **job(executable="held.sh"))[1]
    same("a job on another cluster", (far, states()), (f"{near};far", ("HELD", "HELD")))
    client.call("linked", "cancelJob", queue_id=far)
    same("... is cancelled there, and not the local job of that number", states(), ("HELD", "CANCELLED"))


def malformed():
    for reason, method, body in (
            ("not valid JSON", "ls", b""), ("not valid JSON", "ls", b'{"dirname": "\xff"}'),
            ("not valid JSON", "ls", b"[" * 9999),
            ("not valid JSON", "run", password.encode()), ("a JSON object", "ls", []),
            ("unknown method", "eat", {}),
            (r'unknown argument "a\?b"', "ls", {"a\nb": 1}), ("needs the argument dest", "mv", dict(src="a")),
            ("cmd must be a string", "run", dict(cmd=None)), ("u0000", "rm", dict(filename="a\0b")),
            ("must be a path", "rm", dict(filename="")), ("env must", "run", dict(cmd="", env={"a;b": ""})),
            ("env must", "run", dict(cmd="", env={"a": 1})), ("base64", "put", dict(src_bytes="a", dest="a")),
            ("too many JSON values", "put", dict(src_bytes=[0] * 99999)),
            ("at most", "run", dict(cmd="a" * 99999)),
            ("an integer", "submitJob", job(num_nodes="1")), ("list", "getJobStatus", dict(queue_id="1")),
            ("list of strings", "getJobStatus", dict(queue_id=[1]))):
        fails(reason, "hpc", method, body)
    fails("content_type", "test", "ls", {}, content_type=None)
    fails("content_encoding", "test", "ls", {}, content_encoding="gzip")
    client.send("hpc", "mkdir", dict(d="made"), reply_to=None)
    client.send("hpc", "ls", {}, reply_to="gone")
    same("no reply_to", ("made" in hpc("ls"), "reply_to is missing" in proxy.log()), (False, True))
    same("no correlation_id", outcome(client.send("test", "getstatus", {}, correlation_id=None)), "connected")


def gn(*arguments, config="proxy.yaml"):
    """The exit status, and all that it prints."""
    done = subprocess.run([GN, *arguments, *(["-c", config] if config else [])], cwd=work, input=BYTES,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=PATIENCE)
    assert password.encode() not in done.stdout
    return f"{done.returncode} {done.stdout.decode().strip()}"


def rpc():
    same("rpc: JSON", gn("rpc", "hpc", "ls", '{"dirname": "a"}'), '0 ["b"]')
    has("rpc: words", gn("rpc", "hpc", "run", "cmd=echo $A$B; false", "env=A=1=", "env=B=2"),
        r'^3 {"stdout": "1=2\\n"')
    same("rpc: bytes", (gn("rpc", "hpc", "put", "src_bytes=@-", "dest=1"),
                        gn("rpc", "hpc", "get", "src=1", "-o", "back"), (work / "back").read_bytes()),
         ("0 null", "0 ", BYTES))
    has("rpc: lists", gn("rpc", "test", "getJobStatus", "queue_id=1,2", "queue_id=3"),
        '^0 {"1": .*"2": .*"3": ')
    has("rpc: refused", gn("rpc", "hpc", "submitJob", *(f"{k}={v}" for k, v in job().items())), r"^3 \[false")
    has("rpc: failure", gn("rpc", "hpc", "rm", "filename=none"), "^1 .*An error occurred")
    has("rpc: not served", gn("rpc", "spare", "ls", "--timeout", "60m"), "^4 .*no proxy serves the machine spare")
    has("rpc: time limit", gn("rpc", "slow", "ls", "--timeout", "100ms"), "^5 .*no reply within 100ms")
    same("rpc: no file", gn("rpc", "test", "getstatus", "--queue", (work / "broker/url").read_text().strip(),
                            "--password-file", "broker/password", config=None), '0 "connected"')


def logins():
    wrong = configure("wrong.yaml", password=password + "x")
    has("proxy: wrong password", gn("proxy", config=wrong), "^1 .*password.*$")
    has("rpc: wrong password", gn("rpc", "test", "ls", config=wrong), "^4 .*password.*$")
    client.channel.queue_declare("spare")  # as mproxy's server leaves it
    client.channel.exchange_declare("mproxy", "topic")  # as its clients do
    second = Proxy("spare", config=configure("tls.yaml", port=port_of("tls-url"), tls=True, vhost="/",
                                             ca_file="broker/ca.pem", password=None,
                                             password_file="broker/password"))
    same("TLS, a password file, a queue that was there", client.call("spare", "getstatus"), "connected")
    second.process.kill()
    until(lambda: "no proxy serves" in gn("rpc", "spare", "ls", "--timeout", "2s"))


def beside_a_slow_machine(*parts):
    request = hold("slow", "long")
    silent = pika.BlockingConnection(pika.ConnectionParameters(
        "127.0.0.1", port_of("url"), credentials=pika.PlainCredentials("tester", password)))
    for part in parts:
        part()
    until(lambda: "missed heartbeats" in (work / "broker/log").read_text())
    del silent
    release("long")
    same("a long command keeps its connection, where a silent client loses it",
         (outcome(request)["exited"], proxy.connections("slow")), (0, 1))


def proxy_ends():
    global proxy
    request, behind = hold("slow", "ended"), client.send("slow", "getcwd", {})
    same("SIGTERM", (proxy.stop(), outcome(request)), (0, "failure"))
    proxy = Proxy("slow")
    same("the next proxy takes what waits", outcome(behind), str(home))
    request = hold("slow", "killed")
    os.kill(int(subprocess.check_output(["pgrep", "-P", str(proxy.process.pid)])), signal.SIGKILL)
    same("a crash ends the proxy", proxy.process.wait(PATIENCE), 1)
    release("ended")
    release("killed")
    proxy = Proxy("slow", "test")
    same("its request is not repeated", (outcome(request), (home / "killed").read_text()),
         ("failure", "started\n"))


def broker_ends():
    global client
    client.channel.queue_declare("answers", durable=True)
    hold("slow", "outage", reply_to="answers", delivery_mode=2)
    server("broker", "kill")
    has("proxy: no broker", gn("proxy"), r"^1 .*127\.0\.0\.1.*$")
    has("rpc: no broker", gn("rpc", "test", "ls"), r"^4 .*127\.0\.0\.1.*$")
    server("broker", "start")
    proxy.await_connection(2)
    client = connect()
    release("outage")
    same("served after the broker's restart",
         (client.call("test", "getstatus"), client.call("slow", "getcwd")),
         ("connected", str(home)))
    got, properties, _ = client.channel.basic_get("answers")
    same("a command that went on meanwhile runs once, and is answered once",
         (properties.headers, got.message_count, (home / "outage").read_text()),
         ({"success": "true"}, 0, "started\n"))


signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
with contextlib.ExitStack() as cleanup:
    work = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory())).resolve()
    home = work / "cluster/home"
    (work / "broker").mkdir()
    (work / "broker/more.conf").write_text("heartbeat = 6\nmax_message_size = 2000000\n")
    for each in "broker", "cluster":
        cleanup.callback(server, each, "stop")
        server(each, "start")
    (home / "base").mkdir()
    password = (work / "broker/password").read_text().strip()
    configure("proxy.yaml")
    proxy = Proxy("test", "hpc", "slow", "other", "stranger", "hasty", "throttled", "linked")
    cleanup.push(lambda raised, *_: print(proxy.log()[-3000:]) if raised or bad else None)
    client = connect()
    beside_a_slow_machine(dummy, commands, files, transfers, copies, jobs, history, clusters, malformed, rpc,
                          logins)
    proxy_ends()
    broker_ends()
    same("the end", proxy.stop(), 0)
    same("logs have the proxy's own lines alone, and no password",
         [line for log in work.glob("*.log") for line in log.read_text().splitlines()
          if password in line or not line.startswith("gossipnet: ")], [])
sys.exit(bad)
