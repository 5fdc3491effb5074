#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Images from archives, layouts, engines, builds and registries, and the cache that they share."""
import base64
import gzip
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from cases import WORK, case, finish, gn, skip  # noqa: E402
from images import (BIN, CACHE, archive, get, install, make, refused, result_of, same, start,  # noqa: E402
                    stop_engines)

for program in ("skopeo", "docker-registry", "zstd"):
    if not shutil.which(program):
        skip(f"needs the package {program}")


def layer(text):
    return make.layer([make.file("text", text.encode())])


def text_of(image):
    return (Path(image["layers"][-1]) / "text").read_text() if "id" in image else image["log"]


def found(name, image, text, origin):
    same(name, (text_of(image), image.get("origin")), (text, origin))


def clear():
    return gn("cache", "clear").stdout


def wait_until(condition):
    end = time.monotonic() + 120
    while not (value := condition()):
        assert time.monotonic() < end, "timed out"
        time.sleep(0.01)
    return value


def manifest(files, text, architecture=make.ARCHITECTURE, **fields):
    config = make.image_config([layer(text)], architecture=architecture)
    return {**make.add_manifest(files, config, [layer(text)], "gzip"), **fields}


def write_platforms(path):
    files = {}
    entries = [manifest(files, text, cpu, platform={"os": system, "architecture": cpu, **more})
               for text, system, cpu, more in (
                   ("attestation", "unknown", "unknown", {}), ("v6", "linux", "arm", {"variant": "v6"}),
                   ("v7", "linux", "arm", {"variant": "v7"}), ("native", "linux", make.ARCHITECTURE, {}))]
    index = make.add_blob(files, "index.v1+json", make.to_json({"schemaVersion": 2, "manifests": entries}))
    make.add_index(files, [index])
    make.write_files(path, files, False)
    return index["digest"]


# ---- archives and layouts ----

for form, compression in zip(make.FORMATS, ("none", "zstd", "gzip")):
    source = archive(layer(form), name=form, format=form, compression=compression)
    found(f"{form}, {compression}", get(source), form, "layout" if form == "oci" else "archive")
    found("which is not read again", get(source), form, "cache")
    found("until it changes", get(archive(layer("new"), name=form, format=form)), "new",
          "layout" if form == "oci" else "archive")
same("a layer is unpacked once", get(archive(layer("oci"), layer("new")))["log"], "")

files = {}
entries = [manifest(files, name, annotations={"org.opencontainers.image.ref.name": name}) for name in "ab"]
make.add_index(files, entries)
described = [json.loads(files["blobs/" + entry["digest"].replace(":", "/")]) for entry in entries]
files["manifest.json"] = make.to_json([
    {"RepoTags": [tag], "Config": "blobs/" + m["config"]["digest"].replace(":", "/"),
     "Layers": ["blobs/" + m["layers"][0]["digest"].replace(":", "/")]}
    for tag, m in zip(("localhost/a:latest", "b:2"), described)])
make.write_files("two.tar", files, True)
Path("two.tgz").write_bytes(gzip.compress(Path("two.tar").read_bytes()))
for source, text in (("docker-archive:two.tgz:a", "a"), ("docker-archive:two.tar:b:2", "b"),
                     ("oci-archive:two.tgz:b", "b"), (f"oci-archive:two.tar:x@{entries[0]['digest']}", "a")):
    found(f"selecting {source[:30]}", get(source), text, "archive")
for form in ("docker-archive", "oci-archive"):
    refused("several images need a name", get(f"{form}:two.tar"), "several images")
    refused("an unknown name", get(f"{form}:two.tar:c"), "no image named c")

files = make.docker_files(make.image_config([layer("linked")]), [layer("linked")])
member = next(iter(files))
Path("linked.tar").write_bytes(make.layer([make.file("x/layer.tar", files.pop(member)), make.symlink(
    member, "../x/layer.tar"), *(make.file(*item) for item in files.items())]))
found("a layer that the archive has as a link", get("docker-archive:linked.tar"), "linked", "archive")

