/* SPDX-License-Identifier: MIT */
/* The schema of topology files: tables that describe every key, and the structs that the keys are decoded
 * into. Validation, decoding, spelling hints and the JSON Schema are all driven by these tables. */
#pragma once

#include "config/shape.h"
#include "config/units.h"
#include "config/enums.h"
#include "config/yaml.h"
#include "gossipnet/protocol.h"

/* Remove the parentheses from a column of a table such as GN_VERBS. cppcheck needs the rescan. */
#define GN_UNPACK(column) GN_RESCAN(GN_ITEMS column)
#define GN_ITEMS(...)	  __VA_ARGS__
#define GN_RESCAN(...)	  __VA_ARGS__

enum gn_type {
	GN_TYPE_NAME,	   /* a new name: ASCII letters, digits, "-", "_" and "." */
	GN_TYPE_TITLE,	   /* the name of a topology or a study, which may have letters of any script */
	GN_TYPE_REFERENCE, /* the name of an existing node or group */
	GN_TYPE_STRING,
	GN_TYPE_CHOICE,
	GN_TYPE_UINT,
	GN_TYPE_INT, /* a signed integer; .number holds its two's complement */
	GN_TYPE_DURATION,
	GN_TYPE_RATE,
	GN_TYPE_SIZE,
	GN_TYPE_PERCENT,
	GN_TYPE_PROBABILITY,
	GN_TYPE_DECIMAL,      /* a decimal number such as 2.5, stored in millionths */
	GN_TYPE_BOOL,	      /* true or false */
	GN_TYPE_PROTOCOL,     /* a protocol name, or a plugin path (contains a slash) */
	GN_TYPE_DISTRIBUTION, /* one of .choices, or a table path (contains a slash) */
	GN_TYPE_TRACE,	      /* the path of a packet-delivery trace, or GN_NO_TRACE */
	GN_TYPE_FORGET,	      /* a `forget:` rule as a phrase, or as a map with schema .inner */
	GN_TYPE_MAP,	      /* a map with schema .inner */
	GN_TYPE_MAPS,	      /* a list of maps with schema .inner */
	GN_TYPE_MAPS_OR_MAP,
	GN_TYPE_REFERENCES,	 /* a list of names, or a single name */
	GN_TYPE_PAIR,		 /* a list of exactly two names */
	GN_TYPE_PAIR_OR_NETWORK, /* a list of two names, or the keyword "network" */
	GN_TYPE_NAME_LISTS,	 /* a list of lists of names; .items has one struct gn_field per inner list */
	/* Weighted names: a {name: weight} map, or a list of names and such maps. The .number of each item
	 * is its weight in millionths. */
	GN_TYPE_WEIGHTS,
	GN_TYPE_TREE,	 /* any YAML value; the consumer validates it */
	GN_TYPE_FILES,	 /* a file name or a list of them; resolved before validation */
	GN_TYPE_COMMAND, /* a shell command or an argument list; one struct gn_field per item */
	GN_TYPE_VALUES,	 /* one scalar or a list of scalars; the consumer validates the items */
	/* A map of names to strings, or to maps with schema .inner. The name of each item is its .at->key. */
	GN_TYPE_STRING_MAP,
};

/* The decoded value of one key of a topology file. */
struct gn_field {
	const struct gn_yaml *at; /* the YAML node of the value; NULL if the default applies */
	bool bad;		  /* an error was reported; .number and .text hold the default */
	const char *text;
	uint64_t number; /* a quantity in its smallest unit, or the index of a choice */
	void *items;	 /* a list: array of inner structs or of fields; a map: one inner struct */
	uint32_t n;
};

struct gn_check_kind;
struct gn_key_support;

