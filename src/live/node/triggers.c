/* SPDX-License-Identifier: MIT */
#include "live/node/triggers.h"

#include <limits.h>
#include <linux/futex.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include "topo/disk_access.h"

enum { IDLE, ARMED, FIRED }; /* FIRED + i: by the node at the position i of gn_trigger.nodes */

struct counter {
	_Atomic uint64_t t; /* of the event that has completed the count */
	_Atomic uint32_t events, node;
};

struct shared_trigger {
	_Atomic uint32_t phase; /* a futex */
	struct counter of[];
};

/* What one process knows about a trigger. */
struct slot {
	struct shared_trigger *shared;
	uint32_t taken;	   /* the phase in which the main process has disarmed it, until the release */
	uint32_t position; /* of the watched node, or GN_NONE */
	struct gn_pattern *pattern;
};

static struct {
	const struct gn_topology *t;
	struct slot *slots;
	uint32_t n, node;
	size_t size;
	int fd;
} triggers = { .fd = -1 };

static size_t size_of(const struct gn_trigger *t)
{
	return sizeof(struct shared_trigger) + t->n_nodes * sizeof(struct counter);
}

static struct slot *slot_of(const struct gn_trigger *t)
{
	return &triggers.slots[t - triggers.t->triggers];
}

/* ---- in the main process ---- */

int gn_triggers_open(const struct gn_topology *t, struct gn_err *err)
{
	size_t size = 0;

	if (!t->n_triggers)
		return 0;
	for (uint32_t i = 0; i < t->n_triggers; i++)
		size += size_of(&t->triggers[i]);
	triggers.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	char *next = triggers.fd < 0
			     ? MAP_FAILED
			     : mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (next == MAP_FAILED)
		return gn_fail(err, -errno, "cannot create the shared memory for the triggers: %m");
	triggers.t = t;
	triggers.n = t->n_triggers;
	triggers.size = size;
	triggers.slots = gn_alloc(t->n_triggers, sizeof(*triggers.slots));
	for (uint32_t i = 0; i < t->n_triggers; next += size_of(&t->triggers[i++]))
		triggers.slots[i] = (struct slot){ .shared = (void *)next, .position = GN_NONE };
	return 0;
}

void gn_triggers_close(void)
{
	if (triggers.n)
		munmap(triggers.slots->shared, triggers.size);
	free(triggers.slots);
	gn_close_p(&triggers.fd);
	triggers.slots = NULL;
	triggers.n = 0;
	triggers.fd = -1;
}

int gn_triggers_fd(void)
{
	return triggers.fd;
}

static void set_phase(struct slot *s, uint32_t phase)
{
	s->taken = IDLE;
	s->shared->phase = phase;
	syscall(SYS_futex, &s->shared->phase, FUTEX_WAKE, INT_MAX, NULL, NULL, 0);
}

void gn_trigger_arm(const struct gn_trigger *t)
{
	for (uint32_t i = 0; i < t->n_nodes; i++)
		slot_of(t)->shared->of[i].events = 0;
	set_phase(slot_of(t), ARMED);
}

bool gn_trigger_has_fired(const struct gn_trigger *t)
{
	return slot_of(t)->shared->phase >= FIRED;
}

struct gn_firing gn_trigger_disarm(const struct gn_trigger *t)
{
	struct slot *s = slot_of(t);
	struct gn_firing f = { .node = GN_NONE };
	uint32_t phase = ARMED;

	atomic_compare_exchange_strong(&s->shared->phase, &phase, IDLE);
	s->taken = phase;
	for (uint32_t i = 0; i < t->n_nodes; i++) {
		const struct counter *c = &s->shared->of[i];
		const uint32_t events = c->events, node = c->node;

		f.events = GN_MAX(f.events, events);
		if (phase == FIRED + i)
			return (struct gn_firing){ true, t->count,
						   node < triggers.t->n_nodes ? node : GN_NONE, c->t };
	}
	return f;
}

bool gn_triggers_hold(uint32_t node)
{
	for (uint32_t i = 0; i < triggers.n; i++) {
		const struct gn_trigger *t = &triggers.t->triggers[i];
		const uint32_t position = triggers.slots[i].taken - FIRED;

		if (gn_trigger_holds_call(t->kind) && position < t->n_nodes && t->nodes[position] == node)
			return true;
	}
	return false;
}