for hint in ({}, {"artifactType": "application/spdx+json"}):
    for is_nested in (False, True):
        files, text = {}, f"signed-{len(hint)}-{is_nested}"
        signed = manifest(files, text)
        referrer = make.add_blob(files, "manifest.v1+json", make.to_json({"subject": signed, "layers": []}))
        entries = [{**referrer, **hint}, signed]
        make.add_index(files, [make.add_blob(files, "index.v1+json", make.to_json({"manifests": entries}))]
                       if is_nested else entries)
        make.write_files(text, files, False)
        found(f"an index with a referrer: {text}", get(f"oci:{text}"), text, "layout")

index_digest = write_platforms("platforms")
for words, text in (((), "native"), (("-p", "linux/arm"), "v7"), (("-p", "linux/arm/v6"), "v6")):
    found(f"the platform {words}", get(*words, "oci:platforms"), text, "layout")
refused("a missing platform", get("-p", "linux/mips", "oci:platforms"), "no variant for linux/mips")
refused("another architecture", get(archive(architecture="mips")), "for linux/mips")

same("the configuration", get(archive(config={
    "Entrypoint": "/e", "Cmd": ["a b", ""], "Env": ["A=b=c"], "Volumes": {"data/../v/": {}}, "User": "app:5",
    "WorkingDir": "/w", "StopSignal": "SIGQUIT", "Shell": ["/bash", "-ec"], "Healthcheck": {
        "Test": ["CMD-SHELL", "a | b"], "Interval": 1, "Timeout": 2, "StartPeriod": 3, "StartInterval": 4,
        "Retries": 5}})).get("config"), {
    "entrypoint": ["/e"], "command": ["a b", ""], "environment": ["A=b=c"], "volumes": ["/v"],
    "user": "app:5", "working_dir": "/w", "stop_signal": 3,
    "health": [["/bash", "-ec", "a | b"], 1, 2, 3, 4, 5]})
for field, value in (("Cmd", [1]), ("Env", ["="]), ("Volumes", {"..": {}}), ("StopSignal", "X"), ("User", 0)):
    refused(f"an invalid {field}", get(archive(config={field: value})), f"field {field}")

config = make.image_config([layer("true")])
for form, files in (("docker-archive", make.docker_files(config, [layer("true")])),
                    ("oci-archive", make.oci_files(config, [layer("true")], compression="gzip"))):
    for name in filter(lambda name: len(name) > 64, files):
        altered = layer("evil") if "layer" in name else files[name] + b"\0"
        make.write_files("altered.tar", {**files, name: altered}, True)
        refused(f"{form} with an altered file", get(f"{form}:altered.tar"), "wrong digest")
found("which does not poison the cache", get(archive(layer("true"))), "true", "archive")
make.write_files("partial", {"index.json": make.to_json({"manifests": [{"digest": "sha256:../x"}]})}, False)
refused("a digest that is a path", get("oci:partial"), "not a SHA-256 digest")
refused("a missing file", get("oci:missing"), "No such file")
refused("a name that is an option", get("-P", "never", "--", "-x"), "invalid name")

# ---- Docker and Podman ----


def start_engine(engine, text):
    """The stand-in has one image under all names. Podman's IDs lack the prefix."""
    image_id = make.write_image("engine.tar", [layer(text)])[7 if engine == "podman" else 0:]
    Path("calls").write_text("")
    install(engine, f"""echo "$*" >>{WORK}/calls
case $1 in
image) echo {image_id} {make.ARCHITECTURE} ;;
save) cat {WORK}/engine.tar ;;
build) if [ -e {WORK}/context/broken ]; then echo step 1 >&2; echo no such stage >&2; exit 1; fi
       printf {image_id} >"$3" ;;
esac""")


def calls():
    lines = Path("calls").read_text().splitlines()
    Path("calls").write_text("")
    return [line.split()[0] for line in lines]


NEVER = ("-P", "never")
refused("a name that nobody knows", get(*NEVER, "app"), 'pull policy is "never"')
for engine in ("podman", "docker"):
    start_engine(engine, engine)
    found(f"an image that {engine} has rebuilt", get(*NEVER, "app"), engine, engine)
calls()
same("a cached image costs one query",
     (get(*NEVER, "app:latest").get("origin"), calls()), ("cache", ["image"]))

BUILD = (*NEVER, "-b", WORK / "context", "-t", "stage", "-a", "A=b c", "built")
os.makedirs("context/results")
start_engine("docker", "first")
found("a build", get(*BUILD), "first", "build")
case("with its options",
     f"--target stage --tag built --build-arg A=b c {WORK}/context\n" in Path("calls").read_text())