/* The description of one key of a YAML map: its type, bounds, default and help text. */
struct gn_key {
	const char *name, *help;
	enum gn_type type;
	size_t offset; /* offset of the key's struct gn_field in the decoded struct */
	uint64_t min, max;
	const char *const *choices; /* NULL-terminated */
	const struct gn_schema
		*inner;	   /* schema of the nested map; for a scalar type, of the key's optional map form */
	const char *value; /* the default value in YAML syntax, or NULL */
	const char *default_note; /* description of a default that is not a constant */
	/* `generate:` keys: masks of the graph models that accept and require the key */
	unsigned graphs, needed;
	/* `gossip:` keys: mask of the overlays that accept the key; 0: not an overlay key */
	unsigned overlays;
	unsigned kinds; /* `lan: ethernet` keys: mask of the node kinds that accept the key; 0: other keys */
	/* interface keys: mask of the types that accept the key, 0 for all (.needed: that require it) */
	unsigned types;
	/* which kinds of run ignore or reject the key (key_support.h); NULL if all of them act on it */
	const struct gn_key_support *support;
	const struct gn_check_kind *check; /* for a key that makes the assertion of a check (check_keys.h) */
	bool required;
	bool multiline;	     /* its text may contain line breaks, tabs and control characters */
	bool always_decoded; /* if this map is absent, it is still decoded, with all defaults */
	/* The key was added after 0.4.0, so a protocol parameter of the same name takes precedence. The
	 * code that reads `gossip:` decodes the key. */
	bool shadowable;
	bool streamed; /* this list can be very long; gn_schema_each() decodes its maps one at a time */
	/* The remaining members apply only to link shaping keys and to the keys of their map forms. */
	enum gn_shape_field field; /* the key's bit; 0 for a key nested in a map form */
	/* offset and size of the value in struct gn_shape; a zero value has no effect */
	uint16_t at, size;
	uint16_t end;		/* if .field is set: end offset of the key's members in struct gn_shape */
	uint16_t column;	/* permanent position, from 1, in the link table of run.db; 0: no column */
	const char *new_column; /* name of that column, if src/store/tables.h does not define it */
	/* space-separated synonyms for error hints, such as Mininet's "bw" for "rate" */
	const char *synonyms;
	/* space-separated names that the key's map accepts besides its schema's keys */
	const char *extra_keys;
};

/* The description of one kind of YAML map: its keys and the struct that it is decoded into. */
struct gn_schema {
	const char *what; /* name of the map in error messages, such as "a link" */
	const struct gn_key *keys;
	size_t n;
	size_t size;	     /* size in bytes of the decoded struct, which begins with a struct gn_raw */
	const char *example; /* a minimal example of the map, for error messages */
};

/*
 * Initializer for a struct gn_schema, which describes one kind of YAML map. @what names the map in error
 * messages, @keys is the array of its keys, the map is decoded into `struct @tag`, and @example is a
 * sample of the map for error messages.
 */
#define GN_SCHEMA(what, keys, tag, example)                                 \
	{                                                                   \
		what, keys, GN_ARRAY_LEN(keys), sizeof(struct tag), example \
	}

/* The common first member of every struct that a YAML map is decoded into. */
struct gn_raw {
	struct gn_location loc;
	bool bad; /* at least one key of the map has an error */
};