void gn_triggers_release(void)
{
	for (uint32_t i = 0; i < triggers.n; i++)
		if (triggers.slots[i].taken)
			set_phase(&triggers.slots[i], IDLE);
}

/* ---- in supervisors and clients ---- */

static uint32_t position_of(const struct gn_trigger *t, uint32_t node)
{
	const uint32_t *found = bsearch(&node, t->nodes, t->n_nodes, sizeof(node), gn_compare_ids);

	return found ? (uint32_t)(found - t->nodes) : GN_NONE;
}

int gn_triggers_watch(uint32_t node, struct gn_err *err)
{
	int r = 0;

	triggers.node = node;
	for (uint32_t i = 0; r == 0 && i < triggers.n; i++) {
		const struct gn_trigger *t = &triggers.t->triggers[i];
		struct slot *s = &triggers.slots[i];

		s->position = position_of(t, node);
		if (s->position != GN_NONE && t->kind == GN_ON_OUTPUT)
			r = gn_pattern_new(t->value, &s->pattern, err);
	}
	return r;
}

static bool awaits(uint32_t i, enum gn_trigger_kind kind, uint32_t position)
{
	return triggers.t->triggers[i].kind == kind && position != GN_NONE &&
	       triggers.slots[i].shared->phase == ARMED;
}

bool gn_triggers_await(enum gn_trigger_kind kind)
{
	for (uint32_t i = 0; i < triggers.n; i++)
		if (awaits(i, kind, triggers.slots[i].position))
			return true;
	return false;
}

/* Count an event of the trigger @i. Return: whether that has fired it. */
static bool count(uint32_t i, uint32_t position, uint32_t triggering, gn_time t)
{
	struct shared_trigger *s = triggers.slots[i].shared;
	struct counter *c = &s->of[position];
	uint32_t phase = ARMED;

	if (++c->events != triggers.t->triggers[i].count)
		return false;
	c->t = t;
	c->node = triggering;
	return atomic_compare_exchange_strong(&s->phase, &phase, FIRED + position) &&
	       !eventfd_write(triggers.fd, 1);
}

/* The caller of a write or a sync is the thread that answers all such calls of the program. While it waits,
 * the program's other threads cannot make anything durable either. */
void gn_triggers_count(enum gn_trigger_kind kind, const char *value)
{
	const bool holds = gn_trigger_holds_call(kind);
	bool has_fired = false;

	for (uint32_t i = 0; i < triggers.n; i++) {
		const char *wanted = triggers.t->triggers[i].value;

		if (awaits(i, kind, triggers.slots[i].position) &&
		    (holds ? gn_disk_path_matches(wanted, value) : !strcmp(wanted, value)))
			has_fired |= count(i, triggers.slots[i].position, triggers.node, gn_now());
	}
	for (uint32_t i = 0; holds && has_fired && i < triggers.n; i++) {
		const struct slot *s = &triggers.slots[i];

		while (triggers.t->triggers[i].kind == kind && s->position != GN_NONE &&
		       s->shared->phase == FIRED + s->position)
			syscall(SYS_futex, &s->shared->phase, FUTEX_WAIT, FIRED + s->position, NULL, NULL, 0);
	}
}

void gn_triggers_count_line(const struct gn_pattern_subject *line, gn_time t)
{
	for (uint32_t i = 0; i < triggers.n; i++) {
		const struct slot *s = &triggers.slots[i];

		if (awaits(i, GN_ON_OUTPUT, s->position) && gn_pattern_find(s->pattern, line))
			count(i, s->position, triggers.node, t);
	}
}

void gn_triggers_count_acknowledgment(const char *client, uint32_t node, uint32_t target)
{
	for (uint32_t i = 0; i < triggers.n; i++) {
		const struct gn_trigger *t = &triggers.t->triggers[i];
		const uint32_t position = position_of(t, node);

		if (awaits(i, GN_ON_ACKNOWLEDGED, position) && !strcmp(t->value, client))
			count(i, position, target, gn_now());
	}
}
