#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""`gossipnet judge` on seeded random histories, whose entries and times are arranged as other tools do it."""
import json
import random
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from cases import WORK, case, finish, gn  # noqa: E402

SEEDS = 40


def record(rng, is_broken):
    """Return the entries of three clients of one register. If @is_broken, one misses its own write."""
    entries, pending, value = [], {}, None
    for time in range(300):
        process = rng.randrange(3)
        op = pending.get(process)
        if not op:
            op = pending[process] = {"process": process, "f": rng.choice(["read", "write", "delete"])}
            op["value"] = time if op["f"] == "write" else None
            entries.append({**op, "type": "invoke", "time": time})
        elif "type" not in op:
            value = value if op["f"] == "read" else op["value"]
            op.update(type="ok", value=value)
        else:
            entries.append({**pending.pop(process), "time": time})
    if is_broken:
        steps = [("write", -1, -1), ("write", -2, -2), ("read", None, -1)]
        for i, (f, argument, result) in enumerate(steps):
            entries += [{"process": 3, "f": f, "type": "invoke", "value": argument, "time": 290 + 2 * i},
                        {"process": 3, "f": f, "type": "ok", "value": result, "time": 291 + 2 * i}]
    return sorted(entries, key=lambda e: e["time"])


def concatenated(entries, _):
    return sorted(entries, key=lambda e: e["process"])


def coarse(entries, rng):
    tick = rng.choice([2, 5, 20])
    return concatenated([{**e, "time": e["time"] // tick} for e in entries], rng)


def shuffled(entries, rng):
    return rng.sample([{**e, "index": i} for i, e in enumerate(entries)], len(entries))


def shuffled_without_times(entries, rng):
    return [{**e, "time": None} for e in shuffled(entries, rng)]


def with_copied_times(entries, _):
    invoked = {}
    for e in entries:
        if e["type"] == "invoke":
            invoked[e["process"]] = e["time"]
        e["time"] = invoked[e["process"]]
    return entries


def statuses(arrange, is_broken):
    for seed in range(SEEDS):
        rng = random.Random(seed)
        (WORK / "history").write_text("\n".join(map(json.dumps, arrange(record(rng, is_broken), rng))))
        yield gn("judge", WORK / "history").returncode


for arrange in concatenated, coarse, shuffled, shuffled_without_times, with_copied_times:
    for is_broken in False, True:
        found = list(statuses(arrange, is_broken))
        allowed = {int(is_broken), 3} if arrange is coarse else {int(is_broken)}
        case(f"{arrange.__name__}: {'broken' if is_broken else 'healthy'} histories",
             set(found) <= allowed and int(is_broken) in found, found)
finish()
