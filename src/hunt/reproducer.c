/* SPDX-License-Identifier: MIT */
/* Writes what a user needs to reproduce a finding: its topology file, a README, and a label in its run.db. */
#include "hunt/output.h"
#include "hunt/variation.h"
#include "live/roles/start.h"
#include "live/uml/virtual_kernel.h"
#include "store/reader.h"
#include "util/save.h"
#include "util/version.h"

struct finding_file {
	const struct gn_hunt_options *o;
	const struct gn_finding *f;
};

/* A file may write only to its own directory without --trust, and a finding is not where the topology was. */
static const char *replay_command(const struct gn_hunt_options *o, const struct gn_finding *f)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s.yaml", o->dir, f->name);
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	const struct gn_trial faultless = { .duration = o->space->duration };
	struct gn_subject moved = *o->subject;

	moved.load.file = path;
	if (!moved.options.live)
		return "sim";
	const bool needs_trust = !gn_trial_load(&moved, &faultless, &t, NULL) && gn_live_check_trust(t, NULL);

	if (gn_is_virtual_kernel(moved.options.kernel))
		return needs_trust ? "run --virtual-time --trust" : "run --virtual-time";
	return needs_trust ? "run --trust" : "run";
}

static gn_dur duration_of(const struct gn_finding *f)
{
	return gn_candidate_length(&f->shrunk) + f->outcome.extended;
}

static char *text_of(const struct gn_hunt_options *o, const struct gn_finding *f)
{
	GN_CLEANUP(gn_free_p) char *faults = gn_space_format(o->space, &f->shrunk.faults);

	return gn_trial_text(o->subject, &(struct gn_trial){ f->shrunk.seed, duration_of(f), faults,
							     .has_real_disks = f->shrunk.has_real_disks });
}

static struct gn_retest_plan retest_of(const struct gn_hunt_options *o, const struct gn_finding *f)
{
	GN_CLEANUP(gn_free_p) char *text = text_of(o, f);
	struct gn_retest_plan p = o->subject->retest;
	const bool is_repeated = p.time == GN_RETEST_REAL && !f->is_unfinished;

	p.property = gn_property_label(o->subject, f->property);
	p.failed = is_repeated ? f->failures : f->failed_variations;
	p.of = is_repeated ? f->repeats : f->variations;
	p.digest = gn_variation_digest(&p, text);
	return p;
}

static int write_finding(const void *context, FILE *out, struct gn_err *err GN_UNUSED)
{
	const struct finding_file *file = context;
	const struct gn_subject *s = file->o->subject;
	const struct gn_finding *f = file->f;
	GN_CLEANUP(gn_free_p) char *text = text_of(file->o, f), *retest = NULL;

	if (f->property != GN_NONE) {
		const struct gn_retest_plan plan = retest_of(file->o, f);

		retest = gn_retest_plan_text(&plan);
	}
	fputs("# In a hunt, this schedule ", out);
	gn_finding_print_claim(s, f, out);
	fputs(".\n", out);
	gn_finding_print_reason(s, f, "# Found", out);
	if (duration_of(f) > file->o->space->duration && f->property != GN_NONE &&
	    f->property != s->command && s->properties[f->property].is_eventual)
		fputs("# The duration is extended to show that the cluster is not merely slow to recover.\n",
		      out);
	fprintf(out, "#   gossipnet %s %s.yaml\n%s%s", replay_command(file->o, f), f->name, retest ?: "",
		text);
	return 0;
}

static void print_images(const char *dir, const char *name, FILE *out)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s/run.db", dir, name);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int r = gn_run_open(path, &db, NULL);

	if (r)
		return;
	GN_EACH_ROW (q, db, "SELECT DISTINCT printf('Image: %s %s', image, image_id) FROM container",
		     GN_NO_ARGS, r, NULL) {
		gn_print_first_line(gn_db_text(q, 0), out);
		fputc('\n', out);
	}
}

