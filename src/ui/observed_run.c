/* SPDX-License-Identifier: MIT */
#include "ui/observed_run.h"

#include <sys/stat.h>
#include <time.h>

#include "live/control/client.h"
#include "store/directory.h"
#include "store/reader.h"

int gn_observed_run_connect(const char *socket, const char *directory, struct gn_observed_run *ret,
			    struct gn_err *err)
{
	struct gn_observed_run l = { .run = NULL };
	struct gn_running_server server;
	int r = gn_running_connect(socket, &l.run, &server, err);

	if (r < 0)
		return r;
	snprintf(l.directory, sizeof(l.directory), "%s", directory);
	*ret = l;
	return 0;
}

int gn_observed_run_find(const char *run, struct gn_observed_run *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *directory = NULL;
	struct gn_running_found found;

	if (gn_running_find(run, &found, NULL) == 0 &&
	    gn_observed_run_connect(found.socket, found.dir, ret, NULL) == 0)
		return 0;
	int r = gn_result_dir_find(run, &directory, err);

	if (r < 0)
		return r;
	*ret = (struct gn_observed_run){ .run = NULL };
	snprintf(ret->directory, sizeof(ret->directory), "%s", directory);
	return 0;
}

/* Test whether the run's control connection is still open, and discard any unsolicited messages. */
static bool is_running(struct gn_observed_run *l)
{
	struct gn_channel_message m;
	int r = 1;

	while (l->run && r > 0)
		r = gn_channel_next(l->run, &m, NULL);
	if (r < 0)
		l->run = gn_channel_free(l->run);
	return l->run != NULL;
}

int gn_observed_run_open(struct gn_observed_run *l, bool wait, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *index = gn_format("%s/run.db-shm", l->directory);
	struct stat st;
	int r;

	/* A run.db that is still being created cannot be opened yet. */
	while ((r = gn_result_open(l->directory, &l->db, err)) < 0 && wait && is_running(l))
		nanosleep(&(struct timespec){ .tv_nsec = 50 * GN_MSEC }, NULL);
	l->guest = stat(index, &st) == 0 && S_ISDIR(st.st_mode); /* see src/store/guard.c */
	return r;
}

static void reopen_database(struct gn_observed_run *l)
{
	sqlite3 *before = l->db;

	l->db = NULL;
	if (gn_observed_run_open(l, false, NULL) < 0)
		l->db = before;
	else
		sqlite3_close(before);
}

void gn_observed_run_refresh(struct gn_observed_run *l)
{
	const int r = l->run ? gn_counts_fetch(l->run, &l->counts, NULL) : 0;
	const bool ended = r < 0 && r != -EAGAIN;

	if (ended)
		l->run = gn_channel_free(l->run);
	/* Reopen at the end of the run too, because a finished database may need another open mode. */
	if (ended || (l->run && l->guest))
		reopen_database(l);
}

void gn_observed_run_done(struct gn_observed_run *l)
{
	gn_channel_free(l->run);
	gn_counts_done(&l->counts);
	sqlite3_close(l->db);
	*l = (struct gn_observed_run){ .run = NULL };
}
