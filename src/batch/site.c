/* SPDX-License-Identifier: MIT */
#include "batch/site.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "util/log.h"
#include "util/save.h"
#include "util/version.h"

enum { SCHEDULED_TASKS = 16 };

/* What a machine says of itself, a line each. */
enum { HAS_FOLDER, ARCHITECTURE, PROCESSORS, PARENT, FACTS };

/* The folder will be removed: a damaged note must name no other. */
void gn_site_init(struct gn_site *s, const struct gn_computer *c, const char *study_folder,
		  const struct gn_patience *patience)
{
	*s = (struct gn_site){ .computer = c, .machine = c->machine, .submitted = gn_now() };
	s->machine.patience = patience;
	s->machine.folder = s->folder;
	snprintf(s->note, sizeof(s->note), "%s/machine-%s", study_folder, c->machine.name);
	FILE *f = fopen(s->note, "re");
	unsigned scheduler;
	uint64_t home;
	struct stat st;

	s->home = stat(study_folder, &st) ? 0 : st.st_ino;
	if (!f ||
	    fscanf(f, "%" SCNx64 " %" SCNu64 " %u %4095[^\n]", &s->purpose, &home, &scheduler, s->folder) !=
		    4 ||
	    home != s->home || scheduler > GN_SCHEDULER_PBS || *s->folder != '/' ||
	    fnmatch("gossipnet-*.????????????????", basename(s->folder), 0))
		*s->folder = '\0';
	else
		s->machine.scheduler = (enum gn_scheduler_kind)scheduler;
	gn_fclose_p(&f);
}

static int write_note(const void *site, FILE *f, struct gn_err *err GN_UNUSED)
{
	const struct gn_site *s = site;

	fprintf(f, "%016" PRIx64 " %" PRIu64 " %u %s\n", s->purpose, s->home, s->machine.scheduler,
		s->folder);
	return 0;
}

static uint64_t purpose_of(const struct gn_study_plan *plan, bool workers)
{
	uint64_t hash = gn_hash_bytes(plan->topologies + workers, plan->text, strlen(plan->text));

	for (uint32_t i = 0; i < plan->n_files; i++)
		hash = gn_hash_bytes(hash, &plan->files[i].hash, sizeof(hash));
	return gn_hash_bytes(hash, gn_exact_version, strlen(gn_exact_version));
}

/* @ret: within @c. */
static int survey(struct gn_site *s, struct gn_shell_call *c, char *ret[FACTS], struct gn_err *err)
{
	const char *given = s->computer->machine.folder,
		   *parent = gn_script_path(&c->script, given ? given : "~");

	gn_script_add(
		&c->script,
		"echo \"$(ls -d %s 2>/dev/null)\"; uname -m; OMP_NUM_THREADS= nproc 2>/dev/null || echo 1\n"
		"cd; mkdir -p %s && cd %s && pwd",
		gn_script_word(&c->script, s->folder), parent, parent);
	const int r = gn_site_call(s, c, "its folder cannot be made", err);
	char *rest = c->output.text;

	if (r < 0)
		return r;
	for (int i = 0; i < FACTS; i++)
		ret[i] = strsep(&rest, "\n");
	if (!rest || *rest || *ret[PARENT] != '/' || strlen(ret[PARENT]) > PATH_MAX / 2)
		return gn_fail(err, -EINVAL, "%s: its folder's path is too long or has a line break",
			       s->machine.name);
	return 0;
}

/* On NFS, files that a task had open stay for a moment. */
static int leave(struct gn_site *s, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const char *folder = gn_script_word(&c.script, s->folder);
	int r = gn_site_cancel(s, err);

	if (r < 0 || s->keep)
		return r;
	gn_script_add(&c.script, "rm -rf %s 2>/dev/null || { sleep 3; rm -rf %s; }", folder, folder);
	r = gn_site_call(s, &c, "its folder cannot be removed", err);
	if (r < 0)
		return r;
	unlink(s->note);
	*s->folder = '\0';
	memset(s->ids, 0, sizeof(s->ids));
	return 0;
}

static int begin_anew(struct gn_site *s, const char *parent, const char *study, struct gn_err *err)
{
	const int r = *s->folder ? leave(s, err) : 0;

	if (r < 0)
		return r;
	snprintf(s->folder, sizeof(s->folder), "%s/gossipnet-%s.%08" PRIx32 "%08" PRIx32, parent, study,
		 arc4random(), arc4random());
	return gn_save(s->note, write_note, s, err);
}

static int resume(struct gn_site *s, struct gn_err *err)
{
	const int r = gn_site_recall(s, err);

	if (r == 0 && *s->ids[0])
		gn_log(GN_LOG_INFO, "%s: found job %s again", s->machine.name, s->ids[0]);
	return r;
}

int gn_site_open(struct gn_site *s, const struct gn_study_work *w, const struct gn_broker_login *login,
		 struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const uint64_t purpose = purpose_of(w->plan, login);
	char *facts[FACTS];
	int r = 0;

	if (s->machine.scheduler != s->computer->machine.scheduler)
		r = gn_fail(
			err, -EINVAL,
			"%s: this study has left a job with scheduler: %s; name that again, or cancel it and remove %s",
			s->machine.name, gn_scheduler_names[s->machine.scheduler], s->note);
	r = r < 0 ? r : survey(s, &c, facts, err);
	if (r < 0) {
		*s->folder = '\0'; /* what is there goes on */
		return r;
	}
	const bool found = *facts[HAS_FOLDER] && s->purpose == purpose;
	const uint32_t processors = (uint32_t)strtoul(facts[PROCESSORS], NULL, 10);

	s->tasks = s->computer->tasks;
	if (!s->tasks)
		s->tasks =
			s->machine.scheduler == GN_SCHEDULER_NONE ? GN_MAX(processors, 1) : SCHEDULED_TASKS;
	s->purpose = purpose;
	s->keep = found && !login;
	r = found ? resume(s, err) : begin_anew(s, facts[PARENT], w->plan->name, err);
	if (r < 0)
		return r;
	return gn_site_install(s, gn_shell_one_line(facts[ARCHITECTURE]), w->order.n_simulated < w->order.n,
			       login, err);
}

void gn_site_close(struct gn_site *s)
{
	gn_time since = gn_now();
	const struct gn_patience bearing = { gn_site_bears, &since };
	struct gn_err why;

	s->machine.patience = &bearing;
	s->reached &= !s->down_since; /* who gives up during an outage does not want to wait for its end */
	if (*s->folder && leave(s, &why) < 0)
		gn_log(GN_LOG_WARNING,
		       "%s: %s is left, and its job may go on; the same command finds both again",
		       s->machine.name, s->folder);
	else if (*s->folder)
		gn_log(GN_LOG_INFO, "%s: %s is left; the same command fetches the results in it",
		       s->machine.name, s->folder);
	s->machine.patience = NULL;
}

void gn_batch_tidy(const struct gn_computer *c, const char *study_folder)
{
	struct gn_site s;

	gn_site_init(&s, c, study_folder, NULL);
	gn_site_close(&s);
}
