/* SPDX-License-Identifier: MIT */
/*
 * The shared event table: the numbers and payloads of gossip events that are not in the topology file but are
 * added during a run. The file's events have fixed numbers, and an added one takes the next free number
 * before it spreads. The table is in memory that the main process shares with the supervisors of user
 * programs. Gossip processes unmap it, because they may run untrusted protocol code.
 */
#pragma once

#include <stdatomic.h>

#include "topo/topology.h"

struct gn_event_entry {
	_Atomic uint32_t written; /* nonzero once the other fields are valid */
	uint32_t node;		  /* origin of the event */
	uint32_t size;
	gn_time t; /* CLOCK_MONOTONIC */
	char text[GN_PAYLOAD_MAX];
};

/* The request of a program's supervisor for an event number, in a distributed run. Requests have tickets,
 * which count from 1. */
struct gn_event_request {
	_Atomic uint32_t asked, answered; /* the latter is a futex */
	uint32_t event, size;
	char text[GN_PAYLOAD_MAX];
};

struct gn_event_table {
	uint32_t first, capacity; /* number of the first event; capacity in events */
	uint32_t requests;	  /* number of requests that follow the entries */
	_Atomic uint32_t n;	  /* events allocated so far */
	struct gn_event_entry entries[];
};

int gn_event_table_new(const struct gn_topology *t, struct gn_event_table **ret, struct gn_err *err);
void gn_event_table_free(struct gn_event_table *b);

/* Add an event with the payload @text that @node publishes at the time @t. @ret receives its number. Return:
 * 0; -EINVAL if the text is empty or too long; -ENOSPC if the table is full. */
int gn_event_table_add_at(struct gn_event_table *b, uint32_t node, const char *text, size_t size, gn_time t,
			  uint32_t *ret, struct gn_err *err);

static inline int gn_event_table_add(struct gn_event_table *b, uint32_t node, const char *text, size_t size,
				     uint32_t *ret, struct gn_err *err)
{
	return gn_event_table_add_at(b, node, text, size, gn_now(), ret, err);
}

/* Like gn_event_table_add(), on a machine of a distributed run: wake the agent through the eventfd @doorbell,
 * and wait until the tables of all machines have the event (live/faults/publish.h), or fail with -ETIMEDOUT.
 */
int gn_event_table_ask(struct gn_event_table *b, const struct gn_topology *t, int doorbell, uint32_t node,
		       const char *text, size_t size, uint32_t *ret, struct gn_err *err);

/* Return the place for the requests of @node, which exists only in the table of an agent. */
struct gn_event_request *gn_event_table_request(struct gn_event_table *b, const struct gn_topology *t,
						uint32_t node);

/* Wake the supervisor that waits with @ticket. @event is GN_NONE if the table is full. */
void gn_event_request_answer(struct gn_event_request *q, uint32_t ticket, uint32_t event);

/* Return one more than the highest event number allocated so far. */
uint32_t gn_event_table_end(const struct gn_event_table *b);

/* Store the node, size and publication time of @event in @ret, and its text in @text unless that is NULL. The
 * time is relative to @start. Return: false if the table has no such event. */
bool gn_event_table_get(const struct gn_event_table *b, uint32_t event, gn_time start,
			struct gn_event_plan *ret, char text[GN_PAYLOAD_MAX + 1]);
