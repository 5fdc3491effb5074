/* SPDX-License-Identifier: MIT */
/*
 * Internal interfaces of the Compose reader. Each YAML document is expanded (aliases, merge keys and
 * variables), converted to the long syntax, and merged into the documents before it. The merged project is
 * then completed and checked.
 *
 * All memory is in the reader's arena. Like Compose, the reader stops at the first malformed value:
 * gn_model_fail() jumps back to gn_compose_read(), and so does every function here that exceeds a limit.
 * Callers therefore hold no other resource.
 */
#pragma once

#include <setjmp.h>

#include "import/compose/model.h"

enum { GN_MODEL_FILE_BYTES = 4 << 20, GN_MODEL_FILES = 256, GN_MODEL_DEPTH = 64 };

struct gn_model_loader {
	struct gn_yaml_reader *reader;
	jmp_buf abort;
	size_t file_bytes;	       /* limit for one file */
	size_t bytes_left, steps_left; /* the remaining budgets of memory and of comparisons */
	unsigned n_files;
	bool reads_files;
	bool under_sudo; /* files are opened with the permissions of the invoking user */
	const char *home;
	struct gn_yaml *warned; /* map of the unset variables that were reported */
	struct gn_yaml *secret_variables;
};

/* What the values of one file refer to. */
struct gn_model_scope {
	struct gn_model_loader *loader;
	const char *directory; /* absolute base of relative paths */
	/* Maps of variables, in the order of their precedence. Each may be NULL. */
	const struct gn_yaml *variables;	 /* of the process and of .env */
	const struct gn_yaml *service_variables; /* `environment`, while `env_file` is read */
	const struct gn_yaml *file_variables;	 /* the earlier lines, while a file of variables is read */
};

/* ---- tree.c ---- */

__attribute__((noreturn)) void gn_model_fail(struct gn_model_loader *l, struct gn_location at,
					     const char *fmt, ...) GN_PRINTF(3, 4);
/* Charge the work for the value at @at to the budgets. */
void gn_model_spend(struct gn_model_loader *l, struct gn_location at, size_t bytes, size_t steps);
void *gn_model_alloc(struct gn_model_loader *l, struct gn_location at, size_t size);
char *gn_model_format(struct gn_model_loader *l, struct gn_location at, const char *fmt, ...) GN_PRINTF(3, 4);
/* Return a copy of the first @n bytes of @text. */
char *gn_model_slice(struct gn_model_loader *l, struct gn_location at, const char *text, size_t n);

struct gn_yaml *gn_model_node(struct gn_model_loader *l, enum gn_yaml_kind kind, struct gn_location at);
/* Return the value of @key, or NULL, also if @map is NULL or not a map. */
struct gn_yaml *gn_model_get(struct gn_model_loader *l, const struct gn_yaml *map, const char *key);
/* Like gn_model_get(), but return the text of a scalar that is not null, or @fallback. */
const char *gn_model_text(struct gn_model_loader *l, const struct gn_yaml *map, const char *key,
			  const char *fallback);
/* Like gn_model_get(), but remove the value from @map. */
struct gn_yaml *gn_model_take(struct gn_model_loader *l, struct gn_yaml *map, const char *key);
/* Put @y into the map @parent, or append it to the list @parent if @key is NULL. Return: @y. */
struct gn_yaml *gn_model_put(struct gn_model_loader *l, struct gn_yaml *parent, const char *key,
			     struct gn_yaml *y);
/* Put the string @text, or null if @text is NULL, into @parent with the location of @parent. */
struct gn_yaml *gn_model_set(struct gn_model_loader *l, struct gn_yaml *parent, const char *key,
			     const char *text);
/* Return the map at @key of @parent, which is created if necessary. */
struct gn_yaml *gn_model_open(struct gn_model_loader *l, struct gn_yaml *parent, const char *key);
/* Turn @y into an empty list or map in place. Return: a node with the previous contents. */
struct gn_yaml *gn_model_become(struct gn_model_loader *l, struct gn_yaml *y, enum gn_yaml_kind kind);
/* Return a deep copy of @y without tags and without the values that have the tag !reset. */
struct gn_yaml *gn_model_copy(struct gn_model_loader *l, const struct gn_yaml *y);
bool gn_model_equal(struct gn_model_loader *l, const struct gn_yaml *a, const struct gn_yaml *b);

/* ---- files.c ---- */

/* Return the absolute form of @path, with ~ expanded. Only a relative path is simplified. */
const char *gn_model_path(const struct gn_model_scope *s, struct gn_location at, const char *path);
/* Return @path without empty, "." and ".." components, as an absolute path. */
const char *gn_model_clean(struct gn_model_loader *l, struct gn_location at, const char *path);
/* Return the directory that contains the absolute @path. */
const char *gn_model_directory(struct gn_model_loader *l, struct gn_location at, const char *path);
bool gn_model_exists(const struct gn_model_loader *l, const char *path);
/* Read a file like gn_text_slurp(). Return: 0 or a positive error number, which is EINVAL for a pipe or a
 * device, whose reader could block forever. */
