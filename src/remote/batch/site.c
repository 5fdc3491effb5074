/* SPDX-License-Identifier: MIT */
#include "remote/batch/site.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "remote/batch/spool.h"
#include "remote/job/dispatch.h"
#include "remote/queue/messages.h"
#include "util/log.h"
#include "util/save.h"
#include "util/version.h"

enum { SCHEDULED_TASKS = 16 };

/* The lines that probe_machine() reads from the machine. */
enum { HAS_DIRECTORY, ARCHITECTURE, CPUS, PARENT, FACTS };

/* Validate the state file strictly: the directory that it names will later be removed recursively. */
void gn_site_init(struct gn_site *s, const struct gn_hpc_cluster *c, const char *study_directory,
		  const struct gn_cancel_check *cancel)
{
	*s = (struct gn_site){ .cluster = c,
			       .machine = c->machine,
			       .cancel = cancel,
			       .keep_waiting = { gn_site_keep_waiting, s },
			       .study_directory = study_directory,
			       .submitted = gn_now() };
	s->machine.cancel = &s->keep_waiting;
	s->machine.directory = s->directory;
	snprintf(s->state_file, sizeof(s->state_file), "%s/machine-%s", study_directory, c->machine.name);
	FILE *f = fopen(s->state_file, "re");
	unsigned scheduler;
	uint64_t local_inode;
	struct stat st;

	s->local_inode = stat(study_directory, &st) ? 0 : st.st_ino;
	if (!f ||
	    fscanf(f, "%" SCNx64 " %" SCNu64 " %u %4095[^\n]", &s->study_hash, &local_inode, &scheduler,
		   s->directory) != 4 ||
	    local_inode != s->local_inode || scheduler > GN_SCHEDULER_PBS || *s->directory != '/' ||
	    fnmatch("gossipnet-*.????????????????", basename(s->directory), 0))
		*s->directory = '\0';
	else
		s->machine.scheduler = (enum gn_scheduler_kind)scheduler;
	gn_fclose_p(&f);
}

static int write_state_file(const void *site, FILE *f, struct gn_err *err GN_UNUSED)
{
	const struct gn_site *s = site;

	fprintf(f, "%016" PRIx64 " %" PRIu64 " %u %s\n", s->study_hash, s->local_inode, s->machine.scheduler,
		s->directory);
	return 0;
}

/* The strings in @ret point into the output of @c. */
static int probe_machine(struct gn_site *s, struct gn_shell_call *c, char *ret[FACTS], struct gn_err *err)
{
	const char *given = s->cluster->machine.directory,
		   *parent = gn_script_path(&c->script, given ? given : "~");

	gn_script_add(
		&c->script,
		"echo \"$(ls -d %s 2>/dev/null)\"; uname -m; OMP_NUM_THREADS= nproc 2>/dev/null || echo 1\n"
		"cd; mkdir -p %s && cd %s && pwd",
		gn_script_word(&c->script, s->directory), parent, parent);
	const int r = gn_site_call(s, c, "cannot create the remote directory", err);
	char *rest = c->output.text;

	if (r < 0)
		return r;
	for (int i = 0; i < FACTS; i++)
		ret[i] = strsep(&rest, "\n");
	if (!rest || *rest || *ret[PARENT] != '/' || strlen(ret[PARENT]) > PATH_MAX / 2)
		return gn_fail(err, -EINVAL,
			       "%s: the path of the remote directory is too long or contains a newline",
			       s->machine.name);
	return 0;
}

/* On NFS, files that a task had open linger for a moment, so the removal is retried. */
static int clean_up(struct gn_site *s, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const char *directory = gn_script_word(&c.script, s->directory);
	int r = gn_site_cancel(s, err);

	if (r < 0 || s->keep)
		return r;
	gn_script_add(&c.script, "rm -rf %s 2>/dev/null || { sleep 3; rm -rf %s; }", directory, directory);
	r = gn_site_call(s, &c, "cannot remove the remote directory", err);
	if (r < 0)
		return r;
	unlink(s->state_file);
	*s->directory = '\0';
	memset(s->ids, 0, sizeof(s->ids));
	return 0;
}

static int start_fresh(struct gn_site *s, const char *parent, const char *study, struct gn_err *err)
{
	const int r = *s->directory ? clean_up(s, err) : 0;

	if (r < 0)
		return r;
	snprintf(s->directory, sizeof(s->directory), "%s/gossipnet-%s.%s", parent, study,
		 gn_random_id().text);
	return gn_save(s->state_file, write_state_file, s, err);
}

