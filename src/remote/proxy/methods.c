/* SPDX-License-Identifier: MIT */
/* Defines and executes the proxy's RPC methods. Each method turns validated arguments into a shell script or
 * a scheduler call, and the outcome into the JSON result that clients of mproxy expect. A dummy machine only
 * pretends. */
#include "remote/proxy/methods.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "util/base64.h"
#include "util/save.h"

/* ---- results ---- */

/* Build the result of the method "run". This function takes ownership of @output and @errors. */
static json_t *run_result(const json_t *arguments, const char *shell, json_t *output, json_t *errors,
			  int status)
{
	json_t *env = json_object_get(arguments, "env");

	return json_pack("{so so ss ss so so si sb s[ss] sb}", "stdout", output, "stderr", errors, "encoding",
			 "utf-8", "command", gn_json_get_str(arguments, "cmd"), "shell",
			 gn_bytes_as_text(shell, strlen(shell)), "env",
			 json_is_object(env) ? json_incref(env) : json_object(), "exited", status, "pty",
			 false, "hide", "stdout", "stderr", "error", status != 0);
}

enum { NUMBER_TEXT = 24 };

/* Format @value, which is negative if it is unknown. Clients store these values as strings and compare them
 * with "-". */
static const char *number(int64_t value, char buf[NUMBER_TEXT])
{
	snprintf(buf, NUMBER_TEXT, "%" PRId64, value);
	return value < 0 ? "-" : buf;
}

static json_t *job_result(const struct gn_scheduler_job *job)
{
	char used[GN_WALLTIME_TEXT], queued[NUMBER_TEXT], run[NUMBER_TEXT];

	return json_pack("[ssss]", gn_scheduler_state_name(job->state),
			 gn_walltime_text(GN_MAX(job->run_s, 0), used), number(job->queued_s, queued),
			 number(job->run_s, run));
}

static json_t *job_lines(const struct gn_scheduler_list *list,
			 void (*print)(FILE *f, const struct gn_scheduler_job *job))
{
	struct gn_string s;

	gn_string_begin(&s);
	for (size_t i = 0; i < list->n; i++)
		print(s.f, &list->jobs[i]);
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&s);

	return gn_bytes_as_text(text, s.n);
}

static void print_detailed(FILE *f, const struct gn_scheduler_job *job)
{
	char used[GN_WALLTIME_TEXT], nodes[NUMBER_TEXT], queued[NUMBER_TEXT], run[NUMBER_TEXT];

	if (gn_scheduler_is_active(job->state))
		fprintf(f, "%s %s %s %s %s %s\n", job->id, gn_scheduler_state_name(job->state),
			job->run_s < 0 ? "N/A" : gn_walltime_text(job->run_s, used),
			job->nodes ? number(job->nodes, nodes) : "-", number(job->queued_s, queued),
			number(job->run_s, run));
}

/* VESTEC's status manager converts every column but the first to a number, so none may be unknown. */
static void print_historical(FILE *f, const struct gn_scheduler_job *job)
{
	if (job->run_s >= 0 && job->queued_s >= 0 && job->walltime_s >= 0)
		fprintf(f, "%s %u %" PRId64 " %" PRId64 "\n", job->id, job->nodes, job->queued_s,
			job->walltime_s);
}

/* ---- files on the proxy's own machine, for "upload" and "download" ---- */

enum { LOCAL_FILE_MAX = 1 << 30 }; /* bytes; a file is transferred through memory */

/* Like realpath(), but the last component of the absolute @path may be missing. Return: 0 or -errno. */
static int resolve(char *path, char ret[PATH_MAX])
{
	char *slash = strrchr(path, '/');

	if (realpath(path, ret))
		return 0;
	if (errno != ENOENT)
		return -errno;
	*slash = '\0';
	if (!realpath(*path ? path : "/", ret))
		return -errno;
	*slash = '/';
	if (strlen(ret) + strlen(slash) >= PATH_MAX)
		return -ENAMETOOLONG;
	strcat(ret, slash);
	return 0;
}

static bool is_below(const char *path, const char *directory)
{
	const size_t n = strcmp(directory, "/") ? strlen(directory) : 0;

	return !strncmp(path, directory, n) && path[n] == '/';
}

