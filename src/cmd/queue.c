/* SPDX-License-Identifier: MIT */
/* The client of a broker's job queues: `gossipnet queue`, `submit`, `status`, `wait`, `fetch` and
 * `revoke`. */

#include "cmd/cmd.h"
#include "remote/queue/messages.h"
#include "remote/queue/single.h"
#include "report/format.h"
#include "topo/load/load.h"
#include "util/log.h"

static const char *time_text(char out[GN_NUMBER_MAX], gn_dur d)
{
	return d ? gn_duration(out, d == GN_NEVER ? INT64_MAX : (int64_t)d) : "0";
}

static void print_row(const char *name, const struct gn_backlog *b)
{
	char job[GN_NUMBER_MAX], wait[GN_NUMBER_MAX];

	printf("%-12s %8u %8u %12s %13s\n", name, b->counts.ready, b->counts.consumers,
	       time_text(job, b->job), time_text(wait, b->wait));
}

int cmd_queue(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_broker_free_p) struct gn_broker *broker = NULL;
	struct gn_broker_options bo = o->broker;
	struct gn_backlog simulated, live;

	if (argc > 1)
		bo.addresses = argv[1];
	int r = gn_broker_new(&bo, &broker, err);

	r = r ? r : gn_broker_connect(broker, err);
	r = r ? r : gn_backlog_read(broker, false, &simulated, err);
	r = r ? r : gn_backlog_read(broker, true, &live, err);
	if (r)
		return r;
	printf("%-12s %8s %8s %12s %13s\n", "jobs", "waiting", "at once", "one takes", "waiting time");
	print_row("simulated", &simulated);
	print_row("live", &live);
	return 0;
}

int cmd_submit(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_broker_free_p) struct gn_broker *broker = NULL;
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	struct gn_id id;
	int r = gn_broker_new(&o->broker, &broker, err);

	r = r ? r : gn_options_load(o, argv[1], o->live ? GN_LOAD_TO_SUBMIT : GN_LOAD_TO_SIMULATE, &t, err);
	const struct gn_queued_run s = {
		.topology = t, .with = o->with, .live = o->live, .shaper = o->shaper, .fresh = o->fresh
	};

	r = r ? r : gn_single_submit(broker, &s, &id, err);
	if (!r)
		puts(id.text);
	return r;
}

/* ---- the commands that take the IDs of submitted runs ---- */

/* Act on one submitted run. Return: the same as a gn_command. */
typedef int action(const struct gn_options *o, const struct gn_ticket *t, struct gn_err *err);

/* Call @act for each ID. An unknown ID is reported, and the remaining IDs are still processed. */
static int for_each(action *act, const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_broker_free_p) struct gn_broker *broker = NULL;
	struct gn_ticket t;
	int status = 0, r = 0;

	for (int i = 1; !r && i < argc; i++)
		r = gn_ticket_init(&t, NULL, argv[i], err);
	r = r ? r : gn_broker_new(&o->broker, &broker, err);
	r = r ? r : gn_broker_connect(broker, err);
	for (int i = 1; r >= 0 && i < argc; i++) {
		gn_ticket_init(&t, broker, argv[i], NULL);
		r = act(o, &t, err);
		fflush(stdout);
		if (r == -ENOENT) {
			gn_log(GN_LOG_ERROR, "%s", err->text);
			r = 1;
		}
		status = GN_MAX(status, r);
	}
	return r < 0 ? r : status;
}

static int show(const struct gn_options *o GN_UNUSED, const struct gn_ticket *t, struct gn_err *err)
{
	struct gn_job_status n;
	struct gn_err text;
	const int r = gn_ticket_read(t, &n, err);

	if (!r)
		printf("%s %s\n", t->id.text, gn_single_state_text(&n, &text));
	return r;
}

static int await(const struct gn_options *o, const struct gn_ticket *t, struct gn_err *err)
{
	struct gn_job_status n;
	struct gn_err text;
	const int r = gn_single_wait(t, &n, err);

	if (r)
		return r;
	if (n.state != GN_STATE_DONE)
		gn_log(GN_LOG_ERROR, "run %s has no result: %s%s", t->id.text,
		       gn_single_state_text(&n, &text),
		       gn_single_has_logs(&n) ? "; get its logs with gossipnet fetch" : "");
	else if (o->verbosity >= 0)
		printf("%s %s\n", t->id.text, gn_single_state_text(&n, &text));
	return n.state != GN_STATE_DONE;
}

static int fetch(const struct gn_options *o, const struct gn_ticket *t, struct gn_err *err)
{
	const struct gn_result_options wanted = { .quiet = o->verbosity < 0, .no_report = o->no_report };

	return gn_single_fetch(t, o->output, &wanted, err);
}

static int revoke_run(const struct gn_options *o GN_UNUSED, const struct gn_ticket *t, struct gn_err *err)
{
	return gn_single_revoke(t, err);
}

int cmd_status(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	return for_each(show, o, argc, argv, err);
}

int cmd_wait(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	return for_each(await, o, argc, argv, err);
}

int cmd_fetch(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	return for_each(fetch, o, argc, argv, err);
}

int cmd_revoke(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	return for_each(revoke_run, o, argc, argv, err);
}
