#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Run the Compose files of tests/data/compose/versus-docker under Docker and under gossipnet, and compare.

The variable COMPOSE has the command of Compose v2; the default is "docker compose". With --record, Docker's
side is stored for tests/net/compose-as-docker.py instead. No registry or name server is contacted.
"""
import argparse
import json
import os
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
import compose_probe as probe  # noqa: E402

COMPOSE = shlex.split(os.environ.get("COMPOSE", "docker compose"))
ENVIRONMENT = {**os.environ, "PROBE_IMAGE": probe.TAG, "DOCKER_BUILDKIT": "0", "COMPOSE_BAKE": "false"}


def output_of(*words, cwd=None):
    done = subprocess.run(words, cwd=cwd, env=ENVIRONMENT, text=True, capture_output=True,
                          timeout=probe.TIMEOUT)
    if done.returncode:
        raise RuntimeError(f"{shlex.join(words)}: {done.stderr}")
    return done.stdout


def names_in(model, containers):
    """Return every name that might resolve somewhere, and some that should not."""
    names = {"no-such-name"} | {c["Name"][1:] for c in containers.values()}
    for name, service in model["services"].items():
        attached = [network or {} for network in service.get("networks", {}).values()]
        names |= {name, *(alias for network in attached for alias in network.get("aliases", []))}
        names |= {link.split(":")[-1] for link in service.get("links", [])}
        names |= {entry.split("=")[0] for entry in service.get("extra_hosts", [])}
        names |= {f"{name}.{network['name']}" for network in model.get("networks", {}).values()}
        if "hostname" in service:
            names |= {service["hostname"], service["hostname"].split(".")[0]}
        if "domainname" in service:
            names.add(service["hostname"] + "." + service["domainname"])
    return sorted(name for name in names if not name.isdigit())


def questions_about(model, containers):
    services = model["services"].values()
    copied = [entry.get("target", entry["source"]) for s in services for kind in ("configs", "secrets")
              for entry in s.get(kind, []) if "file" not in model[kind][entry["source"]]]
    return {"names": names_in(model, containers),
            # Compose copies these files into the container, and gossipnet mounts them.
            "copied": [os.path.join("/run/secrets", target) for target in copied],
            "fixed": [n["ipv4_address"] for s in services for n in s.get("networks", {}).values()
                      if n and "ipv4_address" in n],
            "dependencies": {name: sorted(other for other in containers if other.split("#")[0] in
                                          model["services"][name.split("#")[0]].get("depends_on", {}))
                             for name in sorted(containers)}}


def under_docker(path):
    files = ["-f", path.name, *probe.options_of(path)]

    def compose(*words):
        return output_of(*COMPOSE, *files, *words, cwd=path.parent)

    def all_outputs():
        texts = {name: output_of("docker", "logs", c["Id"]) for name, c in containers.items()}
        return all(map(probe.has_reported, texts.values())) and texts

    model = json.loads(compose("config", "--format", "json"))
    # Docker forwards unknown names to the machine's name server, unless the container has its own.
    offline = path.with_suffix(".offline")
    resolver = {"dns": ["127.0.0.1"], "dns_search": ["."], "dns_opt": ["timeout:3", "attempts:1"]}
    offline.write_text(json.dumps({"services": dict.fromkeys(model["services"], resolver)}))
    files += ["-f", offline.name]
    try:
        compose("up", "--detach")
        containers = {"{0[com.docker.compose.service]}#{0[com.docker.compose.container-number]}".format(
            {**c["Config"]["Labels"]}): c
            for c in json.loads(output_of("docker", "inspect", *compose("ps", "--all", "--quiet").split()))}
        questions = questions_about(model, containers)
        seen = probe.observe(probe.wait_for("the reports", all_outputs),
                             {name: c["Id"][:12] for name, c in containers.items()},
                             lambda name, names: output_of("docker", "exec", containers[name]["Id"], "/probe",
                                                           "--resolve", *names), questions)
    finally:
        compose("down", "--volumes", "--rmi", "local")
    return {"questions": questions, "containers": seen}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--record", action="store_true", help="store Docker's side in the directory expected")
    parser.add_argument("names", nargs="*", help="files without .yaml; default: all")
    args = parser.parse_args()
    different = 0
    with tempfile.TemporaryDirectory() as directory:
        project = probe.prepare(directory)
        paths = [project / f"{name}.yaml" for name in args.names] or sorted(project.glob("*.yaml"))
        output_of("docker", "load", "--input", str(project / "image.tar"))
        try:
            for path in paths:
                docker = under_docker(path)
                if args.record:
                    (probe.DATA / f"expected/{path.stem}.json").write_text(probe.to_text(docker))
                    continue
                ours = probe.under_gossipnet(path, docker["questions"])
                found = probe.differences(docker["containers"], ours)
                different += bool(found)
                print(f"{path.name}: {len(ours)} containers,", "different" if found else "the same",
                      *("\n  " + line for line in found), flush=True)
        finally:
            output_of("docker", "rmi", probe.TAG)
    print(f"{len(paths)} files,", "recorded" if args.record else f"{different} with differences")
    return bool(different)


if __name__ == "__main__":
    sys.exit(main())
