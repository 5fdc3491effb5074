/* SPDX-License-Identifier: MIT */
/*
 * What may stand in a topology file: one table. The walk that checks and decodes a tree, its
 * suggestions and the JSON Schema all come from it.
 */
#ifndef GN_CONFIG_KEYS_H
#define GN_CONFIG_KEYS_H

#include "config/shape.h"
#include "config/units.h"
#include "config/words.h"
#include "config/yaml.h"
#include "gossipnet/protocol.h"

enum gn_type {
	GN_TYPE_NAME,	   /* names something: letters, digits, - _ . */
	GN_TYPE_REFERENCE, /* the name of a node or group */
	GN_TYPE_TEXT,
	GN_TYPE_CHOICE,
	GN_TYPE_WHOLE,
	GN_TYPE_SIGNED, /* a whole number that may have a minus; .number is its two's complement */
	GN_TYPE_DURATION,
	GN_TYPE_RATE,
	GN_TYPE_SIZE,
	GN_TYPE_LOSS,
	GN_TYPE_PROBABILITY,
	GN_TYPE_DECIMAL,      /* such as 2.5; in millionths: GN_DECIMAL_ONE is 1 */
	GN_TYPE_SWITCH,	      /* true or false */
	GN_TYPE_PROTOCOL,     /* the name of a protocol, or the path of one, which has a slash */
	GN_TYPE_DISTRIBUTION, /* one of .choices, or the path of a table, which has a slash */
	GN_TYPE_FORGET,	      /* a rule in words, or, as .inner, a map that says the same */
	GN_TYPE_MAP,	      /* of .inner */
	GN_TYPE_MAPS,	      /* a list of maps */
	GN_TYPE_MAPS_OR_MAP,
	GN_TYPE_REFERENCES,	 /* a list of names, or one */
	GN_TYPE_PAIR,		 /* a list of exactly two names */
	GN_TYPE_PAIR_OR_NETWORK, /* or the word network */
	GN_TYPE_PARTS,		 /* a list of lists of names; items: a struct gn_field for each list */
	GN_TYPE_WEIGHTS, /* names with weights: a list of names, or of {name: weight}, or one such map;
			    .number of each item in millionths */
	GN_TYPE_TREE,	 /* anything: who reads it checks it */
	GN_TYPE_FILES,	 /* a file's name or a list of them; resolved before the walk */
	GN_TYPE_COMMAND, /* a text for a shell, or a list of words; items: a struct gn_field for each */
	GN_TYPE_VALUES,	 /* one or a list, items likewise: who reads them checks them */
	GN_TYPE_TEXTS,	 /* texts with names: a map (name: text); .at->key of each item is its name */
};

/* The decoded value of one key. */
struct gn_field {
	const struct gn_yaml *at; /* where it is written; NULL: the default holds */
	bool bad;		  /* a mistake was reported; number and text are the default's */
	const char *text;
	uint64_t number; /* quantities in their smallest unit; a choice's place in the list */
	void *items;	 /* lists: structs of the inner schema or fields; a map: one struct */
	uint32_t n;
};

struct gn_key {
	const char *name, *help;
	enum gn_type type;
	size_t offset; /* of the struct gn_field in the decoded struct */
	uint64_t min, max;
	const char *const *choices; /* NULL-terminated */
	const struct gn_schema
		*inner;	   /* of a type that is no map or list of maps: what a map in its place holds */
	const char *value; /* the default as it would be written, or NULL */
	const char *default_note; /* a default that depends on other things, in words */
	unsigned graphs, needed;  /* generators: bit per graph that takes it, that requires it */
	unsigned verbs;		  /* actions: bit per verb that takes it; needed: that requires it */
	unsigned overlays; /* gossip: bit per overlay that takes it; 0: has nothing to do with overlays */
	unsigned kinds; /* `lan: ethernet`: bit per kind of node that takes it; 0: nothing to do with that */
	unsigned types; /* interfaces: bit per type that takes it, 0: all; needed: that requires it */
	bool required;
	bool always; /* a map that is decoded, all defaults, even when it is absent */
	bool yields; /* came after 0.4.0: a protocol's parameter of that name is meant instead, if there is
			one, so the reader of gossip: decodes it */
	bool later;  /* a list whose maps gn_schema_each() decodes: they may be very many */
	/* Of a link's keys, and of the maps in their place. */
	enum gn_shape_field field; /* 0: not of a link itself */
	uint16_t at, size;	   /* the value in struct gn_shape: 0 is what does nothing */
	uint16_t end;		   /* with .field: where that ends there which belongs to it */
	uint16_t column;	   /* its place in run.db's table link, from 1 and for ever; 0: none */
	const char *new_column;	   /* its name, if src/store/tables.h does not have it */
	const char *also;	   /* what others call it, with blanks between: Mininet's bw is our rate */
	const char *more;	   /* what its map can have besides its keys, likewise */
};

