/* SPDX-License-Identifier: MIT */
/* Running /bin/sh scripts on a local or remote machine, regardless of the user's login shell and of
 * anything that its startup files print. */
#pragma once

#include "remote/machine/machine.h"
#include "util/arena.h"
#include "util/buffer.h"

enum { GN_SSH_ARGUMENTS = 24, GN_SSH_FAILED = 255 };

/* Build the NULL-terminated argument vector that runs @command on @m through ssh. The strings are borrowed
 * or allocated in @arena. Return: 0, -EINVAL or -Exxx. */
int gn_ssh_arguments(const struct gn_machine *m, const char *command, struct gn_arena *arena,
		     const char *ret[GN_SSH_ARGUMENTS], struct gn_err *err);

/* Derive an error message from @errors, the standard error of a failed ssh, which is modified in place.
 * Return: -EACCES or -ENOTCONN. */
int gn_ssh_failure(const struct gn_machine *m, char *errors, struct gn_err *err);

/* A shell script under construction. Zero-initialize the struct. */
struct gn_script {
	struct gn_buffer text; /* NUL-terminated */
	struct gn_arena words;
};

/*
 * Append formatted text to the script. Quote every variable part, as in:
 *
 *	gn_script_add(&s, "mv -- %s %s", gn_script_path(&s, from), gn_script_path(&s, to));
 */
void gn_script_add(struct gn_script *s, const char *fmt, ...) GN_PRINTF(2, 3);
/* Return @text quoted as one shell word. The result lives as long as @s. */
const char *gn_script_word(struct gn_script *s, const char *text);
/* Return @path quoted as one shell word. A leading ~ or ~/ expands to the remote home directory, and a
 * leading - is protected from being read as an option. */
const char *gn_script_path(struct gn_script *s, const char *path);
void gn_script_done(struct gn_script *s);

/* One execution of a shell script, with its input and its results. Zero-initialize the struct. */
struct gn_shell_call {
	/* starts in the home directory with ssh, otherwise in the current directory */
	struct gn_script script;
	const char *input; /* standard input, borrowed; truncated if the connection is lost */
	size_t n_input;
	/* If not NULL, the script's input, which must be short, ends only when the caller closes the
	 * descriptor that is stored here, or dies. */
	int *ret_lifeline;
	size_t max; /* size limit in bytes for @output and for @errors; 0: 16 MiB */

	struct gn_buffer output, errors; /* standard output and standard error, NUL-terminated */
	int status;			 /* exit status; 128 + N after signal N */
};

/**
 * gn_shell_run() - run the shell script of @c on machine @m, locally or over one ssh connection, and wait
 * until it exits. @c receives the script's output and exit status.
 *
 * Return: 0, regardless of the script's exit status; -ENOTCONN if the connection failed or was lost (the
 * script may have run nevertheless); -EACCES if the host key or the login was rejected; -ENOENT if ssh is
 * not installed; -EFBIG if the output is too large; -ECANCELED; -EINVAL; -Exxx.
 */
int gn_shell_run(struct gn_machine *m, struct gn_shell_call *c, struct gn_err *err);

/*
 * Run a shell script on machine @m like gn_shell_run(), but treat a nonzero exit status as the error
 * -EREMOTEIO. The message in @err then consists of the machine's name, the text @failure and the script's
 * standard error.
 */
int gn_shell_run_checked(struct gn_machine *m, struct gn_shell_call *c, const char *failure,
			 struct gn_err *err);

void gn_shell_call_done(struct gn_shell_call *c);

/* Collapse @text, the output of a command, in place into one printable line for an error message. Return:
 * at most the last 600 bytes of that line. */
const char *gn_shell_one_line(char *text);
