/* SPDX-License-Identifier: MIT */
/* The state of a translation from a Compose model to a topology, and the steps of that translation. */
#pragma once

#include "import/compose/model.h"

/* The lists of a node to which the user's own keys add entries; other lists are replaced. */
#define GN_JOINED_NODE_KEYS "volumes ports aliases"

struct gn_compose_service {
	const struct gn_yaml *in; /* the service in the model; its key is the service's name */
	struct gn_yaml *out;	  /* the entry of `nodes:` */
	struct gn_yaml *added;	  /* the entry with the service's name in the user's `nodes:`, or NULL */
	const char *node;	  /* the name of the node or group */
	uint64_t replicas;	  /* a service without replicas has no node */
	bool is_group, has_mounts, shares_volumes;
};

struct gn_translation {
	struct gn_yaml_reader *reader;
	struct gn_compose_model model;
	const char *project;
	struct gn_compose_service *services;
	uint32_t n_services;
	struct gn_yaml *out;	/* the topology */
	struct gn_yaml *warned; /* a map whose keys identify the warnings given so far */
};

/* tree.c: access to trees. A path is a sequence of keys, separated by dots. All functions accept NULL for
 * a tree, and return NULL if the value is missing. */
struct gn_yaml *gn_tree_child(const struct gn_yaml *map, const char *key);
struct gn_yaml *gn_tree_get(const struct gn_yaml *map, const char *path);
/* Return the scalar at @path, or "". */
const char *gn_tree_text(const struct gn_yaml *map, const char *path);
bool gn_tree_is(const struct gn_yaml *map, const char *path, const char *text);
/* Format a string in the reader's arena. */
#define GN_TREE_FORMAT(t, ...) gn_arena_format((t)->reader->arena, __VA_ARGS__)
/* Create a value that has the location of @from. */
struct gn_yaml *gn_tree_new(struct gn_translation *t, enum gn_yaml_kind kind, const struct gn_yaml *from);
struct gn_yaml *gn_tree_scalar(struct gn_translation *t, const char *text, const struct gn_yaml *from);
struct gn_yaml *gn_tree_copy(struct gn_translation *t, const struct gn_yaml *from);
/* Put @value into the map @parent under @key, or append it to the list @parent if @key is NULL. */
struct gn_yaml *gn_tree_attach(struct gn_yaml *parent, const char *key, struct gn_yaml *value);
/* Put @value at @path, and create the maps above it. */
struct gn_yaml *gn_tree_put(struct gn_translation *t, struct gn_yaml *map, const char *path,
			    struct gn_yaml *value);
/* Put the scalar @text at @path, with the location of @from. Do nothing if @from is NULL. */
void gn_tree_set(struct gn_translation *t, struct gn_yaml *map, const char *path, const char *text,
		 const struct gn_yaml *from);
/* Return the list or map at @path, which is created with the location of @from if it is missing. */
struct gn_yaml *gn_tree_open(struct gn_translation *t, struct gn_yaml *map, const char *path,
			     enum gn_yaml_kind kind, const struct gn_yaml *from);
/* Append @text to the list at @path, unless the list already contains it. */
void gn_tree_add(struct gn_translation *t, struct gn_yaml *map, const char *path, const char *text,
		 const struct gn_yaml *from);

/* support.c: check the keys of @in, which is the part of the model at @scope, and copy to @out those that
 * a topology has in the same form. */
void gn_compose_check_keys(struct gn_translation *t, const char *scope, const struct gn_yaml *in,
			   struct gn_yaml *out);
/* Warn at @at, unless the same text has already been reported for that file. */
void gn_compose_warn(struct gn_translation *t, struct gn_location at, const char *text);

/* names.c: return the service with the name of the first @n bytes of @name, or NULL. */
struct gn_compose_service *gn_compose_find(const struct gn_translation *t, const char *name, size_t n);
/* Give the node of @s a name that differs from those of the other services and of the regions. */
void gn_compose_name_node(struct gn_translation *t, struct gn_compose_service *s);

/* network.c: add the project's networks to @topology. */
void gn_compose_put_networks(struct gn_translation *t, struct gn_yaml *topology);

/* program.c, mounts.c and network.c: each adds its keys to s->out. */
void gn_compose_put_program(struct gn_translation *t, struct gn_compose_service *s);
void gn_compose_put_mounts(struct gn_translation *t, struct gn_compose_service *s);
void gn_compose_put_network(struct gn_translation *t, struct gn_compose_service *s);
