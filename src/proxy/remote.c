/* SPDX-License-Identifier: MIT */
#include "proxy/remote.h"

#include <string.h>

#include "proxy/bytes.h"

struct call {
	struct gn_remote *remote;
	struct gn_machine *machine;
	const json_t *arguments;
	struct gn_shell_call *shell;
	struct gn_script *script;
	json_t *result; /* JSON's null, unless a method has more to say */
	struct gn_err *err;
};

static const char *text(const struct call *c, const char *argument)
{
	return gn_rpc_text(c->arguments, argument);
}

static const char *path(struct call *c, const char *argument)
{
	return gn_script_path(c->script, *text(c, argument) ? text(c, argument) : ".");
}

static const char *working_directory(const struct call *c)
{
	return *c->remote->directory ? c->remote->directory : c->machine->folder;
}

/* A path for a command that does not begin in the working directory. The caller's; NULL without memory. */
static char *full_path(const struct call *c, const char *argument)
{
	const char *given = text(c, argument), *base = working_directory(c);

	if (*given == '/' || !strcmp(given, "~") || !strncmp(given, "~/", 2))
		return gn_strdup(given);
	return gn_format("%s%s%s", base, gn_ends_in(base, "/") ? "" : "/", given);
}

static void enter(struct call *c, const char *directory)
{
	gn_script_add(c->script, "cd %s || exit\n", gn_script_path(c->script, directory));
}

static int carry_out(struct call *c, const char *failure)
{
	return gn_shell_must(c->machine, c->shell, failure, c->err);
}

static int no_memory(struct call *c)
{
	return gn_fail(c->err, -ENOMEM, "out of memory");
}

/* ---- commands ---- */

/* The shell's name comes before the output, and shows that the status is the command's own. */
static int run(struct call *c)
{
	json_t *env = json_object_get(c->arguments, "env");
	const struct gn_buffer *output = &c->shell->output, *errors = &c->shell->errors;

	gn_script_add(c->script, "set -- \"${SHELL:-/bin/sh}\"\n");
	for (void *i = json_object_iter(env); i; i = json_object_iter_next(env, i))
		gn_script_add(c->script, "export %s=%s\n", json_object_iter_key(i),
			      gn_script_word(c->script, json_string_value(json_object_iter_value(i))));
	gn_script_add(c->script, "printf '%%s\\0' \"$1\"\n\"$1\" -c %s </dev/null",
		      gn_script_word(c->script, text(c, "cmd")));
	int r = gn_shell_run(c->machine, c->shell, c->err);

	if (r < 0)
		return r;
	const size_t start = strlen(output->text) + 1;

	if (start > output->n)
		return gn_fail(c->err, -EREMOTEIO, "cannot start the command: %s",
			       gn_shell_one_line(errors->text));
	c->result = gn_rpc_run_result(c->arguments, output->text,
				      gn_bytes_as_text(output->text + start, output->n - start),
				      gn_bytes_as_text(errors->text, errors->n), c->shell->status);
	return 0;
}

/* ---- files ---- */

/* A broken connection or a full disk leaves the file as it was, unless it has to be written in place to keep
 * its links or its owner. */
static int put(struct call *c)
{
	GN_CLEANUP(gn_free_p) char *bytes = malloc(strlen(text(c, "src_bytes")) + 1);

	if (!bytes)
		return no_memory(c);
	c->shell->input = bytes;
	c->shell->n_input = (size_t)gn_bytes_of_base64(text(c, "src_bytes"), bytes);
	gn_script_add(
		c->script,
		"dest=%s part=.gossipnet-put.$$\n"
		"case $dest in */*) part=${dest%%/*}/$part ;; esac\n"
		"trap 'rm -f \"$part\"' EXIT\n"
		"(set -C && cat >\"$part\") && [ $(wc -c <\"$part\") -eq %zu ] || exit\n"
		"plain=$(find \"$dest\" -prune -type f -links 1 -user \"$(id -u)\" -perm -200 2>/dev/null)\n"
		"if [ ! -e \"$dest\" ] || { [ -n \"$plain\" ] && chmod --reference=\"$dest\" \"$part\"; }\n"
		"then mv \"$part\" \"$dest\"; else cat \"$part\" >\"$dest\"; fi",
		path(c, "dest"), c->shell->n_input);
	return carry_out(c, "cannot write the file");
}

