#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Compare gossipnet's consistency checkers with Porcupine, and measure how they grow with the history.

Needs Go and `make all tools`. The times of the comparison leave out reading the files. Porcupine only decides
linearizability, on all cores; gossipnet also judges its other properties and shrinks a witness, on one core.
The exit status is 1 if a verdict is wrong or a target is missed.
"""
import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GN = os.environ.get("GN") or ROOT / "gossipnet"
OURS = os.environ.get("GN_CONSISTENCY") or ROOT / "build/plain/tests/bench/consistency"
LINEARIZABLE = {f"etcd_{n:03}" for n in (2, 5, 7, 18, 25, 31, 38, 45, 48, 49, 51, 53, 56, 67, 75, 76, 80, 87,
                                         92, 98, 100, 101, 102)}
LOG_LINE = re.compile(r"- (?P<process>\d+)\s+:(?P<type>\w+)\s+:(?P<f>\w+)\s+(?P<key>)(?P<value>.*)")
KV_LINE = re.compile(r':process (?P<process>\d+), :type :(?P<type>\w+), :f :(?P<f>\w+), '
                     r':key "(?P<key>.*)", :value "?(?P<value>.*?)"?}')
# Two thirds of the operations are changes. The clients' replica is cut off from the store, or paused, for
# half of the time.
TOPOLOGY = """duration: 12s
network: {delay: 2ms}
nodes:
  - {name: store, command: exec ./mock_store.py, ready: {output: ready}}
  - {name: relay, command: exec ./mock_store.py store, ready: {output: ready}}
  - {name: app, count: 3}
clients:
  - name: kv
    node: app
    target: relay
    model: register
    keys: 5
    rate: 50
    timeout: 200ms
    read: {http: "http://$TARGET/read/$KEY", value: {json: /value}, weight: 1}
    write: {http: "http://$TARGET/write/$KEY/$VALUE", weight: 1}
    cas: {http: "http://$TARGET/cas/$KEY/$OLD/$VALUE", rejected: 412, weight: 1}
schedule:
  - {at: 2s, FAULT, for: 3s}
  - {at: 7s, FAULT, for: 3s}
"""
FAULTS = {"partition": "partition: [[store]]", "pause": "pause: relay"}
missed = []


def target(met, text):
    print(f"{text}{'' if met else '  MISSED'}", flush=True)
    if not met:
        missed.append(text)


def published_operations(path):
    """Yield the operations of one of Porcupine's test files, with line numbers as times."""
    pending = {}
    for number, line in enumerate(path.read_text().splitlines(), 1):
        event = (LOG_LINE if path.suffix == ".log" else KV_LINE).search(line)
        function = {"get": "read", "put": "write"}.get(event["f"], event["f"])
        value, expected = "" if event["value"] == "nil" else event["value"], ""
        if event["type"] == "invoke":
            if function == "cas":
                expected, value = value.strip("[]").split()
            pending[event["process"]] = [number, number, "process " + event["process"], event["key"],
                                         function, "unknown", value, expected]
        elif event["type"] != "info":
            op = pending.pop(event["process"])
            op[1] = number
            op[5] = "ok" if event["type"] == "ok" else "rejected" if function == "cas" else "failed"
            op[6] = value if function == "read" else op[6]
            yield op
        else:
            yield pending.pop(event["process"])
    yield from pending.values()


def exported_operations(result):
    """Yield the operations of a run, as another tool would read them from its export."""
    pending = {}
    for entry in json.loads(subprocess.check_output([GN, "export", result, "--history", "json", "-o", "-"])):
        if entry["type"] == "invoke":
            pending[entry["process"]] = entry["time"]
            continue
        key, value = entry["value"]
        expected, value = value if entry["f"] == "cas" else (None, value)
        failure = "rejected" if "error" in entry else "failed"
        outcome = {"ok": "ok", "info": "unknown"}.get(entry["type"], failure)
        yield (pending.pop(entry["process"]), entry["time"], entry["session"], key, entry["f"], outcome,
               value or "", expected or "")


def save(operations, path):
    path.write_text("".join("\t".join(map(str, op)) + "\n" for op in operations))
    return path


def check(*command):
    """Return the fields of each line that a checker prints."""
    output = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
    return [(fields[0], float(fields[1]), *fields[2:]) for fields in map(str.split, output.splitlines())]


