/* SPDX-License-Identifier: MIT */
/*
 * The commands that use an AMQP broker: `gossipnet worker`, `queue`, `submit`, `status`, `wait`, `fetch`,
 * `revoke`, `proxy` and `rpc`.
 */
#include <string.h>

#include "cmd/cmd.h"
#include "config/units.h"
#include "live/uml/vm.h"
#include "remote/proxy/client.h"
#include "remote/proxy/methods.h"
#include "remote/proxy/proxy.h"
#include "remote/queue/messages.h"
#include "remote/queue/single.h"
#include "remote/queue/worker.h"
#include "report/numbers.h"
#include "sim/sim.h"
#include "topo/load/load.h"
#include "util/base64.h"
#include "util/log.h"
#include "util/save.h"

/* `gossipnet worker`: take jobs from a queue and run them on this machine. */

int cmd_worker(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_broker_free_p) struct gn_broker *broker = NULL;
	struct gn_broker_options bo = o->broker;
	uint64_t cores = gn_sim_cpu_count();

	if (o->cores && (!gn_parse_u64(o->cores, &cores) || cores > GN_WORKER_CORES_MAX))
		return gn_fail(err, -EINVAL, "--cores %s: expected an integer from 0 to %d", o->cores,
			       GN_WORKER_CORES_MAX);
	if (!cores && o->no_live)
		return gn_fail(err, -EINVAL,
			       "a worker with both --cores 0 and --no-live would accept "
			       "no jobs; remove one of the options");
	if (o->shaper && o->no_live)
		return gn_fail(err, -EINVAL,
			       "--shaper applies only to live runs; remove --shaper or --no-live");
	struct gn_err why;
	const bool lacks_guest =
		!o->no_live && o->kernel && !strcmp(o->kernel, "uml") && gn_vm_available(&why) < 0;

	if (lacks_guest && !cores)
		return gn_fail(err, -EINVAL, "--kernel uml with --cores 0 would accept no jobs: %s",
			       why.text);
	if (lacks_guest)
		gn_log(GN_LOG_WARNING, "accepting no live runs, because --kernel uml cannot be used: %s",
		       why.text);
	if (argc > 1)
		bo.addresses = argv[1];
	const int r = gn_broker_new(&bo, &broker, err);
	const struct gn_worker_options wo = { .broker = broker,
					      .cores = (unsigned)cores,
					      .live = !o->no_live && !lacks_guest,
					      .trust = o->trust,
					      .kernel = o->kernel,
					      .shaper = o->shaper };

	return r ? r : gn_worker_run(&wo, err);
}

/* `gossipnet queue`: show the length of the job queues and the expected waiting time. */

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

/* `gossipnet submit`: submit a run to a job queue and print its ID. */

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

/* The commands that take the IDs of submitted runs: `gossipnet status`, `wait`, `fetch` and `revoke`. */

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

/* `gossipnet proxy`: give programs access to other machines through an AMQP broker. */

/*
 * Load the proxy configuration file given with --config, if any, into @c. Message broker options on the
 * command line override the file. Return: 0, -ENOMEM or -EINVAL; @err is empty if the errors in the file
 * have already been printed.
 */
static int load_proxy_config(const struct gn_options *o, struct gn_proxy_config *c, struct gn_err *err)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };

	c->broker = o->broker;
	int r = o->config ? gn_proxy_config_read(c, o->config, &errors) : 0;

	for (size_t i = 0; i < c->n_warnings; i++)
		gn_log(GN_LOG_WARNING, "%s", c->warnings[i]);
	gn_print_errors(&errors);
	return r < 0 ? gn_fail(err, r, "%s", r == -EINVAL ? "" : "out of memory") : 0;
}

int cmd_proxy(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_proxy_config_done) struct gn_proxy_config config = { 0 };

	if (!o->config)
		return gn_fail(err, -EINVAL,
			       "proxy: the option -c FILE is required; see "
			       "gossipnet-proxy(7) for an example configuration");
	int r = load_proxy_config(o, &config, err);

	if (r < 0)
		return r;
	r = gn_proxy_config_choose(&config, argv + 1, (size_t)argc - 1, err);
	return r < 0 ? gn_wrap(err, r, "%s", o->config) : gn_proxy_run(&config, err);
}

/* `gossipnet rpc`: call a method on a remote machine through a proxy, and print the reply. */

enum { STATUS_NEGATIVE = 3, STATUS_NOT_SENT = 4, STATUS_NO_ANSWER = 5 };

static int write_json(const void *result, FILE *f, struct gn_err *err GN_UNUSED)
{
	json_dumpf(result, f, JSON_ENCODE_ANY);
	putc('\n', f);
	return 0;
}

static int write_bytes(const void *result, FILE *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *bytes = malloc(json_string_length(result) + 1);
	const char *text = json_string_value(result);

	if (!bytes)
		return gn_fail(err, -ENOMEM, "out of memory");
	const ssize_t n = text ? gn_bytes_from_base64(text, bytes) : -1;

	if (n < 0)
		return gn_fail(err, -EBADMSG, "the proxy's reply is not valid base64");
	fwrite(bytes, 1, (size_t)n, f);
	return 0;
}

/* Check whether @result reports a failed command or a rejected job. */
static bool is_negative(const json_t *result)
{
	return json_is_true(json_object_get(result, "error")) || json_is_false(json_array_get(result, 0));
}

static int call(const struct gn_options *o, const struct gn_rpc_request *q, bool as_bytes, struct gn_err *err)
{
	GN_CLEANUP(gn_proxy_config_done) struct gn_proxy_config config = { 0 };
	GN_CLEANUP(gn_broker_free_p) struct gn_broker *broker = NULL;
	json_auto_t *result = NULL;
	int r = load_proxy_config(o, &config, err);

	if (r == 0)
		r = gn_broker_new(&config.broker, &broker, err);
	if (r == 0)
		r = gn_rpc_call(broker, q, &result, err);
	if (r == -EHOSTUNREACH || r == -ETIMEDOUT) {
		gn_log(GN_LOG_ERROR, "%s", err->text);
		return r == -ETIMEDOUT ? STATUS_NO_ANSWER : STATUS_NOT_SENT;
	}
	if (r == 0)
		r = gn_save(o->output ? o->output : "-", as_bytes ? write_bytes : write_json, result, err);
	return r == 0 && is_negative(result) ? STATUS_NEGATIVE : r;
}

int cmd_rpc(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	struct gn_rpc_request q = { .machine = argv[1],
				    .method = argv[2],
				    .timeout = o->timeout ? o->timeout : 60 * GN_SEC };
	const struct gn_rpc_method *method = gn_rpc_method_find(q.method, err);
	const char *name_error = gn_rpc_machine_error(q.machine);
	GN_CLEANUP(gn_free_p) char *body = NULL;

	if (name_error)
		return gn_fail(err, -EINVAL, "a machine name %s", name_error);
	int r = method ? gn_rpc_body_from_args(method, argv + 3, (size_t)argc - 3, &body, err) : -EINVAL;

	q.body = body;
	return r < 0 ? r : call(o, &q, o->output && !strcmp(method->name, "get"), err);
}