static int get(struct call *c)
{
	c->shell->max = GN_RPC_FILE_MAX;
	gn_script_add(c->script, "cat %s", path(c, "src"));
	int r = carry_out(c, "cannot read the file");

	if (r == 0)
		c->result = gn_bytes_as_base64(c->shell->output.text, c->shell->output.n);
	return r;
}

static int ask_directory(struct call *c)
{
	gn_script_add(c->script, "printf %%s \"$PWD\"");
	return carry_out(c, "cannot enter the directory");
}

static int change_directory(struct call *c)
{
	GN_CLEANUP(gn_free_p) char *wanted = full_path(c, "dirname");

	if (!wanted)
		return no_memory(c);
	enter(c, wanted);
	int r = ask_directory(c);

	if (r < 0)
		return r;
	if (c->shell->output.n >= sizeof(c->remote->directory))
		return gn_fail(c->err, -ENAMETOOLONG, "the directory's path is too long");
	strcpy(c->remote->directory, c->shell->output.text);
	return 0;
}

static int get_directory(struct call *c)
{
	int r = ask_directory(c);

	if (r == 0)
		c->result = gn_bytes_as_text(c->shell->output.text, c->shell->output.n);
	return r;
}

static json_t *split(const struct gn_buffer *b, char behind_each)
{
	json_auto_t *items = json_array();

	for (size_t at = 0, n; at < b->n; at += n + 1) {
		n = (size_t)(strchrnul(b->text + at, behind_each) - (b->text + at));
		if (json_array_append_new(items, gn_bytes_as_text(b->text + at, n)) < 0)
			return NULL;
	}
	return json_incref(items);
}

/* Names come from the shell, because ls cannot tell one with a line break from two. */
static int list(struct call *c)
{
	static const char names[] =
		"ls \"$1\" >/dev/null || exit\n"
		"if [ -d \"$1\" ]; then set -- \"$1\"/..?* \"$1\"/.[!.]* \"$1\"/*; fi\n"
		"for f; do if [ -e \"$f\" ] || [ -L \"$f\" ]; then printf '%s\\0' \"${f##*/}\"; fi; done";
	const bool lines = c->remote->lists_long;

	gn_script_add(c->script, "set -- %s\n%s", path(c, "dirname"),
		      lines ? "LC_ALL=C ls -l \"$1\"" : names);
	int r = carry_out(c, "cannot list the directory");

	if (r == 0)
		c->result = split(&c->shell->output, lines ? '\n' : '\0');
	return r;
}

/* A program with the words of the argument args. */
static void add_with_options(struct call *c, const char *program)
{
	GN_CLEANUP(gn_free_p) char *words = gn_strdup(text(c, "args"));

	c->script->no_memory |= !words;
	gn_script_add(c->script, "%s", program);
	for (char *rest = words, *word; (word = strsep(&rest, " \t"));)
		if (*word)
			gn_script_add(c->script, " %s", gn_script_word(c->script, word));
}

static int make_directory(struct call *c)
{
	add_with_options(c, "mkdir");
	gn_script_add(c->script, " %s", path(c, "d"));
	return carry_out(c, "cannot make the directory");
}

static int remove_file(struct call *c)
{
	gn_script_add(c->script, "rm %s", path(c, "filename"));
	return carry_out(c, "cannot remove the file");
}

static int remove_directory(struct call *c)
{
	gn_script_add(c->script, "rmdir %s", path(c, "dirname"));
	return carry_out(c, "cannot remove the directory");
}

static int move(struct call *c)
{
	gn_script_add(c->script, "mv %s %s", path(c, "src"), path(c, "dest"));
	return carry_out(c, "cannot move");
}

/* Clients fill a job's directory from a template, with a star as the path's last part. */
static int copy(struct call *c)
{
	gn_script_add(c->script, "src=%s\n", path(c, "src"));
	add_with_options(c, "cp");
	gn_script_add(c->script, " %s %s", gn_ends_in(text(c, "src"), "/*") ? "\"${src%?}\"*" : "\"$src\"",
		      path(c, "dest"));
	return carry_out(c, "cannot copy");
}

