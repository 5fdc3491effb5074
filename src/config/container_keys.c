/* SPDX-License-Identifier: MIT */
#include "config/container_keys.h"

#define BUILD(member)	  .offset = offsetof(struct gn_raw_build, member)
#define VOLUME(member)	  .offset = offsetof(struct gn_raw_volume, member)
#define CONTAINER(member) .offset = offsetof(struct gn_raw_container, member)
#define BYTES_MAX	  (UINT64_C(1) << 40)

/* clang-format off */
static const struct gn_key build_keys[] = {
	{ "context", "directory with the files of the build", GN_TYPE_STRING, BUILD(context), .max = 4095, .required = true },
	{ "dockerfile", "path of the Dockerfile, relative to the context", GN_TYPE_STRING, BUILD(dockerfile), .max = 4095,
	  .default_note = "Dockerfile" },
	{ "args", "values of the Dockerfile's ARG instructions", GN_TYPE_STRING_MAP, BUILD(args) },
	{ "target", "stage of the Dockerfile to build", GN_TYPE_STRING, BUILD(target), .max = 255,
	  .default_note = "the last stage" },
};
const struct gn_schema gn_build_schema = GN_SCHEMA("build", build_keys, gn_raw_build, "{context: .}");

/* In the order of enum gn_volume_type. */
static const char *const volume_types[] = { "volume", "bind", "tmpfs", "text", NULL };
static const struct gn_key volume_keys[] = {
	{ "type", "volume: a directory that the run creates; bind: a path of this machine; tmpfs: memory; text: a file "
	  "with the given text", GN_TYPE_CHOICE, VOLUME(type), .choices = volume_types, .value = "volume" },
	{ "source", "name of the volume, which all nodes that name it share, or the path to bind", GN_TYPE_STRING,
	  VOLUME(source), .max = 4095, .default_note = "a volume that belongs to the node" },
	{ "target", "absolute path in the container", GN_TYPE_STRING, VOLUME(target), .max = 4095, .required = true },
	{ "text", "contents of the file", GN_TYPE_STRING, VOLUME(text), .max = 1 << 20, .multiline = true },
	{ "read_only", "mount the volume read-only", GN_TYPE_BOOL, VOLUME(read_only), .max = 1, .value = "false" },
	{ "copy", "fill an empty volume with the image's files at the target", GN_TYPE_BOOL, VOLUME(copy), .max = 1,
	  .value = "true" },
	{ "create", "create the source of a bind mount as a directory if it is missing", GN_TYPE_BOOL, VOLUME(create),
	  .max = 1, .value = "false" },
	{ "subpath", "mount this subdirectory of the volume", GN_TYPE_STRING, VOLUME(subpath), .max = 4095 },
	{ "size", "capacity of a tmpfs", GN_TYPE_SIZE, VOLUME(size), .min = 1, .max = BYTES_MAX,
	  .default_note = "half of the machine's memory" },
	{ "mode", "permissions of a tmpfs or a text file, in octal", GN_TYPE_STRING, VOLUME(mode), .max = 6,
	  .default_note = "1777 for a tmpfs, 444 for a text file" },
};
const struct gn_schema gn_volume_schema =
	GN_SCHEMA("a volume", volume_keys, gn_raw_volume, "{source: data, target: /data}");

/* In the order of enum gn_image_pull. */
static const char *const pulls[] = { "missing", "always", "never", NULL };
static const struct gn_key container_keys[] = {
	{ "pull", "when to fetch the image from its registry", GN_TYPE_CHOICE, CONTAINER(pull), .choices = pulls,
	  .value = "missing", .synonyms = "pull_policy" },
	{ "platform", "variant of a multi-platform image, such as linux/arm64", GN_TYPE_STRING, CONTAINER(platform),
	  .max = 63, .default_note = "that of this machine" },
	{ "variables", "add gossipnet's variables, such as NAME and IP, to the program's environment", GN_TYPE_BOOL,
	  CONTAINER(variables), .max = 1, .value = "true" },
	{ "init", "start the program as the child of an init process instead of as process 1", GN_TYPE_BOOL,
	  CONTAINER(init), .max = 1, .value = "false" },
	{ "read_only", "mount the container's root read-only", GN_TYPE_BOOL, CONTAINER(read_only), .max = 1,
	  .value = "false" },
	{ "tty", "connect the program to a pseudoterminal", GN_TYPE_BOOL, CONTAINER(tty), .max = 1, .value = "false" },
	{ "stdin_open", "keep the program's standard input open", GN_TYPE_BOOL, CONTAINER(stdin_open), .max = 1,
	  .value = "false" },
	{ "shm_size", "capacity of /dev/shm", GN_TYPE_SIZE, CONTAINER(shm_size), .min = 1, .max = BYTES_MAX,
	  .value = "64m" },
	{ "ulimits", "resource limits as LIMIT or SOFT:HARD, such as {nofile: 65536, memlock: -1}", GN_TYPE_STRING_MAP,
	  CONTAINER(ulimits) },
	{ "group_add", "supplementary groups of the program, by name or number", GN_TYPE_VALUES, CONTAINER(group_add) },
	{ "cap_add", "capabilities in addition to Docker's default set, or ALL", GN_TYPE_VALUES, CONTAINER(cap_add) },
	{ "cap_drop", "capabilities to remove from Docker's default set, or ALL", GN_TYPE_VALUES, CONTAINER(cap_drop) },
	{ "no_new_privileges", "ignore the set-user-ID bits and capabilities of executables", GN_TYPE_BOOL,
	  CONTAINER(no_new_privileges), .max = 1, .value = "false" },
	{ "seccomp", "deny the system calls that containers do not need; false requires the option --trust", GN_TYPE_BOOL,
	  CONTAINER(seccomp), .max = 1, .value = "true" },
	{ "privileged", "grant all capabilities within the container's user namespace; requires the option --trust",
	  GN_TYPE_BOOL, CONTAINER(privileged), .max = 1, .value = "false" },
	{ "devices", "devices of this machine, as PATH or PATH:TARGET; requires the option --trust", GN_TYPE_VALUES,
	  CONTAINER(devices) },
};
const struct gn_schema gn_container_schema = GN_SCHEMA("container", container_keys, gn_raw_container, "{init: true}");
/* clang-format on */
