#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Single runs over a queue: submit, status, wait, fetch, revoke and queue."""
import os
import signal
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from cases import GN, WORK, case, finish, gn
from queues import OWN_MACHINE, Process, Stranger, begin, broker, has, join, same, same_rows, split, sql, until, worker, write

begin()


def submit(*words):
    done = gn("submit", *words)
    return done.stdout.strip() or sys.exit(f"not ok - submit {words}: {done.stderr}")


def status(run):
    return gn("status", run).stdout[17:].strip()


def fails(name, words, code, pattern):
    done = gn(*words)
    has(name, f"{done.returncode} {done.stderr}", f"(?s)^{code} .*{pattern}")


def job_of(w):
    """The process that carries out a worker's job."""
    def children(pid):
        return Path(f"/proc/{pid}/task/{pid}/children").read_text().split()

    return next((job for consumer in children(w.pid) for job in children(consumer)), None)


net = write("net.yaml", """
duration: 3s
nodes: [{name: n, count: 5}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {protocol: ./mongering.so}
capture: {nodes: n1}
""")
first, gone = submit(net), submit(net, "--seed", 2)
same("without a worker", status(first), "waiting")
same("the same question has the same id", submit(net), first)
has("and waits once", gn("queue").stdout, r"simulated +2 +0 +- +-\n")
fails("fetched too early", ["fetch", first], 1, "has no result: waiting; wait for it with gossipnet wait")
fails("an unknown id", ["status", "0" * 16], 1, "has no run 0000")
fails("no id", ["status", "net"], 2, "net is not a run ID")
gn("revoke", gone)
fails("waiting for a revoked run", ["wait", gone], 1, "revoked")

waiting = Process(GN, "wait", gone, first)
waiting.says("wait goes on behind a run without result", "revoked")
broker("kill")
broker("start")
large = ["quickstart", "--set", "nodes.n.count=3000", "--set", "events=[{at: 0s, from: n1, repeat: 90, every: 1ms}]"]
with worker() as w:
    waiting.says("and through the broker's death", rf"{first} done on worker \S+:{w.pid}")
    many = submit(*large)
    gn("wait", many)
same("a revoked run stays so", status(gone), "revoked")
here = gn("sim", net, "-o", "here").stdout
same("fetch says what sim does", gn("fetch", first, "-o", "away").stdout.replace("away/", "here/"), here)
same_rows("a fetched run", "away/run.db", "here/run.db")
same("its files", sorted(os.listdir("away")), sorted(os.listdir("here")))
same("its topology", Path("away/topology.yaml").read_text(), Path("here/topology.yaml").read_text())
gn("fetch", first)
same("a second time, to the default place", gn("plot", "net").returncode, 0)
same("the same question is answered without a worker", status(submit(net))[:4], "done")
gn("sim", *large, "-o", "large", "--no-report")
case("a result of several pieces", os.path.getsize("large/run.db") > 5 << 20, os.path.getsize("large/run.db"))
for i, process in enumerate([Process(GN, "fetch", many, "-q", "--no-report", "-o", f"large{i}") for i in range(3)]):
    process.ends(f"three fetch it at once: {i}")
same_rows("several pieces", "large2/run.db", "large/run.db")

os.environ["GOSSIPNET_CACHE_SIZE"] = "100m"
gn("sim", net, "--seed", 3, "-o", "cached")
gn("fetch", submit(net, "--seed", 3), "-o", "copy")
same("what this machine has simulated needs no worker", Path("copy/run.db").read_bytes(), Path("cached/run.db").read_bytes())
fresh = submit(net, "--fresh")
same("--fresh does", status(fresh), "waiting")
with worker(before="mount -t tmpfs -o size=64k none tmp"):
    has("a disk that fills up", until("a refusal", lambda: "refused" in (s := status(fresh)) and s), "disk is full")

stranger = Stranger()


