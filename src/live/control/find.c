/* SPDX-License-Identifier: MIT */
/* Resolves a name or path from the command line to a running network. */
#include <stdio.h>
#include <string.h>

#include "live/control/client.h"
#include "store/directory.h"
#include "store/reader.h"

struct names {
	const struct gn_running *runs;
	size_t n;
};

static const char *run_name(const void *context, size_t i)
{
	const struct names *names = context;

	return i < names->n ? names->runs[i].name : NULL;
}

/* Return the canonical result directory if @run is the path of a directory or of its run.db, or NULL. */
static char *directory_of(const char *run)
{
	static const char file[] = "/run.db";
	char *path = realpath(run, NULL);
	size_t len = path ? strlen(path) : 0, tail = strlen(file);

	if (len > tail && strcmp(path + len - tail, file) == 0)
		path[len - tail] = 0;
	return path;
}

/* A finished run has a verdict. */
static bool has_ended(const char *dir)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", dir);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	char verdict[16];

	return path && gn_run_open(path, &db, NULL) == 0 &&
	       gn_run_meta(db, "verdict", verdict, sizeof(verdict));
}

static int no_such_run(const char *run, const struct names *names, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = NULL;
	const bool is_result = gn_result_dir_find(run, &dir, NULL) == 0;
	const char *near;

	for (size_t i = 0; geteuid() != 0 && i < names->n; i++)
		if (!strcmp(names->runs[i].phase, "foreign") && !(is_result && has_ended(dir)))
			return gn_fail(err, is_result ? -ESRCH : -ENOENT,
				       "you have no running network called \"%s\", but another user has a "
				       "running network; use sudo if that user is root",
				       run);
	if (is_result)
		return gn_fail(err, -ESRCH,
			       "network %s is not running; start it with gossipnet run "
			       "%s/topology.yaml, or list the running networks with gossipnet ls",
			       run, dir);
	near = gn_nearest(run, run_name, names);
	return gn_fail(err, -ENOENT, "no network called \"%s\" is running%s%s%s; see gossipnet ls", run,
		       near ? " (did you mean " : "", near ? near : "", near ? "?)" : "");
}

/* Match by result directory first, then choose the newest run with that name. */
static const struct gn_running *choose(const struct names *names, const char *run, const char *dir,
				       bool untrusted)
{
	const struct gn_running *runs = names->runs;

	for (size_t i = 0; dir && i < names->n; i++)
		if (runs[i].untrusted == untrusted && strcmp(runs[i].dir, dir) == 0)
			return &runs[i];
	for (size_t i = names->n; i-- > 0;)
		if (runs[i].untrusted == untrusted && strcmp(runs[i].name, run) == 0)
			return &runs[i];
	return NULL;
}

/* Networks of other users come last, because they can claim any name. */
int gn_running_find(const char *run, struct gn_running_found *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = directory_of(run);
	const struct gn_running *found;
	struct gn_running *runs;
	size_t n;
	int r = gn_running_list(&runs, &n, err);

	if (r < 0)
		return r;
	const struct names names = { runs, n };

	found = choose(&names, run, dir, false);
	if (!found)
		found = choose(&names, run, dir, true);
	if (found) {
		ret->guest = found->guest;
		ret->distributed = found->machines;
		ret->untrusted = found->untrusted;
		memcpy(ret->socket, found->socket, sizeof(ret->socket));
		snprintf(ret->dir, sizeof(ret->dir), "%s", found->dir);
	} else {
		r = no_such_run(run, &names, err);
	}
	gn_running_free(runs, n);
	return r;
}
