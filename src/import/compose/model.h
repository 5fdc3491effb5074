/* SPDX-License-Identifier: MIT */
/*
 * Reads Compose files (https://compose-spec.io) into the model that `docker compose config` prints: merged,
 * interpolated and in the long syntax. Every node of the tree has the location at which it was written.
 *
 * A scalar is a string if `quoted` is set. Otherwise it is "true", "false", a decimal number or "null". The
 * keys that the specification defines have the kind and type that it gives them, or an error is reported.
 * Such a key with the value null is absent. Unknown keys and `x-` fields are kept. Dollar signs are literal.
 *
 *   name                          always present
 *   services                      always present; only those that the profiles enable
 *   networks, volumes, secrets, configs
 *                                 only those that a service uses; each is a map with `name`, and `external`
 *                                 is a boolean. `default` is defined if a service uses it.
 *                                 `file` is absolute.
 *
 * In a service (`extends`, `env_file` and `label_file` are resolved and removed):
 *   command, entrypoint           lists of strings, which may be empty
 *   environment                   map of strings; null for a variable that has no value anywhere
 *   build.args, labels, sysctls   maps of strings
 *   build                         {context: absolute path or URL, dockerfile: as written or "Dockerfile"}
 *   depends_on                    {SERVICE: {condition, required, restart?}}, including the implied ones.
 *                                 With `required: false`, SERVICE may be missing from `services`.
 *   networks                      {NETWORK: map, possibly empty}; absent only with network_mode
 *   ports                         [{mode, host_ip?, target: number, published?: "N" or "N-M", protocol}]
 *   volumes                       [{type, source?: absolute for a bind, target, read_only?,
 *                                 bind?: {create_host_path, ...}, volume?: {nocopy, subpath},
 *                                 tmpfs?: {size, mode}}]
 *   secrets, configs              [{source, target?, uid?, gid?, mode?: string of octal digits}]
 *   devices                       [{source, target, permissions}]
 *   ulimits                       {NAME: number or {soft, hard}}
 *   extra_hosts                   ["NAME=ADDRESS"]
 *   healthcheck.test              ["CMD" | "CMD-SHELL" | "NONE", ...]
 *   tmpfs, dns, dns_search, expose, group_add, ...
 *                                 lists of strings
 *   durations                     strings of nanoseconds with their unit, such as "1500000000ns"
 *   byte sizes, tmpfs.mode        numbers
 *
 * Within `x-gossipnet`, scalars keep the spelling and quoting of the file, so that they can be read like
 * those of a topology. `$NAME`, and `${NAME}` if NAME is not set, are left for gossipnet to substitute.
 */
#pragma once

#include "config/yaml.h"

static inline struct gn_yaml *gn_model_first(const struct gn_yaml *parent)
{
	return parent ? parent->first : NULL;
}

/* Iterate over the children of the list or map @parent, which may be NULL. */
#define GN_EACH(y, parent) for (struct gn_yaml *y = gn_model_first(parent); y; y = y->next)
/* Likewise, but the loop may move @y to another parent. */
#define GN_EACH_SAFE(y, parent)                                                                      \
	for (struct gn_yaml *y = gn_model_first(parent), *y##_next; y && (y##_next = y->next, true); \
	     y = y##_next)

/* The lists are YAML lists of scalars or single scalars, and may be NULL. Paths in them are resolved with
 * gn_yaml_path(), and errors about an entry are reported at its location. */
struct gn_compose_options {
	/* The files to merge, in order. If NULL, the file is @text, which has the name of the diagnostics'
	 * source @source. If that name is a standard one such as compose.yaml, the override file beside it is
	 * merged too. */
	const struct gn_yaml *files;
	const char *text;
	size_t n;
	uint32_t source;
	const struct gn_yaml *profiles;	 /* NULL: those of COMPOSE_PROFILES */
	const struct gn_yaml *env_files; /* NULL: those of COMPOSE_ENV_FILES, or else the project's .env */
	bool trust;			 /* under sudo, read files as root instead of the invoking user */
};

struct gn_compose_model {
	struct gn_yaml *root;
	const char *directory; /* absolute path of the project's directory, which contains the first file */
	/* A map with the values of the variables that secrets and configs name with `environment`. */
	const struct gn_yaml *variables;
};

/* Return true if the @n bytes of @text are a Compose file and not a topology, a study or another format. If
 * the text only includes other files, the first of them is read, relative to @path, unless @path is NULL. */
bool gn_is_compose(const char *text, size_t n, const char *path);

/* Read a Compose project into the arena of @r. No other file and no variable of the process is read unless
 * r->limits->include is set. Return: false after reporting errors to r->diag. */
bool gn_compose_read(struct gn_yaml_reader *r, const struct gn_compose_options *o,
		     struct gn_compose_model *ret);

/* Return the model @root as JSON text, which the caller frees, or NULL if out of memory. */
char *gn_compose_json(const struct gn_yaml *root);
