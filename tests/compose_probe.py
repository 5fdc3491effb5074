# SPDX-License-Identifier: MIT
"""Observes the containers of the Compose files in tests/data/compose/versus-docker from inside.

Every service runs the script parts/probe. An observation has the probe's report for each container, the
containers to which each name resolves from there, and the dependencies that the start order obeyed.
tests/bench/versus-docker.py makes the observation under Docker, and this module under gossipnet.
"""
import base64
import importlib
import json
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

TESTS = Path(__file__).resolve().parent
DATA = TESTS / "data/compose/versus-docker"
GN = os.environ.get("GN") or str(TESTS.parent / "gossipnet")
PROJECT = "gnprobe"
TAG = "gnprobe-image:local"
TIMEOUT = 240
# Unlike Docker, gossipnet tells each container where to write assertions; see gossipnet-behavior(7).
ADDED = ("ANTITHESIS_OUTPUT_DIR=/dev/gossipnet-inbox",
         "ANTITHESIS_SDK_LOCAL_OUTPUT=/dev/gossipnet-inbox/local.jsonl")
# Each engine has its own files at these places.
ENGINE_MOUNTS = re.compile(r"/(proc|sys|dev(?!/shm$)|run/gossipnet|\.gossipnet)(/|$)"
                           r"|/etc/(hosts|hostname|resolv\.conf)$|.*/docker-init$")

sys.path.insert(0, str(TESTS / "tools"))
images = importlib.import_module("make-image")


def prepare(directory):
    """Copy the project into the directory, and add the image. Return the path of the copy."""
    project = Path(shutil.copytree(DATA, Path(directory) / PROJECT))
    own = images.layer([images.copy(str(DATA / "parts/probe"), "/probe"), images.directory("/seed"),
                        images.file("/seed/file"), images.directory("/declared")])
    layers = [images.base_layer(), images.program_layer(["getent"]), own]
    config = {"Entrypoint": ["/probe"], "Cmd": ["from", "the image"], "WorkingDir": "/tmp",
              "Env": ["PATH=" + images.PATH, "FROM_IMAGE=yes"], "Volumes": {"/declared": {}}}
    images.write_image(project / "image.tar", layers, config, [TAG])
    for i, data in enumerate(layers):
        (project / f"parts/build/layer{i}.tar").write_bytes(data)
    return project


def options_of(path):
    found = re.search(r"^# options: (.*)", path.read_text(), re.M)
    return found[1].split() if found else []


def wait_for(what, condition):
    deadline = time.monotonic() + TIMEOUT
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise RuntimeError(f"timeout while waiting for {what}")
        time.sleep(0.05)
    return value


def fields(output, tag):
    return [line[len(tag) + 1:] for line in output.splitlines() if line.startswith(tag + " ")]


def has_reported(output):
    return "reported" in output.splitlines()


def mounts_of(output, copied):
    mounts = {}
    for words in map(str.split, fields(output, "mount")):
        is_tmpfs = words[words.index("-") + 1] == "tmpfs" and words[3] == "/"
        if not ENGINE_MOUNTS.match(words[4]) and words[4] not in copied:
            mounts[words[4]] = words[5][:2] + (" tmpfs" if is_tmpfs else "")
    return " ".join(f"{target}({kind})" for target, kind in sorted(mounts.items()))


def report_of(output, generated_name, questions):
    """Return the probe's report without the host name that the engine generated."""
    def words(tag):
        return base64.b64decode(fields(output, tag)[0]).decode().split("\0")[:-1]

    hostname = fields(output, "hostname")[0]
    return {"arguments": words("arguments"),
            "environment": sorted(v for v in words("environment")
                                  if v not in ("HOSTNAME=" + hostname, *ADDED)),
            "has HOSTNAME": "HOSTNAME=" + hostname in words("environment"),
            "user": fields(output, "user")[0], "directory": fields(output, "directory")[0],
            "hostname": "generated" if hostname == generated_name else hostname,
            "mounts": mounts_of(output, questions["copied"]),
            "fixed addresses": [a for a in fields(output, "address") if a in questions["fixed"]],
            "facts": fields(output, "fact")}


