/* SPDX-License-Identifier: MIT */
/* Reads YAML files into a tree whose nodes record their source location. Only the subset that topologies
 * need is supported: keys are strings, and only gn_yaml_parse_stream() accepts anchors, aliases and tags. */
#pragma once

#include <sys/types.h>

#include "config/diagnostics.h"

enum gn_yaml_kind {
	GN_YAML_SCALAR,
	GN_YAML_LIST,
	GN_YAML_MAP,
	GN_YAML_BAD /* placeholder for a value whose error is already reported */
};

/* The tags with which a Compose file removes or replaces a value of an earlier file. */
enum gn_yaml_tag { GN_YAML_UNTAGGED, GN_YAML_RESET, GN_YAML_OVERRIDE };

struct gn_yaml {
	struct gn_yaml *next; /* next sibling in the parent list or map */
	struct gn_yaml *first, *last;
	const char *key;  /* the node's key, if the parent is a map */
	const char *text; /* the value of a scalar */
	struct gn_location loc, key_loc;
	uint32_t n; /* number of children */
	enum gn_yaml_kind kind;
	bool quoted; /* the scalar is quoted, so it is a string and never a number or null */
	/* A scalar was written as a block (| or >). For a list or map, gn_yaml_emit() uses block style (one
	 * child per line) at any depth. */
	bool block;
	uint8_t tag;	  /* enum gn_yaml_tag */
	bool high_escape; /* the scalar was written with an escape from \x80 to \xff */
};

enum { GN_FILES_MAX = 64 };

/* Upper limits on the size of a topology that the loader accepts: file size, number of nodes, and so on.
 * The defaults are generous, and fuzzers set small limits. */
struct gn_limits {
	size_t file_bytes;
	uint32_t nodes, ideal_nodes, links, events; /* ideal_nodes: in a network without links */
	uint32_t addresses;
	uint64_t routes, peers;
	uint64_t steps; /* work budget of the route computation */
	bool include;
};

struct gn_yaml_reader;
/*
 * Callback that translates the @n bytes of @text, a file in another tool's format, into the YAML tree of a
 * topology. @source identifies the file in diagnostics. *@ret receives the tree, or NULL after an error.
 * Return: false if the text is not in the format that this callback handles.
 */
typedef bool gn_translator(struct gn_yaml_reader *r, const char *text, size_t n, uint32_t source,
			   struct gn_yaml **ret);

/* Hooks that can modify a topology's YAML tree before validation. on_parsed is called for each parsed YAML
 * document, and on_merged for the tree that results from merging the main file with its included files. */
struct gn_yaml_editor {
	void (*on_parsed)(void *context, struct gn_yaml *root);
	void (*on_merged)(void *context, struct gn_yaml_reader *r, struct gn_yaml *tree);
	void *context;
};

struct gn_yaml_reader {
	const struct gn_yaml_editor *editor; /* optional */
	struct gn_arena *arena;		     /* holds the trees */
	struct gn_diagnostics *diag;
	const struct gn_limits *limits;
	gn_translator *translate; /* optional */
	const char **warnings;	  /* allocated in the arena, each "FILE:LINE:COL: message" */
	uint32_t n_warnings;
	const char *root_key;	 /* key of the main file whose subtree is read; NULL: the whole file */
	bool sets_once;		 /* gn_yaml_set() reports an error if two overrides set the same value */
	const char *empty_error; /* error messages for a file that is empty or is not a map */
	const char *not_map_error;
	/* Returns the directories in which profiles are looked up by name; see struct gn_load_options. */
	const char *(*profile_dir)(size_t i, char *buf, size_t size);
	struct gn_delay_table *tables; /* cache of the delay distribution tables read so far */
	struct gn_trace_file *traces;  /* cache of the packet-delivery traces read so far */
	struct gn_file_id {
		dev_t device;
		ino_t inode;
	} files[GN_FILES_MAX];	      /* the files read so far */
	uint32_t n_files, first_file; /* first_file: index of the first file of the current tree */
	struct gn_open_file *open;    /* the stack of files being included, innermost first */
};

/* Record a warning at location @at. Only the first 20 warnings are kept. */
void gn_yaml_warn(struct gn_yaml_reader *r, struct gn_location at, const char *fmt, ...) GN_PRINTF(3, 4);

/* Read a YAML file and all files that it includes. Return: the merged tree, or NULL after reporting an
 * error. */
struct gn_yaml *gn_yaml_read_file(struct gn_yaml_reader *r, const char *path);

/* Read YAML from memory, like gn_yaml_read_file(). @name is the file name for diagnostics and the base for
 * relative include paths. */