Path("context/results/run.db").touch()
found("is not repeated", get(*BUILD), "first", "cache")
Path("context/source").touch()
calls()
get(*BUILD)
same("unless its files change; the same image is not copied again", calls(), ["image", "version", "build"])
Path("context/broken").touch()
refused("a build that fails", get(*BUILD), "docker: no such stage")
os.rename("context/broken", "context/repaired")
stop_engines()
start_engine("podman", "first")
get(*BUILD)
case("a build with Podman keeps health checks", "--format docker" in Path("calls").read_text())
Path("context/source").unlink()
stop_engines()
found("without a daemon, a name works", get(*NEVER, "app"), "docker", "cache")
image = get(*BUILD)
case("so does a build, with a warning", text_of(image) == "first" and "out of date" in image["log"], image)
clear()
refused("a build needs an engine", get(*BUILD), "needs Docker or Podman")

# Here, the stand-in has the images for which there is a file NAME.id.
base = make.base_layer()
for name in "xy":
    image_id = make.write_image(f"{name}.tar", [base, layer(name)])
    Path(f"{name}.id").write_text(f"{image_id} {make.ARCHITECTURE}\n")
    os.symlink(f"{name}.tar", image_id)
install("docker", f"""cd {WORK}; echo "$*" >>calls
case $1 in
image) shift 5; cat $(printf '%s.id ' "$@") ;;
save) cat $2 ;;
build) cut -d' ' -f1 unbuilt >"$3" ;;
esac""")


def run(*images, **last):
    """Each node checks that it has the right image. The last one has further keys. Return the errors."""
    nodes = [{"name": f"n{i}", "image": image, "container": {"pull": "never"}, "expect": "exit 0",
              "command": ["grep", image, "/text"]} for i, image in enumerate(images)]
    nodes[-1].update(last)
    links = [{"between": ["n0", node["name"]]} for node in nodes[1:]]
    Path("run.yaml").write_text(json.dumps(dict(until="done", duration="1s", nodes=nodes, links=links)))
    shutil.rmtree("out", ignore_errors=True)
    done = gn("run", "-q", "--no-report", "-o", "out", "run.yaml")
    return None if done.returncode in (0, 3) else done.stderr


calls()
same("a run asks once for all its images", (run("y", "x", "y"), calls()), (None, ["image", "save", "save"]))
os.rename("y.id", "unbuilt")
same("and tells them apart if Docker has only some", run("y", "x"), None)
clear()
same("a node can use the name that a later node's build assigns", run("y", "y", build="context"), None)
error = run("x", archive([make.file("../x")]))
case("a run refuses a hostile image in one line", error.count("\n") == 1 and 'contains ".."' in error, error)
os.chmod("x.tar", 0o600)
os.mkdir("project")
Path("project/run.yaml").write_text(
    "network: {delay: 1ms}\nnodes: [{name: n, count: 2, image: docker-archive:../x.tar}]")
os.environ["SUDO_UID"] = "4321"
error = gn("run", "project/run.yaml").stderr
del os.environ["SUDO_UID"]
case("under sudo, an archive that only root can read requires --trust",
     re.search("may not read the image .*x.tar; add --trust", error), error)
stop_engines()

# ---- registries ----

registries = []


def start_registry(extra=""):
    log = WORK / f"registry{len(registries)}.log"
    Path("registry.yaml").write_text(f"storage: {{filesystem: {{rootdirectory: {WORK}/store}}}}\n"
                                     f"version: 0.1\nhttp: {{addr: '127.0.0.1:0'}}\n{extra}")
    command = ["setpriv", "--pdeathsig=KILL", "docker-registry", "serve", "registry.yaml"]
    registries.append(subprocess.Popen(command, stdout=log.open("w"), stderr=subprocess.STDOUT))
    return wait_until(lambda: re.search(r"listening on (127.0.0.1:\d+)", log.read_text()))[1]


def push(source, name, *options):
    subprocess.run(["skopeo", "copy", "-q", "--dest-tls-verify=false", *options, source, f"docker://{name}"],
                   check=True)


