#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Build a small container image from installed programs, without Docker or a network.

The lowest layer has BusyBox, the C library and the users root, daemon, app (1000), other (1001) and nobody.
The programs of --program form a second layer, and the files of --file, --text and --dir a third. The same
inputs give the same image ID.

    make-image.py --tag etcd:local --program etcd --program etcdctl --entrypoint etcd etcd.tar
    make-image.py --format oci --cmd 'sleep 10' --user app --dir /data=1000:1000 --volume /data layout

To use this file as a module, load it with importlib.import_module("make-image") and call, for example,
write_image(path, [base_layer(), layer([file("/etc/motd", b"hi")])], {"Cmd": ["sh"]}, tags=["a:1"]).
"""
import argparse
import gzip
import hashlib
import io
import json
import os
import platform
import re
import shlex
import shutil
import subprocess
import sys
import tarfile

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine())
OCI = "application/vnd.oci.image."
FORMATS = ("docker-archive", "oci-archive", "oci")
PASSWD = b"""root:x:0:0:root:/root:/bin/sh
daemon:x:1:1:daemon:/usr/sbin:/bin/false
app:x:1000:1000:app:/home/app:/bin/sh
other:x:1001:1001:other:/home/other:/bin/sh
nobody:x:65534:65534:nobody:/nonexistent:/bin/false
"""
GROUP = b"root:x:0:\ndaemon:x:1:\nstaff:x:50:app\napp:x:1000:\nother:x:1001:\nnogroup:x:65534:\n"


def entry(path, kind, mode, data=b"", **fields):
    """Return a member of a layer. The fields are from tarfile.TarInfo, such as uid, gid or pax_headers."""
    info = tarfile.TarInfo(path.lstrip("/") or ".")
    info.type, info.mode, info.size = kind, mode, len(data)
    for name, value in fields.items():
        setattr(info, name, value)
    return info, data


def file(path, data=b"", mode=0o644, **fields):
    return entry(path, tarfile.REGTYPE, mode, data, **fields)


def directory(path, mode=0o755, **fields):
    return entry(path, tarfile.DIRTYPE, mode, **fields)


def symlink(path, target, **fields):
    return entry(path, tarfile.SYMTYPE, 0o777, linkname=target, **fields)


def hard_link(path, target, mode=0o644, **fields):
    return entry(path, tarfile.LNKTYPE, mode, linkname=target, **fields)


def copy(source, path=None):
    with open(source, "rb") as f:
        return file(path or source, f.read(), 0o755 if os.access(source, os.X_OK) else 0o644)


def layer(entries):
    """Return a tar archive with exactly these entries, in this order."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=tarfile.PAX_FORMAT) as tar:
        for info, data in entries:
            tar.addfile(info, io.BytesIO(data))
    return out.getvalue()


def find_program(name):
    path = shutil.which(name) or shutil.which(name, path=PATH)
    if not path:
        sys.exit(f"make-image.py: {name} is not installed")
    return path


def libraries(program):
    output = subprocess.run(["ldd", program], capture_output=True, text=True).stdout
    return set(re.findall(r"(/\S+) \(0x", output))


def base_libraries():
    """Before version 2.34, glibc loads the modules for name resolution at run time."""
    found = libraries(find_program("busybox")) | libraries("/bin/sh")
    homes = {os.path.dirname(path) for path in found if "/libc.so" in path}
    modules = [f"{home}/lib{name}.so.2" for home in homes for name in ("nss_files", "nss_dns", "resolv")]
    return found | set(filter(os.path.exists, modules))


def with_parents(entries):
    """Prepend the directories that contain the entries."""
    names = {info.name for info, _ in entries}
    parents = {name[:slash.start()] for name in names for slash in re.finditer("/", name)}
    return sorted([directory(path) for path in parents - names] + entries, key=lambda e: e[0].name)