/*
 * Resolve @path, which is absolute or relative to @directory, to a path without symbolic links. The file need
 * not exist, but its parent must. Return: 0; -EACCES if @directory is NULL or does not contain the file;
 * -EINVAL if the file exists and is not a regular file; another -Exxx.
 *
 * Clients are confined to @directory, so that they cannot read the proxy's ssh keys or replace its
 * configuration.
 */
static int resolve_local_file(const char *directory, const char *path, char ret[PATH_MAX], struct gn_err *err)
{
	char base[PATH_MAX];
	struct stat st;

	if (!directory)
		return gn_fail(
			err, -EACCES,
			"access to the proxy's local files is disabled; set the machine's key \"local_dir\"");
	if (!realpath(directory, base))
		return gn_fail(err, -errno, "cannot open the local_dir %s: %m", directory);
	GN_CLEANUP(gn_free_p) char *full = *path == '/' ? gn_strdup(path) : gn_format("%s/%s", base, path);
	const int r = resolve(full, ret);

	if (r < 0)
		return gn_fail(err, r, "cannot find the local file %s: %s", path, strerror(-r));
	if (!is_below(ret, base))
		return gn_fail(err, -EACCES, "the local file %s is not inside the local_dir %s", path, base);
	/* This also rejects a dangling symbolic link, whose target could be anywhere. */
	if (!lstat(ret, &st) && !S_ISREG(st.st_mode))
		return gn_fail(err, -EINVAL, "the local file %s is not a regular file", path);
	return 0;
}

/* ---- a call in progress ---- */

struct gn_rpc_execution {
	struct gn_remote *remote;
	struct gn_machine *machine;
	const struct gn_rpc_method *method;
	const json_t *arguments;
	struct gn_shell_call *shell;
	struct gn_script *script;
	json_t *result; /* JSON null, unless the method returns a value */
	struct gn_err *err;
	struct gn_scheduler_list jobs; /* for the methods that list jobs */
};

static const char *text(const struct gn_rpc_execution *c, const char *argument)
{
	return gn_json_get_str(c->arguments, argument);
}

static const char *path(struct gn_rpc_execution *c, const char *argument)
{
	return gn_script_path(c->script, *text(c, argument) ? text(c, argument) : ".");
}

static const char *working_directory(const struct gn_rpc_execution *c)
{
	return *c->remote->directory ? c->remote->directory : c->machine->directory;
}

/* Resolve a path argument against the working directory, for a command that does not start there. Return:
 * a string that the caller frees. */
static char *full_path(const struct gn_rpc_execution *c, const char *argument)
{
	const char *given = text(c, argument), *base = working_directory(c);

	if (*given == '/' || !strcmp(given, "~") || !strncmp(given, "~/", 2))
		return gn_strdup(given);
	return gn_format("%s%s%s", base, gn_ends_with(base, "/") ? "" : "/", given);
}

static void enter(struct gn_rpc_execution *c, const char *directory)
{
	gn_script_add(c->script, "cd %s || exit\n", gn_script_path(c->script, directory));
}

static int run_script(struct gn_rpc_execution *c, const char *failure)
{
	return gn_shell_run_checked(c->machine, c->shell, failure, c->err);
}

/* ---- commands ---- */

/* The shell's path is printed before the output. Its presence shows that the exit status is that of the
 * command. */
static int run(struct gn_rpc_execution *c)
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
	c->result = run_result(c->arguments, output->text,
			       gn_bytes_as_text(output->text + start, output->n - start),
			       gn_bytes_as_text(errors->text, errors->n), c->shell->status);
	return 0;
}

/* ---- files ---- */

/* A lost connection or a full disk leaves the old file intact, unless the file must be written in place to
 * preserve its links or its owner. */
static int write_remote(struct gn_rpc_execution *c, const char *argument, const char *bytes, size_t n)
{
	c->shell->input = bytes;
	c->shell->n_input = n;
	gn_script_add(
		c->script,
		"dest=%s part=.gossipnet-put.$$\n"
		"case $dest in */*) part=${dest%%/*}/$part ;; esac\n"
		"trap 'rm -f \"$part\"' EXIT\n"
		"(set -C && cat >\"$part\") && [ $(wc -c <\"$part\") -eq %zu ] || exit\n"
		"plain=$(find \"$dest\" -prune -type f -links 1 -user \"$(id -u)\" -perm -200 2>/dev/null)\n"
		"if [ ! -e \"$dest\" ] || { [ -n \"$plain\" ] && chmod --reference=\"$dest\" \"$part\"; }\n"
		"then mv \"$part\" \"$dest\"; else cat \"$part\" >\"$dest\"; fi",
		path(c, argument), n);
	return run_script(c, "cannot write the file");
}

