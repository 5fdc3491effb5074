/* SPDX-License-Identifier: MIT */
/*
 * Warnings about a valid topology that may not behave as its author expects: blocked links, ineffective
 * correlations, the backlog and origin of events, partitions, and unsupported keys.
 */
#pragma once

#include "config/key_support.h"
#include "topo/schedule/partitions.h"
#include "topo/topology.h"

enum { GN_BLOCKED_TEXT = 1024 };

/*
 * Format a warning that names the links blocked by a spanning tree, the resulting delay between their ends,
 * and a remedy. Users often expect packets to take the shorter path around a ring of switches. Return the
 * number of blocked links; if it is 0, the text is "".
 */
uint32_t gn_blocked_links_warning(const struct gn_topology *t, char ret[GN_BLOCKED_TEXT]);

enum { GN_CORRELATION_TEXT = 512 };

/*
 * Format a warning that names the first link whose `correlation` has no effect, the reason, and a remedy.
 * Both netem and the simulator accept such a setting silently. Return the number of affected link directions;
 * if it is 0, the text is "".
 */
uint32_t gn_correlation_warning(const struct gn_topology *t, char ret[GN_CORRELATION_TEXT]);

enum { GN_BACKLOG_TEXT = 400 };

/*
 * Check whether the topology publishes events faster than a node's size-limited gossip messages can carry
 * them, so that some never spread. If so, write a warning to @ret and return true. Otherwise set @ret to ""
 * and return false.
 */
bool gn_backlog_warning(const struct gn_topology *t, char ret[GN_BACKLOG_TEXT]);

enum { GN_ORIGIN_TEXT = GN_NODE_NAME_MAX + 80 };

/**
 * gn_origin_text() - describe the node that publishes the topology's events, if that choice may affect how
 * fast they spread. A node with many gossip peers can bias a result without the user noticing.
 * @ret: receives a text such as "random nodes" or "n1, which has 812 partners, 3.0 on average". It is ""
 * if several named nodes publish, or one node with a roughly average number of gossip peers.
 *
 * Return: the factor (at least 2) by which the publishing node's number of peers differs from the average,
 * 1 for random nodes, or 0 if the text is "".
 */
double gn_origin_text(const struct gn_topology *t, char ret[GN_ORIGIN_TEXT]);

/* ---- keys that the simulator or a live run ignores or rejects (config/key_support.h) ---- */

struct gn_planning;

/* Search the YAML tree of a topology that was planned without errors. A key that both backends ignore
 * becomes one of the topology's own warnings; the others are kept for the functions below. */
void gn_find_unsupported_keys(struct gn_planning *p);

/* Return the @i-th warning about a key that only @backend ignores, as "FILE:LINE:COL: message", or NULL
 * after the last one. Each key is reported once. The topology owns the text. */
const char *gn_ignored_key_warning(const struct gn_topology *t, enum gn_backend backend, size_t i);

/* Return 0, or -EINVAL with the reason in @err if the topology has a key that @backend rejects. */
int gn_check_rejected_keys(const struct gn_topology *t, enum gn_backend backend, struct gn_err *err);