def base_layer():
    busybox = find_program("busybox")
    applets = subprocess.run([busybox, "--list"], capture_output=True, text=True, check=True).stdout.split()
    return layer(with_parents([
        copy(busybox, "/bin/busybox"), symlink("/usr/bin/env", "/bin/busybox"),
        *(symlink(f"/bin/{name}", "busybox") for name in applets if name != "busybox"),
        *map(copy, base_libraries()),
        file("/etc/passwd", PASSWD), file("/etc/group", GROUP),
        file("/etc/nsswitch.conf", b"passwd: files\ngroup: files\nhosts: files dns\n"),
        directory("/tmp", 0o1777), directory("/root", 0o700), directory("/run"), directory("/var"),
        directory("/home/app", uid=1000, gid=1000), directory("/home/other", uid=1001, gid=1001)]))


def program_layer(names):
    """Return a layer with the programs in /usr/local/bin, and the libraries that the base layer lacks."""
    programs = [find_program(name) for name in names]
    needed = set().union(*map(libraries, programs)) - base_libraries()
    return layer(with_parents([copy(path, "/usr/local/bin/" + os.path.basename(path)) for path in programs] +
                              [copy(path) for path in needed]))


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def compress(data, compression):
    if compression == "zstd":
        return subprocess.run(["zstd", "-1", "-c"], input=data, stdout=subprocess.PIPE, check=True).stdout
    return gzip.compress(data, 1, mtime=0) if compression == "gzip" else data


def to_json(value):
    return json.dumps(value, sort_keys=True).encode()


def image_config(layers, config=None, architecture=ARCHITECTURE):
    return to_json({"architecture": architecture, "os": "linux", "config": config or {},
                    "created": "1970-01-01T00:00:00Z",
                    "rootfs": {"type": "layers", "diff_ids": [digest(data) for data in layers]}})


def add_blob(files, media_type, data):
    """Store a blob in the files of a layout, and return its descriptor."""
    files["blobs/" + digest(data).replace(":", "/")] = data
    return {"mediaType": OCI + media_type, "digest": digest(data), "size": len(data)}


def add_manifest(files, config, layers, compression="none"):
    layer_type = "layer.v1.tar" + ("" if compression == "none" else "+" + compression)
    return add_blob(files, "manifest.v1+json", to_json({
        "schemaVersion": 2, "mediaType": OCI + "manifest.v1+json",
        "config": add_blob(files, "config.v1+json", config),
        "layers": [add_blob(files, layer_type, compress(data, compression)) for data in layers]}))


def add_index(files, manifests):
    files["oci-layout"] = to_json({"imageLayoutVersion": "1.0.0"})
    files["index.json"] = to_json({"schemaVersion": 2, "manifests": manifests})


def oci_files(config, layers, tags=(), compression="none"):
    """Return the files of an OCI layout, by path."""
    files = {}
    manifest = add_manifest(files, config, layers, compression)
    named = [{**manifest, "annotations": {"org.opencontainers.image.ref.name": tag}} for tag in tags]
    add_index(files, named or [manifest])
    return files


def docker_files(config, layers, tags=(), compression="none"):
    """Return the files of an archive as `docker save` wrote it before version 25, by path."""
    names = [digest(data)[7:] + "/layer.tar" for data in layers]
    config_name = digest(config)[7:] + ".json"
    tags = [tag if ":" in tag.rsplit("/", 1)[-1] else tag + ":latest" for tag in tags]
    return {**{name: compress(data, compression) for name, data in zip(names, layers)}, config_name: config,
            "manifest.json": to_json([{"Config": config_name, "RepoTags": tags, "Layers": names}])}


def write_files(output, files, as_archive):
    if as_archive:
        files, output = {os.path.basename(output): layer(file(*item) for item in files.items())}, \
            os.path.dirname(os.path.abspath(output))
    for name, data in files.items():
        path = os.path.join(output, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "wb") as f:
            f.write(data)