struct gn_schema {
	const char *what; /* "a link" */
	const struct gn_key *keys;
	size_t n;
	size_t size;	     /* bytes of the decoded struct, which begins with a struct gn_raw */
	const char *example; /* such a map, as short as can be; those in lists have one */
};

/* How every decoded struct begins. */
struct gn_raw {
	struct gn_place place;
	bool bad; /* some key of it has a mistake */
};

struct gn_raw_shape {
	struct gn_raw raw;
	struct gn_field keys[__builtin_popcount(GN_SHAPE_ALL)]; /* by the number of the bit */
};

struct gn_raw_loss {
	struct gn_raw raw;
	struct gn_field random, correlation, gilbert_elliott, states;
};

struct gn_raw_gilbert_elliott {
	struct gn_raw raw;
	struct gn_field p, r, loss_in_bad, loss_in_good;
};

struct gn_raw_states {
	struct gn_raw raw;
	struct gn_field p13, p31, p32, p23, p14;
};

/* Of duplicate, corrupt and reorder; only the last has a gap. */
struct gn_raw_share {
	struct gn_raw raw;
	struct gn_field share, correlation, gap;
};

struct gn_raw_rate {
	struct gn_raw raw;
	struct gn_field rate, packet_overhead, cell_size, cell_overhead;
};

struct gn_raw_slot {
	struct gn_raw raw;
	struct gn_field delay, jitter, distribution, packets, bytes;
};

struct gn_raw_network {
	struct gn_raw_shape shape; /* what is of links only is never written */
	struct gn_field call_loss;
};

struct gn_raw_ready {
	struct gn_raw raw;
	struct gn_field output, port, command, timeout;
};

struct gn_raw_informed {
	struct gn_raw raw;
	struct gn_field output, file, socket;
};

struct gn_raw_start {
	struct gn_raw raw;
	struct gn_field at, every;
};

struct gn_raw_stop {
	struct gn_raw raw;
	struct gn_field signal, patience;
};

struct gn_raw_node {
	struct gn_raw raw;
	struct gn_field name, count, kind, shared;
	/* A program, and how to treat it. */
	struct gn_field command, environment, files, folder, writable, user, informed, ready, start, restart,
		stop, expect, speaks;
	struct gn_field cpu, memory, mtu; /* of any node in which something runs */
	struct gn_field gateway, routes, forwards, interfaces, arp, drop, dns, nameserver, stp, priority;
};

struct gn_raw_link {
	struct gn_raw_shape shape;
	struct gn_field between, spread, over, mtu, profile, a_to_b,
		b_to_a; /* a profile is worked in before the walk */
	struct gn_field label, end[2];
};

/* A file of its own, of what a link may be like. */
struct gn_raw_profile {
	struct gn_raw_shape shape;
	struct gn_field about, source, up, down;
};

struct gn_raw_generate {
	struct gn_raw_shape shape;
	struct gn_field graph, name, kind, profile;
	struct gn_field nodes, rows, columns, branching, depth, degree, probability, edges, rewire;
};

struct gn_raw_forget {
	struct gn_raw raw;
	struct gn_field after, lost_interest;
};

struct gn_raw_gossip {
	struct gn_raw raw;
	struct gn_field on, protocol, fanout, period, clock, forget, port, spare_events, join;
	/* Of the overlay. Which of them are written where they have no meaning, or lack, is checked when the
	 * overlay is planned; degree and exponent in millionths. */
	struct gn_field overlay, memory, degree, probability, edges, rewire, exponent, rows, file;
};

struct gn_raw_event {
	struct gn_raw raw;
	struct gn_field at, from, label, size, repeat, every, command;
};

struct gn_raw_expect {
	struct gn_raw raw;
	struct gn_field output;
};

struct gn_raw_action {
	struct gn_raw_shape shape; /* set: what is written of it */
	struct gn_field a_to_b, b_to_a;
	struct gn_field verb[GN_VERBS];
	struct gn_field at, lasting, node, every, repeat, down_for, until, seed, carrier, label;
	struct gn_field expect, timeout, within, background, ready; /* of run */
	struct gn_field profile; /* worked in before the walk, but not by hand */
};

struct gn_raw_capture {
	struct gn_raw raw;
	struct gn_field nodes, links, filter, packets, bytes;
};

