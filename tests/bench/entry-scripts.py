#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Run PostgreSQL, MariaDB, RabbitMQ and ZooKeeper twice on the same bind mounts, and compare with Docker.

The images consist of Debian's packages, which apt downloads, and of the scripts in entry-scripts/. Like those
of the official images, each script takes over its directory, drops to the service's user and initializes the
data once. Each service runs in Docker, in gossipnet as root, and in gossipnet as a user with subordinate IDs.
Run this as root. The variable COMPOSE has the command of Compose; the default is "docker compose".
The images stay in Docker as gossipnet-entry-scripts. To rebuild them, remove DIRECTORY/images.
"""
import argparse
import contextlib
import importlib
import json
import os
import shlex
import shutil
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "tools"))
make = importlib.import_module("make-image")

COMPOSE = shlex.split(os.environ.get("COMPOSE", "docker compose"))
PACKAGES = "?essential gosu postgresql mariadb-server rabbitmq-server zookeeper".split()
UNUSED = "usr/share/doc usr/share/man usr/share/locale libLLVM* libz3* bitcode".split()
REPOSITORY = "gossipnet-entry-scripts"
USER = 65534
# The number of nodes, and the ID of the service's user. ZooKeeper's is that of the ordinary user, just as the
# 1000 of the official image is that of most people.
SERVICES = {"postgres": (1, 999), "mysql": (1, 999), "rabbitmq": (3, 999), "zookeeper": (3, USER)}
RUNNERS = ("docker", "root", "user")


def output_of(*words):
    done = subprocess.run(words, text=True, capture_output=True, stdin=subprocess.DEVNULL, timeout=900)
    if done.returncode:
        sys.exit(f"{shlex.join(map(str, words))}: {done.stdout}{done.stderr}")
    return done.stdout


def build_base():
    os.makedirs("debs/partial", exist_ok=True)
    options = ("Debug::NoLocking=1", "Dir::State::status=/dev/null", f"Dir::Cache={Path.cwd()}",
               "Dir::Cache::archives=debs", "APT::Install-Recommends=0")
    output_of("apt-get", "install", "-y", "--download-only", *("-o" + o for o in options), *PACKAGES)
    for package in Path("debs").glob("*.deb"):
        output_of("dpkg-deb", "--extract", package, "tree")
    output_of("tar", "-cf", "base.part", "-C", "tree", *(f"--exclude={name}" for name in UNUSED), ".")
    shutil.rmtree("tree")
    os.rename("base.part", "base.tar")


def describe_image(service):
    """Return the top layer and the configuration."""
    uid = SERVICES[service][1]
    own = make.layer([
        make.copy(HERE / f"entry-scripts/{service}.sh", "/entry"), make.symlink("/usr/bin/awk", "gawk"),
        make.file("/etc/passwd", f"root:x:0:0::/root:\n{service}:x:{uid}:{uid}::/data:\n".encode()),
        make.file("/etc/group", f"root:x:0:\n{service}:x:{uid}:\n".encode()),
        make.file("/etc/nsswitch.conf", b"hosts: files dns\n")])
    return own, {"Entrypoint": ["/entry"], "Cmd": ["serve"], "Volumes": {"/data": {}},
                 "StopSignal": "SIGINT" if service == "postgres" else "SIGTERM"}


def build_images():
    """Write the OCI layout "images", whose images share their base, and load them into Docker."""
    if not Path("base.tar").exists():
        build_base()
    files, index, for_docker = {}, [], []
    base = make.add_blob(files, "layer.v1.tar", Path("base.tar").read_bytes())
    for service in SERVICES:
        own, settings = describe_image(service)
        layers = [base, make.add_blob(files, "layer.v1.tar", own)]
        described = json.loads(make.image_config([own], settings))
        described["rootfs"]["diff_ids"].insert(0, base["digest"])
        config = make.add_blob(files, "config.v1+json", make.to_json(described))
        manifest = make.to_json({"schemaVersion": 2, "config": config, "layers": layers})
        index.append({**make.add_blob(files, "manifest.v1+json", manifest),
                      "annotations": {"org.opencontainers.image.ref.name": service}})
        paths = ["blobs/" + blob["digest"].replace(":", "/") for blob in (config, *layers)]
        for_docker.append({"RepoTags": [f"{REPOSITORY}:{service}"], "Config": paths[0], "Layers": paths[1:]})
    make.add_index(files, index)
    make.write_files("images.part", {**files, "manifest.json": make.to_json(for_docker)}, False)
    output_of("sh", "-c", "tar -c -C images.part . | docker load")
    os.rename("images.part", "images")


def write_project(project, service, image):
    """Return the names of the nodes."""
    count = SERVICES[service][0]
    nodes = [f"{service}{i + 1}" for i in range(count)] if count > 1 else [service]
    shutil.rmtree(project, ignore_errors=True)
    output_of("install", "-d", f"-o{USER}", f"-g{USER}", project, *(project / node for node in nodes))
    services = {
        node: {"image": image, "hostname": node, "volumes": [f"./{node}:/data"], "dns": ["127.0.0.1"],
               "environment": {"NUMBER": i + 1, "PGPASSWORD": "secret"},
               **({"mem_limit": "512m", "cpus": 1} if service == "zookeeper" else {})}
        for i, node in enumerate(nodes)}
    networks = {"default": {"internal": True}}
    (project / "compose.yaml").write_text(json.dumps({"networks": networks, "services": services}))
    return nodes


@contextlib.contextmanager
def in_docker(project):
    """Run the project, and yield a function that returns the prefix of a command in a node."""
    compose = [*COMPOSE, "-f", project / "compose.yaml"]
    try:
        output_of(*compose, "up", "--detach")
        names = output_of(*compose, "ps", "--quiet").split()
        ids = {c["Config"]["Hostname"]: c["Id"] for c in json.loads(output_of("docker", "inspect", *names))}
        yield lambda node: ["docker", "exec", ids[node]]
    finally:
        (project / "log").write_text(output_of(*compose, "logs"))
        output_of(*compose, "down")


@contextlib.contextmanager
def in_gossipnet(project, runner):
    gossipnet = ["env", f"XDG_CACHE_HOME={Path.cwd()}/cache-{runner}", "./gossipnet"]
    if runner == "user":
        output_of("install", "-d", f"-o{USER}", f"-g{USER}", "cache-user")
        Path("ranges").write_text(f"{USER}:200000:65536\n")
        bind = 'for f in /etc/sub[ug]id; do mount --bind ranges $f; done; exec "$@"'
        gossipnet = ["unshare", "-m", "sh", "-ec", bind, "sh", "setpriv", f"--reuid={USER}",
                     f"--regid={USER}", "--clear-groups", *gossipnet]
    with open(project / "log", "a") as log, subprocess.Popen(
            [*gossipnet, "run", project / "compose.yaml", "--no-report", "-o", project / str(time.time_ns())],
            stdout=log, stderr=log) as run:
        def prefix(node):
            if run.poll() is not None:
                sys.exit((project / "log").read_text())
            return [*gossipnet, "exec", project.name, node, "--"]
        try:
            yield prefix
        finally:
            run.terminate()


def ask(prefix, nodes):
    end = time.monotonic() + 300
    for node in nodes:
        while subprocess.run([*prefix(node), "/entry", "ready"], capture_output=True).returncode:
            if time.monotonic() > end:
                sys.exit(f"{node} did not become ready")
            time.sleep(1)
    question = "stat -c '%u:%g %a' /data; grep Uid /proc/1/status | cut -f 2; /entry ask"
    return [line for node in nodes for line in output_of(*prefix(node), "sh", "-ec", question).splitlines()]


def run_twice(service, runner):
    project, source = Path(f"{service}-{runner}"), REPOSITORY if runner == "docker" else "oci:../images"
    nodes = write_project(project, service, f"{source}:{service}")
    for _ in range(2):
        with in_docker(project) if runner == "docker" else in_gossipnet(project, runner) as prefix:
            yield from ask(prefix, nodes)


def compare(service, runner):
    """Print the answers, and return whether they are Docker's."""
    answers, stored = list(run_twice(service, runner)), Path(f"{service}.json")
    if runner == "docker":
        stored.write_text(json.dumps(answers))
    wanted, note = json.loads(stored.read_text()), ""
    if runner == "user" and ":0 " in answers[0]:
        note = ", apart from the user's own group, which appears as 0"
        wanted = [line.replace(f":{USER} ", ":0 ") for line in wanted]
    if "run without their" in Path(f"{service}-{runner}/log").read_text():
        note += ", apart from the limits, for which this user has no cgroups"
        answers, wanted = ([line for line in lines if not line.startswith(("CPUs", "Memory", "Heap"))]
                           for lines in (answers, wanted))
    print(f"{service}, {runner}: {'same' if answers == wanted else 'DIFFERENT'}{note}: {answers}", flush=True)
    return answers == wanted


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", help="keeps the images and Docker's answers; all users must have access")
    parser.add_argument("--services", nargs="+", choices=SERVICES, default=SERVICES)
    parser.add_argument("--runners", nargs="+", choices=RUNNERS, default=RUNNERS)
    args = parser.parse_args()
    output_of("install", "-D", os.environ.get("GN", HERE / "../../gossipnet"),
              f"{args.directory}/gossipnet")
    os.chdir(args.directory)
    if not Path("images").exists():
        build_images()
    return not all([compare(service, runner) for service in args.services for runner in args.runners])


if __name__ == "__main__":
    sys.exit(main())
