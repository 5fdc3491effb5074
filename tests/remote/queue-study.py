#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Studies over a queue: what jobs carry, and workers that cannot, crash or lie."""
import fcntl
import glob
import os
import re
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from cases import GN, case, finish, gn
from queues import OWN_MACHINE, Process, Stranger, begin, has, join, same, same_rows, split, sql, until, worker, write

url = begin()
gn("queue")  # makes the queues
stranger = Stranger()


def study(file, folder, *more):
    return Process(GN, "study", file, "-o", folder, "--queue", url, *more)


def completes(name, process, folder):
    with worker("--no-live"):
        process.ends(name)
    same_rows(name, f"{folder}/study.db", "here/study.db")
    stranger.channel.queue_purge("gossipnet.sim")


write("my delays", "-8192 0 100 8192\n")
write("my trace", "3\n3\n20\n")
write("pairs", "".join(f"n{i} n{i % 12 + 1}\n" for i in range(1, 13)))
write("part.yaml", "nodes: [{name: n, count: 12}, {name: lan, kind: switch}]\n")
write("net.yaml", """
include: part.yaml
links: [{between: [n, lan], a_to_b: {delay: 9ms, jitter: 3ms, distribution: ./my delays},
                            b_to_a: {delay: 9ms, jitter: 3ms, distribution: pareto, trace: my trace}}]
events: [{at: 1s, from: n1, repeat: 2, every: 1s}]
schedule: [{at: 3s, kill: n3}]
""")
small = write("small.yaml", """
topology: net.yaml
seeds: 5
series: [{label: own, set: {gossip.protocol: ./mongering.so, gossip.overlay: file, gossip.file: pairs}},
         {label: swim, set: {gossip.protocol: swim}}]
""")
same("at home", gn("study", small, "-q", "-o", "here").stderr, "")

# A job that is gone without a word is sent again after half a minute; the rest happens meanwhile.
lost = study(write("lost.yaml", "topology: net.yaml\nbackend: live\nseeds: 1\nvary: {duration: [5s]}"), "lost")
stolen = stranger.take("gossipnet.live")[1]

waiting = study(small, "files")
waiting.says("without workers", "no worker is available for the queued simulations; start one with: gossipnet worker amqp")
tables = glob.glob("/usr/lib/tc") + glob.glob("/usr/lib/*/tc") + glob.glob("/usr/share/tc")
with worker("--no-live", before=f"mount -t tmpfs none {tables[0]}") as w:
    waiting.ends("a worker without our files and tc's tables")
same("SIGTERM ends a worker with", w.returncode, 0)
same_rows("a plugin, tables, a trace and pairs", "files/study.db", "here/study.db")
same("folders that stay", os.listdir("tmp"), [])

version = re.search(r"version (\S+),", w.said())[1]
Path("other").write_bytes(Path(GN).read_bytes().replace(version.encode(), b"9" + version[1:].encode()))
os.chmod("other", 0o755)
refused = study(small, "refused")
for name, how, sentence in [
    ("another version", {"program": "./other"}, r"the worker runs gossipnet 9\S+, but the job needs 0\S+; install the same"),
    ("a full disk", {"before": "mount -t tmpfs -o size=8k none tmp"}, r"the worker's disk is full; free space in /\S+/tmp,"),
]:
    with worker("--no-live", **how) as w:
        refused.says(name, rf"worker \S+:{w.pid} refused a job, so its runs wait for another worker: {sentence}")
        w.says(f"{name}: the worker's log", sentence)
with worker("--no-live", before="mount -t tmpfs -o noexec none tmp"):
    refused.says("a plugin that cannot be loaded there", "refused.*cannot load")
completes("after refusals", refused, "refused")

stranger.channel.queue_declare("gossipnet.study.aside")


def lie(name, change, sentence):
    """Have the next job made with another seed, and answer with what change() makes of that."""
    properties, job = stranger.take()
    head, contents = split(job)
    head["runs"][0]["seed"] += 1000
    asker, properties.reply_to = properties.reply_to, "gossipnet.study.aside"
    with worker("--no-live"):
        stranger.send(properties, join(head, contents))
        properties, answer = until(name, lambda: (m := stranger.take("gossipnet.study.aside"))[0].type == "answer" and m)
    head = split(answer)[0] | {"worker": "liar\x1b"}
    change(head["runs"][0])
    stranger.send(properties, join(head), asker)
    process.says(name, rf"rejected a result from worker liar\?: {sentence}")