struct gn_raw_topology {
	struct gn_raw raw;
	struct gn_field folder; /* of commands */
	struct gn_field lan, routing, strict, tuned, checks;
	struct gn_field name, seed, duration, until, log, capture, include, nodes, links, generate, routes,
		network, gossip, events, schedule;
};

/* The keys of a mapping in a topology file; static. */
const struct gn_schema *gn_schema_topology(void);
const struct gn_schema *gn_schema_shape(void); /* what a link does to packets: each key has a .field */
const struct gn_schema *gn_schema_node(void);
const struct gn_schema *gn_schema_link(void);
const struct gn_schema *gn_schema_generate(void); /* of an item of `generate:` */
const struct gn_schema *gn_schema_profile(void);
const struct gn_schema *gn_schema_gossip(void);
const struct gn_schema *gn_schema_forget(void);
const struct gn_schema *gn_schema_action(void); /* of an item of `schedule:` */
const struct gn_schema *gn_schema_capture(void);

/* The word for the i-th value of `log:`, `clock:`, `overlay:`; NULL past the last. */
const char *gn_log_name(size_t i);
const char *gn_clock_name(size_t i);
const char *gn_overlay_name(size_t i);

/* The word for a uniform distribution, the one that needs no table. */
#define GN_UNIFORM "uniform"

/* Largest counts that a file may ask for; a reader may be told to allow less. */
#define GN_NODES_MAX	   2000000
#define GN_IDEAL_NODES_MAX 100000000 /* without links */
#define GN_LINKS_MAX	   2000000
#define GN_OVERLAY_MAX	   1000000000 /* edges */
#define GN_EVENTS_MAX	   1000000

/**
 * gn_schema_walk() - check a tree against the table and decode it.
 * @root: the tree, or NULL for nothing but defaults.
 * @ret: of gn_schema_topology()->size, zeroed; what it points to lives in @arena.
 *
 * Mistakes go to the report; what has one gets its default, so that the rest can still be checked.
 */
void gn_schema_walk(const struct gn_yaml *root, struct gn_raw_topology *ret, struct gn_arena *arena,
		    struct gn_report *report);

/**
 * gn_schema_each() - decode the maps of a list one after the other, each by @s.
 * @list: where such a list is written, or NULL for none.
 * @take: gets each, borrowed for the call, also one with mistakes.
 *
 * Return: 0; what @take returned, if not 0: it got no more of them; -ENOMEM.
 */
int gn_schema_each(const struct gn_schema *s, const struct gn_yaml *list, struct gn_report *report,
		   int (*take)(void *ctx, const void *decoded), void *ctx);

/* Decode one value that is no list or map by a key of one's own. Return: false after a mistake. */
bool gn_schema_decode(const struct gn_key *k, const struct gn_yaml *y, struct gn_field *ret,
		      struct gn_report *report);

/* The key called @name, or NULL. */
const struct gn_key *gn_key_find(const struct gn_schema *s, const char *name);

/* Note as a mistake that @s has no such key as @y's, with what was probably meant. */
void gn_key_unknown(const struct gn_schema *s, const struct gn_yaml *y, struct gn_report *report);

/* The key that others call @word, or NULL; what to say then, of @word and the key's name and help. */
const struct gn_key *gn_key_also_called(const struct gn_schema *s, const char *word);
#define GN_ALSO_CALLED "unknown key \"%s\": write %s (%s)"

/* A key's number as it would be written; not of a distribution, list or map. Return: @buf or a constant. */
const char *gn_key_text(const struct gn_key *k, uint64_t number, char buf[GN_UNIT_TEXT]);

/* The same for a tree of another kind, decoded by @s; @ret: of @s->size. */
void gn_schema_walk_as(const struct gn_schema *s, const struct gn_yaml *root, void *ret,
		       struct gn_arena *arena, struct gn_report *report);

/* The JSON Schema (draft 2020-12) of topology files, generated from the table that the reader
 * walks. Return: text owned by the caller, released with free(); NULL without memory. */
char *gn_topology_schema(const struct gn_protocol *(*protocol_at)(size_t i));

/* The value of a key in a map that was decoded by the key's schema. */
static inline const struct gn_field *gn_field_of(const void *decoded, const struct gn_key *k)
{
	return (const void *)((const char *)decoded + k->offset);
}

/* Where a field is written, or where the map is that lacks it. */
static inline struct gn_place gn_place_of(const struct gn_field *f, const struct gn_raw *within)
{
	return f->at ? f->at->place : within->place;
}

/* NULL if @name can name a node, a group or a topology; else what is wrong with it. */
const char *gn_name_mistake(const char *name);

#endif