static int resume(struct gn_site *s, struct gn_err *err)
{
	const int r = gn_site_reattach(s, err);

	if (r == 0 && *s->ids[0])
		gn_log(GN_LOG_INFO, "%s: reattached to job %s", s->machine.name, s->ids[0]);
	return r;
}

/* The files in the spool directory are named after the numbers of runs, which every batch uses anew. */
static int empty_spool(struct gn_site *s, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const int r = gn_site_cancel(s, err);

	memset(s->ids, 0, sizeof(s->ids));
	gn_site_enter(s, &c.script);
	gn_script_add(&c.script, "rm -rf ids " GN_SPOOL_DIRECTORIES " && mkdir -m 700 " GN_SPOOL_DIRECTORIES);
	return r < 0 ? r : gn_site_call(s, &c, "cannot empty the remote directory", err);
}

static int unpark(struct gn_site *s, bool has_broker, struct gn_err *err)
{
	const int r = has_broker ? gn_site_reattach(s, err) : empty_spool(s, err);

	return r < 0 ? r : gn_save(s->state_file, write_state_file, s, err);
}

int gn_site_open(struct gn_site *s, const struct gn_batch *b, const struct gn_study_work *w,
		 const struct gn_broker_login *login, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const uint64_t study_hash = gn_hash_bytes(gn_dispatch_study_hash(w->plan, login != NULL),
						  gn_exact_version, strlen(gn_exact_version));
	GN_CLEANUP(gn_free_p) char *parked = gn_steal_ptr(b->parked);
	char *facts[FACTS];
	int r = 0;

	if (s->machine.scheduler != s->cluster->machine.scheduler)
		r = gn_fail(err, -EINVAL,
			    "%s: this study still has a job that was submitted with \"scheduler: "
			    "%s\"; restore that setting, or cancel the job and remove %s",
			    s->machine.name, gn_scheduler_names[s->machine.scheduler], s->state_file);
	r = r < 0 ? r : probe_machine(s, &c, facts, err);
	if (r < 0) {
		*s->directory = '\0'; /* leave the remote directory and its job untouched */
		return r;
	}
	const bool found = *facts[HAS_DIRECTORY] && s->study_hash == study_hash;
	const uint32_t cpus = (uint32_t)strtoul(facts[CPUS], NULL, 10);

	s->tasks = s->cluster->tasks;
	if (!s->tasks)
		s->tasks = s->machine.scheduler == GN_SCHEDULER_NONE ? GN_MAX(cpus, 1) : SCHEDULED_TASKS;
	s->study_hash = study_hash;
	s->keep = found && !login;
	if (parked && *facts[HAS_DIRECTORY])
		return unpark(s, login, err);
	r = found ? resume(s, err) : start_fresh(s, facts[PARENT], w->plan->name, err);
	if (r < 0)
		return r;
	return gn_site_install(s, gn_shell_one_line(facts[ARCHITECTURE]), w->order.n_simulated < w->order.n,
			       login, err);
}

void gn_site_close(struct gn_site *s)
{
	struct gn_err why;

	s->grace_since = gn_now();
	if (*s->directory && (s->gave_up || clean_up(s, &why) < 0))
		gn_log(GN_LOG_WARNING,
		       "%s: %scannot clean up %s, and its job may still be running; "
		       "run the same command again to reattach",
		       s->machine.name, s->gave_up ? "stopped waiting for the machine; " : "", s->directory);
	else if (*s->directory)
		gn_log(GN_LOG_INFO,
		       "%s: kept the remote directory %s; run the same command again to fetch its results",
		       s->machine.name, s->directory);
	s->grace_since = 0;
}

/* The hash is cleared, so that even an identical batch of a later invocation does not read the old answers.
 */
void gn_site_leave(struct gn_site *s, const struct gn_batch *b, const struct gn_study_work *w)
{
	if (w->batch && w->done == w->plan->n_runs && *s->directory && !s->gave_up) {
		s->study_hash = 0;
		if (!gn_save(s->state_file, write_state_file, s, NULL))
			*b->parked = gn_strdup(w->dir);
	}
	if (!*b->parked)
		gn_site_close(s);
}

void gn_batch_clean_up(const struct gn_hpc_cluster *c, const char *study_directory)
{
	struct gn_site s;

	gn_site_init(&s, c, study_directory, NULL);
	gn_site_close(&s);
}
