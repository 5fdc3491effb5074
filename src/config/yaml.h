/* SPDX-License-Identifier: MIT */
/*
 * A YAML file as a tree whose nodes know where they were written. Only what a topology needs: no
 * anchors, aliases or tags, keys are texts.
 */
#ifndef GN_CONFIG_YAML_H
#define GN_CONFIG_YAML_H

#include <stdio.h>
#include <sys/types.h>

#include "config/mistakes.h"

enum gn_yaml_kind {
	GN_YAML_SCALAR,
	GN_YAML_LIST,
	GN_YAML_MAP,
	GN_YAML_BAD /* a mistake was already reported */
};

struct gn_yaml {
	struct gn_yaml *next; /* sibling in its list or map */
	struct gn_yaml *first, *last;
	const char *key;  /* in a map */
	const char *text; /* of a scalar */
	struct gn_place place, key_place;
	uint32_t n; /* children */
	enum gn_yaml_kind kind;
	bool quoted; /* a scalar in quotes: a text, never a number or null */
	bool block;  /* gn_yaml_emit() gives each child a line, however deep it is */
};

enum { GN_FILES_MAX = 64 };

/* What a reader may read: small for a fuzzer, generous for people. */
struct gn_limits {
	size_t file_bytes;
	uint32_t nodes, ideal_nodes, links, events; /* ideal_nodes: without links */
	uint32_t addresses;
	uint64_t routes, peers;
	uint64_t steps; /* of the route computation */
	bool include;
};

/* Make the tree of a file of another program; *@ret is NULL after a mistake. Return: false if it is no such
 * file. */
struct gn_yaml_reader;
typedef bool gn_translator(struct gn_yaml_reader *r, const char *text, size_t n, uint32_t source,
			   struct gn_yaml **ret);

/* Who changes what is read, before it is checked: each document, and then the tree of all of them. */
struct gn_yaml_editor {
	void (*on_parsed)(void *context, struct gn_yaml *root);
	void (*on_merged)(void *context, struct gn_yaml_reader *r, struct gn_yaml *tree);
	void *context;
};

struct gn_yaml_reader {
	const struct gn_yaml_editor *editor; /* or NULL */
	struct gn_arena *arena;		     /* of the trees */
	struct gn_report *report;
	const struct gn_limits *limits;
	gn_translator *translate; /* or NULL */
	const char **warnings;	  /* in the arena, each "FILE:LINE:COL: sentence" */
	uint32_t n_warnings;
	const char *within;   /* a key of the main file at which the tree wanted stands, or NULL: all of it */
	bool sets_once;	      /* gn_yaml_set(): one that undoes another is a mistake */
	const char *if_empty; /* what to say of a file that is empty, or no map */
	const char *if_no_map;
	/* Where profiles are looked for by name; as in struct gn_load_options. */
	const char *(*profile_folder)(size_t i, char *buf, size_t size);
	struct gn_delay_table *tables; /* of delays, those that were read */
	struct gn_file_id {
		dev_t device;
		ino_t inode;
	} files[GN_FILES_MAX];	      /* that were read */
	uint32_t n_files, first_file; /* those of this tree begin there */
	struct gn_open_file *open;    /* the chain of files being read, innermost first */
};

/* Note what is doubtful, but no mistake. Only the first few are kept. */
void gn_yaml_warn(struct gn_yaml_reader *r, struct gn_place at, const char *fmt, ...) GN_PRINTF(3, 4);

/* Read a file with everything it includes. Return: the merged tree, NULL after a mistake (reported). */
struct gn_yaml *gn_yaml_read_file(struct gn_yaml_reader *r, const char *path);

/* The same for a text in memory; @name is what places say and what includes are relative to. */
struct gn_yaml *gn_yaml_read_text(struct gn_yaml_reader *r, const char *name, const char *text, size_t n);

/* Put the value of "path.to.key=value" into the tree; @source: what places say. */
void gn_yaml_set(struct gn_yaml_reader *r, struct gn_yaml *root, const char *assignment, uint32_t source);

/* Parse one document; places have line 0 if @flat. NULL after a mistake. */
struct gn_yaml *gn_yaml_parse(struct gn_yaml_reader *r, const char *text, size_t n, uint32_t source,
			      bool flat);

/* The path of a file that is written in a value: relative to the file where it is written, or, for what has
 * no line (--set), to where gn_load_options.sets_from says. Released with free(); NULL without memory. */
char *gn_yaml_beside(const struct gn_report *r, const struct gn_yaml *written);

/* The same, in the reader's arena. NULL without memory (also noted in the report). */
const char *gn_yaml_path(struct gn_yaml_reader *r, const struct gn_yaml *written);

/* The file at @path, which @named names, as a text (util/text.h) to be read in lines. @ret_text: where it is,
 * for free() after the file. NULL after a mistake, or without memory (also noted in the report). */
FILE *gn_yaml_open_named(struct gn_yaml_reader *r, const struct gn_yaml *named, const char *path, size_t max,
			 char **ret_text);

/* The value of a key, or NULL; it stays the map's. */
struct gn_yaml *gn_yaml_get(const struct gn_yaml *map, const char *key);
/* @child, which is the arena's as well, becomes the last. */
void gn_yaml_append(struct gn_yaml *parent, struct gn_yaml *child);
/* Return: a new scalar, or NULL without memory (also noted in the report). */
struct gn_yaml *gn_yaml_scalar(struct gn_yaml_reader *r, const char *key, const char *text,
			       struct gn_place at);
/* Replace the child with @value's key, or append it. */
void gn_yaml_put(struct gn_yaml *map, struct gn_yaml *value);
void gn_yaml_remove(struct gn_yaml *map, const struct gn_yaml *child); /* one of @map's */

/* The tree as YAML text, released with free(); NULL without memory. */
char *gn_yaml_emit(const struct gn_yaml *root);

/* A word that programs which read YAML 1.1 take for true or false unless it is in quotes. */
bool gn_yaml_is_old_boolean(const char *text);

/* Nothing, ~ or null: a key without a value. */
bool gn_yaml_is_null(const struct gn_yaml *y);

#endif
