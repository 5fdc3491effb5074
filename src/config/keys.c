/* SPDX-License-Identifier: MIT */
#include "config/keys.h"

#include "config/check_keys.h"
#include "config/ethernet_keys.h"
#include "util/time.h"

#define FIELD(type, member) .offset = offsetof(struct type, member)
#define GRAPH(g)	    (1u << GN_GRAPH_##g)
#define ALL_GRAPHS	    ((1u << GN_GRAPHS) - 1)
#define OVERLAY(o)	    (1u << GN_OVERLAY_##o)
#define BY_NODES                                                                                         \
	(GRAPH(STAR) | GRAPH(LINE) | GRAPH(RING) | GRAPH(FULL) | GRAPH(K_REGULAR) | GRAPH(ERDOS_RENYI) | \
	 GRAPH(BARABASI_ALBERT) | GRAPH(WATTS_STROGATZ))

static const char *const kinds[] = { GN_KINDS(GN_KIND_WORD) NULL };
static const char *const untils[] = { "duration", "informed", "done", NULL };
static const char *const metrics[] = { "hops", "delay", NULL };
static const char *const lans[] = { "direct", "ethernet", NULL };
static const char *const routings[] = { "static", "manual", "ospf", NULL };
static const char *const stps[] = { "false", "true", "rstp", NULL };
static const char *const logs[] = { "arrivals", "calls", "first", "coverage", NULL };
static const char *const clocks[] = { "periodic", "poisson", "rounds", NULL };
static const char *const overlays[] = {
	"full",		  "ring",     "grid",	    "k-regular", "erdos-renyi", "barabasi-albert",
	"watts-strogatz", "chung-lu", "neighbours", "file",	 NULL,
};
static const char *const distributions[] = { GN_UNIFORM,     "normal",	     "pareto",
					     "paretonormal", "experimental", NULL };
static const char *const orders[] = { "free", "kept", NULL };
static const char *const graphs[] = {
	"star",		  "line",	 "ring",
	"grid",		  "tree",	 "full",
	"k-regular",	  "erdos-renyi", "barabasi-albert",
	"watts-strogatz", NULL,
};

/* netem's own bounds where it has one: jitter is a signed 32-bit number of ns in the kernel. */
#define DELAY_MAX  (3600 * GN_SEC)
#define JITTER_MAX INT32_MAX
#define RATE_MAX   UINT64_C(1000000000000)
#define TIME_MAX   (7 * 24 * 3600 * GN_SEC)

/* clang-format off */
/*
 * The keys of a link. A row says what may be written, where the value lies in struct gn_shape and in which column of run.db:
 * reading, `set`, `gossipnet plan`, the JSON Schema and the results follow. A new one costs a row at the end of SHAPE_KEYS,
 * its member and bit in shape.h, and what acts on it: for netem alone that is src/net/qdisc.c.
 */
#define BIT(key) __builtin_ctz(GN_SHAPE_##key)
#define BYTES(member) sizeof(((struct gn_shape *)0)->member)
#define VALUE(member) .at = offsetof(struct gn_shape, member), .size = BYTES(member)
/* Its value is the first of its members, which lie together. */
#define OF_LINK(key, first, last) .offset = offsetof(struct gn_raw_shape, keys[BIT(key)]), .field = GN_SHAPE_##key, \
	VALUE(first), .end = offsetof(struct gn_shape, last) + BYTES(last), .graphs = ALL_GRAPHS

