/* SPDX-License-Identifier: MIT */
#include "remote/agent/delivery.h"

#include <arpa/inet.h>
#include <string.h>
#include <sys/mman.h>

#include "live/node/container/container.h"
#include "topo/machines/placement.h"
#include "util/log.h"

#define CHECK_INTERVAL (50 * GN_MSEC)

enum { QUEUED_MAX = 4 * GN_MESSAGE_MAX /* bytes per agent, besides the buffer of its socket */ };

struct recipient {
	struct gn_agent_hello hello;
	bool is_ready;
	enum gn_message_type type; /* of the pending request, or 0 */
	struct gn_delivery_request request;
	FILE *item; /* NULL until the request can be served */
	uint64_t layer_bytes;
};

struct delivery {
	const struct gn_delivery_options *o;
	struct gn_aead_key tunnel_key;
	struct recipient *agents;
	uint32_t n, n_greeted, n_ready;
};

/* ---- the items ---- */

static void write_placement(const struct delivery *d, uint32_t here, FILE *f)
{
	const struct gn_topology *t = d->o->topology;
	const struct gn_delivered_placement head = { .tunnel_key = d->tunnel_key,
						     .n_machines = d->n,
						     .here = here };

	fwrite(&head, sizeof(head), 1, f);
	for (uint32_t i = 0; i < d->n; i++) {
		struct gn_delivered_machine m = {
			.hello = d->agents[i].hello,
			.tunnel = { .sin6_family = AF_INET6,
				    .sin6_port = htons((uint16_t)d->agents[i].hello.tunnel_port),
				    .sin6_addr = gn_fleet_address(d->o->fleet, i) },
		};

		snprintf(m.name, sizeof(m.name), "%s", t->placement->machines[i].name);
		fwrite(&m, sizeof(m), 1, f);
	}
	fwrite(t->placement->machine_of, sizeof(*t->placement->machine_of), t->n_nodes, f);
}

/* Return the item that the agent @i has requested, or NULL with errno set. */
static FILE *open_item(const struct delivery *d, uint32_t i)
{
	const struct recipient *a = &d->agents[i];
	const struct gn_topology *t = d->o->topology;
	const struct gn_image *image = gn_container_image(gn_program_in_slot(t, a->request.node));
	const bool is_layer = a->request.layer != GN_NONE;

	if (a->type == GN_MESSAGE_FILES)
		return fmemopen(d->o->job->text, d->o->job->n, "r");
	errno = EBADMSG;
	if (a->type == GN_MESSAGE_IMAGES && (!image || is_layer))
		return image && a->request.layer < image->n_layers
			       ? fopen(image->layers[a->request.layer].path, "re")
			       : NULL;
	const int fd = memfd_create("item", MFD_CLOEXEC);
	FILE *f = fd < 0 ? NULL : fdopen(fd, "w+");

	if (f && a->type == GN_MESSAGE_IMAGES)
		gn_image_write_offer(image, f);
	else if (f)
		write_placement(d, i, f);
	if (f)
		rewind(f);
	return f;
}

/* Send a part of the requested item to the agent @i. Return: 1 if more can be sent at once, 0, or -Exxx. */
static int serve(struct delivery *d, uint32_t i, struct gn_err *err)
{
	struct recipient *a = &d->agents[i];
	uint8_t piece[GN_MESSAGE_MAX];

	if (!a->type || gn_channel_queued(gn_dispatcher_channel(d->o->agents, i)) >= QUEUED_MAX)
		return 0;
	if (!a->item)
		a->item = open_item(d, i);
	const size_t n = a->item ? fread(piece, 1, sizeof(piece), a->item) : 0;

	if (!a->item || ferror(a->item))
		return gn_fail(err, -EIO, "cannot read what machine %s has requested: %m",
			       d->o->engine->machines[i].name);
	gn_dispatcher_send(d->o->agents, i, a->type, piece, n);
	a->layer_bytes += a->request.layer == GN_NONE ? 0 : n;
	if (!n) {
		fclose(gn_steal_ptr(&a->item));
		a->type = 0;
	}
	return n > 0;
}

/* ---- the agents' messages ---- */

/* Return: 0 after a warning, or the agent's error. */
static int take_text(const struct delivery *d, uint32_t from, const struct gn_channel_message *m,
		     struct gn_err *err)
{
	struct gn_err text;
	uint32_t level;

	if (gn_message_text(m, &level, &text) < 0)
		return -EBADMSG;
	if (m->type == GN_MESSAGE_FAILURE)
		return gn_fail(err, -EIO, "%s", text.text);
	gn_log(GN_LOG_WARNING, "machine %s: %s", d->o->engine->machines[from].name, text.text);
	return 0;
}

