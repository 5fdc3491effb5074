/* SPDX-License-Identifier: MIT */
#include "cmd/executor.h"

#include "live/node/container/container.h"

static int load_cluster(const struct gn_options *o, const char *file, struct gn_hpc_cluster *c,
			struct gn_err *err)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };

	if (!o->machine)
		return o->machines ? gn_fail(err, -EINVAL,
					     "--machines also needs --machine NAME, to "
					     "select a machine from the file")
				   : 0;
	const int r = gn_hpc_cluster_load(c, o->machine, o->machines, file, &errors, err);

	gn_print_errors(&errors);
	return r;
}

int gn_executor_choose(const struct gn_options *o, const char *file, struct gn_signals *signals,
		       struct gn_executor_choice *ret, struct gn_err *err)
{
	int r = o->broker.addresses ? gn_broker_new(&o->broker, &ret->queue.broker, err) : 0;
	struct gn_broker *broker = ret->queue.broker;

	if (r == 0)
		r = load_cluster(o, file, &ret->cluster, err);
	if (r < 0)
		return r;
	ret->queue.verified = json_object();
	if (broker) {
		gn_broker_set_interrupt(broker, gn_signals_requested, signals);
		ret->queue.with = o->with;
		ret->executor = gn_queue_study;
		ret->context = &ret->queue;
	}
	if (o->machine) {
		ret->batch = (struct gn_batch){ .cluster = &ret->cluster,
						.with = o->with,
						.broker = broker,
						.verified = ret->queue.verified,
						.parked = &ret->parked };
		ret->executor = broker ? gn_batch_workers : gn_batch_study;
		ret->context = &ret->batch;
	}
	if (ret->executor)
		gn_containers_set_use(GN_IMAGES_TO_SEND);
	return 0;
}

void gn_executor_finish(struct gn_executor_choice *c, const char *dir)
{
	if (c->batch.cluster)
		gn_batch_clean_up(&c->cluster, dir);
	free(gn_steal_ptr(&c->parked));
}

void gn_executor_choice_done(struct gn_executor_choice *c)
{
	if (c->parked)
		gn_executor_finish(c, c->parked);
	json_decref(c->queue.verified);
	gn_hpc_cluster_done(&c->cluster);
	gn_broker_free_p(&c->queue.broker);
}

int gn_display_progress(void *display, const struct gn_status *s)
{
	struct gn_display *c = display;

	if (!c->quiet)
		gn_progress_show(&c->progress, s, gn_now());
	return gn_signals_requested(&c->signals) != GN_SIGNALS_NO_REQUEST;
}