/* The file's contents become the output of the call. */
static int read_remote(struct gn_rpc_execution *c, const char *argument, size_t max)
{
	c->shell->max = max;
	gn_script_add(c->script, "cat %s", path(c, argument));
	return run_script(c, "cannot read the file");
}

static int put(struct gn_rpc_execution *c)
{
	GN_CLEANUP(gn_free_p) char *bytes = gn_alloc(strlen(text(c, "src_bytes")) + 1, 1);

	return write_remote(c, "dest", bytes, (size_t)gn_bytes_from_base64(text(c, "src_bytes"), bytes));
}

static int get(struct gn_rpc_execution *c)
{
	int r = read_remote(c, "src", GN_RPC_FILE_MAX);

	if (r == 0)
		c->result = gn_bytes_as_base64(c->shell->output.text, c->shell->output.n);
	return r;
}

static int upload(struct gn_rpc_execution *c)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer file = { 0 };
	char local[PATH_MAX];
	int r = resolve_local_file(c->remote->local_directory, text(c, "src_file"), local, c->err);

	if (r < 0)
		return r;
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(local, "re");

	r = f ? gn_slurp(f, LOCAL_FILE_MAX, &file.text, &file.n) : -errno;
	return r < 0 ? gn_fail(c->err, r, "cannot read the local file %s: %s", local, strerror(-r))
		     : write_remote(c, "dest_file", file.text, file.n);
}

static int download(struct gn_rpc_execution *c)
{
	char local[PATH_MAX];
	int r = resolve_local_file(c->remote->local_directory, text(c, "dest_file"), local, c->err);

	r = r < 0 ? r : read_remote(c, "src_file", LOCAL_FILE_MAX);
	if (r < 0)
		return r;
	r = gn_save_bytes(local, c->shell->output.text, c->shell->output.n);
	return r < 0 ? gn_fail(c->err, r, "cannot write the local file %s: %s", local, strerror(-r)) : 0;
}

/* scp reads a colon as the end of a host name. The prefix ./ protects the colons of the source path, and the
 * brackets protect those of an IPv6 address. */
static int remote_copy(struct gn_rpc_execution *c)
{
	const char *login = text(c, "dest_machine"), *error = gn_machine_name_error(login);
	const char *at = strrchr(login, '@'), *host = at ? at + 1 : login;

	if (error)
		return gn_fail(c->err, -EINVAL, "the argument dest_machine %s", error);
	GN_CLEANUP(gn_free_p)
	char *target = gn_format("%.*s[%s]:%s", (int)(host - login), login, host, text(c, "dest_file"));

	gn_script_add(c->script, "src=%s; case $src in /*) ;; *) src=./$src ;; esac\nscp -B -- \"$src\" %s",
		      path(c, "src_file"), gn_script_word(c->script, target));
	return run_script(c, "scp failed");
}

static int query_directory(struct gn_rpc_execution *c)
{
	gn_script_add(c->script, "printf %%s \"$PWD\"");
	return run_script(c, "cannot enter the directory");
}

static int change_directory(struct gn_rpc_execution *c)
{
	GN_CLEANUP(gn_free_p) char *wanted = full_path(c, "dirname");

	enter(c, wanted);
	int r = query_directory(c);

	if (r < 0)
		return r;
	if (c->shell->output.n >= sizeof(c->remote->directory))
		return gn_fail(c->err, -ENAMETOOLONG, "the path of the new working directory is too long");
	strcpy(c->remote->directory, c->shell->output.text);
	return 0;
}

static int get_directory(struct gn_rpc_execution *c)
{
	int r = query_directory(c);

	if (r == 0)
		c->result = gn_bytes_as_text(c->shell->output.text, c->shell->output.n);
	return r;
}

