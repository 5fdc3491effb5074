/* SPDX-License-Identifier: MIT */
/* The resolved topology, which is the merged YAML with absolute paths: its text, its hash and its files. */
#include <string.h>

#include "config/relocation.h"
#include "topo/load/load.h"
#include "topo/plan/planning.h"

static void add_file(struct gn_planning *p, const char *path)
{
	for (size_t i = 0; i < p->n_files; i++) {
		if (!strcmp(p->files[i], path))
			return;
	}
	*GN_APPEND(p->files, p->n_files, p->cap_files) = path;
}

/* Replace the value of @written with the absolute form of @path, and record the file. Do nothing if @path
 * is NULL. */
static void put_absolute(struct gn_planning *p, struct gn_yaml *written, const char *path)
{
	GN_CLEANUP(gn_free_p) char *absolute = path ? realpath(path, NULL) : NULL;

	if (absolute && !gn_yaml_relocated(written))
		add_file(p, written->text = gn_arena_copy(&p->arena, absolute, strlen(absolute)));
}

/* Make the paths of all delay distribution tables and traces below @y absolute. @in_links says whether
 * @y is part of a section that has link keys. */
static void put_tables(struct gn_planning *p, struct gn_yaml *y, bool in_links)
{
	for (struct gn_yaml *child = y->first; child; child = child->next) {
		if (child->kind != GN_YAML_SCALAR)
			put_tables(p, child, in_links);
		else if (child->key && !strcmp(child->key, "distribution"))
			put_absolute(p, child, gn_distribution_user_path(p->reader, child));
		else if (in_links && child->key && !strcmp(child->key, "trace") &&
			 strcmp(child->text, GN_NO_TRACE))
			put_absolute(p, child, gn_yaml_path(p->reader, child));
	}
}

/* Make the source files and the working directory of a node's program absolute. */
static void put_program_paths(struct gn_planning *p, struct gn_yaml *node)
{
	struct gn_yaml *files = gn_yaml_get(node, "files"), *directory = gn_yaml_get(node, "folder");
	struct gn_yaml *command = gn_yaml_get(node, "command");

	for (struct gn_yaml *y = files ? files->first : NULL; y; y = y->next)
		put_absolute(p, y, gn_yaml_path(p->reader, y));
	if (command && !directory && !gn_yaml_get(node, "image") && !gn_yaml_get(node, "build"))
		directory = gn_yaml_add(node, gn_yaml_scalar(p->reader, "folder", ".", command->loc));
	const char *path = directory ? gn_yaml_path(p->reader, directory) : NULL;
	GN_CLEANUP(gn_free_p) char *absolute = path ? realpath(path, NULL) : NULL;

	if (absolute && !gn_yaml_relocated(directory))
		directory->text = gn_arena_copy(&p->arena, absolute, strlen(absolute));
}

void gn_make_paths_absolute(struct gn_planning *p)
{
	struct gn_yaml *nodes = gn_yaml_get(p->tree, "nodes");

	for (struct gn_yaml *y = nodes ? nodes->first : NULL; y; y = y->next)
		put_program_paths(p, y);
	if (p->t.default_program)
		gn_yaml_put(p->tree, gn_yaml_scalar(p->reader, "folder", p->t.default_program->directory,
						    p->tree->loc));
	struct gn_yaml *gossip = gn_yaml_get(p->tree, "gossip");
	struct gn_yaml *protocol = gossip ? gn_yaml_get(gossip, "protocol") : NULL;
	struct gn_yaml *file = gossip ? gn_yaml_get(gossip, "file") : NULL;

	if (protocol && strchr(protocol->text, '/'))
		put_absolute(p, protocol, gn_yaml_path(p->reader, protocol));
	if (file)
		put_absolute(p, file, gn_yaml_path(p->reader, file));
	for (struct gn_yaml *y = p->tree->first; y; y = y->next) {
		if (y != gossip) /* a protocol may define its own "distribution" key */
			put_tables(p, y, gn_has_word("links generate schedule regions", y->key));
	}
}

const char *gn_topology_resolved(const struct gn_topology *t)
{
	struct gn_planning *p = (struct gn_planning *)t; /* only the cached text is modified */

	if (!p->resolved)
		p->resolved = gn_yaml_emit(p->tree);
	if (!p->resolved)
		gn_out_of_memory();
	return p->resolved;
}

/* Return whether @y means the same when its lines are joined: it is text for people, a capture filter, or a
 * script of one line. */
static bool means_same_joined(const struct gn_yaml *parent, const struct gn_yaml *y)
{
	const char *first_break = strchr(y->text, '\n'), *key = y->key;
	const bool one_line = !first_break[strspn(first_break, "\n")];

	if (parent->kind == GN_YAML_LIST) { /* the arguments of a command */
		const struct gn_yaml *before = parent->first;

		while (before != y && before->next != y)
			before = before->next;
		return one_line && before->kind == GN_YAML_SCALAR && !strcmp(before->text, "-c");
	}
	if (parent->key && !strcmp(parent->key, "environment"))
		return false;
	return !strcmp(key, "title") || !strcmp(key, "hint") || !strcmp(key, "filter") ||
	       (one_line && (!strcmp(key, "command") || !strcmp(key, "run")));
}

/* Version 0.5.0 joined the lines of all blocks. Joining them wherever that keeps the meaning gives the hashes
 * that its studies have stored. */
uint64_t gn_topology_hash(const struct gn_topology *t)
{
	struct gn_yaml *seed = gn_yaml_get(((const struct gn_planning *)t)->tree, "seed");
	const char *saved = seed ? seed->text : NULL;

	if (seed)
		seed->text = "";
	GN_CLEANUP(gn_free_p)
	char *text = gn_yaml_emit_joined(((const struct gn_planning *)t)->tree, means_same_joined);

	if (seed)
		seed->text = saved;
	if (text)
		return gn_hash_bytes(GN_HASH_START, text, strlen(text));
	gn_out_of_memory();
}

const char *gn_topology_origin(const struct gn_topology *t)
{
	return ((const struct gn_planning *)t)->origin ?: "";
}

const char *gn_topology_file(const struct gn_topology *t, size_t i)
{
	const struct gn_planning *p = (const struct gn_planning *)t;

	return i < p->n_files ? p->files[i] : NULL;
}
