/* SPDX-License-Identifier: MIT */
/* The kinds of node (host, switch, router, hub) and their properties. To add a kind, add a row to GN_KINDS
 * and implement the behavior that is specific to the kind. */
#pragma once

#include <stdbool.h>

/*
 * The table of node kinds. Columns: enumerator, keyword in a topology file, plural, description, whether
 * the node bridges its links into one LAN (and has no address), and whether it forwards IP packets. A node
 * that does neither is an end host, which can run the gossip process.
 */
#define GN_KINDS(ROW)                                                                  \
	ROW(GN_HOST, "host", "hosts", "an end host that can run gossip", false, false) \
	ROW(GN_SWITCH, "switch", "switches", "a layer 2 bridge", true, false)          \
	ROW(GN_ROUTER, "router", "routers", "forwards IP packets", false, true)        \
	ROW(GN_HUB, "hub", "hubs", "repeats each frame on all its links", true, false)

#define GN_KIND_NUMBER(kind, word, words, about, bridges, forwards)   kind,
#define GN_KIND_WORD(kind, word, words, about, bridges, forwards)     word,
#define GN_KIND_PLURAL(kind, word, words, about, bridges, forwards)   words,
#define GN_KIND_ABOUT(kind, word, words, about, bridges, forwards)    "; " word ": " about
#define GN_KIND_BRIDGES(kind, word, words, about, bridges, forwards)  bridges,
#define GN_KIND_FORWARDS(kind, word, words, about, bridges, forwards) forwards,

enum gn_kind { GN_KINDS(GN_KIND_NUMBER) GN_N_KINDS };

#define GN_WITH_ADDRESS (1u << GN_HOST | 1u << GN_ROUTER) /* mask of the kinds that have IP addresses */

static inline const char *gn_kind_name(enum gn_kind kind)
{
	static const char *const words[] = { GN_KINDS(GN_KIND_WORD) };

	return words[kind];
}

static inline const char *gn_kind_plural(enum gn_kind kind)
{
	static const char *const words[] = { GN_KINDS(GN_KIND_PLURAL) };

	return words[kind];
}

static inline bool gn_bridges(enum gn_kind kind)
{
	static const bool bridges[] = { GN_KINDS(GN_KIND_BRIDGES) };

	return bridges[kind];
}

static inline bool gn_forwards(enum gn_kind kind)
{
	static const bool forwards[] = { GN_KINDS(GN_KIND_FORWARDS) };

	return forwards[kind];
}

static inline bool gn_is_end_host(enum gn_kind kind)
{
	return !gn_bridges(kind) && !gn_forwards(kind);
}