static json_t *split(const struct gn_buffer *b, char terminator)
{
	json_t *items = json_array();

	for (size_t at = 0, n; at < b->n; at += n + 1) {
		n = (size_t)(strchrnul(b->text + at, terminator) - (b->text + at));
		gn_json_add(items, NULL, gn_bytes_as_text(b->text + at, n));
	}
	return items;
}

/* The shell lists the names, because the output of ls is ambiguous for names that contain a newline. */
static int list_directory(struct gn_rpc_execution *c)
{
	static const char names[] =
		"ls \"$1\" >/dev/null || exit\n"
		"if [ -d \"$1\" ]; then set -- \"$1\"/..?* \"$1\"/.[!.]* \"$1\"/*; fi\n"
		"for f; do if [ -e \"$f\" ] || [ -L \"$f\" ]; then printf '%s\\0' \"${f##*/}\"; fi; done";
	const bool lines = c->remote->lists_long;

	gn_script_add(c->script, "set -- %s\n%s", path(c, "dirname"),
		      lines ? "LC_ALL=C ls -l \"$1\"" : names);
	int r = run_script(c, "cannot list the directory");

	if (r == 0)
		c->result = split(&c->shell->output, lines ? '\n' : '\0');
	return r;
}

/* Append @program and the words of the argument "args" to the script. */
static void add_with_options(struct gn_rpc_execution *c, const char *program)
{
	GN_CLEANUP(gn_free_p) char *words = gn_strdup(text(c, "args"));

	gn_script_add(c->script, "%s", program);
	for (char *rest = words, *word; (word = strsep(&rest, " \t"));)
		if (*word)
			gn_script_add(c->script, " %s", gn_script_word(c->script, word));
}

/* mkdir, rm, rmdir and mv: run the program of that name with the method's path arguments. */
static int run_file_command(struct gn_rpc_execution *c)
{
	char failure[32];

	add_with_options(c, c->method->name);
	for (const struct gn_rpc_parameter *p = c->method->parameters; p->type == GN_RPC_PATH; p++)
		gn_script_add(c->script, " %s", path(c, p->name));
	snprintf(failure, sizeof(failure), "%s failed", c->method->name);
	return run_script(c, failure);
}

/* Clients fill a job's directory from a template by copying a path that ends in a star. */
static int copy(struct gn_rpc_execution *c)
{
	gn_script_add(c->script, "src=%s\n", path(c, "src"));
	add_with_options(c, "cp");
	gn_script_add(c->script, " %s %s", gn_ends_with(text(c, "src"), "/*") ? "\"${src%?}\"*" : "\"$src\"",
		      path(c, "dest"));
	return run_script(c, "cp failed");
}

/* ---- jobs ---- */

static int submitted(struct gn_rpc_execution *c, bool ok, const char *id_or_error)
{
	c->result = json_pack("[bo]", ok, gn_bytes_as_text(id_or_error, strlen(id_or_error)));
	return 0;
}

/* The result [false, error] guarantees that no job exists. After a lost connection that is unknown, so the
 * request fails instead. */
static int submit_job(struct gn_rpc_execution *c)
{
	GN_CLEANUP(gn_free_p) char *directory = full_path(c, "directory");
	const char *walltime = text(c, "requested_walltime");
	const int64_t seconds = *walltime ? gn_walltime_parse(walltime) : 0;
	char id[GN_SCHEDULER_ID];

	if (seconds < 0 || seconds > INT32_MAX)
		return submitted(c, false, "requested_walltime must be [DAYS-]HOURS:MM:SS or MINUTES:SS");
	const struct gn_scheduler_request request = {
		.directory = directory,
		.executable = text(c, "executable"),
		.nodes = (uint32_t)gn_json_get_int(c->arguments, "num_nodes"),
		.walltime = (gn_dur)seconds * GN_SEC,
	};
	int r = gn_scheduler_submit(c->machine, &request, id, c->err);

	if (r == -EREMOTEIO)
		return submitted(c, false, c->err->text);
	return r < 0 ? r : submitted(c, true, id);
}