def altered(change, *words):
    """Submit a run, and change its job on the way."""
    stranger.channel.queue_purge("gossipnet.sim")
    run = submit(net, *words)
    properties, job = stranger.take()
    head, contents = split(job)
    stranger.send(properties, join(head | change(head), contents))
    return run


run = altered(lambda head: {"topology": head["topology"].replace("seed: 4", "seed: 5")}, "--seed", 4)
with worker():
    gn("wait", run)
    fails("a result of another seed", ["fetch", run, "-o", "lie"], 1, "rejected the result from worker .*: the worker's result has seed 5 instead of 4")
    case("it leaves nothing", not os.path.exists("lie"))
    gn("wait", submit(net, "--seed", 4))
    same("submitted again", gn("fetch", run).returncode, 0)

Path("secret").write_text("1 2 3\n")
for name, change, pattern in [
    ("another architecture", lambda h: {"plugin": "vax"}, "^waiting.*the job's protocol plugin is compiled for vax"),
    ("a plugin that is kept quiet", lambda h: {"plugin": ""}, "^failed.*plugin that its header does not declare"),
    ("a plugin with another hash", lambda h: {"files": {k: v | {"sha256": "0"} for k, v in h["files"].items()}},
     "^failed.*mongering.so is corrupt"),
    ("a file for outside", lambda h: {"files": {f"{'../' * 9}{WORK}/escaped": v for v in h["files"].values()}},
     "^failed.*mongering.so"),
    ("a file from outside", lambda h: {"topology": f"include: {'../' * 9}{WORK}/secret"}, "^failed.*No such file"),
    ("an image that the worker would have to find itself",
     lambda h: {"live": True, "plugin": "", "images": {}, "architecture": os.uname().machine, "runs": [{"run": 1, "seed": 1}],
                "topology": "{network: {}, nodes: [{name: n, image: 'oci:/absent'}]}"}, "^failed.*does not bring the image"),
    ("a job that is too large", lambda h: {"more": "x" * (65 << 20)}, "^failed.*size is 65 MiB, above the limit of 64"),
]:
    run = altered(change, "--fresh")
    with worker():
        has(name, until(name, lambda: ": " in (s := status(run)) and s), pattern)
    gn("revoke", run)
case("nothing has escaped", not os.path.exists("escaped"))

endless = [net, "--set", "gossip={protocol: home/misbehaving.so, fault: hang}", "--fresh"]
run = submit(*endless)
for ending in ["terminate"] * 3 + ["kill"] * 3:
    with worker() as w:
        until("its start", lambda: job_of(w))
        getattr(w, ending)()
left = os.listdir("tmp")
stranger.send(None, b"no job")
with worker() as w:
    fails("three workers died of it; those that were stopped do not count", ["wait", run], 1, "the job's workers died")
    run = submit(*endless)
    job = until("its start", lambda: job_of(w))
    has("a stranger's message", w.said(), "that is not a job")
    case("a simulation is not root", until("its user", lambda: "Uid:\t0" not in Path(f"/proc/{job}/status").read_text()))
    behind = [submit(net, "--fresh") for _ in range(4)]
    has("its status", status(run), rf"^running on worker \S+:{w.pid}$")
    _, ready, at_once, each, unit, wait, wait_unit = gn("queue").stdout.splitlines()[1].split()
    seconds = {"ms": 1e-3, "s": 1}
    same("jobs that wait, cores, and the waiting time in jobs",
         (ready, at_once, round(float(wait) * seconds[wait_unit] / float(each) / seconds[unit])), ("4", "1", 4))
    gn("revoke", run)
    same("revoked while it runs, it makes way", gn("wait", *behind).returncode, 0)
case("the folders of killed workers are swept", left and not os.listdir("tmp"), (left, os.listdir("tmp")))