def published(data, porcupine, work):
    sources = [path for path in sorted(data.glob("*/*"))
               if path.suffix in (".log", ".txt") and path.stat().st_size]
    if not sources:
        sys.exit(f"{data}: no histories; name the directory test_data of Porcupine's repository with --data")
    expected = ["holds" if path.stem.endswith("ok") or path.stem in LINEARIZABLE else "violated"
                for path in sources]
    statuses = [subprocess.run([GN, "judge", path], stdout=subprocess.DEVNULL).returncode for path in sources]
    right = sum(status == (verdict == "violated") for status, verdict in zip(statuses, expected))
    target(right == 108, f"gossipnet judge: {right} of 108 published verdicts")
    files = [save(published_operations(path), work / path.name) for path in sources]
    seconds = []
    for name, command in ("gossipnet", [OURS]), ("Porcupine", porcupine):
        results = min((check(*command, *files) for _ in range(3)), key=lambda rows: sum(r[1] for r in rows))
        right = sum(row[0] == verdict for row, verdict in zip(results, expected))
        seconds.append(sum(row[1] for row in results))
        target(right == 108, f"{name}: {right} of 108 published verdicts in {seconds[-1]:.3f} s")
    target(seconds[0] <= seconds[1], f"gossipnet is {seconds[1] / seconds[0]:.1f} times as fast")


def recorded(fault, porcupine, work):
    (work / "store.yaml").write_text(TOPOLOGY.replace("FAULT", FAULTS[fault]))
    shutil.copy(ROOT / "tests/tools/mock_store.py", work)
    run = subprocess.run([GN, "run", "store.yaml", "-o", fault], cwd=work, capture_output=True, text=True)
    if run.returncode not in (0, 3):  # 3: the machine was too busy for the link delays, which does not matter
        sys.exit(run.stderr)
    operations = list(exported_operations(work / fault))
    unknown = sum(op[5] == "unknown" for op in operations) / len(operations)
    path = save(operations, work / "recorded")
    ours, theirs = check(OURS, path)[0], check(*porcupine, path)[0]
    target(0.28 < unknown < 0.39, f"{fault}: {len(operations)} operations, {unknown:.0%} unknown")
    target(ours[0] == "holds", f"gossipnet: {ours[0]} after {ours[1]:.4f} s")
    target(theirs[0] != "violated", f"Porcupine: {theirs[0]} after {theirs[1]:.4f} s")
    # After a pause, the unknown writes take effect almost in order, which is what Porcupine tries first.
    target(theirs[1] >= (1 if fault == "pause" else 100) * ours[1],
           f"gossipnet is at least {theirs[1] / ours[1]:.0f} times as fast")


def growth():
    for model, keys in ("register", 5), ("cas", 5), ("cas", 1), ("set", 1):
        pairs = [[check(OURS, "--generate", model, str(n), str(keys))[0] for n in (10**6, 10**7)]
                 for _ in range(3)]
        small, large = sorted(pairs, key=lambda pair: pair[1][1] / pair[0][1])[1]  # the median ratio
        target(small[0] == large[0] == "holds" and small[1] <= 2 and int(small[2]) <= 200
               and large[1] <= 15 * small[1],
               f"{model}, {keys} keys: 10^6 operations {small[0]} in {small[1]:.2f} s and {small[2]} bytes "
               f"each; 10^7 {large[0]} in {large[1] / small[1]:.1f} times as long")


def transactions():
    def measure(model, flaw, n):
        anomalies, seconds, peak = check(OURS, "--transactions", model, flaw, str(n))[0]
        return seconds, int(peak) / 2**30, int(anomalies)

    for model in "list", "register":
        for flaw in "none", "snapshots", "fresh-reads", "lagging-replica", "ring":
            seconds, gib, anomalies = sorted(measure(model, flaw, 10**6) for _ in range(3))[1]
            target(seconds <= 3 and gib <= 1 and (anomalies == 0) == (flaw == "none"),
                   f"{model}s, flaw {flaw}: 10^6 transactions in {seconds:.2f} s and {gib:.2f} GiB, "
                   f"with {anomalies} anomalies")
            if model == "list" and flaw == "none":
                ratio = measure(model, flaw, 10**7)[0] / seconds
                target(ratio <= 15, f"10^7 transactions take {ratio:.1f} times as long")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=("published", "recorded", "growth", "transactions"))
    parser.add_argument("--data", type=Path, default=ROOT / "../shared/data/porcupine",
                        help="the directory test_data of Porcupine's repository")
    parser.add_argument("--seconds", default="20", help="Porcupine's time limit")
    parser.add_argument("--megabytes", default="1000", help="Porcupine's memory limit")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        work = Path(directory)
        work.chmod(0o755)
        porcupine = [work / "porcupine", "-seconds", args.seconds, "-megabytes", args.megabytes]
        if args.only not in ("growth", "transactions"):
            subprocess.run(["go", "build", "-o", porcupine[0], "."], cwd=ROOT / "tests/interop/porcupine",
                           env={**os.environ, "CGO_ENABLED": "0"}, check=True)
        if args.only in (None, "published"):
            published(args.data, porcupine, work)
        if args.only in (None, "recorded"):
            for fault in FAULTS:
                recorded(fault, porcupine, work)
        if args.only in (None, "growth"):
            growth()
        if args.only in (None, "transactions"):
            transactions()
    return bool(missed)


if __name__ == "__main__":
    sys.exit(main())