/* A map in the place of a value begins with that value. */
#define SHARE(text, what, nth) \
	{ "share", text, GN_TYPE_LOSS, FIELD(gn_raw_share, share), .max = 1000000, .required = true, VALUE(what##_ppm) }, \
	{ "correlation", "with the draw before; netem's correlation makes small shares much smaller", GN_TYPE_LOSS, \
	  FIELD(gn_raw_share, correlation), .max = 1000000, .value = "0%", VALUE(what##_correlation_ppm), \
	  .column = nth }

static const struct gn_key duplicate_keys[] = { SHARE("share of packets", duplicate, 20) };
static const struct gn_schema duplicate_schema = {
	"such a map", duplicate_keys, GN_ARRAY_LEN(duplicate_keys), sizeof(struct gn_raw_share),
	"{share: 1%, correlation: 20%}"
};

static const struct gn_key corrupt_keys[] = { SHARE("share of packets", corrupt, 22) };
static const struct gn_schema corrupt_schema = {
	"such a map", corrupt_keys, GN_ARRAY_LEN(corrupt_keys), sizeof(struct gn_raw_share),
	"{share: 1%, correlation: 20%}"
};

static const struct gn_key reorder_keys[] = {
	SHARE("share of packets that are sent at once, of those that may be", reorder, 24),
	{ "gap", "after one that was sent at once so many packets less one are delayed", GN_TYPE_WHOLE, FIELD(gn_raw_share, gap), .min = 1,
	  .max = UINT32_MAX, .value = "1", VALUE(reorder_gap), .column = 25 },
};
static const struct gn_schema reorder_schema = {
	"reorder", reorder_keys, GN_ARRAY_LEN(reorder_keys), sizeof(struct gn_raw_share),
	"{share: 1%, gap: 5}"
};

static const struct gn_key gilbert_elliott_keys[] = {
	{ "p", "probability that the good state turns bad, at each packet", GN_TYPE_LOSS,
	  FIELD(gn_raw_gilbert_elliott, p), .max = 1000000, .required = true },
	{ "r", "probability that the bad state turns good, at each packet: bursts have a mean length of 1/r", GN_TYPE_LOSS,
	  FIELD(gn_raw_gilbert_elliott, r), .max = 1000000, .default_note = "100% - p" },
	{ "loss_in_bad", "share of packets lost in the bad state, tc's 1-h", GN_TYPE_LOSS,
	  FIELD(gn_raw_gilbert_elliott, loss_in_bad), .max = 1000000, .value = "100%" },
	{ "loss_in_good", "share of packets lost in the good state, tc's 1-k", GN_TYPE_LOSS,
	  FIELD(gn_raw_gilbert_elliott, loss_in_good), .max = 1000000, .value = "0%" },
};
static const struct gn_schema gilbert_elliott_schema = {
	"gilbert-elliott", gilbert_elliott_keys, GN_ARRAY_LEN(gilbert_elliott_keys),
	sizeof(struct gn_raw_gilbert_elliott),
	"{p: 1%, r: 30%}"
};

static const struct gn_key states_keys[] = {
	{ "p13", "from 1, received in a gap, to 3: a burst begins", GN_TYPE_LOSS, FIELD(gn_raw_states, p13),
	  .max = 1000000, .required = true },
	{ "p31", "from 3, lost in a burst, to 1: the burst ends", GN_TYPE_LOSS, FIELD(gn_raw_states, p31),
	  .max = 1000000, .default_note = "100% - p13" },
	{ "p32", "from 3 to 2, received in a burst", GN_TYPE_LOSS, FIELD(gn_raw_states, p32), .max = 1000000,
	  .value = "0%" },
	{ "p23", "from 2 to 3", GN_TYPE_LOSS, FIELD(gn_raw_states, p23), .max = 1000000, .value = "100%" },
	{ "p14", "from 1 to 4, a single loss in a gap, after which 1 follows", GN_TYPE_LOSS,
	  FIELD(gn_raw_states, p14), .max = 1000000, .value = "0%" },
};
static const struct gn_schema states_schema = {
	"states", states_keys, GN_ARRAY_LEN(states_keys), sizeof(struct gn_raw_states),
	"{p13: 1%, p31: 30%}"
};

static const struct gn_key loss_keys[] = {
	{ "random", "share of packets lost", GN_TYPE_LOSS, FIELD(gn_raw_loss, random), .max = 1000000, VALUE(loss_ppm) },
	{ "correlation", "of random, with the draw before; netem's correlation makes small shares much smaller",
	  GN_TYPE_LOSS, FIELD(gn_raw_loss, correlation), .max = 1000000, .value = "0%",
	  VALUE(loss_correlation_ppm), .column = 16 },
	{ "gilbert-elliott", "bursts of loss: a good and a bad state", GN_TYPE_MAP,
	  FIELD(gn_raw_loss, gilbert_elliott), .inner = &gilbert_elliott_schema },
	{ "states", "bursts of loss: a Markov chain of four states", GN_TYPE_MAP, FIELD(gn_raw_loss, states),
	  .inner = &states_schema },
};
static const struct gn_schema loss_schema = {
	"loss", loss_keys, GN_ARRAY_LEN(loss_keys), sizeof(struct gn_raw_loss),
	"{random: 1%, correlation: 20%}"
};

static const struct gn_key rate_keys[] = {
	{ "rate", "bits per second; whole bytes per second", GN_TYPE_RATE, FIELD(gn_raw_rate, rate), .min = 8,
	  .max = RATE_MAX, .required = true, VALUE(rate_bps) },
	{ "packet_overhead", "bytes that each packet counts more, or, negative, less", GN_TYPE_SIGNED,
	  FIELD(gn_raw_rate, packet_overhead), .min = (uint64_t)-41, .max = 65535, .value = "0",
	  VALUE(packet_overhead), .column = 26 },
	{ "cell_size", "bytes of a cell: packets count as a whole number of cells", GN_TYPE_WHOLE,
	  FIELD(gn_raw_rate, cell_size), .min = 1, .max = 65535, .default_note = "no cells",
	  VALUE(cell_size), .column = 27 },
	{ "cell_overhead", "bytes that each cell counts more, or, negative, less", GN_TYPE_SIGNED,
	  FIELD(gn_raw_rate, cell_overhead), .min = (uint64_t)-65534, .max = 65535, .value = "0",
	  VALUE(cell_overhead), .column = 28 },
};
static const struct gn_schema rate_schema = {
	"rate", rate_keys, GN_ARRAY_LEN(rate_keys), sizeof(struct gn_raw_rate),
	"{rate: 10mbit, packet_overhead: 14}"
};

#define DISTRIBUTION(...) \
	{ "distribution", "how delays lie around their mean; with a table jitter is their scale. A path, with " \
	  "a slash, is a table of one's own", GN_TYPE_DISTRIBUTION, .choices = distributions, .value = GN_UNIFORM, __VA_ARGS__ }

static const struct gn_key slot_keys[] = {
	{ "delay", "mean time from slot to slot", GN_TYPE_DURATION, FIELD(gn_raw_slot, delay), .max = DELAY_MAX,
	  .required = true },
	{ "jitter", "its variation", GN_TYPE_DURATION, FIELD(gn_raw_slot, jitter), .max = JITTER_MAX, .value = "0ms" },
	DISTRIBUTION(FIELD(gn_raw_slot, distribution), VALUE(slot.distribution), .column = 31),
	{ "packets", "at most so many packets in a slot", GN_TYPE_WHOLE, FIELD(gn_raw_slot, packets), .min = 1,
	  .max = INT32_MAX, .default_note = "any number", VALUE(slot.packets), .column = 32 },
	{ "bytes", "at most so many bytes in a slot", GN_TYPE_SIZE, FIELD(gn_raw_slot, bytes), .min = 1,
	  .max = INT32_MAX, .default_note = "any number", VALUE(slot.bytes), .column = 33 },
};
static const struct gn_schema slot_schema = {
	"slot", slot_keys, GN_ARRAY_LEN(slot_keys), sizeof(struct gn_raw_slot),
	"{delay: 10ms, packets: 4}"
};

/* What an ideal network has of them, each packet on its own, and what only a link does. @maps(schema): what may
 * stand in the place of a share. */
#define WAY_KEYS(maps) \
	{ "delay", "one-way delay, in each direction", GN_TYPE_DURATION, .max = DELAY_MAX, .value = "0ms", \
	  OF_LINK(DELAY, delay, delay), .column = 4, \
	  .also = "latency lat rtt" }, \
	{ "jitter", "variation: each packet's delay is in delay +- jitter, or as distribution says", \
	  GN_TYPE_DURATION, .max = JITTER_MAX, .value = "0ms", \
	  OF_LINK(JITTER, jitter, jitter), .column = 5 }, \
	DISTRIBUTION(OF_LINK(DISTRIBUTION, distribution, distribution), .column = 12), \
	{ "loss", "share of packets lost, each on its own; of a link also a map", GN_TYPE_LOSS, .max = 1000000, \
	  .inner = maps(&loss_schema), .value = "0%", OF_LINK(LOSS, loss_ppm, loss_states), \
	  .also = "drop packet_loss" }, \
	{ "duplicate", "share of packets that are sent once more", GN_TYPE_LOSS, .max = 1000000, \
	  .inner = maps(&duplicate_schema), .value = "0%", \
	  OF_LINK(DUPLICATE, duplicate_ppm, duplicate_correlation_ppm), .column = 19 }
#define WITH_MAPS(schema) schema
#define WITHOUT_MAPS(schema) NULL

#define SHAPE_KEYS \
	WAY_KEYS(WITH_MAPS), \
	{ "correlation", "of a packet's delay with that of the one before", GN_TYPE_LOSS, .max = 1000000, \
	  .value = "0%", OF_LINK(CORRELATION, correlation_ppm, correlation_ppm), .column = 13 }, \
	{ "order", "kept: no packet overtakes another by jitter; free: each comes when its delay is over", \
	  GN_TYPE_CHOICE, .choices = orders, .value = "free", OF_LINK(ORDER, keep_order, keep_order), \
	  .column = 14 }, \
	{ "corrupt", "share of packets with one bit inverted", GN_TYPE_LOSS, .max = 1000000, \
	  .inner = &corrupt_schema, .value = "0%", OF_LINK(CORRUPT, corrupt_ppm, corrupt_correlation_ppm), \
	  .column = 21 }, \
	{ "reorder", "share of packets that are sent at once, before those still delayed", GN_TYPE_LOSS, .max = 1000000, \
	  .inner = &reorder_schema, .value = "0%", OF_LINK(REORDER, reorder_ppm, reorder_gap), \
	  .column = 23 }, \
	{ "rate", "data rate of the link; whole bytes per second", GN_TYPE_RATE, .min = 8, .max = RATE_MAX, \
	  .inner = &rate_schema, .default_note = "not limited", OF_LINK(RATE, rate_bps, cell_overhead), \
	  .column = 7, \
	  .also = "bw bandwidth speed capacity" }, \
	{ "slot", "packets leave in bursts, at the ends of slots of this length", GN_TYPE_DURATION, .max = DELAY_MAX, \
	  .inner = &slot_schema, .value = "0ms", OF_LINK(SLOT, slot.min_delay, slot) }, \
	{ "limit", "packets that the queue holds at most, those in flight included", GN_TYPE_WHOLE, .min = 1, \
	  .max = UINT32_MAX, .default_note = "computed so that nothing overflows unseen", \
	  OF_LINK(LIMIT, limit, limit_given), .column = 8, \
	  .also = "max_queue_size queue" }, \
	{ "ecn", "mark packets that can be marked instead of losing them", GN_TYPE_SWITCH, .max = 1, \
	  .value = "false", OF_LINK(ECN, ecn, ecn), .column = 18 }

static const struct gn_key shape_keys[] = { SHAPE_KEYS };
static const struct gn_schema shape_schema = {
	"a direction", shape_keys, GN_ARRAY_LEN(shape_keys), sizeof(struct gn_raw_shape),
	"{delay: 5ms}"
};
_Static_assert(GN_ARRAY_LEN(shape_keys) == __builtin_popcount(GN_SHAPE_ALL), "each bit of GN_SHAPE_ALL is a key");

static const struct gn_key ready_keys[] = {
	{ "output", "it has written a line that has this (a regular expression)", GN_TYPE_TEXT, FIELD(gn_raw_ready, output),
	  .max = 4095 },
	{ "port", "something in the node listens on this port, TCP or UDP", GN_TYPE_WHOLE, FIELD(gn_raw_ready, port), .min = 1,
	  .max = 65535 },
	{ "command", "this command, run in the node again and again, ends with status 0", GN_TYPE_COMMAND,
	  FIELD(gn_raw_ready, command) },
	{ "timeout", "after so long the run is given up", GN_TYPE_DURATION, FIELD(gn_raw_ready, timeout), .min = GN_MSEC,
	  .max = 3600 * GN_SEC, .value = "30s" },
};
static const struct gn_schema ready_schema = {
	"ready", ready_keys, GN_ARRAY_LEN(ready_keys), sizeof(struct gn_raw_ready),
	"{port: 8080}"
};

static const struct gn_key informed_keys[] = {
	{ "output", "a line that has this (a regular expression) means that the node knows the event at $EVENT",
	  GN_TYPE_TEXT, FIELD(gn_raw_informed, output), .max = 4095 },
	{ "file", "the lines are in this file of the node, not in what the program writes to its output", GN_TYPE_TEXT,
	  FIELD(gn_raw_informed, file), .max = 4095 },
	{ "socket", "it says so itself, over the socket of gossipnet-api(7)", GN_TYPE_SWITCH,
	  FIELD(gn_raw_informed, socket), .max = 1, .value = "false" },
};
static const struct gn_schema informed_schema = {
	"informed", informed_keys, GN_ARRAY_LEN(informed_keys), sizeof(struct gn_raw_informed),
	"{output: \"got $EVENT$\"}"
};

static const struct gn_key start_keys[] = {
	{ "at", "when the first node starts, after the run's start", GN_TYPE_DURATION, FIELD(gn_raw_start, at), .max = TIME_MAX,
	  .value = "0s" },
	{ "every", "of a group, each one starts so long after the one before", GN_TYPE_DURATION, FIELD(gn_raw_start, every),
	  .max = TIME_MAX, .value = "0s" },
};
static const struct gn_schema start_schema = {
	"start", start_keys, GN_ARRAY_LEN(start_keys), sizeof(struct gn_raw_start),
	"{at: 1s, every: 100ms}"
};

static const char *const signals[] = { "TERM", "INT", "HUP", "QUIT", "USR1", "USR2", "KILL", NULL };
static const struct gn_key stop_keys[] = {
	{ "signal", "what tells it to end", GN_TYPE_CHOICE, FIELD(gn_raw_stop, signal), .choices = signals, .value = "TERM" },
	{ "patience", "so long after that it is killed", GN_TYPE_DURATION, FIELD(gn_raw_stop, patience), .min = GN_MSEC,
	  .max = 60 * GN_SEC, .value = "1s" },
};
static const struct gn_schema stop_schema = {
	"stop", stop_keys, GN_ARRAY_LEN(stop_keys), sizeof(struct gn_raw_stop),
	"{signal: INT, patience: 5s}"
};

static const char *const restarts[] = { "never", "on-failure", "always", NULL };
static const char *const languages[] = { "nothing", "maelstrom", NULL };
static const char *const expectations[] = { "running", "exit 0", NULL };

static const struct gn_key node_keys[] = {
	{ "name", "the node's name, or the group's with count", GN_TYPE_NAME, FIELD(gn_raw_node, name),
	  .required = true,
	  .also = "id hostname" },
	{ "count", "makes a group of that many nodes: name1, name2, ...", GN_TYPE_WHOLE,
	  FIELD(gn_raw_node, count), .min = 1, .max = GN_IDEAL_NODES_MAX, .default_note = "a single node called name",
	  .also = "number hosts replicas" },
	{ "kind", &(GN_KINDS(GN_KIND_ABOUT))[2], GN_TYPE_CHOICE,
	  FIELD(gn_raw_node, kind), .choices = kinds, .value = "host",
	  .also = "type role" },
	{ "shared", "of a switch: the rate of its members' links is one rate for all of them together", GN_TYPE_SWITCH,
	  FIELD(gn_raw_node, shared), .max = 1, .value = "false" },
	{ "command", "the program that runs in the node: a text for a shell, or a list of words", GN_TYPE_COMMAND,
	  FIELD(gn_raw_node, command), .also = "program exec entrypoint" },
	{ "environment", "variables for it", GN_TYPE_TEXTS, FIELD(gn_raw_node, environment), .also = "env" },
	{ "files", "files of the node's own: where it expects them, and which ones they are copies of, with $NAME, $IP and "
	  "$INDEX filled in", GN_TYPE_TEXTS, FIELD(gn_raw_node, files), .also = "volumes configs" },
	{ "folder", "where it starts", GN_TYPE_TEXT, FIELD(gn_raw_node, folder), .max = 4095,
	  .default_note = "that of the topology file", .also = "cwd working_dir directory" },
	{ "writable", "files and folders of the machine that it can change", GN_TYPE_COMMAND,
	  FIELD(gn_raw_node, writable) },
	{ "user", "who it runs as, with the option --trust", GN_TYPE_TEXT, FIELD(gn_raw_node, user), .max = 255,
	  .default_note = "who called gossipnet, but not root" },
	{ "informed", "how it shows that it knows an event: without that it does not count", GN_TYPE_MAP,
	  FIELD(gn_raw_node, informed), .inner = &informed_schema },
	{ "speaks", "maelstrom: its nodes' JSON messages, on standard input and output", GN_TYPE_CHOICE,
	  FIELD(gn_raw_node, speaks), .choices = languages, .value = "nothing" },
	{ "ready", "how it shows that the run may begin", GN_TYPE_MAP, FIELD(gn_raw_node, ready), .inner = &ready_schema,
	  .default_note = "it has been started", .also = "healthcheck" },
	{ "start", "when it starts, after the run's start", GN_TYPE_DURATION, FIELD(gn_raw_node, start), .max = TIME_MAX,
	  .inner = &start_schema, .default_note = "before the run" },
	{ "restart", "whether it is started again when it ends by itself", GN_TYPE_CHOICE, FIELD(gn_raw_node, restart),
	  .choices = restarts, .value = "never" },
	{ "stop", "how it is told to end", GN_TYPE_MAP, FIELD(gn_raw_node, stop), .inner = &stop_schema, .always = true },
	{ "expect", "what it should do until the end; else the run has failed", GN_TYPE_CHOICE, FIELD(gn_raw_node, expect),
	  .choices = expectations, .value = "running" },
	{ "cpu", "the node's processes get at most this share of one CPU, from the run's start on", GN_TYPE_LOSS,
	  FIELD(gn_raw_node, cpu), .min = 10000, .max = 1000000, .also = "cpus" },
	{ "memory", "at most so much memory, from the run's start on, or are killed", GN_TYPE_SIZE,
	  FIELD(gn_raw_node, memory), .min = 64 * 1024, .max = UINT64_C(1) << 40, .also = "mem_limit" },
	{ "mtu", "bytes of the largest IP packet on its links that have no mtu themselves", GN_TYPE_WHOLE,
	  FIELD(gn_raw_node, mtu), .min = 68, .max = 65535, .default_note = "1500" },
	{ "gateway", "the address of its default router; a list for both families", GN_TYPE_VALUES, FIELD(gn_raw_node, gateway),
	  .default_note = "as routing says", .kinds = GN_WITH_ADDRESS, .also = "gw default_gw defaultRoute" },
	{ "routes", "ways to other networks", GN_TYPE_MAPS_OR_MAP, FIELD(gn_raw_node, routes), .inner = &gn_route_schema,
	  .default_note = "as routing says", .kinds = GN_WITH_ADDRESS },
	{ "forwards", "it passes IPv4 and IPv6 on", GN_TYPE_SWITCH, FIELD(gn_raw_node, forwards), .max = 1,
	  .default_note = "a router does", .kinds = GN_WITH_ADDRESS, .also = "ip_forward forwarding" },
	{ "interfaces", "VLANs, tunnels and bridges, beside the ends of its links", GN_TYPE_MAPS_OR_MAP,
	  FIELD(gn_raw_node, interfaces), .inner = &gn_interface_schema, .kinds = GN_WITH_ADDRESS, .also = "tunnels vlans" },
	{ "arp", "addresses, and the MAC addresses that it takes for them without asking", GN_TYPE_TEXTS,
	  FIELD(gn_raw_node, arp), .kinds = GN_WITH_ADDRESS, .also = "neighbours neighbors" },
	{ "drop", "ports to which it lets nothing through: 80/tcp, 53/udp, or a number for both", GN_TYPE_VALUES,
	  FIELD(gn_raw_node, drop), .kinds = GN_WITH_ADDRESS, .also = "firewall block" },
	{ "dns", "it answers for the names of the nodes", GN_TYPE_SWITCH, FIELD(gn_raw_node, dns), .max = 1, .value = "false",
	  .kinds = GN_WITH_ADDRESS },
	{ "nameserver", "the address that it asks for names", GN_TYPE_TEXT, FIELD(gn_raw_node, nameserver), .max = 255,
	  .default_note = "what DHCP says", .kinds = GN_WITH_ADDRESS },
	{ "stp", "of a switch: it takes part in a spanning tree; rstp: in a rapid one", GN_TYPE_CHOICE, FIELD(gn_raw_node, stp),
	  .choices = stps, .default_note = "as others of its LAN; true if that has a loop", .kinds = 1u << GN_SWITCH },
	{ "priority", "of a switch: the one with the lowest is the tree's root", GN_TYPE_WHOLE, FIELD(gn_raw_node, priority),
	  .max = 65535, .value = "32768", .kinds = 1u << GN_SWITCH },
};
static const struct gn_schema node_schema = {
	"a node", node_keys, GN_ARRAY_LEN(node_keys), sizeof(struct gn_raw_node),
	"{name: h1}"
};

static const struct gn_key link_keys[] = {
	{ "between", "the two ends, a and b; a group stands for each of its members", GN_TYPE_PAIR,
	  FIELD(gn_raw_link, between), .default_note = "needed, or spread",
	  .also = "nodes hosts ends endpoints from to source target src dst node1 node2" },
	{ "spread", "instead of between: a group, each of whose members is linked to one place of over",
	  GN_TYPE_REFERENCE, FIELD(gn_raw_link, spread) },
	{ "over", "the places that the group is spread over, and their weights; without one it is 1", GN_TYPE_WEIGHTS,
	  FIELD(gn_raw_link, over), .min = 1, .max = 1000000 * GN_DECIMAL_ONE, .default_note = "needed with spread" },
	{ "mtu", "bytes of the largest IP packet, in live runs", GN_TYPE_WHOLE, FIELD(gn_raw_link, mtu), .min = 576,
	  .max = 65535, .value = "1500" },
	{ "profile", "values for what is not written here: a name (netem/NAME.yaml) or, with a slash, a path",
	  GN_TYPE_TEXT, FIELD(gn_raw_link, profile), .max = 4095 },
	SHAPE_KEYS,
	{ "a_to_b", "what differs from a to b, the first to the second of between, or from the member to its place", GN_TYPE_MAP,
	  FIELD(gn_raw_link, a_to_b), .inner = &shape_schema },
	{ "b_to_a", "what differs from b to a", GN_TYPE_MAP,
	  FIELD(gn_raw_link, b_to_a), .inner = &shape_schema },
	{ "label", "a name, which tells it from other links between the same ends", GN_TYPE_NAME, FIELD(gn_raw_link, label) },
	{ "a", "the port at the first end: addresses, VLANs, services", GN_TYPE_MAP, FIELD(gn_raw_link, end[0]),
	  .inner = &gn_port_schema },
	{ "b", "the port at the second end", GN_TYPE_MAP, FIELD(gn_raw_link, end[1]), .inner = &gn_port_schema },
};
static const struct gn_schema link_schema = {
	"a link", link_keys, GN_ARRAY_LEN(link_keys), sizeof(struct gn_raw_link),
	"{between: [h1, s1]}"
};

static const struct gn_key profile_keys[] = {
	{ "about", "what it stands for, and what its values mean", GN_TYPE_TEXT, FIELD(gn_raw_profile, about), .max = 4095 },
	{ "source", "where the values come from", GN_TYPE_TEXT, FIELD(gn_raw_profile, source), .max = 4095 },
	SHAPE_KEYS,
	{ "up", "what differs from the user to the network: from a to b of a link", GN_TYPE_MAP,
	  FIELD(gn_raw_profile, up), .inner = &shape_schema },
	{ "down", "what differs from the network to the user: from b to a", GN_TYPE_MAP,
	  FIELD(gn_raw_profile, down), .inner = &shape_schema },
};
static const struct gn_schema profile_schema = {
	"a profile", profile_keys, GN_ARRAY_LEN(profile_keys), sizeof(struct gn_raw_profile),
	"{delay: 5ms}"
};

static const struct gn_key generate_keys[] = {
	{ "graph", "the graph's model", GN_TYPE_CHOICE, FIELD(gn_raw_generate, graph), .choices = graphs,
	  .required = true },
	{ "name", "the group's name: nodes are name1, name2, ...", GN_TYPE_NAME,
	  FIELD(gn_raw_generate, name), .value = "n", .graphs = ALL_GRAPHS },
	{ "kind", "what the nodes are", GN_TYPE_CHOICE, FIELD(gn_raw_generate, kind), .choices = kinds,
	  .value = "host", .graphs = ALL_GRAPHS },
	{ "nodes", "number of nodes", GN_TYPE_WHOLE, FIELD(gn_raw_generate, nodes), .min = 1,
	  .max = GN_NODES_MAX, .graphs = BY_NODES | GRAPH(TREE), .needed = BY_NODES },
	{ "rows", "rows of the grid", GN_TYPE_WHOLE, FIELD(gn_raw_generate, rows), .min = 1,
	  .max = GN_NODES_MAX, .graphs = GRAPH(GRID), .needed = GRAPH(GRID) },
	{ "columns", "columns of the grid", GN_TYPE_WHOLE, FIELD(gn_raw_generate, columns), .min = 1,
	  .max = GN_NODES_MAX, .graphs = GRAPH(GRID), .needed = GRAPH(GRID) },
	{ "branching", "children of each inner node of the tree", GN_TYPE_WHOLE,
	  FIELD(gn_raw_generate, branching), .min = 1, .max = GN_NODES_MAX, .value = "2", .graphs = GRAPH(TREE) },
	{ "depth", "levels of the tree below its root; instead of nodes", GN_TYPE_WHOLE,
	  FIELD(gn_raw_generate, depth), .max = GN_NODES_MAX, .graphs = GRAPH(TREE) },
	{ "degree", "links of each node; Watts-Strogatz: before rewiring, even", GN_TYPE_WHOLE,
	  FIELD(gn_raw_generate, degree), .min = 1, .max = GN_NODES_MAX,
	  .graphs = GRAPH(K_REGULAR) | GRAPH(WATTS_STROGATZ), .needed = GRAPH(K_REGULAR) | GRAPH(WATTS_STROGATZ) },
	{ "probability", "Erdos-Renyi G(n,p): of each possible link", GN_TYPE_PROBABILITY,
	  FIELD(gn_raw_generate, probability), .max = GN_PROBABILITY_ONE, .graphs = GRAPH(ERDOS_RENYI) },
	{ "edges", "Erdos-Renyi G(n,m): links in all; Barabasi-Albert: links that each new node brings",
	  GN_TYPE_WHOLE, FIELD(gn_raw_generate, edges), .min = 1, .max = GN_LINKS_MAX,
	  .graphs = GRAPH(ERDOS_RENYI) | GRAPH(BARABASI_ALBERT), .needed = GRAPH(BARABASI_ALBERT) },
	{ "rewire", "Watts-Strogatz: probability that a link of the lattice is rewired", GN_TYPE_PROBABILITY,
	  FIELD(gn_raw_generate, rewire), .max = GN_PROBABILITY_ONE, .graphs = GRAPH(WATTS_STROGATZ),
	  .needed = GRAPH(WATTS_STROGATZ) },
	{ "profile", "values for what is not written here: a name (netem/NAME.yaml) or, with a slash, a path",
	  GN_TYPE_TEXT, FIELD(gn_raw_generate, profile), .max = 4095, .graphs = ALL_GRAPHS },
	SHAPE_KEYS,
};
static const struct gn_schema generate_schema = {
	"a graph", generate_keys, GN_ARRAY_LEN(generate_keys), sizeof(struct gn_raw_generate),
	"{graph: ring, nodes: 10}"
};

static const struct gn_key network_keys[] = {
	WAY_KEYS(WITHOUT_MAPS),
	{ "call_loss", "share of calls that fail as a whole; a call's answers are not lost by this", GN_TYPE_LOSS,
	  FIELD(gn_raw_network, call_loss), .max = 1000000, .value = "0%" },
};
static const struct gn_schema network_schema = {
	"network", network_keys, GN_ARRAY_LEN(network_keys), sizeof(struct gn_raw_network),
	"{delay: 10ms}"
};

static const struct gn_key forget_keys[] = {
	{ "after", "an event is passed on in so many rounds", GN_TYPE_WHOLE, FIELD(gn_raw_forget, after),
	  .min = 1, .max = UINT32_MAX },
	{ "lost_interest", "probability to stop, after each round in which it was passed on", GN_TYPE_DECIMAL,
	  FIELD(gn_raw_forget, lost_interest), .max = GN_DECIMAL_ONE },
};
static const struct gn_schema forget_schema = {
	"forget", forget_keys, GN_ARRAY_LEN(forget_keys), sizeof(struct gn_raw_forget),
	"{after: 5}"
};

static const struct gn_key gossip_keys[] = {
	{ "on", "the nodes that run the gossip process", GN_TYPE_REFERENCES, FIELD(gn_raw_gossip, on),
	  .default_note = "all hosts" },
	{ "protocol", "who tells whom when two nodes talk; a path, with a slash, is somebody's own protocol",
	  GN_TYPE_PROTOCOL, FIELD(gn_raw_gossip, protocol), .value = "push-pull",
	  .also = "type algorithm" },
	{ "fanout", "partners that a node calls in each period", GN_TYPE_WHOLE, FIELD(gn_raw_gossip, fanout),
	  .min = 1, .max = 65535, .value = "1",
	  .also = "partners peers" },
	{ "period", "time between two rounds of a node", GN_TYPE_DURATION,
	  FIELD(gn_raw_gossip, period), .min = GN_USEC, .max = 3600 * GN_SEC, .value = "200ms",
	  .also = "interval every gossip_interval probe_interval" },
	{ "clock", "periodic: each node has a random phase; poisson: after random times of mean period; rounds: all "
	  "at once, in the simulator only", GN_TYPE_CHOICE, FIELD(gn_raw_gossip, clock), .choices = clocks,
	  .value = "periodic" },
	{ "forget", "when a node stops passing an event on", GN_TYPE_FORGET, FIELD(gn_raw_gossip, forget),
	  .max = 255, .inner = &forget_schema,
	  .default_note = "never" },
	/* Above the ports that Linux gives clients (32768 to 60999), and assigned to nobody. */
	{ "port", "the UDP port of the gossip processes, in live runs", GN_TYPE_WHOLE, FIELD(gn_raw_gossip, port), .min = 1024,
	  .max = 65535, .value = "61946", .yields = true,
	  .also = "bind_port" },
	{ "spare_events", "how many events can be published while it runs, by programs and by hand, beyond those of the file",
	  GN_TYPE_WHOLE, FIELD(gn_raw_gossip, spare_events), .max = 100000,
	  .default_note = "1000; 0 with a protocol of one's own", .yields = true },
	{ "join", "members know of nobody at first but these nodes, and ask them; for protocols that watch members",
	  GN_TYPE_REFERENCES, FIELD(gn_raw_gossip, join), .default_note = "all know all from the start", .yields = true,
	  .also = "retry_join start_join seeds seed_nodes" },
	{ "overlay", "who may call whom", GN_TYPE_CHOICE, FIELD(gn_raw_gossip, overlay), .choices = overlays,
	  .value = "full" },
	{ "memory", "never call the partner of the last call again if there is another", GN_TYPE_SWITCH,
	  FIELD(gn_raw_gossip, memory), .max = 1, .value = "false" },
	{ "degree", "k-regular and watts-strogatz: partners of each node; chung-lu: the factor of the expected degrees",
	  GN_TYPE_DECIMAL, FIELD(gn_raw_gossip, degree), .min = GN_DECIMAL_ONE,
	  .max = GN_IDEAL_NODES_MAX * GN_DECIMAL_ONE, .default_note = "4, or all others if they are fewer; chung-lu: 3",
	  .overlays = OVERLAY(K_REGULAR) | OVERLAY(WATTS_STROGATZ) | OVERLAY(CHUNG_LU) },
	{ "probability", "erdos-renyi: of each possible pair; or edges", GN_TYPE_PROBABILITY,
	  FIELD(gn_raw_gossip, probability), .max = GN_PROBABILITY_ONE, .overlays = OVERLAY(ERDOS_RENYI) },
	{ "edges", "erdos-renyi: pairs in all; barabasi-albert: pairs that each new node brings", GN_TYPE_WHOLE,
	  FIELD(gn_raw_gossip, edges), .min = 1, .max = GN_OVERLAY_MAX, .default_note = "barabasi-albert: 2",
	  .overlays = OVERLAY(ERDOS_RENYI) | OVERLAY(BARABASI_ALBERT) },
	{ "rewire", "watts-strogatz: probability that a pair of the lattice is rewired", GN_TYPE_PROBABILITY,
	  FIELD(gn_raw_gossip, rewire), .max = GN_PROBABILITY_ONE, .overlays = OVERLAY(WATTS_STROGATZ),
	  .needed = OVERLAY(WATTS_STROGATZ) },
	{ "exponent", "chung-lu: beta of the degrees' power law", GN_TYPE_DECIMAL, FIELD(gn_raw_gossip, exponent),
	  .min = GN_DECIMAL_ONE + 1, .max = 100 * GN_DECIMAL_ONE, .value = "2.5", .overlays = OVERLAY(CHUNG_LU) },
	{ "rows", "grid: rows of it", GN_TYPE_WHOLE, FIELD(gn_raw_gossip, rows), .min = 1,
	  .max = GN_IDEAL_NODES_MAX, .default_note = "as near to a square as can be", .overlays = OVERLAY(GRID) },
	{ "file", "file: where the pairs are, two names in a line; relative to this file", GN_TYPE_TEXT,
	  FIELD(gn_raw_gossip, file), .max = 4095, .overlays = OVERLAY(FILE),
	  .needed = OVERLAY(FILE) },
};
static const struct gn_schema gossip_schema = {
	"gossip", gossip_keys, GN_ARRAY_LEN(gossip_keys), sizeof(struct gn_raw_gossip),
	"{protocol: push-pull}"
};

static const struct gn_key event_keys[] = {
	{ "at", "when it is published, after the run's start", GN_TYPE_DURATION, FIELD(gn_raw_event, at),
	  .max = TIME_MAX, .default_note = "1s, or half of duration if that is less",
	  .also = "time when" },
	{ "from", "the node that publishes it, or random; of a group, each member publishes one",
	  GN_TYPE_REFERENCE, FIELD(gn_raw_event, from), .default_note = "the first gossiping node",
	  .also = "node host origin source" },
	{ "label", "a text that names it in the results", GN_TYPE_TEXT, FIELD(gn_raw_event, label),
	  .max = 255, .value = "",
	  .also = "name" },
	{ "size", "bytes of payload", GN_TYPE_SIZE, FIELD(gn_raw_event, size), .max = 1024, .value = "0" },
	{ "repeat", "how many times it is published in all", GN_TYPE_WHOLE, FIELD(gn_raw_event, repeat),
	  .min = 1, .max = GN_EVENTS_MAX, .value = "1" },
	{ "every", "time between two repetitions", GN_TYPE_DURATION, FIELD(gn_raw_event, every),
	  .max = TIME_MAX, .default_note = "needed with repeat" },
	{ "command", "from a node with a program: what publishes it, run in the node; $EVENT is its name", GN_TYPE_COMMAND,
	  FIELD(gn_raw_event, command) },
};
static const struct gn_schema event_schema = {
	"an event", event_keys, GN_ARRAY_LEN(event_keys), sizeof(struct gn_raw_event),
	"{at: 1s, from: h1}"
};

static const char *const wanted[] = { "ok", "fail", "any", NULL };
static const struct gn_key expect_keys[] = {
	{ "output", "it writes this text, whatever its status", GN_TYPE_TEXT, FIELD(gn_raw_expect, output), .max = 1000,
	  .required = true },
};
static const struct gn_schema expect_schema = {
	"expect", expect_keys, GN_ARRAY_LEN(expect_keys), sizeof(struct gn_raw_expect),
	"{output: 1 received}"
};

static const struct gn_key command_ready_keys[] = {
	{ "output", "it has written this text", GN_TYPE_TEXT, FIELD(gn_raw_ready, output), .max = 1000 },
	{ "port", "something in the node listens on this port, TCP or UDP", GN_TYPE_WHOLE, FIELD(gn_raw_ready, port), .min = 1,
	  .max = 65535 },
	{ "timeout", "after so long the command has failed", GN_TYPE_DURATION, FIELD(gn_raw_ready, timeout), .min = GN_MSEC,
	  .max = 3600 * GN_SEC, .value = "30s" },
};
static const struct gn_schema command_ready_schema = {
	"ready", command_ready_keys, GN_ARRAY_LEN(command_ready_keys), sizeof(struct gn_raw_ready),
	"{port: 8080}"
};

#define VERB(v) (1u << GN_VERB_##v)
#define ON(v)	.offset = offsetof(struct gn_raw_action, verb[GN_VERB_##v])
#define IN_NODES (VERB(RUN) | VERB(DROP_NEXT) | VERB(CPU) | VERB(MEMORY))
/* Verbs that can have an end of their own, and so can come again. */
#define REPEATABLE \
	(VERB(SET) | VERB(DOWN) | VERB(PARTITION) | VERB(KILL) | VERB(LEAVE) | VERB(PAUSE) | VERB(CPU) | VERB(MEMORY))

static const struct gn_key action_keys[] = {
	{ "set", "give the links between two ends other values; without links, in the simulator: network",
	  GN_TYPE_PAIR_OR_NETWORK, ON(SET) },
	{ "down", "the links between two ends carry nothing", GN_TYPE_PAIR, ON(DOWN),
	  .also = "link links cut" },
	{ "up", "and do again", GN_TYPE_PAIR, ON(UP) },
	{ "flap", "they go down again and again", GN_TYPE_PAIR, ON(FLAP) },
	{ "partition", "nothing passes from one part to another; nodes not named are a part of their own", GN_TYPE_PARTS,
	  ON(PARTITION), .also = "split netsplit isolate" },
	{ "heal", "true: no partition any more", GN_TYPE_SWITCH, ON(HEAL) },
	{ "kill", "nodes whose process dies at once", GN_TYPE_REFERENCES, ON(KILL),
	  .also = "crash stop" },
	{ "leave", "nodes that call their partners a last time and end", GN_TYPE_REFERENCES, ON(LEAVE) },
	{ "restart", "nodes that start again, if they do not run, and know nothing", GN_TYPE_REFERENCES, ON(RESTART) },
	{ "pause", "nodes that sleep", GN_TYPE_REFERENCES, ON(PAUSE), .also = "freeze hang slow" },
	{ "resume", "nodes that go on", GN_TYPE_REFERENCES, ON(RESUME) },
	{ "drop-next", "so many datagrams that come to node are ignored", GN_TYPE_WHOLE, ON(DROP_NEXT), .min = 1,
	  .max = UINT32_MAX },
	{ "cpu", "the process of node gets at most this share of one CPU", GN_TYPE_LOSS, ON(CPU), .min = 10000,
	  .max = 1000000 },
	{ "memory", "the process of node gets at most so much memory from now on, or is killed", GN_TYPE_SIZE, ON(MEMORY),
	  .min = 64 * 1024, .max = UINT64_C(1) << 40 },
	{ "churn", "one of these nodes dies, again and again, at random", GN_TYPE_REFERENCES, ON(CHURN) },
	{ "run", "a command for node: a text for a shell, or a list of words", GN_TYPE_COMMAND, ON(RUN),
	  .also = "command cmd exec" },
	{ "sleep", "the next entry follows so much later", GN_TYPE_DURATION, ON(SLEEP), .max = TIME_MAX, .also = "wait" },
	{ "at", "when, after the run's start", GN_TYPE_DURATION, FIELD(gn_raw_action, at), .max = TIME_MAX,
	  .default_note = "after the entry before it",
	  .also = "time when" },
	{ "for", "how long, then back to what the file says", GN_TYPE_DURATION, FIELD(gn_raw_action, lasting), .min = 1,
	  .max = TIME_MAX, .default_note = "for the rest of the run",
	  .verbs = REPEATABLE, .also = "duration" },
	{ "node", "the nodes that run, drop-next, cpu and memory are about", GN_TYPE_REFERENCES, FIELD(gn_raw_action, node),
	  .verbs = IN_NODES, .needed = IN_NODES },
	{ "expect", "run: ok: status 0; fail: another one, or its timeout; any; or a map", GN_TYPE_CHOICE,
	  FIELD(gn_raw_action, expect), .choices = wanted, .inner = &expect_schema, .value = "ok", .verbs = VERB(RUN) },
	{ "timeout", "run: after so long it is killed", GN_TYPE_DURATION, FIELD(gn_raw_action, timeout), .min = GN_MSEC,
	  .max = TIME_MAX, .default_note = "60s; in the background: never", .verbs = VERB(RUN) },
	{ "within", "run: it is tried again until it is as expected, for so long", GN_TYPE_DURATION,
	  FIELD(gn_raw_action, within), .min = GN_MSEC, .max = TIME_MAX, .default_note = "one try", .verbs = VERB(RUN),
	  .also = "retry retries" },
	{ "background", "run: it goes on, and the next entry follows when it is ready", GN_TYPE_SWITCH,
	  FIELD(gn_raw_action, background), .max = 1, .value = "false", .verbs = VERB(RUN) },
	{ "ready", "run: how it shows that in the background", GN_TYPE_MAP, FIELD(gn_raw_action, ready),
	  .inner = &command_ready_schema, .default_note = "it has begun to wait for something", .verbs = VERB(RUN) },
	{ "every", "again and again, from one time to the next; churn: mean time between two deaths", GN_TYPE_DURATION,
	  FIELD(gn_raw_action, every), .min = 1, .max = TIME_MAX, .default_note = "once",
	  .verbs = REPEATABLE | VERB(FLAP) | VERB(CHURN), .needed = VERB(FLAP) | VERB(CHURN) },
	{ "repeat", "how many times", GN_TYPE_WHOLE, FIELD(gn_raw_action, repeat), .min = 1, .max = GN_EVENTS_MAX,
	  .default_note = "until the run's end", .verbs = REPEATABLE | VERB(FLAP), .needed = VERB(FLAP) },
	{ "down_for", "flap: how long each time; churn: until a node that died starts again", GN_TYPE_DURATION,
	  FIELD(gn_raw_action, down_for), .min = 1, .max = TIME_MAX, .default_note = "churn: it does not",
	  .verbs = VERB(FLAP) | VERB(CHURN), .needed = VERB(FLAP) },
	{ "label", "set, down, up, flap: only the links with this label", GN_TYPE_NAME, FIELD(gn_raw_action, label),
	  .verbs = VERB(SET) | VERB(DOWN) | VERB(UP) | VERB(FLAP) },
	{ "carrier", "down, flap: both ends lose their carrier, as when the cable is pulled", GN_TYPE_SWITCH,
	  FIELD(gn_raw_action, carrier), .max = 1, .value = "false", .verbs = VERB(DOWN) | VERB(FLAP) },
	{ "until", "churn: the end of it", GN_TYPE_DURATION, FIELD(gn_raw_action, until), .max = TIME_MAX,
	  .default_note = "the run's", .verbs = VERB(CHURN) },
	{ "seed", "churn: of who and when", GN_TYPE_WHOLE, FIELD(gn_raw_action, seed), .max = UINT64_MAX,
	  .default_note = "the run's, and the entry's place in the list", .verbs = VERB(CHURN) },
	{ "profile", "set: values for what is not written here: a name (netem/NAME.yaml) or, with a slash, a path",
	  GN_TYPE_TEXT, FIELD(gn_raw_action, profile), .max = 4095, .verbs = VERB(SET) },
	SHAPE_KEYS,
	{ "a_to_b", "what differs from a to b, the first to the second of set", GN_TYPE_MAP,
	  FIELD(gn_raw_action, a_to_b), .inner = &shape_schema, .verbs = VERB(SET) },
	{ "b_to_a", "what differs from b to a", GN_TYPE_MAP,
	  FIELD(gn_raw_action, b_to_a), .inner = &shape_schema, .verbs = VERB(SET) },
};
static const struct gn_schema action_schema = {
	"an action", action_keys, GN_ARRAY_LEN(action_keys), sizeof(struct gn_raw_action),
	"{at: 3s, kill: h1}"
};

static const struct gn_key capture_keys[] = {
	{ "nodes", "what passes over their links; with links: over these, too", GN_TYPE_REFERENCES,
	  FIELD(gn_raw_capture, nodes), .default_note = "all, unless links is there" },
	{ "links", "pairs of ends: [[n1, lan], [n2, lan]]", GN_TYPE_PARTS, FIELD(gn_raw_capture, links) },
	{ "filter", "what tcpdump would take, such as udp port 53; host takes the names of nodes", GN_TYPE_TEXT,
	  FIELD(gn_raw_capture, filter), .max = 1000, .also = "expression bpf" },
	{ "packets", "no more than the first so many", GN_TYPE_WHOLE, FIELD(gn_raw_capture, packets), .min = 1,
	  .max = UINT32_MAX, .value = "1000000", .also = "count" },
	{ "bytes", "no more than the first so many of each packet", GN_TYPE_SIZE, FIELD(gn_raw_capture, bytes),
	  .min = 14, .max = 65535, .value = "65535", .also = "snaplen snapshot" },
};
static const struct gn_schema capture_schema = {
	"capture", capture_keys, GN_ARRAY_LEN(capture_keys), sizeof(struct gn_raw_capture),
	"{nodes: n1}"
};

static const struct gn_key topology_keys[] = {
	{ "name", "names the folder of the results", GN_TYPE_NAME, FIELD(gn_raw_topology, name),
	  .default_note = "the file's name without .yaml" },
	{ "seed", "of everything random: graphs, overlay, protocol, schedule, netem", GN_TYPE_WHOLE,
	  FIELD(gn_raw_topology, seed), .max = UINT64_MAX, .value = "1" },
	{ "duration", "how long the run lasts at most", GN_TYPE_DURATION, FIELD(gn_raw_topology, duration),
	  .min = GN_MSEC, .max = TIME_MAX, .value = "10s",
	  .also = "time timeout" },
	{ "until", "duration: run for all of it; informed: end as soon as every event has reached every live node; "
	  "done: when the schedule is through, the default with commands and neither gossip nor duration",
	  GN_TYPE_CHOICE, FIELD(gn_raw_topology, until), .choices = untils, .value = "duration" },
	{ "log", "arrivals: of events; calls: also each call of a partner; first: only the first arrival of an event at a node; "
	  "coverage: each event's curve instead, in the simulator only", GN_TYPE_CHOICE,
	  FIELD(gn_raw_topology, log), .choices = logs, .value = "arrivals" },
	{ "capture", "write packets down for Wireshark, with what links lost: packets.pcapng in the result", GN_TYPE_SWITCH,
	  FIELD(gn_raw_topology, capture), .max = 1, .inner = &capture_schema, .value = "false",
	  .also = "pcap sniff tcpdump" },
	{ "include", "files to start from, relative to this one; what is written here wins", GN_TYPE_FILES,
	  FIELD(gn_raw_topology, include) },
	{ "nodes", "hosts, switches and routers", GN_TYPE_MAPS, FIELD(gn_raw_topology, nodes),
	  .inner = &node_schema,
	  .also = "hosts switches routers servers groups datacenters datacentres regions" },
	{ "links", "cables between nodes; each has two directions", GN_TYPE_MAPS,
	  FIELD(gn_raw_topology, links), .inner = &link_schema, .later = true,
	  .also = "edges connections" },
	{ "generate", "whole graphs: nodes and links from a model", GN_TYPE_MAPS_OR_MAP,
	  FIELD(gn_raw_topology, generate), .inner = &generate_schema },
	{ "routes", "along paths of fewest hops, or of least delay", GN_TYPE_CHOICE, FIELD(gn_raw_topology, routes),
	  .choices = metrics, .value = "hops" },
	{ "lan", "direct: tables are filled, and the first datagram is as fast as the next; ethernet: switches learn, and "
	  "hosts ask", GN_TYPE_CHOICE, FIELD(gn_raw_topology, lan), .choices = lans,
	  .default_note = "direct, unless the file uses what only an ethernet has" },
	{ "routing", "static: routes that are not written are worked out; manual: they are not; ospf: routers find them",
	  GN_TYPE_CHOICE, FIELD(gn_raw_topology, routing), .choices = routings, .value = "static" },
	{ "strict", "false: a network that is set up wrongly is built all the same, with warnings", GN_TYPE_SWITCH,
	  FIELD(gn_raw_topology, strict), .max = 1, .value = "true" },
	{ "tuned", "false: the nodes of an ethernet treat ICMP, multicast, IPIP and DHCP as Linux does by default", GN_TYPE_SWITCH,
	  FIELD(gn_raw_topology, tuned), .max = 1, .value = "true" },
	{ "network", "without links: what every datagram between two hosts meets", GN_TYPE_MAP,
	  FIELD(gn_raw_topology, network), .inner = &network_schema, .always = true },
	{ "gossip", "the protocol and who takes part", GN_TYPE_MAP, FIELD(gn_raw_topology, gossip),
	  .inner = &gossip_schema, .always = true,
	  .more = "beta membership lifeguard profile probe_interval probe_timeout indirect_checks suspicion_mult "
		  "suspicion_max_mult retransmit_mult push_pull_interval" },
	{ "events", "what is published, when and where", GN_TYPE_MAPS, FIELD(gn_raw_topology, events),
	  .inner = &event_schema, .default_note = "one event from the first gossiping node" },
	{ "folder", "where the schedule's commands start", GN_TYPE_TEXT, FIELD(gn_raw_topology, folder), .max = 4095,
	  .default_note = "that of the topology file" },
	{ "schedule", "what is done to the network and its nodes while they run", GN_TYPE_MAPS,
	  FIELD(gn_raw_topology, schedule), .inner = &action_schema,
	  .also = "faults actions failures" },
	{ "checks", "what must hold at the end of the run, with points and hints", GN_TYPE_MAPS,
	  FIELD(gn_raw_topology, checks), .inner = &gn_check_schema, .also = "tasks tests requirements" },
};
static const struct gn_schema topology_schema = {
	"a topology", topology_keys, GN_ARRAY_LEN(topology_keys), sizeof(struct gn_raw_topology),
	"{nodes: [{name: h1}, {name: h2}]}"
};
/* clang-format on */

const struct gn_schema *gn_schema_topology(void)
{
	return &topology_schema;
}

const struct gn_schema *gn_schema_shape(void)
{
	return &shape_schema;
}

const struct gn_schema *gn_schema_node(void)
{
	return &node_schema;
}

const struct gn_schema *gn_schema_link(void)
{
	return &link_schema;
}

const struct gn_schema *gn_schema_generate(void)
{
	return &generate_schema;
}

const struct gn_schema *gn_schema_profile(void)
{
	return &profile_schema;
}

const struct gn_schema *gn_schema_gossip(void)
{
	return &gossip_schema;
}

const struct gn_schema *gn_schema_forget(void)
{
	return &forget_schema;
}

const struct gn_schema *gn_schema_action(void)
{
	return &action_schema;
}

const struct gn_schema *gn_schema_capture(void)
{
	return &capture_schema;
}

const char *gn_log_name(size_t i)
{
	return logs[i];
}

const char *gn_clock_name(size_t i)
{
	return clocks[i];
}

const char *gn_overlay_name(size_t i)
{
	return overlays[i];
}
