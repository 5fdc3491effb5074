/* SPDX-License-Identifier: MIT */
/* Commands for /bin/sh on a machine, whatever the login shell is and whatever its start files print. */
#ifndef GN_MACHINE_SHELL_H
#define GN_MACHINE_SHELL_H

#include "machine/machine.h"
#include "util/arena.h"
#include "util/buffer.h"

/* A text for sh that is being written. Zeros at first. A lack of memory is kept for gn_shell_run(). */
struct gn_script {
	struct gn_buffer text; /* with a zero byte behind it */
	struct gn_arena words;
	bool no_memory;
};

/*	gn_script_add(&s, "mv -- %s %s", gn_script_path(&s, from), gn_script_path(&s, to)); */
void gn_script_add(struct gn_script *s, const char *fmt, ...) GN_PRINTF(2, 3);
/* @text quoted as one word, which lives as long as @s. Never NULL. */
const char *gn_script_word(struct gn_script *s, const char *text);
/* The same, but ~ and ~/ are the home there, and a - at the start is no option. */
const char *gn_script_path(struct gn_script *s, const char *path);
void gn_script_done(struct gn_script *s);

/* Zeros at first. */
struct gn_shell_call {
	struct gn_script script; /* begins in the home with ssh, else in this process's folder */
	const char *input;	 /* borrowed; it ends early if the connection is lost */
	size_t n_input;
	size_t max; /* bytes of each of the two below; 0: 16 MiB */

	struct gn_buffer output, errors; /* each with a zero byte behind it */
	int status;			 /* 128 + N after signal N */
};

/**
 * gn_shell_run() - run the script, with one connection, and wait for its end.
 *
 * Return: 0, whatever its status; -ENOTCONN: there was no connection or it was lost, which may pass, and the
 * script may have run; -EACCES: the host's key or the user's is refused; -ENOENT: there is no ssh; -EFBIG: it
 * prints too much; -ECANCELED: the patience ran out; -EINVAL; -Exxx.
 */
int gn_shell_run(struct gn_machine *m, struct gn_shell_call *c, struct gn_err *err);

/* The same, but a status other than 0 is -EREMOTEIO, with "NAME: @failure: its errors in one line". */
int gn_shell_must(struct gn_machine *m, struct gn_shell_call *c, const char *failure, struct gn_err *err);

void gn_shell_call_done(struct gn_shell_call *c);

/* The end of what was printed, fit for a sentence: within @text, which is spoilt. */
const char *gn_shell_one_line(char *text);

#endif