static int write_readme(const void *context, FILE *out, struct gn_err *err GN_UNUSED)
{
	static const struct {
		const char *title, *name;
	} parts[] = {
		{ "Output and files of the nodes", "nodes/" },
		{ "Packets", "packets.pcapng" },
		{ "A passing run without these faults", "baseline/" },
		{ "Programs and files", "SHA256SUMS" },
	};
	const struct finding_file *file = context;
	const struct gn_subject *s = file->o->subject;
	const struct gn_finding *f = file->f;
	GN_CLEANUP(gn_free_p) char *faults = gn_space_format(file->o->space, &f->shrunk.faults);

	fprintf(out, "A run with %s faults ", *faults ? "these" : "no added");
	gn_finding_print_claim(s, f, out);
	fprintf(out, "%s\n%s", *faults ? ":" : ".", faults);
	gn_finding_print_reason(s, f, "Found", out);
	fputs("Repeats: ", out);
	gn_finding_print_repeats(s, f, out);
	fprintf(out, "\nReplay: gossipnet %s %s.yaml\nTimeline and witness: report.html%s\n",
		replay_command(file->o, f), f->name, s->options.live ? ", or as text explanation.txt" : "");
	for (size_t i = 0; i < GN_ARRAY_LEN(parts); i++) {
		GN_CLEANUP(gn_free_p)
		char *path = gn_format("%s/%s/%s", file->o->dir, f->name, parts[i].name);

		if (!access(path, F_OK))
			fprintf(out, "%s: %s\n", parts[i].title, parts[i].name);
	}
	fprintf(out, "Version: gossipnet %s\n", gn_exact_version);
	print_images(file->o->dir, f->name, out);
	fprintf(out,
		"\nA replay on another machine also needs the files and directories that %s.yaml names by their\n"
		"absolute paths. That file has the values of all variables, so look for secrets before you share it.\n",
		f->name);
	return 0;
}

int gn_finding_save(const struct gn_hunt_options *o, const struct gn_finding *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s.yaml", o->dir, f->name);

	return gn_save(path, write_finding, &(struct finding_file){ o, f }, err);
}

static int name_property(const struct gn_hunt_options *o, const struct gn_finding *f, struct gn_err *err)
{
	const struct gn_subject *s = o->subject;
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s/run.db", o->dir, f->name);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	struct gn_string text;

	gn_finding_print_repeats(s, f, gn_string_begin(&text));
	GN_CLEANUP(gn_free_p) char *repeats = gn_string_finish(&text);

	if (sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL))
		return gn_db_error(db, err);
	sqlite3_db_config(db, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0,
			  NULL); /* a worker may have written the file */
	return gn_db_execute(
		db,
		"REPLACE INTO meta VALUES('finding', ?), ('finding_repeats', ?), ('finding_duration_ns', ?)",
		GN_ROW(gn_text(gn_property_label(s, f->property)), gn_text(repeats), gn_ns(duration_of(f))),
		err);
}

int gn_finding_describe(const struct gn_hunt_options *o, const struct gn_finding *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_format("%s/%s/%s.yaml", o->dir, f->name, f->name);
	GN_CLEANUP(gn_free_p) char *readme = gn_format("%s/%s/README", o->dir, f->name);
	const struct finding_file file = { o, f };
	const int r = gn_save(copy, write_finding, &file, err) ?: gn_save(readme, write_readme, &file, err);

	if (r || f->property == GN_NONE)
		return r;
	GN_CLEANUP(gn_free_p) char *dir = gn_format("%s/%s", o->dir, f->name);
	GN_CLEANUP(gn_free_p) char *command = gn_format("%s %s.yaml", replay_command(o, f), f->name);
	const struct gn_retest_plan plan = retest_of(o, f);

	return name_property(o, f, err) ?: gn_retest_plan_store(&plan, dir, err) ?: gn_bug_report_save(dir, command, &plan, err);
}
