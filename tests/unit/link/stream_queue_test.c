/* SPDX-License-Identifier: MIT */
/* Compares the queue of a stream with an array, under seeded random operations. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "link/stream_queue.h"

enum { OPERATIONS = 300, EVENTS = 4, KINDS = 3 };

struct model_message {
	struct gn_stream_message m;
	uint32_t length;
	gn_time queued; /* unique, and the value of every data byte */
};

struct queue_model {
	struct gn_stream_queue real;
	struct model_message list[OPERATIONS]; /* in the order of arrival */
	uint32_t n;
	struct gn_message_counts counts[KINDS];
	uint64_t canceled[KINDS];
	struct gn_random random;
	gn_time now;
};

static void remove_at(struct queue_model *q, uint32_t i)
{
	memmove(&q->list[i], &q->list[i + 1], (--q->n - i) * sizeof(*q->list));
}

static uint32_t any_event(struct queue_model *q)
{
	const uint32_t event = gn_random_below(&q->random, EVENTS + 1);

	return event == EVENTS ? GN_NO_EVENT : event;
}

static void put(struct queue_model *q)
{
	struct model_message *new = &q->list[q->n++];
	uint8_t data[GN_DATAGRAM_MAX];

	*new = (struct model_message){ .m = { .event = any_event(q), .data = data }, .queued = q->now };
	new->m.size = gn_random_below(&q->random, 2) ? 1 : GN_DATAGRAM_MAX;
	new->m.kind = (uint8_t)gn_random_below(&q->random, KINDS);
	new->m.urgent = gn_random_below(&q->random, 2);
	new->length = new->m.event < 2 ? GN_LARGE_PAYLOAD_MAX : 0;
	memset(data, (uint8_t)q->now, sizeof(data));
	gn_stream_queue_put(&q->real, &new->m, new->length, q->now);
	new->m.data = NULL;
}

static void take(struct queue_model *q)
{
	struct gn_queued_message *got = gn_stream_queue_take(&q->real, q->now);
	uint32_t i = 0;

	assert_int_equal(got != NULL, q->n > 0);
	if (!got)
		return;
	while (i < q->n && !q->list[i].m.urgent)
		i++;
	const struct model_message want = q->list[i %= q->n];

	assert_int_equal(got->queued, want.queued);
	assert_int_equal(got->wait, q->now - want.queued);
	assert_int_equal(got->event, want.m.event);
	assert_int_equal(got->kind, want.m.kind);
	assert_int_equal(got->length, want.length);
	assert_int_equal(got->size, want.m.size);
	assert_int_equal(got->data[got->size - 1], (uint8_t)want.queued);
	remove_at(q, i);
	free(got);
}

static void cancel(struct queue_model *q)
{
	const uint32_t event = any_event(q), before = q->n;

	for (uint32_t i = q->n; event != GN_NO_EVENT && i--;) {
		if (q->list[i].m.event != event)
			continue;
		q->canceled[q->list[i].m.kind]++;
		remove_at(q, i);
	}
	assert_int_equal(gn_stream_queue_cancel(&q->real, event, q->counts), before - q->n);
	for (unsigned kind = 0; kind < KINDS; kind++)
		assert_int_equal(q->counts[kind].canceled, q->canceled[kind]);
}

/* @puts, in percent, determines whether the queue is mostly empty or grows. */
static void operate(struct queue_model *q, uint32_t puts)
{
	const uint32_t choice = gn_random_below(&q->random, 100);
	uint64_t bytes = 0;

	if (choice < puts) {
		put(q);
	} else if (choice == 99) {
		gn_stream_queue_clear(&q->real);
		q->n = 0;
	} else {
		(choice % 3 ? take : cancel)(q);
	}
	for (uint32_t i = 0; i < q->n; i++)
		bytes += 20 + q->list[i].m.size + q->list[i].length;
	assert_int_equal(q->real.backlog.messages, q->n);
	assert_int_equal(q->real.backlog.bytes, bytes);
}

static void agrees_with_an_array(void **state)
{
	(void)state;
	for (uint32_t seed = 0; seed < 200; seed++) {
		struct queue_model q = { .random = { seed } };

		for (q.now = 0; q.now < OPERATIONS; q.now++)
			operate(&q, 30 + seed % 60);
		while (q.n)
			take(&q);
		take(&q);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(agrees_with_an_array) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