static int job_status(struct gn_rpc_execution *c)
{
	const json_t *ids = json_object_get(c->arguments, "queue_id");
	const size_t n = json_array_size(ids);
	GN_CLEANUP(gn_free_p) struct gn_scheduler_job *jobs = gn_alloc(n, sizeof(*jobs));

	for (size_t i = 0; i < n; i++)
		jobs[i].id = json_string_value(json_array_get(ids, i));
	int r = n ? gn_scheduler_status(c->machine, jobs, n, c->err) : 0;

	c->result = json_object();
	for (size_t i = 0; r == 0 && i < n; i++)
		gn_json_add(c->result, jobs[i].id, job_result(&jobs[i]));
	return r;
}

static int cancel_job(struct gn_rpc_execution *c)
{
	return gn_scheduler_cancel(c->machine, text(c, "queue_id"), c->err);
}

static int machine_status(struct gn_rpc_execution *c)
{
	const int r = gn_scheduler_list_current(c->machine, &c->jobs, c->err);

	c->result =
		json_sprintf("Connected (Q=%u,R=%u)", gn_scheduler_list_count(&c->jobs, GN_SCHEDULED_QUEUED),
			     gn_scheduler_list_count(&c->jobs, GN_SCHEDULED_RUNNING));
	return r;
}

static int detailed_status(struct gn_rpc_execution *c)
{
	const int r = gn_scheduler_list_current(c->machine, &c->jobs, c->err);

	c->result = job_lines(&c->jobs, print_detailed);
	return r;
}

static int historical_status(struct gn_rpc_execution *c)
{
	const int r = gn_scheduler_list_history(c->machine, text(c, "start_time"), text(c, "end_time"),
						&c->jobs, c->err);

	c->result = job_lines(&c->jobs, print_historical);
	return r;
}

/* ---- the dummy machine ---- */

static json_t *pretend_run(struct gn_rpc_execution *c)
{
	return run_result(c->arguments, "", json_string("dummy execution"), json_string("none"), 0);
}

/* Return: the state of a dummy job, or NULL if there is no such job. */
static uint8_t *dummy_state(struct gn_remote *remote, const char *id)
{
	uint64_t i;

	if (strlen(id) != strlen("Q99999") || *id != 'Q' || !gn_parse_u64(id + 1, &i))
		return NULL;
	return remote->dummy_jobs[i] == GN_SCHEDULED_UNKNOWN ? NULL : &remote->dummy_jobs[i];
}

static json_t *pretend_submit(struct gn_rpc_execution *c)
{
	struct gn_remote *remote = c->remote;

	remote->last_dummy_job = (remote->last_dummy_job + 1) % GN_ARRAY_LEN(remote->dummy_jobs);
	remote->dummy_jobs[remote->last_dummy_job] = GN_SCHEDULED_QUEUED;
	return json_pack("[bo]", true, json_sprintf("Q%05u", remote->last_dummy_job));
}

/* Each status query advances a dummy job to its next state. */
static json_t *advance(uint8_t *state)
{
	if (!state)
		return json_pack("[ssss]", "UNKNOWN", "0:0:0", "-", "-");
	if (*state == GN_SCHEDULED_QUEUED)
		*state = GN_SCHEDULED_RUNNING;
	else if (*state == GN_SCHEDULED_RUNNING)
		*state = GN_SCHEDULED_COMPLETED;
	return json_pack("[ssss]", gn_scheduler_state_name(*state), "0:0:1", "-", "-");
}

static json_t *pretend_status(struct gn_rpc_execution *c)
{
	const json_t *ids = json_object_get(c->arguments, "queue_id");
	json_t *jobs = json_object();

	for (size_t i = 0; i < json_array_size(ids); i++) {
		const char *id = json_string_value(json_array_get(ids, i));

		gn_json_add(jobs, id, advance(dummy_state(c->remote, id)));
	}
	return jobs;
}

static json_t *pretend_cancel(struct gn_rpc_execution *c)
{
	uint8_t *state = dummy_state(c->remote, text(c, "queue_id"));

	if (state)
		*state = GN_SCHEDULED_CANCELLED;
	return json_null();
}

/* ---- the methods ---- */

/* clang-format off */
#define REQUIRED(name, type) { name, GN_RPC_##type, false }
#define OPTIONAL(name, type) { name, GN_RPC_##type, true }

