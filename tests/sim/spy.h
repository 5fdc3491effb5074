/* SPDX-License-Identifier: MIT */
/* Test wrapper around a simulated protocol that reports each of the protocol's inputs and outputs to
 * callbacks. */
#ifndef GN_TESTS_SPY_H
#define GN_TESTS_SPY_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/proto.h"
#include "sim/sim.h"
#include "topo/load/load.h"

struct spy {
	void *context;
	/* Each callback may be NULL. */
	void (*on_input)(void *context, const struct gn_input *in);
	void (*on_send)(void *context, const struct gn_input *in, uint32_t to, const uint8_t *data,
			size_t size);
	void (*on_deliver)(void *context, const struct gn_input *in, const struct gn_delivery *d);
	void (*on_call)(void *context, const struct gn_input *in, uint32_t partner);
	void (*on_believe)(void *context, const struct gn_input *in, const struct gn_belief *b);
};

/* Global state: only one simulation can be observed at a time. */
static struct spy spy;
static const struct gn_protocol *spied;

struct overheard {
	struct gn_output out;
	const struct gn_input *in;
	const struct gn_output *host;
};

static void overhear_send(void *host, uint32_t to, const uint8_t *data, size_t size)
{
	struct overheard *o = host;

	if (spy.on_send)
		spy.on_send(spy.context, o->in, to, data, size);
	o->host->send(o->host->host, to, data, size);
	o->out.room = o->host->room;
}

static void overhear_deliver(void *host, const struct gn_delivery *d)
{
	const struct overheard *o = host;

	if (spy.on_deliver)
		spy.on_deliver(spy.context, o->in, d);
	o->host->deliver(o->host->host, d);
}

static void overhear_call(void *host, uint32_t round, uint32_t partner)
{
	const struct overheard *o = host;

	if (spy.on_call)
		spy.on_call(spy.context, o->in, partner);
	o->host->call(o->host->host, round, partner);
}

static void overhear_believe(void *host, const struct gn_belief *b)
{
	const struct overheard *o = host;

	if (spy.on_believe)
		spy.on_believe(spy.context, o->in, b);
	o->host->believe(o->host->host, b);
}

static int spy_step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		    const struct gn_output *out, uint64_t *deadline)
{
	struct overheard o = {
		.out = { .send = overhear_send,
			 .deliver = overhear_deliver,
			 .call = overhear_call,
			 .room = out->room,
			 .believe = overhear_believe },
		.in = in,
		.host = out,
	};

	o.out.host = &o;
	if (spy.on_input)
		spy.on_input(spy.context, in);
	return spied->step(c, head, body, in, &o.out, deadline);
}

/* Return the built-in protocol @name, wrapped by the spy. This is a find_protocol callback for
 * gn_load_options. */
static int find_spied(const char *name, const struct gn_protocol **ret, struct gn_err *err)
{
	static struct gn_protocol copy;

	spied = gn_protocol_find(name);
	if (!spied)
		return gn_fail(err, -EINVAL, "there is no protocol %s", name);
	copy = *spied;
	copy.step = spy_step;
	*ret = &copy;
	return 0;
}

/* Simulate the topology in @text with the spy attached, and exit on any error. @ret receives the result of
 * gn_sim_run(). */
static void simulate_spied(const char *text, uint64_t seed, struct gn_sim_result *ret)
{
	const struct gn_load_options load = { .file = "spied.yaml",
					      .seed = &seed,
					      .find_protocol = find_spied,
					      .protocol_at = gn_protocol_at };
	struct gn_diag_lines mistakes = { 0 };
	struct gn_topology *t = NULL;
	struct gn_err err = { "out of memory" };

	*ret = (struct gn_sim_result){ 0 };
	if (gn_topology_load_text(&load, text, strlen(text), gn_limits_default(), &t, &mistakes)) {
		fprintf(stderr, "%s\n%s\n", text, mistakes.n ? mistakes.lines[0] : "");
		exit(1);
	}
	const struct gn_sim_options o = { .topology = t };

	if (gn_sim_run(&o, ret, &err)) {
		fprintf(stderr, "%s\nseed %llu: %s\n", text, (unsigned long long)seed, err.text);
		exit(1);
	}
	gn_topology_free(t);
}

#endif
