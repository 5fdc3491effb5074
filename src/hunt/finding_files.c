/* SPDX-License-Identifier: MIT */
/* Manages the entries of findings and unconfirmed failures in a hunt's directory: names them, fills them with
 * the result and report of a run, and removes stale ones. */
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "hunt/hunter.h"
#include "hunt/output.h"
#include "report/explain.h"
#include "report/html_template.h"
#include "store/tree.h"
#include "util/log.h"
#include "util/walk.h"

void gn_hunter_choose_name(const struct gn_hunter *h, uint32_t property, uint32_t skipped,
			   struct gn_finding *ret)
{
	const struct gn_subject *s = h->o->subject;
	const struct gn_hunt_result *r = h->result;
	const char *name = property == GN_NONE ? NULL : s->properties[property].name;
	uint32_t number = 1 + skipped;

	for (const struct gn_finding *f = r->findings; name && f < r->findings + r->n_findings; f++)
		number += !f->is_unfinished && !strcmp(s->properties[f->property].name, name);
	if (!name)
		snprintf(ret->name, sizeof(ret->name), "worst-%s", s->options.metric);
	else
		snprintf(ret->name, sizeof(ret->name), number > 1 ? "%s-%u" : "%s", name, number);
}

bool gn_hunter_remove_finding(const struct gn_hunter *h, const char *name)
{
	GN_CLEANUP(gn_free_p) char *dir = gn_format("%s/%s", h->o->dir, name);
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s.yaml", dir);

	if (unlink(file))
		return false;
	gn_tree_remove(dir);
	return true;
}

static bool remove_next_finding(const struct gn_hunter *h, uint32_t property, uint32_t skipped)
{
	struct gn_finding f;

	gn_hunter_choose_name(h, property, skipped, &f);
	return gn_hunter_remove_finding(h, f.name);
}

static const char *name_unconfirmed(struct gn_finding *f, uint32_t index)
{
	snprintf(f->name, sizeof(f->name), index ? "unconfirmed-%u" : "unconfirmed", index + 1);
	return f->name;
}

void gn_hunter_remove_stale_findings(const struct gn_hunter *h)
{
	const struct gn_subject *s = h->o->subject;
	struct gn_finding f = { 0 };

	for (uint32_t i = h->result->n_unconfirmed; gn_hunter_remove_finding(h, name_unconfirmed(&f, i));)
		i++;
	if (s->options.metric && (!h->result->n_findings || h->result->findings[0].is_unfinished))
		remove_next_finding(h, GN_NONE, 0);
	for (uint32_t p = 0; !s->options.metric && p < s->n_properties; p++)
		for (uint32_t skipped = 0; remove_next_finding(h, p, skipped);)
			skipped++;
}

static int copy_result(const char *from, const char *to, struct gn_err *err)
{
	char lost[256] = "";

	gn_tree_remove(to);
	GN_CLEANUP(gn_close_p) int source = open(from, O_DIRECTORY | O_CLOEXEC);
	GN_CLEANUP(gn_close_p)
	int copy = source < 0 || mkdir(to, 0777) ? -1 : open(to, O_DIRECTORY | O_CLOEXEC);
	const int r = copy < 0 ? -errno : gn_copy_directory(source, copy, false, lost);

	return r ? gn_fail(err, r, "cannot copy %s: %s", from, strerror(-r)) : 0;
}

void gn_hunter_keep_result(const struct gn_hunter *h, struct gn_finding *f)
{
	GN_CLEANUP(gn_free_p) char *result = gn_hunter_result_dir(h, &f->shrunk);
	GN_CLEANUP(gn_free_p) char *dir = gn_format("%s/%s", h->o->dir, f->name);
	GN_CLEANUP(gn_free_p) char *baseline = gn_format("%s/baseline", dir);
	GN_CLEANUP(gn_free_p) char *report = gn_format("%s/report.html", dir);
	GN_CLEANUP(gn_free_p) char *course = gn_format("%s/explanation.txt", dir);
	const bool has_baseline = f->shrunk.faults.n && h->baseline && !access(h->baseline, F_OK);
	struct gn_err why;

	if (!access(result, F_OK) &&
	    (copy_result(result, dir, &why) || (has_baseline && copy_result(h->baseline, baseline, &why)) ||
	     gn_finding_describe(h->o, f, &why) || gn_html_report_save(dir, report, &why) ||
	     (h->live &&
	      gn_explanation_save(&(struct gn_explain_options){ .directory = dir }, course, &why))))
		gn_log(GN_LOG_WARNING, "cannot write the report of %s: %s", f->name, why.text);
	f->has_report = !access(report, F_OK);
}

void gn_hunter_remove_result(const struct gn_hunter *h, const struct gn_candidate *run)
{
	GN_CLEANUP(gn_free_p) char *dir = gn_hunter_result_dir(h, run);

	gn_tree_remove(dir);
}

/* Before the hunt was resumed, the name of @f may have belonged to another run. */
static void remove_foreign_result(const struct gn_hunter *h, const struct gn_finding *f)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s/run.db", h->o->dir, f->name);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	char seed[32] = "";

	if (!gn_run_open(path, &db, NULL) && gn_run_meta(db, "seed", seed, sizeof(seed)) &&
	    strtoull(seed, NULL, 10) != f->shrunk.seed)
		gn_hunter_remove_finding(h, f->name);
}

int gn_hunter_add_unconfirmed(struct gn_hunter *h, const struct gn_finding *seen, struct gn_err *err)
{
	struct gn_hunt_result *r = h->result;
	struct gn_finding *f = &r->unconfirmed[r->n_unconfirmed];

	*f = *seen;
	f->is_unconfirmed = true;
	name_unconfirmed(f, r->n_unconfirmed++);
	remove_foreign_result(h, f);
	gn_hunter_keep_result(h, f);
	return gn_finding_save(h->o, f, err);
}