/* cd does not start in the working directory, so that it can leave a directory that was removed. */
static const struct gn_rpc_method methods[] = {
	{ "run", { REQUIRED("cmd", STRING), OPTIONAL("env", VARIABLES) },
	  .execute = run, .in_working_directory = true, .pretend = pretend_run },
	{ "put", { REQUIRED("src_bytes", BYTES), REQUIRED("dest", PATH) },
	  .execute = put, .in_working_directory = true },
	{ "get", { REQUIRED("src", PATH) },
	  .execute = get, .in_working_directory = true, .canned = "\"U29tZSBkYXRh\"" },
	{ "cd", { REQUIRED("dirname", PATH) }, .execute = change_directory },
	{ "getcwd", { { 0 } },
	  .execute = get_directory, .in_working_directory = true, .canned = "\"/home/vestec\"" },
	{ "ls", { OPTIONAL("dirname", STRING) },
	  .execute = list_directory, .in_working_directory = true, .canned = "[\"README.md\"]" },
	{ "mkdir", { REQUIRED("d", PATH), OPTIONAL("args", STRING) },
	  .execute = run_file_command, .in_working_directory = true },
	{ "rm", { REQUIRED("filename", PATH) }, .execute = run_file_command, .in_working_directory = true },
	{ "rmdir", { REQUIRED("dirname", PATH) },
	  .execute = run_file_command, .in_working_directory = true },
	{ "mv", { REQUIRED("src", PATH), REQUIRED("dest", PATH) },
	  .execute = run_file_command, .in_working_directory = true },
	{ "cp", { REQUIRED("src", PATH), REQUIRED("dest", PATH), OPTIONAL("args", STRING) },
	  .execute = copy, .in_working_directory = true },
	{ "submitJob", { REQUIRED("num_nodes", COUNT), REQUIRED("requested_walltime", STRING),
			 REQUIRED("directory", STRING), REQUIRED("executable", PATH) },
	  .execute = submit_job, .pretend = pretend_submit },
	{ "getJobStatus", { REQUIRED("queue_id", STRINGS) },
	  .execute = job_status, .pretend = pretend_status },
	{ "cancelJob", { REQUIRED("queue_id", STRING) }, .execute = cancel_job, .pretend = pretend_cancel },
	{ "getstatus", { { 0 } }, .execute = machine_status, .canned = "\"connected\"" },
	{ "getDetailedStatus", { { 0 } }, .execute = detailed_status, .canned = "\"\"" },
	{ "getHistoricalStatus", { REQUIRED("start_time", STRING), REQUIRED("end_time", STRING) },
	  .execute = historical_status, .canned = "\"\"" },
	{ "upload", { REQUIRED("src_file", PATH), REQUIRED("dest_file", PATH) },
	  .execute = upload, .in_working_directory = true },
	{ "download", { REQUIRED("src_file", PATH), REQUIRED("dest_file", PATH) },
	  .execute = download, .in_working_directory = true },
	{ "remote_copy", { REQUIRED("src_file", PATH), REQUIRED("dest_machine", STRING), REQUIRED("dest_file", PATH) },
	  .execute = remote_copy, .in_working_directory = true },
};
/* clang-format on */

int gn_remote_call(struct gn_remote *remote, const struct gn_rpc_method *method, const json_t *arguments,
		   json_t **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call shell = { .max = GN_RPC_OUTPUT_MAX };
	struct gn_rpc_execution c = { remote, &remote->machine, method,	     arguments,
				      &shell, &shell.script,	json_null(), .err = err };

	if (remote->is_dummy) {
		*ret = method->pretend
			       ? method->pretend(&c)
			       : json_loads(method->canned ? method->canned : "null", JSON_DECODE_ANY, NULL);
		return 0;
	}
	if (method->in_working_directory)
		enter(&c, working_directory(&c));
	int r = method->execute(&c);

	gn_scheduler_list_done(&c.jobs);
	if (r < 0)
		json_decref(c.result);
	else
		*ret = c.result;
	return r;
}

const struct gn_rpc_method *gn_rpc_method_find(const char *name, struct gn_err *err)
{
	struct gn_word_list all = { .n = 0 };

	for (size_t i = 0; i < GN_ARRAY_LEN(methods); i++) {
		if (!strcmp(methods[i].name, name))
			return &methods[i];
		gn_word_list_add(&all, methods[i].name);
	}
	gn_fail(err, -EINVAL, "unknown method \"%.64s\"; the methods are %s", name, all.text);
	return NULL;
}