def observe(outputs, generated_names, resolve, questions):
    """The maps are by container, which is named SERVICE#REPLICA. resolve() runs the probe in one."""
    jobs = {name for name, output in outputs.items() if fields(output, "exits")}
    # Docker forgets the names of a container that has exited and reuses its address; gossipnet does not.
    owners = {address: name for name in sorted(outputs, key=lambda name: name not in jobs)
              for address in fields(outputs[name], "address")}
    started = {name: int(fields(output, "started")[0]) for name, output in outputs.items()}
    reports = {}
    for name, output in sorted(outputs.items()):
        report = reports[name] = report_of(output, generated_names[name], questions)
        report["started after"] = [other for other in questions["dependencies"][name]
                                   if started[other] <= started[name]]
        if name not in jobs:
            found = {}
            for asked, address in map(str.split, fields(resolve(name, questions["names"]), "resolved")):
                found.setdefault(asked, set()).add(owners.get(address, address))
            report["resolves"] = {asked: " ".join(sorted(found[asked])) for asked in sorted(found)
                                  if not found[asked] <= jobs}
    return reports


def nodes_of(plan_text, containers):
    """Return the node of each container, given the topology that `gossipnet import` wrote."""
    entries = re.split(r"^- name: ", plan_text, flags=re.M)[1:]
    nodes = {}
    for container in containers:
        service, replica = container.split("#")
        names = [entry.split("\n")[0].strip("\"'") for entry in entries]
        i = names.index(service) if service in names else next(
            i for i, entry in enumerate(entries) if re.search(rf"aliases: \[{re.escape(service)},", entry))
        nodes[container] = names[i] + (replica if "\n  count: " in entries[i] else "")
    return nodes, sum(int((re.findall(r"\n  count: (\d+)", entry) or [1])[0]) for entry in entries)


def under_gossipnet(path, questions, more=()):
    environment = {**os.environ, "PROBE_IMAGE": f"docker-archive:{path.parent}/image.tar"}
    result = path.parent.parent / ("result-" + path.stem)
    arguments = [path.name, *options_of(path), *more]

    def gossipnet(*words):
        return subprocess.run([GN, *words], cwd=path.parent, env=environment, text=True, check=True,
                              stdout=subprocess.PIPE, timeout=TIMEOUT).stdout

    def all_outputs():
        if run.poll() is not None:
            raise RuntimeError(f"the run ended with status {run.returncode}")
        files = {name: result / "nodes" / node / "output" for name, node in nodes.items()}
        texts = {name: f.read_text() if f.exists() else "" for name, f in files.items()}
        return all(map(has_reported, texts.values())) and (result / "run.db").exists() and texts

    nodes, count = nodes_of(gossipnet("import", "-q", *arguments), questions["dependencies"])
    if count != len(nodes):
        raise RuntimeError(f"the topology has {count} nodes, but Docker has {len(nodes)} containers")
    with subprocess.Popen([GN, "run", "-q", "--no-report", "-o", result, *arguments], cwd=path.parent,
                          env=environment) as run:
        try:
            seen = observe(wait_for("the reports", all_outputs), nodes,
                           lambda name, names: gossipnet("exec", str(result), nodes[name], "--", "/probe",
                                                         "--resolve", *names), questions)
        finally:
            run.terminate()
    if run.returncode not in (0, 3):
        raise RuntimeError(f"the run ended with status {run.returncode}")
    return seen


def to_text(value):
    """Format an observation with one line for each property of a container."""
    def block(pairs, indent):
        return "{\n" + ",\n".join(f"{indent}{json.dumps(k)}: {v}" for k, v in pairs) + "\n" + indent[1:] + "}"

    def plain(entries, indent):
        return block(((k, json.dumps(v)) for k, v in entries.items()), indent)

    containers = block(((k, plain(v, "   ")) for k, v in value["containers"].items()), "  ")
    return block([("questions", plain(value["questions"], "  ")), ("containers", containers)], " ") + "\n"


def differences(docker, ours):
    def lines(containers):
        return [f"{name}: {key}: {item}" for name, report in containers.items()
                for key, value in report.items()
                for item in (value.items() if isinstance(value, dict) else
                             value if key == "environment" else [value])]

    a, b = set(lines(docker)), set(lines(ours))
    return [("Docker:    " if line in a else "gossipnet: ") + line for line in sorted(a ^ b)]