struct gn_raw_shape {
	struct gn_raw raw;
	/* indexed by bit number in enum gn_shape_field */
	struct gn_field keys[__builtin_popcount(GN_SHAPE_ALL)];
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

/* The decoded value of the link key `duplicate`, `corrupt` or `reorder` when it is written as a YAML map:
 * the probability per packet (.share), its correlation and, for `reorder` only, netem's gap. */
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

struct gn_raw_queue {
	struct gn_raw raw;
	struct gn_field kind, target, interval;
};

struct gn_raw_network {
	struct gn_raw_shape shape; /* the keys that apply only to links are never set */
	struct gn_field call_loss, matrix;
};

struct gn_raw_regions {
	struct gn_raw raw;
	struct gn_field names, matrix, within, links;
};

struct gn_raw_region {
	struct gn_raw raw;
	struct gn_field name, city, latitude, longitude;
};

extern const struct gn_schema gn_regions_schema, gn_region_schema;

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

struct gn_raw_class {
	struct gn_raw_shape shape;
	struct gn_field name, weight, region, profile, up, down;
};

struct gn_raw_node {
	struct gn_raw raw;
	struct gn_field name, count, first, classes, kind, shared, region, machine;
	/* The user's program in this node and its supervision settings. */
	struct gn_field command, environment, files, folder, writable, user, informed, ready, start, restart,
		stop, expect, speaks, state, healthcheck, depends_on, max_restarts;
	struct gn_field image, build, entrypoint, working_dir, volumes, container;
	struct gn_field cpu, memory, mtu, sysctl; /* for any node that runs a process */
	struct gn_field faults, disk, disk_size, expendable, monotonic_offset;
	struct gn_field ports, ports_from;
	struct gn_field networks, hostname, domainname, aliases, hosts, resolv_conf, sidecar_of;
	struct gn_field gateway, routes, multihomed, forwards, interfaces, arp, drop, dns, nameserver, stp,
		priority;
};

struct gn_raw_link {
	struct gn_raw_shape shape;
	struct gn_field between, spread, over, mtu, profile, a_to_b,
		b_to_a; /* the profile is expanded before validation */
	struct gn_field label, end[2];
};

/* The decoded keys of a profile: a separate YAML file with reusable link shaping values. */
struct gn_raw_profile {
	struct gn_raw_shape shape;
	struct gn_field about, source, up, down;
};

struct gn_raw_generate {
	struct gn_raw_shape shape;
	struct gn_field graph, name, kind, machine, profile;
	struct gn_field nodes, rows, columns, branching, depth, degree, probability, edges, rewire;
};

struct gn_raw_forget {
	struct gn_raw raw;
	struct gn_field after, lost_interest;
};

struct gn_raw_gossip {
	struct gn_raw raw;
	struct gn_field on, protocol, fanout, period, clock, forget, port, spare_events, join,
		congestion_control, processes;
	/* Overlay parameters. The overlay planner reports those that are missing or do not apply. The
	 * degree and the exponent are in millionths. */
	struct gn_field overlay, memory, degree, probability, edges, rewire, exponent, rows, file;
};

struct gn_raw_event {
	struct gn_raw raw;
	struct gn_field at, from, label, size, repeat, every, command, scripted;
};

struct gn_raw_expect {
	struct gn_raw raw;
	struct gn_field output;
};

struct gn_raw_action {
	struct gn_raw_shape shape; /* the shaping keys of a `set` action */
	struct gn_field a_to_b, b_to_a;
	struct gn_field verb[GN_N_VERBS];
	struct gn_field at, when, lasting, node, every, repeat, down_for, until, seed, carrier, label;
	struct gn_field one_way, process, isolated;
	struct gn_field image, command, environment, settle;	    /* options of the action `roll` */
	struct gn_field expect, timeout, within, background, ready; /* options of a `run` action */
	struct gn_field drift, sync_delay, write_rate; /* options of the actions `clock` and `disk` */
	struct gn_field read_delay, probability, path, offset, bytes, lose;
	struct gn_field wipe, ip, peer, port, may_fail;
	struct gn_field client, value_size; /* options of the action `load` */
	struct gn_field profile; /* expanded before validation, except in an interactively injected fault */
};

struct gn_raw_capture {
	struct gn_raw raw;
	struct gn_field nodes, links, filter, packets, bytes;
};

struct gn_raw_user_operation {
	struct gn_raw raw;
	struct gn_field name, node, run, undo, timeout;
};

struct gn_raw_topology {
	struct gn_raw raw;
	struct gn_field start_date, real_time_limit, observe;
	struct gn_field resource_interval, port_names, ports_from;
	struct gn_field folder; /* working directory of scheduled commands */
	struct gn_field clients, compose, regions, hunt, retest, operations;
	struct gn_field networks;
	struct gn_field lan, routing, strict, tuned, checks;
	struct gn_field name, seed, duration, until, log, capture, include, nodes, links, generate, routes,
		network, gossip, events, schedule;
};

/* The schemas (tables of valid keys) of the top-level map of a topology file, and of the maps in it. */
extern const struct gn_schema gn_topology_schema, gn_node_schema, gn_link_schema, gn_profile_schema,
	gn_gossip_schema, gn_forget_schema, gn_capture_schema;
extern const struct gn_schema gn_shape_schema;	  /* link shaping keys; each has a .field */
extern const struct gn_schema gn_pair_schema;	  /* a value of `network.matrix` */
extern const struct gn_schema gn_generate_schema; /* an entry of `generate:` */
extern const struct gn_schema gn_action_schema;	  /* an entry of `schedule:` */

/* The keywords of four keys, each list ending with NULL. Linux has the same names for congestion control. */
extern const char *const gn_log_names[], *const gn_clock_names[], *const gn_overlay_names[];
extern const char *const gn_congestion_control_names[];

/* The keyword for the uniform delay distribution, which needs no table file. */
#define GN_UNIFORM "uniform"
/* The value of the link key `trace` for a link without a trace. */
#define GN_NO_TRACE "none"

/* The maximum numbers of nodes, links, overlay edges and events in a topology. A caller of the loader can
 * set lower limits in struct gn_limits. */
#define GN_NODES_MAX	   2000000
#define GN_IDEAL_NODES_MAX 100000000 /* for an ideal network, which has no links */
#define GN_LINKS_MAX	   2000000
#define GN_OVERLAY_MAX	   1000000000 /* overlay edges */
#define GN_EVENTS_MAX	   1000000

/**
 * gn_schema_each() - decode the maps of a YAML list one at a time, using schema @s.
 * @list: the YAML list, or NULL for an empty list.
 * @take: called with each decoded map, even an invalid one; the map is borrowed for the call.
 *
 * Return: 0, or the first nonzero result of @take, which ends the iteration.
 */
int gn_schema_each(const struct gn_schema *s, const struct gn_yaml *list, struct gn_diagnostics *diag,
		   int (*take)(void *ctx, const void *decoded), void *ctx);

/* Validate the YAML scalar @y against the type and bounds in the key description @k, and store its value
 * in @ret. Return: false after adding an error to @diag. */
bool gn_schema_decode(const struct gn_key *k, const struct gn_yaml *y, struct gn_field *ret,
		      struct gn_diagnostics *diag);

/* Return the key of schema @s called @name, or NULL. */
const struct gn_key *gn_key_find(const struct gn_schema *s, const char *name);

/* Add an "unknown key" error to @diag for the YAML map entry @y, whose key is not in the schema @s. The
 * message suggests the key that the user probably meant. */
void gn_key_report_unknown(const struct gn_schema *s, const struct gn_yaml *y, struct gn_diagnostics *diag);

/* Return the key of schema @s that lists @word as a synonym (for example, "rate" for Mininet's "bw"), or
 * NULL if there is none. */
const struct gn_key *gn_key_find_synonym(const struct gn_schema *s, const char *word);
/* The printf format of the error for a YAML key that is only a synonym of a valid key. Its arguments are
 * the synonym, the valid key's name and the valid key's help text. */
#define GN_SYNONYM_FORMAT "unknown key \"%s\"; use %s (%s)"

/* Format @number as a value of the topology key @k, as it would be written in YAML (such as "10ms"). The
 * key's type must not be a delay distribution, a list or a map. Return: @buf or a string constant. */
const char *gn_key_text(const struct gn_key *k, uint64_t number, char buf[GN_UNIT_TEXT]);

/* Validate the YAML tree @root against the schema @s and decode it into @ret, which points to @s->size
 * zeroed bytes. Nested data is allocated in @arena, and errors are added to @diag. An invalid key gets
 * its default value, so that validation can continue; if @root is NULL, every key does. */
void gn_schema_walk_as(const struct gn_schema *s, const struct gn_yaml *root, void *ret,
		       struct gn_arena *arena, struct gn_diagnostics *diag);

/* Generate the JSON Schema (draft 2020-12) of topology files from the key tables. Return: a string that
 * the caller frees. */
char *gn_json_schema(const struct gn_protocol *(*protocol_at)(size_t i));

/* Return the decoded value of the YAML key @k. @decoded is the struct into which the map that contains the
 * key was decoded. */
static inline const struct gn_field *gn_field_of(const void *decoded, const struct gn_key *k)
{
	return (const void *)((const char *)decoded + k->offset);
}

/* Return the position in the input file of the decoded YAML value @f, for an error message. If the file
 * omits the key, return the position of the enclosing map @within. */
static inline struct gn_location gn_location_of(const struct gn_field *f, const struct gn_raw *within)
{
	return f->at ? f->at->loc : within->loc;
}

/* Validate the name of a node, group or topology. Return: NULL if it is valid, otherwise a phrase such as
 * "is empty" for an error message. */
const char *gn_name_error(const char *name);
/* The same for a GN_TYPE_TITLE. */
const char *gn_title_error(const char *name);