int gn_model_read_regular(const char *path, size_t max, char **ret, size_t *ret_n);
/* Return the contents of the text file @path, which is named at @at, and its source number for locations. */
const char *gn_model_read(struct gn_model_loader *l, struct gn_location at, const char *path,
			  uint32_t *ret_source);

/* ---- variables.c, dotenv.c and expand.c ---- */

/* Return the value of the variable @name, or NULL if it is not set. */
const char *gn_model_lookup(const struct gn_model_scope *s, const char *name);
/* Substitute the variables in @text. @native keeps the references that gossipnet itself substitutes. */
const char *gn_model_interpolate(const struct gn_model_scope *s, struct gn_location at, const char *text,
				 bool native);
/* Add the variables of @text, the contents of a file, to the map @into. @raw selects `format: raw`. */
void gn_model_parse_dotenv(const struct gn_model_scope *s, const char *text, uint32_t source, bool raw,
			   struct gn_yaml *into);
void gn_model_read_dotenv(const struct gn_model_scope *s, struct gn_location at, const char *path, bool raw,
			  struct gn_yaml *into);
/* Return the variables of the paths @files, or of .env if that is NULL, overridden by those of @s. */
struct gn_yaml *gn_model_read_environment(const struct gn_model_scope *s, const struct gn_yaml *files,
					  struct gn_location at);
/* Return a copy of the parsed @document with aliases, merge keys, variables and the types of scalars
 * resolved. */
struct gn_yaml *gn_model_expand(const struct gn_model_scope *s, const struct gn_yaml *document);

/* ---- schema.c ---- */

enum gn_model_type {
	GN_MODEL_STRING,
	GN_MODEL_BOOLEAN,
	GN_MODEL_INTEGER,
	GN_MODEL_NUMBER,
	GN_MODEL_DURATION,
	GN_MODEL_BYTES,
	GN_MODEL_MODE,
	GN_MODEL_PATH,
	GN_MODEL_LIST,
	GN_MODEL_MAP,
	GN_MODEL_LIMIT, /* an integer or a map */
};

/* How a value combines with the value of an earlier file. */
enum gn_model_merge {
	GN_MERGE_DEFAULT,  /* maps are merged, lists are concatenated, and null changes nothing */
	GN_MERGE_REPLACE,  /* even null replaces the value */
	GN_MERGE_VARIABLE, /* like GN_MERGE_REPLACE, and null stays in the model */
	GN_MERGE_UNIQUE,   /* an item replaces the earlier item with the same identity */
	GN_MERGE_LOGGING,  /* another driver discards the earlier options */
	GN_MERGE_SUBNETS,  /* only the later subnets remain, with their earlier settings */
};

/* Rewrites the value @y, which is not null, in place if it has a short syntax. */
typedef void gn_model_rewrite(const struct gn_model_scope *s, struct gn_yaml *y);

struct gn_model_rule {
	const char *keys; /* separated by spaces; "*" stands for names that the user chooses */
	enum gn_model_type type;
	/* The rule for a list's items, or the rules for a map's keys, which end with one without keys. */
	const struct gn_model_rule *children;
	const char *short_key; /* a scalar stands for a map with only this key */
	gn_model_rewrite *rewrite;
	enum gn_model_merge merge;
	const char *identity[4]; /* the keys that identify an item that is a map */
	const char *fallback;	 /* the default value */
	const char *choices;
};

extern const struct gn_model_rule gn_model_project;

/* Return the rule for the child @key (NULL in a list) of a value with the rule @rule, or NULL. */
const struct gn_model_rule *gn_model_rule_of(const struct gn_model_rule *rule, const char *key);

/* ---- convert.c, merge.c, project.c and resolve.c ---- */

/* Convert @y to the long syntax and check the types of its values. @name is the key for messages. */
void gn_model_convert(const struct gn_model_scope *s, const struct gn_model_rule *rule, struct gn_yaml *y,
		      const char *name);
/* Merge the map @over into the map @base. @over is consumed. */
void gn_model_merge(struct gn_model_loader *l, const struct gn_model_rule *rule, struct gn_yaml *base,
		    struct gn_yaml *over);
/* Remove nulls, duplicates and tags from a merged value, and add the defaults. */
void gn_model_complete(const struct gn_model_scope *s, const struct gn_model_rule *rule, struct gn_yaml *y);

/* Return the list of the documents of a Compose file. */
struct gn_yaml *gn_model_parse(struct gn_model_loader *l, const char *text, size_t n, uint32_t source);
struct gn_yaml *gn_model_parse_file(struct gn_model_loader *l, struct gn_location at, const char *path);
/* Merge the list of parsed @files into a complete project. @depth counts the projects that include it. */
struct gn_yaml *gn_model_load(const struct gn_model_scope *s, const struct gn_yaml *files, unsigned depth);
/* Apply the @profiles (a list), read the services' files, add what is implied, and report inconsistencies. */
void gn_model_resolve(const struct gn_model_scope *s, struct gn_yaml *root, const struct gn_yaml *profiles);
