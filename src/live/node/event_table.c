/* SPDX-License-Identifier: MIT */
#include "live/node/event_table.h"

#include <linux/futex.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#define ANSWER_TIMEOUT (10 * GN_SEC)

static size_t size_of(uint32_t room, uint32_t requests)
{
	return sizeof(struct gn_event_table) + room * sizeof(struct gn_event_entry) +
	       requests * sizeof(struct gn_event_request);
}

int gn_event_table_new(const struct gn_topology *t, struct gn_event_table **ret, struct gn_err *err)
{
	const uint32_t room = t->gossip.spare_events, requests = gn_is_agent(t) ? t->n_nodes : 0;
	struct gn_event_table *b = mmap(NULL, size_of(room, requests), PROT_READ | PROT_WRITE,
					MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

	if (b == MAP_FAILED)
		return gn_fail(err, -errno,
			       "cannot allocate the table of events published during the run: %m");
	b->first = t->n_events;
	b->capacity = room;
	b->requests = requests;
	*ret = b;
	return 0;
}

void gn_event_table_free(struct gn_event_table *b)
{
	if (b)
		munmap(b, size_of(b->capacity, b->requests));
}

/* Check that an event with @size bytes can become the entry @i. */
static int check_room(const struct gn_event_table *b, uint32_t i, size_t size, struct gn_err *err)
{
	if (!size || size > GN_PAYLOAD_MAX)
		return gn_fail(err, -EINVAL, "the text of an event must be 1 to %d bytes long, found %zu",
			       GN_PAYLOAD_MAX, size);
	if (i >= b->capacity)
		return gn_fail(err, -ENOSPC,
			       "cannot publish more than %u events in addition to those "
			       "in the topology file; raise \"gossip.spare_events\"",
			       b->capacity);
	return 0;
}

int gn_event_table_add_at(struct gn_event_table *b, uint32_t node, const char *text, size_t size, gn_time t,
			  uint32_t *ret, struct gn_err *err)
{
	uint32_t i = atomic_load_explicit(&b->n, memory_order_relaxed);

	do {
		const int r = check_room(b, i, size, err);

		if (r < 0)
			return r;
	} while (!atomic_compare_exchange_weak(&b->n, &i, i + 1));
	struct gn_event_entry *n = &b->entries[i];

	n->node = node;
	n->size = (uint32_t)size;
	n->t = t;
	memcpy(n->text, text, size);
	atomic_store_explicit(&n->written, 1, memory_order_release);
	*ret = b->first + i;
	return 0;
}

struct gn_event_request *gn_event_table_request(struct gn_event_table *b, const struct gn_topology *t,
						uint32_t node)
{
	return (struct gn_event_request *)(void *)&b->entries[t->gossip.spare_events] + node;
}

int gn_event_table_ask(struct gn_event_table *b, const struct gn_topology *t, int doorbell, uint32_t node,
		       const char *text, size_t size, uint32_t *ret, struct gn_err *err)
{
	struct gn_event_request *q = gn_event_table_request(b, t, node);
	const gn_time deadline = gn_now() + ANSWER_TIMEOUT;
	const struct timespec interval = gn_timespec(GN_SEC);
	const int r = check_room(b, atomic_load(&b->n), size, err);

	if (r < 0)
		return r;
	q->size = (uint32_t)size;
	memcpy(q->text, text, size);
	const uint32_t ticket = atomic_fetch_add(&q->asked, 1) + 1;

	eventfd_write(doorbell, 1);
	for (uint32_t seen; (seen = atomic_load(&q->answered)) != ticket;) {
		if (gn_now() > deadline)
			return gn_fail(err, -ETIMEDOUT,
				       "the coordinator of the run has not numbered the event");
		syscall(SYS_futex, &q->answered, FUTEX_WAIT, seen, &interval, NULL, 0);
	}
	*ret = q->event;
	return *ret == GN_NONE ? check_room(b, b->capacity, size, err) : 0;
}

void gn_event_request_answer(struct gn_event_request *q, uint32_t ticket, uint32_t event)
{
	if (ticket !=
	    atomic_load(&q->asked)) /* the supervisor that asked has been replaced, or has given up */
		return;
	q->event = event;
	atomic_store(&q->answered, ticket);
	syscall(SYS_futex, &q->answered, FUTEX_WAKE, 1, NULL, NULL, 0);
}

uint32_t gn_event_table_end(const struct gn_event_table *b)
{
	return b->first + GN_MIN(atomic_load_explicit(&b->n, memory_order_relaxed), b->capacity);
}

bool gn_event_table_get(const struct gn_event_table *b, uint32_t event, gn_time start,
			struct gn_event_plan *ret, char text[GN_PAYLOAD_MAX + 1])
{
	const struct gn_event_entry *n = &b->entries[event - b->first];

	if (event < b->first || event >= gn_event_table_end(b) ||
	    !atomic_load_explicit(&n->written, memory_order_acquire))
		return false;
	const uint32_t size = GN_MIN(n->size, (uint32_t)GN_PAYLOAD_MAX);

	if (text) {
		memcpy(text, n->text, size);
		text[size] = '\0';
	}
	*ret = (struct gn_event_plan){ .at = n->t > start ? n->t - start : 0,
				       .node = n->node,
				       .size = size,
				       .label = text ? text : "" };
	return true;
}