struct gn_yaml *gn_yaml_read_text(struct gn_yaml_reader *r, const char *name, const char *text, size_t n);

/* Apply an override of the form "path.to.key=value" to the tree. @source identifies the option in
 * diagnostics. */
void gn_yaml_set(struct gn_yaml_reader *r, struct gn_yaml *root, const char *assignment, uint32_t source);

/*
 * Parse the @n bytes of @text as one YAML document. @source identifies the input in diagnostics. If @flat
 * is true, diagnostics omit line numbers, as suits a command-line option. Return: the tree, or NULL if the
 * text is empty or cannot be parsed.
 */
struct gn_yaml *gn_yaml_parse(struct gn_yaml_reader *r, const char *text, size_t n, uint32_t source,
			      bool flat);

/*
 * Parse the @n bytes of @text as a stream of YAML documents with anchors, aliases and tags. An alias shares
 * the children of its anchor, so the caller must copy a tree before changing it, and must limit the size and
 * depth of the copy. Return: the list of the documents, or NULL after reporting an error.
 */
struct gn_yaml *gn_yaml_parse_stream(struct gn_yaml_reader *r, const char *text, size_t n, uint32_t source);

/*
 * Resolve the file path that the YAML scalar @written contains. A relative path is interpreted relative to
 * the directory of the YAML file that contains the scalar. If the scalar comes from a --set option,
 * gn_load_options.sets_from takes the place of that file. Return: a string that the caller frees.
 */
char *gn_yaml_resolve_path(const struct gn_diagnostics *r, const struct gn_yaml *written);

/* Resolve a file path like gn_yaml_resolve_path(), but allocate the result in the reader's arena. */
const char *gn_yaml_path(struct gn_yaml_reader *r, const struct gn_yaml *written);

/*
 * Read a text file that a topology refers to into *@ret_text, which the caller frees. The file at @path may
 * have at most @max bytes. Errors are reported at @named, the YAML value that names the file. Return: false
 * after reporting an error or running out of memory.
 */
bool gn_yaml_read_named(struct gn_yaml_reader *r, const struct gn_yaml *named, const char *path, size_t max,
			char **ret_text, size_t *ret_size);

/* Read a file like gn_yaml_read_named(), and return a stream for reading it line by line, or NULL on failure.
 * The caller frees the stream's buffer *@ret_text after closing the stream. */
FILE *gn_yaml_open_named(struct gn_yaml_reader *r, const struct gn_yaml *named, const char *path, size_t max,
			 char **ret_text);

/* Return the value of @key in @map, or NULL. The node still belongs to the map. */
struct gn_yaml *gn_yaml_get(const struct gn_yaml *map, const char *key);
/* Append @child to the list or map @parent. Both nodes must be allocated in the same arena. */
void gn_yaml_append(struct gn_yaml *parent, struct gn_yaml *child);
/* Create an empty node at the source location @at. @key, which is NULL in a list, is borrowed. */
struct gn_yaml *gn_yaml_new(struct gn_arena *arena, enum gn_yaml_kind kind, const char *key,
			    struct gn_location at);

/* Add @child with gn_yaml_put() if it has a key, and otherwise with gn_yaml_append(). Return: @child. */
struct gn_yaml *gn_yaml_add(struct gn_yaml *parent, struct gn_yaml *child);

/* Create a YAML scalar node with the value @text, the map key @key and the source location @at. */
struct gn_yaml *gn_yaml_scalar(struct gn_yaml_reader *r, const char *key, const char *text,
			       struct gn_location at);
/* Insert @value into @map, replacing the child that has the same key, if any. */
void gn_yaml_put(struct gn_yaml *map, struct gn_yaml *value);
void gn_yaml_remove(struct gn_yaml *map, const struct gn_yaml *child); /* @child must be in @map */

/* Serialize the tree as YAML. Return: a string that the caller frees, or NULL if libyaml fails. */
char *gn_yaml_emit(const struct gn_yaml *root);

/* Serialize the tree like gn_yaml_emit(), but apply gn_join_lines() to each scalar with line breaks for
 * which @joins returns true. */
typedef bool gn_yaml_filter(const struct gn_yaml *parent, const struct gn_yaml *scalar);
char *gn_yaml_emit_joined(const struct gn_yaml *root, gn_yaml_filter *joins);

/* Return true if YAML 1.1 parsers read the unquoted @text as a boolean (on, off, yes or no). */
bool gn_yaml_is_old_boolean(const char *text);

/* Return true if @y is a YAML null: an unquoted scalar that is empty, "~", "null", "Null" or "NULL". */
bool gn_yaml_is_null(const struct gn_yaml *y);