/* ---- jobs ---- */

static int submitted(struct call *c, bool ok, const char *id_or_error)
{
	c->result = json_pack("[bo]", ok, gn_bytes_as_text(id_or_error, strlen(id_or_error)));
	return 0;
}

/* [false, error] says that there is no job. After a lost connection nobody knows, so that is a failure. */
static int submit_job(struct call *c)
{
	GN_CLEANUP(gn_free_p) char *directory = full_path(c, "directory");
	const char *walltime = text(c, "requested_walltime");
	const int64_t seconds = *walltime ? gn_walltime_parse(walltime) : 0;
	char id[GN_SCHEDULER_ID];

	if (!directory)
		return no_memory(c);
	if (seconds < 0 || seconds > INT32_MAX)
		return submitted(c, false, "requested_walltime must be [DAYS-]HOURS:MM:SS or MINUTES:SS");
	const struct gn_scheduler_request request = {
		.directory = directory,
		.executable = text(c, "executable"),
		.nodes = (uint32_t)json_integer_value(json_object_get(c->arguments, "num_nodes")),
		.walltime = (gn_dur)seconds * GN_SEC,
	};
	int r = gn_scheduler_submit(c->machine, &request, id, c->err);

	if (r == -EREMOTEIO)
		return submitted(c, false, c->err->text);
	return r < 0 ? r : submitted(c, true, id);
}

static int job_status(struct call *c)
{
	const json_t *ids = json_object_get(c->arguments, "queue_id");
	const size_t n = json_array_size(ids);
	GN_CLEANUP(gn_free_p) struct gn_scheduled *jobs = calloc(n + 1, sizeof(*jobs));

	if (!jobs)
		return no_memory(c);
	for (size_t i = 0; i < n; i++)
		jobs[i].id = json_string_value(json_array_get(ids, i));
	int r = n ? gn_scheduler_status(c->machine, jobs, n, c->err) : 0;

	c->result = json_object();
	for (size_t i = 0; r == 0 && i < n; i++)
		if (json_object_set_new(c->result, jobs[i].id, gn_rpc_job_result(&jobs[i])) < 0)
			r = no_memory(c);
	return r;
}

static int cancel_job(struct call *c)
{
	return gn_scheduler_cancel(c->machine, text(c, "queue_id"), c->err);
}

static int machine_status(struct call *c)
{
	struct gn_scheduler_summary jobs;
	int r = gn_scheduler_summary(c->machine, &jobs, c->err);

	if (r == 0)
		c->result = json_sprintf("Connected (Q=%u,R=%u)", jobs.queued, jobs.running);
	return r;
}

/* cd does not begin in the working directory, so that it leads out of one that was removed. */
static const struct {
	int (*call)(struct call *c);
	bool in_working_directory;
} methods[GN_RPC_METHODS] = {
	[GN_RPC_RUN] = { run, true },
	[GN_RPC_PUT] = { put, true },
	[GN_RPC_GET] = { get, true },
	[GN_RPC_CD] = { change_directory, false },
	[GN_RPC_GETCWD] = { get_directory, true },
	[GN_RPC_LS] = { list, true },
	[GN_RPC_MKDIR] = { make_directory, true },
	[GN_RPC_RM] = { remove_file, true },
	[GN_RPC_RMDIR] = { remove_directory, true },
	[GN_RPC_MV] = { move, true },
	[GN_RPC_CP] = { copy, true },
	[GN_RPC_SUBMIT_JOB] = { submit_job, false },
	[GN_RPC_GET_JOB_STATUS] = { job_status, false },
	[GN_RPC_CANCEL_JOB] = { cancel_job, false },
	[GN_RPC_GETSTATUS] = { machine_status, false },
};

int gn_remote_call(struct gn_remote *remote, enum gn_rpc_method_id method, const json_t *arguments,
		   json_t **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call shell = { .max = GN_RPC_OUTPUT_MAX };
	struct call c = { remote, &remote->machine, arguments, &shell, &shell.script, json_null(), err };

	if (methods[method].in_working_directory)
		enter(&c, working_directory(&c));
	int r = methods[method].call(&c);

	if (r < 0)
		json_decref(c.result);
	else
		*ret = c.result;
	return r;
}
