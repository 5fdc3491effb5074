/* SPDX-License-Identifier: MIT */
/*
 * The inputs of a run in virtual time: each path of the machine that the guest has looked up, and some facts,
 * such as the user. A replay gives such a list to the guest kernel, which then shows those files in place of
 * the machine's. At the end of every run, the kernel lists what was used; kernel/files.c is the counterpart.
 *
 * In a file, a record has four fields that each end with a NUL: a newline and the numbers of struct
 * gn_run_input, and its three strings. gossipnet-pack(7) describes them.
 */
#pragma once

#include <sys/stat.h>

#include "topo/topology.h"
#include "util/arena.h"
#include "util/sha256.h"

#define GN_INPUTS_FILE "inputs" /* in a result */

enum gn_input_flag {
	GN_INPUT_SEEN = 1,
	GN_INPUT_READ = 2,	   /* a file was opened, or a directory was listed */
	GN_INPUT_FALLS_BACK = 4,   /* what the source of this directory lacks comes from the machine */
	GN_INPUT_LISTS_MACHINE = 8 /* and so do further names in its listing */
};

struct gn_run_input {
	unsigned flags, mode, uid, gid; /* the mode is 0 if the path does not exist */
	long long size, mtime;		/* bytes and ns */
	const char *path;		/* in the guest; or the name of a fact */
	const char *data;   /* a digest, the target of a link, a listing or the value of a fact; or "" */
	const char *source; /* on the host */
};

struct gn_inputs {
	struct gn_run_input *all; /* sorted by path */
	size_t n, cap;
	struct gn_arena arena;
};

/* Read an untrusted list. Call gn_inputs_done() even after a failure. Return: 0 or -Exxx. */
int gn_inputs_parse(const char *text, size_t n, struct gn_inputs *ret);
int gn_inputs_read(const char *result, struct gn_inputs *ret);
void gn_inputs_done(struct gn_inputs *list);

/* In the next three functions, @list may be NULL, which is empty. */
int gn_inputs_write(const struct gn_inputs *list, const char *result, struct gn_err *err);
struct gn_run_input *gn_inputs_find(const struct gn_inputs *list, const char *path);
const char *gn_inputs_fact(const struct gn_inputs *list, const char *name); /* or "" */

void gn_inputs_set_fact(struct gn_inputs *list, const char *name, const char *value);

/* ---- recording.c ---- */

/* Add the digests and the facts to the list that the kernel has left in @result. @given is the list that the
 * kernel received, or NULL. Return: 0 or -Exxx. */
int gn_inputs_complete(const struct gn_topology *t, const struct gn_inputs *given, const char *result,
		       struct gn_err *err);

/* Return the digest of the regular file @path, or "" with errno set. The user's cache remembers it. */
struct gn_sha256 gn_input_digest(const char *path);

static inline long long gn_input_mtime(const struct stat *st)
{
	const uint64_t ns = (uint64_t)st->st_mtim.tv_sec * GN_SEC + (uint64_t)st->st_mtim.tv_nsec;

	return S_ISREG(st->st_mode) ? (long long)ns : 0;
}

static inline bool gn_input_has_contents(const struct gn_run_input *in)
{
	return S_ISREG(in->mode) && in->flags & GN_INPUT_READ;
}