os.mkdir("home/lib")
write("lib/word", "hello\n")
write("conf", "from $NAME")
os.chmod(write("my node", "#!/bin/sh\necho $(cat lib/word /etc/my.conf) $GOSSIPNET_PASSWORD; exec sleep 99\n"), 0o755)
write("check.sh", "exit 7")
programs = write("programs.yaml", """
nodes: [{name: a, command: "'./my node'", files: {/etc/my.conf: conf}, ready: {output: from}}, {name: b}]
links: [{between: [a, b]}]
schedule: [{node: b, run: ln -s x /tmp/link; sh check.sh}]
""")
fails("programs cannot be simulated", ["submit", programs], 2, "--live")
fails("a simulation has no shaper", ["submit", net, "--shaper", "user"], 2, "--shaper applies only to live runs")
runs = [submit(programs, "--live", "--with", "home/lib", "--shaper", "user") for _ in range(2)]
case("a live run always runs", runs[0] != runs[1])
plugin = submit(net, "--live")
absent = submit(programs, "--live", "--set", "nodes.a.command=nosuchprogram")
noisy = submit(programs, "--live", "--set", "nodes.a.command=truncate -s 5M ~/large; echo gone; exit 1")
with worker(before="export GOSSIPNET_PASSWORD=$(cat broker/password)"):
    gn("wait", *runs)
    fails("a program that the worker lacks", ["wait", absent], 1, "nosuchprogram.*not found")
    fails("a failed start points to its logs", ["wait", noisy], 1, "get its logs with gossipnet fetch")
    has("a plugin as root", until("a refusal", lambda: "refused" in (s := status(plugin)) and s), "--trust")
fails("fetch of a failed start", ["fetch", absent, "-o", "absent"], 1, "logs of the failed run are in absent")
has("has the program's output", Path("absent/nodes/a/output").read_text(), "nosuchprogram.*not found")
has("and the run's log", Path("absent/log").read_text(), "status 127")
fails("a large file is left out", ["fetch", noisy, "-o", "absent"], 1, "left out some files")
same("but not the output", Path("absent/nodes/a/output").read_text(), "gone\n")
fails("fetch ends as the run did", ["fetch", runs[0], "-o", "live"], 1, "check.sh.*7")
fails("a symbolic link is not dropped silently", ["fetch", runs[1], "-o", "linked"], 1, "lacks nodes/b/tmp/link")
same("a program has its files, and no password", Path("live/nodes/a/output").read_text(), "hello from a\n")
SHAPER = "SELECT value FROM meta WHERE key = 'shaper'"
same("the submitter chooses the shaper", sql("live/run.db", SHAPER), [("user",)])
with worker("--trust", "--shaper", "user"):
    gn("wait", plugin)
gn("fetch", plugin, "-o", "trusted")
same("with --trust", sql("trusted/run.db", "SELECT value FROM meta WHERE key = 'protocol'"), [("mongering",)])
same("or else the worker does", sql("trusted/run.db", SHAPER), [("user",)])

run = submit(net, "--live")
job = stranger.take("gossipnet.live")
stranger.send(*job, "gossipnet.live")
with worker("--trust", before=OWN_MACHINE) as slow:
    os.kill(int(until("its start", lambda: job_of(slow))), signal.SIGSTOP)
    stranger.send(*job, "gossipnet.live")
    with worker("--trust") as quick:
        gn("wait", run)
    until("the other to give way", lambda: not job_of(slow))
has("a job that is delivered twice has one result", status(run), rf"^done on worker \S+:{quick.pid}$")

checked = submit(write("checked.yaml", """
nodes: [{name: n, count: 5}]
gossip: {protocol: flood}
events: [{at: 1s, from: n1}]
schedule: [{at: 0s, kill: n2, for: 2s}]
checks: [{eventually: informed}]
duration: 3s
until: duration
"""))
with worker():
    gn("wait", checked)
done = gn("fetch", checked, "-o", "checked")
has("a simulation with a failed check has a result", f"{done.returncode} {done.stdout} {done.stderr}",
    "(?s)^1 .*did not reach n2.*gossipnet: 0 of 1 check")
finish()