one = write("one.yaml", "topology: net.yaml\nseeds: 1\nvary: {gossip.protocol: [push]}")
gn("study", one, "-o", "one")
process = study(one, "lied")
lie("another seed", lambda run: None, "run 1 was executed with seed 1001 instead of 1")
lie("another run", lambda run: run.update(run=2**32 + 1), "the study has no run 4294967297")
lie("nonsense", lambda run: run.update(seed=1, outcome=run["outcome"] | {"metrics": {"../x": 1}}),
    "the result of run 1 is malformed")
lie("another seed, denied", lambda run: run.update(seed=1, took_ns=1), "the same seed gives a different")
with worker("--no-live"):
    process.ends("after lies")
same_rows("after lies", "lied/study.db", "one/study.db")


def hunt(folder, *more):
    return Process(GN, "hunt", prey, "--maximize", "t90", "-o", folder, *more)


def outcome(folder):
    return [Path(folder, name).read_text().replace(folder, "") for name in ("hunt.json", "worst-t90.yaml")]


prey = write("prey.yaml", """
nodes: [{name: n, count: 8}]
gossip: {protocol: ./mongering.so}
events: [{at: 1s, from: n1}]
""")
stranger.channel.queue_purge("gossipnet.sim")
process = hunt("hunt-lied", "--runs", 1, "--queue", url)
lie("an unknown property", lambda run: run.update(seed=1, outcome=run["outcome"] | {"broken": 1 << 40}),
    "the result of run 1 is malformed")
process.terminate()
process.wait()
with worker("--no-live"):
    hunt("hunt-here", "--runs", 200).ends("a local hunt")
    hunt("hunt-there", "--runs", 200, "--queue", url).ends("a hunt in two batches")
same("a hunt has the same outcome", outcome("hunt-there"), outcome("hunt-here"))

asker = None
stranger.channel.queue_purge("gossipnet.sim")
for sig, status in (15, 1), (9, -9):
    process = study(small, "stopped")
    job = until("a job of this study", lambda: (job := stranger.take())[0].reply_to != asker and job)
    asker = job[0].reply_to
    stranger.send(*job)
    process.send_signal(sig)
    process.ends(f"signal {sig}", status)
completes("going on", study(small, "stopped"), "stopped")

taken = os.open("/run/lock/gossipnet-machine", os.O_RDONLY)
fcntl.flock(taken, fcntl.LOCK_EX)
with worker("--no-live"), worker("--no-live", before=OWN_MACHINE):
    study(small, "elsewhere").ends("while a live run has this machine, jobs go on to another")
os.close(taken)

poison = write("poison.yaml", """
topology: {nodes: [{name: n, count: 10}], gossip: {protocol: ./misbehaving.so}}
series: [{label: good, seeds: 30}, {label: bad, seeds: 4, set: {gossip.fault: crash}}]
""")
with worker("--no-live"):
    process = study(poison, "poison")
    process.ends("runs that crash", 1)
named = re.findall(r"run (\d+) \(bad, n = 10, seed \1\): failed after 3 attempts.*by signal", process.said())
same("they are named", sorted(named), ["31", "32", "33", "34"])
has("the others are kept", process.said(), "30 of 34 runs are done and saved, 4 failed")

with open("home/large", "w") as large:
    large.truncate(200_000_000)
process = study(small, "large", "--with", "home/large")
process.ends("a job of 200 MB", 2)
has("a job of 200 MB", process.said(), "home/large brings the data to send to 191 MiB, above the limit of 64 MiB")

same("a lost job comes again", stranger.take("gossipnet.live")[1], stolen)
lost.terminate()
lost.wait()

both = write("both.yaml", """
backend: both
topology: {duration: 2s, nodes: [{name: n, count: 4}, {name: lan, kind: switch}], links: [{between: [n, lan]}],
           gossip: {period: 500ms, fanout: 3}, events: [{at: 0s, from: n1}]}
seeds: 3
vary: {nodes.n.count: [4]}
""")
with worker(), worker():
    study(both, "both").ends("live runs")
same("all have reached everybody", sql("both/study.db", "SELECT count(t_ns) FROM result WHERE quantile = 100"), [(6,)])
starts = [t for t, in sql("both/study.db", "SELECT unixepoch(started_utc) FROM timing WHERE run > 3 ORDER BY 1")]
case("two workers of a machine take turns with them", all(b - a >= 2 for a, b in zip(starts, starts[1:])), starts)
finish()