static int on_message(void *context, uint32_t from, const struct gn_channel_message *m, struct gn_err *err)
{
	struct delivery *d = context;
	struct recipient *a = &d->agents[from];

	if (m->type == GN_MESSAGE_FAILURE || m->type == GN_MESSAGE_LOG)
		return take_text(d, from, m, err);
	if (a->type || a->is_ready || (m->type == GN_MESSAGE_HELLO) != !a->hello.cores)
		return -EBADMSG;
	if (m->type == GN_MESSAGE_HELLO && !gn_message_copy(m, &a->hello, sizeof(a->hello))) {
		d->n_greeted += a->hello.cores > 0;
	} else if (m->type == GN_MESSAGE_JOB) {
		gn_log(GN_LOG_DEBUG, "machine %s is ready, and has received %.1f MB of layers",
		       d->o->engine->machines[from].name, (double)a->layer_bytes / 1e6);
		a->is_ready = true;
		d->n_ready++;
	} else if (m->type >= GN_MESSAGE_FILES && m->type <= GN_MESSAGE_PLACEMENT &&
		   !gn_message_copy(m, &a->request, sizeof(a->request))) {
		a->type = m->type;
	} else {
		return -EBADMSG;
	}
	return 0;
}

/* Handle messages until @count has reached the number of agents. Requests wait until the nodes are placed. */
static int serve_until(struct delivery *d, const uint32_t *count, struct gn_err *err)
{
	for (bool is_busy = false; *count < d->n;) {
		gn_wait_for(gn_dispatcher_fd(d->o->agents), POLLIN, is_busy ? 0 : gn_now() + CHECK_INTERVAL);
		gn_dispatcher_handle(d->o->agents);
		int r = gn_keep_waiting(d->o->cancel) ? gn_dispatcher_check(d->o->agents, err) : -EINTR;

		is_busy = false;
		for (uint32_t i = 0; r >= 0 && d->o->topology->placement && i < d->n; i++)
			is_busy |= (r = serve(d, i, err)) > 0;
		if (r < 0)
			return r;
	}
	return 0;
}

/* ---- the placement ---- */

/* The engine's figures, such as a Slurm allocation, can be lower than what the agent sees. */
static uint64_t lower_known(uint64_t of_engine, uint64_t of_agent)
{
	return of_engine ? GN_MIN(of_engine, of_agent) : of_agent;
}

static void log_placement(const struct gn_topology *t)
{
	enum { LISTED_MAX = 8 };
	uint32_t nodes[LISTED_MAX] = { 0 };
	const uint32_t n = t->placement->n_machines;
	char list[1024] = "";

	for (uint32_t v = 0; v < t->n_nodes - t->hidden_switch; v++)
		if (t->placement->machine_of[v] < LISTED_MAX)
			nodes[t->placement->machine_of[v]]++;
	for (uint32_t i = 0; i < n && i < LISTED_MAX; i++)
		snprintf(list + strlen(list), sizeof(list) - strlen(list), "%s%u on %.64s", i ? ", " : "",
			 nodes[i], t->placement->machines[i].name);
	gn_log(GN_LOG_INFO, "nodes on %u machine%s: %s%s", n, n == 1 ? "" : "s", list,
	       n > LISTED_MAX ? ", ..." : "");
}

static int place(struct delivery *d, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_placed_machine *machines = gn_alloc(d->n, sizeof(*machines));

	for (uint32_t i = 0; i < d->n; i++) {
		struct gn_agent_hello *h = &d->agents[i].hello;
		const struct gn_placed_machine *known = &d->o->engine->machines[i];

		h->cores = (uint32_t)lower_known(known->cores, h->cores);
		h->memory = lower_known(known->memory, h->memory);
		machines[i] = (struct gn_placed_machine){ known->name, h->cores, h->memory };
	}
	const int r = gn_topology_place(d->o->topology, machines, d->n, err);

	if (r == 0)
		log_placement(d->o->topology);
	return r;
}

int gn_deliver(const struct gn_delivery_options *o, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct recipient *agents = gn_alloc(o->engine->n_machines, sizeof(*agents));
	struct delivery d = {
		.o = o, .tunnel_key = gn_aead_random_key(), .agents = agents, .n = o->engine->n_machines
	};

	gn_dispatcher_on(o->agents, GN_MESSAGE_OTHER, on_message, &d);
	int r = serve_until(&d, &d.n_greeted, err);

	r = r ? r : place(&d, err);
	r = r ? r : serve_until(&d, &d.n_ready, err);
	gn_dispatcher_on(o->agents, GN_MESSAGE_OTHER, NULL, NULL);
	for (uint32_t i = 0; i < d.n; i++)
		gn_fclose_p(&agents[i].item);
	if (r == 0)
		gn_dispatcher_send(o->agents, GN_DISPATCH_ALL, GN_MESSAGE_JOB, "", 0);
	return r;
}