def write_image(output, layers, config=None, tags=(), format="docker-archive", compression="none",
                architecture=ARCHITECTURE):
    """Write an image with these layers (tar archives) and Docker's Config object. Return the image ID."""
    text = image_config(layers, config, architecture)
    files = (docker_files if format == "docker-archive" else oci_files)(text, layers, tags, compression)
    write_files(str(output), files, format != "oci")
    return digest(text)


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    option = parser.add_argument

    def repeatable(name, metavar, help):
        option(name, action="append", default=[], metavar=metavar, help=help + " (repeatable)")

    option("output", help="the archive, or the directory of an OCI layout")
    option("--format", choices=FORMATS, default=FORMATS[0])
    option("--compression", choices=("none", "gzip", "zstd"), default="none", help="of the layers")
    option("--no-base", action="store_true", help="leave out the layer with BusyBox")
    repeatable("--tag", "NAME", "a name of the image")
    repeatable("--program", "NAME", "copy an installed program to /usr/local/bin, with its libraries")
    repeatable("--file", "PATH=SOURCE", "copy a file of this machine to PATH")
    repeatable("--text", "PATH=TEXT", "create a file, which is executable if it starts with #!")
    repeatable("--dir", "PATH[=UID:GID]", "create a directory")
    repeatable("--layer", "TAR", "add an uncompressed tar archive as the top layer")
    repeatable("--env", "NAME=VALUE", "an environment variable")
    repeatable("--volume", "PATH", "a volume")
    repeatable("--expose", "PORT", "an exposed port")
    option("--entrypoint", type=shlex.split, metavar="WORDS")
    option("--cmd", type=shlex.split, metavar="WORDS", help="default: sh, unless there is an entrypoint")
    option("--user")
    option("--workdir")
    option("--stop-signal")
    option("--health-cmd", metavar="SHELL_COMMAND")
    for name in ("interval", "timeout", "start-period", "start-interval"):
        option("--health-" + name, type=float, default=0, metavar="SECONDS")
    option("--health-retries", type=int, default=0)
    option("--config", type=json.loads, default={}, metavar="JSON", help="further fields of Docker's Config")
    return parser.parse_args()


def config_from(args):
    health = args.health_cmd and {
        "Test": ["CMD-SHELL", args.health_cmd], "Retries": args.health_retries,
        "Interval": int(args.health_interval * 1e9), "Timeout": int(args.health_timeout * 1e9),
        "StartPeriod": int(args.health_start_period * 1e9),
        "StartInterval": int(args.health_start_interval * 1e9)}
    has_path = any(variable.startswith("PATH=") for variable in args.env)
    config = {"Env": ([] if has_path else ["PATH=" + PATH]) + args.env, "Entrypoint": args.entrypoint,
              "Cmd": ["sh"] if args.cmd is None and not args.entrypoint else args.cmd,
              "User": args.user, "WorkingDir": args.workdir, "StopSignal": args.stop_signal,
              "Volumes": {path: {} for path in args.volume}, "Healthcheck": health,
              "ExposedPorts": {port if "/" in port else port + "/tcp": {} for port in args.expose}}
    return {**{key: value for key, value in config.items() if value}, **args.config}


def extra_entries(args):
    for path, _, owner in (value.partition("=") for value in args.dir):
        uid, _, gid = (owner or "0").partition(":")
        yield directory(path, uid=int(uid), gid=int(gid or uid))
    for path, source in (value.split("=", 1) for value in args.file):
        yield copy(source, path)
    for path, text in (value.split("=", 1) for value in args.text):
        yield file(path, text.encode(), 0o755 if text.startswith("#!") else 0o644)


def main():
    args = parse_arguments()
    layers = [] if args.no_base else [base_layer()]
    if args.program:
        layers.append(program_layer(args.program))
    if args.dir or args.file or args.text:
        layers.append(layer(extra_entries(args)))
    for path in args.layer:
        with open(path, "rb") as f:
            layers.append(f.read())
    print(write_image(args.output, layers, config_from(args), args.tag, args.format, args.compression))


if __name__ == "__main__":
    main()