host = start_registry()
push("oci:platforms", f"{host}/app", "--all")
image = get(f"{host}/app")
found("a pull from a registry on loopback", image, "native", "registry")
same("has the digest of the index", image.get("digest"), index_digest)
push(archive(layer("second")), f"{host}/app", "--format=v2s2")
found("is not repeated", get(f"{host}/app"), "native", "cache")
found("unless the policy demands it", get("-P", "always", f"{host}/app"), "second", "registry")
case("and then only if the image changed", "pulling" not in get("-P", "always", f"{host}/app")["log"])
found("a name with a digest", get("-p", "linux/arm", f"{host}/app:1@{index_digest}"), "v7", "registry")
refused("an unknown tag", get(f"{host}/app:2"), "manifest unknown")
install("skopeo", "echo {}")
refused("a manifest that does not match the name", get(f"{host}/other@{index_digest}"), "wrong digest")
(BIN / "skopeo").unlink()
refused("without skopeo", get(f"{host}/other", PATH=str(BIN)), "install the package skopeo")

Path("htpasswd").write_text("me:$2b$04$mgd0LY1RCN67P6cNk/xI2OOfaJpIKuoc.e.RUvXdeReepb5toG2dm")  # secret
private = start_registry(f"auth: {{htpasswd: {{realm: test, path: {WORK}/htpasswd}}}}")
os.makedirs("home/.docker")
login = {"auth": base64.b64encode(b"me:secret").decode()}
Path("home/.docker/config.json").write_text(json.dumps({"auths": {private: login}}))
refused("a private registry", get(f"{private}/app"), "log in with")
found("works after docker login", get(f"{private}/app", HOME=f"{WORK}/home"), "second", "registry")
Path("passwd").write_text(f"root:x:0:0::{WORK}:\nme:x:4321:4321::{WORK}/home:\n")
own_users = ["unshare", "-m", "sh", "-ec", 'mount --bind passwd /etc/passwd; exec "$@"', "sh"]
found("also under sudo", get("-P", "always", f"{private}/app", prefix=own_users, SUDO_UID="4321"),
      "second", "registry")
os.chown("home", 4321, 4321)
image = get(archive(), prefix=own_users, XDG_CACHE_HOME="", HOME=f"{WORK}/home")
case("root does not use the cache in the user's home",
     image.get("layers", [""])[0].startswith(f"{WORK}/.cache/"), image)

# ---- the cache ----

many = make.layer([make.file(f"d/{i}") for i in range(3000)] + [make.file("text", b"many")])
source = archive(many, name="many.tar")
push(source, f"{host}/many")
for name, pattern in (("pull", "tmp/*/blobs"), ("unpack", "tmp/*/root/d")):
    clear()
    process = start(f"{host}/many")
    wait_until(lambda: process.poll() is not None or any(CACHE.glob(pattern)))
    process.send_signal(signal.SIGKILL)
    process.communicate()
    image = get(f"{host}/many")
    same(f"after a killed {name}, the cache works",
         (text_of(image), len(os.listdir(image["layers"][0] + "/d"))), ("many", 3000))
clear()
images = [result_of(p) for p in [start(s) for s in (f"{host}/many", f"{host}/many", source, archive(many))]]
same("four at once", ([text_of(image) for image in images], len(list(CACHE.glob("layers/*"))),
                      list(CACHE.glob("tmp/*")), sum("pulling" in image["log"] for image in images)),
     (["many"] * 4, 1, [], 1))
for registry in registries:
    registry.kill()

clear()
os.environ["GOSSIPNET_IMAGE_CACHE_SIZE"] = "350000"
sources = {name: archive(layer(name * 100000), name=name) for name in "abcde"}
holder = start(sources["a"], stdin=subprocess.PIPE)
held = json.loads(holder.stdout.readline())
for name in "bcbd":
    time.sleep(0.02)  # the times of files are coarse
    added = gn("cache", "add", sources[name])
case("cache add prints the ID", re.fullmatch(r"sha256:\w{64}\n", added.stdout), added)
listing = gn("cache").stdout
same("the least recently used image that is not in use is evicted",
     re.findall(r"^docker-archive:.*/(\w) ", listing, re.M), ["d", "b", "a"])
case("the list has a total",
     re.search(r"^3 images and 3 layers, 307 kB of at most 350 kB", listing, re.M), listing)
case("clear keeps what is in use",
     re.search(r"removed 2 images.*\nkept 1 layer in use", clear()) and text_of(held) == "a" * 100000)
holder.communicate()
clear()
same("and otherwise leaves nothing", list(CACHE.glob("*/*")), [])
finish()
