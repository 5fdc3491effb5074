/* SPDX-License-Identifier: MIT */
#include "config/keys.h"

#include "config/check_keys.h"
#include "config/hunt_keys.h"
#include "config/key_support.h"
#include "config/network_keys.h"
#include "config/program_keys.h"
#include "config/selector_keys.h"
#include "util/time.h"

#define FIELD(type, member) .offset = offsetof(struct type, member)
#define GRAPH(g)	    (1u << GN_GRAPH_##g)
#define ALL_GRAPHS	    ((1u << GN_GRAPHS) - 1)
#define OVERLAY(o)	    (1u << GN_OVERLAY_##o)
#define BY_NODES                                                                                         \
	(GRAPH(STAR) | GRAPH(LINE) | GRAPH(RING) | GRAPH(FULL) | GRAPH(K_REGULAR) | GRAPH(ERDOS_RENYI) | \
	 GRAPH(BARABASI_ALBERT) | GRAPH(WATTS_STROGATZ))

static const char *const kinds[] = { GN_KINDS(GN_KIND_WORD) NULL };
static const char *const untils[] = { "duration", "informed", "done", "exited", "command", NULL };
static const char *const metrics[] = { "hops", "delay", NULL };
static const char *const lans[] = { "direct", "ethernet", NULL };
static const char *const routings[] = { "static", "manual", "ospf", NULL };
static const char *const stps[] = { "false", "true", "rstp", NULL };
const char *const gn_log_names[] = { "arrivals", "calls", "first", "coverage", NULL };
const char *const gn_congestion_control_names[] = { "cubic", "reno", NULL };
const char *const gn_clock_names[] = { "periodic", "poisson", "rounds", NULL };
const char *const gn_overlay_names[] = {
	"full",		  "ring",     "grid",	    "k-regular", "erdos-renyi", "barabasi-albert",
	"watts-strogatz", "chung-lu", "neighbours", "file",	 "k-out",	NULL,
};
static const char *const distributions[] = { GN_UNIFORM,     "normal",	     "pareto",
					     "paretonormal", "experimental", NULL };
static const char *const process_modes[] = { "separate", "shared", NULL };
static const char *const orders[] = { "free", "kept", NULL };
static const char *const queues[] = { "tail-drop", "codel", NULL };
static const char *const graphs[] = {
	"star",		  "line",	 "ring",
	"grid",		  "tree",	 "full",
	"k-regular",	  "erdos-renyi", "barabasi-albert",
	"watts-strogatz", NULL,
};

/* Limits follow netem where it has one: the kernel stores jitter as a signed 32-bit number of nanoseconds. */
#define DELAY_MAX  (3600 * GN_SEC)
#define JITTER_MAX INT32_MAX
#define RATE_MAX   UINT64_C(1000000000000)

/* clang-format off */
/* What the simulator and live runs do not act on. Both act on every key without .support. */
#define NOT_SIMULATED(why) { .ignored_by = GN_BACKEND_SIM, .warning = "in a simulation, " why }
static const struct gn_key_support no_resources =
	NOT_SIMULATED("where nodes use no CPU time or memory; use gossipnet run, "
		      "or model slow nodes with \"pause\", \"for\" and \"every\"");
static const struct gn_key_support no_kernel = NOT_SIMULATED("where nodes have no kernel; use gossipnet run");
static const struct gn_key_support few_sysctls =
	NOT_SIMULATED("except that tcp_slow_start_after_idle and tcp_wmem apply to streams over links; use gossipnet run");
static const struct gn_key_support no_usage =
	NOT_SIMULATED("which records no resources and no traffic by port; use gossipnet run");
static const struct gn_key_support no_dates = NOT_SIMULATED("which runs no programs; use gossipnet run --virtual-time");
static const struct gn_key_support no_ecn =
	NOT_SIMULATED("where no packet is ECN-capable; use gossipnet run with a program that enables ECN");
static const struct gn_key_support no_carrier =
	NOT_SIMULATED("where a link that is down only drops packets; use gossipnet run");
static const struct gn_key_support no_connections = { .ignored_by = GN_BACKEND_SIM, .unless = GN_NEEDS_STREAMS,
	.warning = "in a simulation without streams, where nodes keep no TCP connections; use gossipnet run" };
static const struct gn_key_support no_spare_events =
	NOT_SIMULATED("where only the events in the file are published; use gossipnet run");
static const struct gn_key_support no_sockets = { .ignored_by = GN_BACKEND_SIM, .unless = GN_NEEDS_CAPTURE | GN_NEEDS_ETHERNET,
	.warning = "in a simulation, except in captured packets and firewall rules; use gossipnet run" };
static const struct gn_key_support one_machine = { .ignored_by = GN_BACKEND_ANY, .unless_distributed = true,
	.warning = "unless the run is distributed; use gossipnet run --on" };

#define WITHOUT(needs, what) .ignored_by = GN_BACKEND_ANY, .unless = (needs), .warning = "without " what
static const struct gn_key_support needs_links = { WITHOUT(GN_NEEDS_LINKS, "links; add links, or remove the key") };
static const struct gn_key_support needs_commands =
	{ WITHOUT(GN_NEEDS_COMMANDS, "a \"run\" entry in the schedule; a node's program has its own key \"folder\"") };
static const struct gn_key_support needs_ethernet_or_checks =
	{ WITHOUT(GN_NEEDS_ETHERNET | GN_NEEDS_CHECKS, "\"lan: ethernet\" or checks; remove the key") };

static const struct gn_key_support live_only = { .rejected_by = GN_BACKEND_SIM };
static const struct gn_key_support live_lan = { .value = "ethernet", .rejected_by = GN_BACKEND_SIM };
static const struct gn_key_support live_hub = { .value = "hub", .rejected_by = GN_BACKEND_SIM };
static const struct gn_key_support live_program =
	{ .rejected_by = GN_BACKEND_SIM, .error = "cannot simulate the program that a node runs; use gossipnet run" };
static const struct gn_key_support live_command =
	{ .rejected_by = GN_BACKEND_SIM, .error = "cannot simulate a scheduled command; use gossipnet run" };
static const struct gn_key_support live_roll =
	{ .rejected_by = GN_BACKEND_SIM, .error = "cannot simulate a roll, because it waits for programs; use gossipnet run" };
static const struct gn_key_support live_trigger =
	{ .rejected_by = GN_BACKEND_SIM,
	  .error = "cannot simulate a trigger, because its events come from running programs; use gossipnet run" };
static const struct gn_key_support live_clients =
	{ .rejected_by = GN_BACKEND_SIM, .error = "cannot simulate clients; use gossipnet run" };
static const struct gn_key_support live_checks =
	{ .rejected_by = GN_BACKEND_SIM, .error = "the topology has checks, which need a live network; use gossipnet run",
	  .exception = "the check eventually" };

static const struct gn_key_support sim_calls = { .rejected_by = GN_BACKEND_LIVE,
	.error = "\"call_loss\" works only with gossipnet sim; use \"loss\" for a live run" };
static const struct gn_key_support sim_rounds = { .value = "rounds", .rejected_by = GN_BACKEND_LIVE,
	.error = "works only with gossipnet sim; use \"clock: periodic\" for a live run" };
static const struct gn_key_support sim_coverage = { .value = "coverage", .rejected_by = GN_BACKEND_LIVE,
	.error = "works only with gossipnet sim; use \"log: arrivals\" for a live run" };

/*
 * The link shaping keys. Each row defines the accepted values, the member of struct gn_shape and the
 * column in run.db. The parser, `set`, `gossipnet plan`, the JSON Schema and the results are all driven by
 * these rows. To add a key, append a row to SHAPE_KEYS, add its member and bit to shape.h, and implement
 * it; for netem, that is in src/live/shaper/qdisc.c.
 */
#define BIT(key) __builtin_ctz(GN_SHAPE_##key)
#define BYTES(member) sizeof(((struct gn_shape *)0)->member)
#define VALUE(member) .at = offsetof(struct gn_shape, member), .size = BYTES(member)
/* The key's members in struct gn_shape are adjacent, and the first one holds its scalar value. */
#define SHAPE_FIELD(key, first, last) .offset = offsetof(struct gn_raw_shape, keys[BIT(key)]), .field = GN_SHAPE_##key, \
	VALUE(first), .end = offsetof(struct gn_shape, last) + BYTES(last), .graphs = ALL_GRAPHS

/* The first key of a map form is the value that the scalar form sets. */
#define SHARE(text, what, nth) \
	{ "share", text, GN_TYPE_PERCENT, FIELD(gn_raw_share, share), .max = 1000000, .required = true, VALUE(what##_ppm) }, \
	{ "correlation", "correlation with the previous packet; in netem it makes small probabilities much smaller", \
	  GN_TYPE_PERCENT, FIELD(gn_raw_share, correlation), .max = 1000000, .value = "0%", VALUE(what##_correlation_ppm), \
	  .column = nth }

static const struct gn_key duplicate_keys[] = { SHARE("probability that a packet is duplicated", duplicate, 20) };
static const struct gn_schema duplicate_schema =
	GN_SCHEMA("duplicate", duplicate_keys, gn_raw_share, "{share: 1%, correlation: 20%}");

static const struct gn_key corrupt_keys[] = { SHARE("probability that a packet is corrupted", corrupt, 22) };
static const struct gn_schema corrupt_schema =
	GN_SCHEMA("corrupt", corrupt_keys, gn_raw_share, "{share: 1%, correlation: 20%}");

static const struct gn_key reorder_keys[] = {
	SHARE("probability that an eligible packet is sent without delay", reorder, 24),
	{ "gap", "reorder at most every Nth packet (netem's gap)", GN_TYPE_UINT, FIELD(gn_raw_share, gap), .min = 1,
	  .max = UINT32_MAX, .value = "1", VALUE(reorder_gap), .column = 25 },
};
static const struct gn_schema reorder_schema = GN_SCHEMA("reorder", reorder_keys, gn_raw_share, "{share: 1%, gap: 5}");

static const struct gn_key gilbert_elliott_keys[] = {
	{ "p", "per-packet probability of a transition from the good to the bad state", GN_TYPE_PERCENT,
	  FIELD(gn_raw_gilbert_elliott, p), .max = 1000000, .required = true },
	{ "r", "per-packet probability of a transition from the bad to the good state; the mean burst length is 1/r",
	  GN_TYPE_PERCENT, FIELD(gn_raw_gilbert_elliott, r), .max = 1000000, .default_note = "100% - p" },
	{ "loss_in_bad", "loss probability in the bad state (1-h in tc)", GN_TYPE_PERCENT,
	  FIELD(gn_raw_gilbert_elliott, loss_in_bad), .max = 1000000, .value = "100%" },
	{ "loss_in_good", "loss probability in the good state (1-k in tc)", GN_TYPE_PERCENT,
	  FIELD(gn_raw_gilbert_elliott, loss_in_good), .max = 1000000, .value = "0%" },
};
static const struct gn_schema gilbert_elliott_schema =
	GN_SCHEMA("gilbert-elliott", gilbert_elliott_keys, gn_raw_gilbert_elliott, "{p: 1%, r: 30%}");

static const struct gn_key states_keys[] = {
	{ "p13", "transition probability from state 1 (good reception) to state 3 (loss in a burst)", GN_TYPE_PERCENT,
	  FIELD(gn_raw_states, p13), .max = 1000000, .required = true },
	{ "p31", "transition probability from state 3 (loss in a burst) to state 1 (good reception)", GN_TYPE_PERCENT,
	  FIELD(gn_raw_states, p31), .max = 1000000, .default_note = "100% - p13" },
	{ "p32", "transition probability from state 3 (loss in a burst) to state 2 (reception in a burst)", GN_TYPE_PERCENT,
	  FIELD(gn_raw_states, p32), .max = 1000000, .value = "0%" },
	{ "p23", "transition probability from state 2 (reception in a burst) to state 3 (loss in a burst)", GN_TYPE_PERCENT,
	  FIELD(gn_raw_states, p23), .max = 1000000, .value = "100%" },
	{ "p14", "transition probability from state 1 (good reception) to state 4 (one isolated loss)", GN_TYPE_PERCENT,
	  FIELD(gn_raw_states, p14), .max = 1000000, .value = "0%" },
};
static const struct gn_schema states_schema = GN_SCHEMA("states", states_keys, gn_raw_states, "{p13: 1%, p31: 30%}");

static const struct gn_key loss_keys[] = {
	{ "random", "probability that a packet is lost", GN_TYPE_PERCENT, FIELD(gn_raw_loss, random), .max = 1000000,
	  VALUE(loss_ppm) },
	{ "correlation",
	  "correlation of random loss with the previous packet; in netem it makes small probabilities much smaller",
	  GN_TYPE_PERCENT, FIELD(gn_raw_loss, correlation), .max = 1000000, .value = "0%", VALUE(loss_correlation_ppm),
	  .column = 16 },
	{ "gilbert-elliott", "burst loss from the Gilbert-Elliott model, which has a good and a bad state", GN_TYPE_MAP,
	  FIELD(gn_raw_loss, gilbert_elliott), .inner = &gilbert_elliott_schema },
	{ "states", "burst loss from a four-state Markov chain", GN_TYPE_MAP, FIELD(gn_raw_loss, states),
	  .inner = &states_schema },
};
static const struct gn_schema loss_schema = GN_SCHEMA("loss", loss_keys, gn_raw_loss, "{random: 1%, correlation: 20%}");

static const struct gn_key rate_keys[] = {
	{ "rate", "bit rate; must be a whole number of bytes per second", GN_TYPE_RATE, FIELD(gn_raw_rate, rate), .min = 8,
	  .max = RATE_MAX, .required = true, VALUE(rate_bps) },
	{ "packet_overhead", "bytes added to the size of each packet for rate limiting; may be negative", GN_TYPE_INT,
	  FIELD(gn_raw_rate, packet_overhead), .min = (uint64_t)-41, .max = 65535, .value = "0", VALUE(packet_overhead),
	  .column = 26 },
	{ "cell_size", "link-layer cell size in bytes; packet sizes are rounded up to whole cells", GN_TYPE_UINT,
	  FIELD(gn_raw_rate, cell_size), .min = 1, .max = 65535, .default_note = "no cells", VALUE(cell_size),
	  .column = 27 },
	{ "cell_overhead", "bytes added to the size of each cell; may be negative", GN_TYPE_INT,
	  FIELD(gn_raw_rate, cell_overhead), .min = (uint64_t)-65534, .max = 65535, .value = "0", VALUE(cell_overhead),
	  .column = 28 },
};
static const struct gn_schema rate_schema =
	GN_SCHEMA("rate", rate_keys, gn_raw_rate, "{rate: 10mbit, packet_overhead: 14}");

#define DISTRIBUTION(...) \
	{ "distribution", "delay distribution, scaled by jitter; a value with a slash is the path of a custom table", \
	  GN_TYPE_DISTRIBUTION, .choices = distributions, .value = GN_UNIFORM, __VA_ARGS__ }

static const struct gn_key slot_keys[] = {
	{ "delay", "mean length of a time slot", GN_TYPE_DURATION, FIELD(gn_raw_slot, delay), .max = DELAY_MAX,
	  .required = true },
	{ "jitter", "variation of the slot length", GN_TYPE_DURATION, FIELD(gn_raw_slot, jitter), .max = JITTER_MAX,
	  .value = "0ms" },
	DISTRIBUTION(FIELD(gn_raw_slot, distribution), VALUE(slot.distribution), .column = 31),
	{ "packets", "maximum number of packets per slot", GN_TYPE_UINT, FIELD(gn_raw_slot, packets), .min = 1,
	  .max = INT32_MAX, .default_note = "unlimited", VALUE(slot.packets), .column = 32 },
	{ "bytes", "maximum number of bytes per slot", GN_TYPE_SIZE, FIELD(gn_raw_slot, bytes), .min = 1, .max = INT32_MAX,
	  .default_note = "unlimited", VALUE(slot.bytes), .column = 33 },
};
static const struct gn_schema slot_schema = GN_SCHEMA("slot", slot_keys, gn_raw_slot, "{delay: 10ms, packets: 4}");

static const struct gn_key queue_keys[] = {
	{ "kind", "the queue discipline", GN_TYPE_CHOICE, FIELD(gn_raw_queue, kind), .choices = queues, .required = true,
	  VALUE(queue.kind) },
	{ "target", "the standing queueing delay that CoDel accepts", GN_TYPE_DURATION, FIELD(gn_raw_queue, target),
	  .min = GN_USEC, .max = DELAY_MAX, .default_note = "5ms", VALUE(queue.target), .column = 36,
	  .new_column = "codel_target_ns" },
	{ "interval", "how long the queueing delay must exceed the target before CoDel drops a packet", GN_TYPE_DURATION,
	  FIELD(gn_raw_queue, interval), .min = GN_USEC, .max = DELAY_MAX, .default_note = "100ms", VALUE(queue.interval),
	  .column = 37, .new_column = "codel_interval_ns" },
};
static const struct gn_schema queue_schema = GN_SCHEMA("queue", queue_keys, gn_raw_queue, "{kind: codel, target: 10ms}");

/* The shaping keys that also apply to an ideal network (one without links). @maps(schema) selects whether
 * their map forms are allowed. */
#define IDEAL_NETWORK_KEYS(maps) \
	{ "delay", "one-way delay, applied in each direction", GN_TYPE_DURATION, .max = DELAY_MAX, .value = "0ms", \
	  SHAPE_FIELD(DELAY, delay, delay), .column = 4, .synonyms = "latency lat rtt" }, \
	{ "jitter", "delay variation: uniform in delay +- jitter, unless a distribution is given", GN_TYPE_DURATION, \
	  .max = JITTER_MAX, .value = "0ms", SHAPE_FIELD(JITTER, jitter, jitter), .column = 5 }, \
	DISTRIBUTION(SHAPE_FIELD(DISTRIBUTION, distribution, distribution), .column = 12), \
	{ "loss", "probability that a packet is lost; links also accept a map with a loss model", GN_TYPE_PERCENT, \
	  .max = 1000000, .inner = maps(&loss_schema), .value = "0%", SHAPE_FIELD(LOSS, loss_ppm, loss_states), \
	  .synonyms = "drop packet_loss" }, \
	{ "duplicate", "probability that a packet is duplicated", GN_TYPE_PERCENT, .max = 1000000, \
	  .inner = maps(&duplicate_schema), .value = "0%", SHAPE_FIELD(DUPLICATE, duplicate_ppm, duplicate_correlation_ppm), \
	  .column = 19 }
#define WITH_MAPS(schema) schema
#define WITHOUT_MAPS(schema) NULL

#define SHAPE_KEYS \
	IDEAL_NETWORK_KEYS(WITH_MAPS), \
	{ "correlation", "correlation between the delays of consecutive packets", GN_TYPE_PERCENT, .max = 1000000, \
	  .value = "0%", SHAPE_FIELD(CORRELATION, correlation_ppm, correlation_ppm), .column = 13 }, \
	{ "order", "kept: jitter never reorders packets; free: each packet arrives after its own delay", GN_TYPE_CHOICE, \
	  .choices = orders, .value = "free", SHAPE_FIELD(ORDER, keep_order, keep_order), .column = 14 }, \
	{ "corrupt", "probability that one bit of a packet is flipped", GN_TYPE_PERCENT, .max = 1000000, \
	  .inner = &corrupt_schema, .value = "0%", SHAPE_FIELD(CORRUPT, corrupt_ppm, corrupt_correlation_ppm), \
	  .column = 21 }, \
	{ "reorder", "probability that a packet is sent without delay, ahead of delayed packets", GN_TYPE_PERCENT, \
	  .max = 1000000, .inner = &reorder_schema, .value = "0%", SHAPE_FIELD(REORDER, reorder_ppm, reorder_gap), \
	  .column = 23 }, \
	{ "rate", "bit rate of the link; must be a whole number of bytes per second", GN_TYPE_RATE, .min = 8, \
	  .max = RATE_MAX, .inner = &rate_schema, .default_note = "unlimited", SHAPE_FIELD(RATE, rate_bps, cell_overhead), \
	  .column = 7, .synonyms = "bw bandwidth speed capacity" }, \
	{ "slot", "length of a time slot; packets are released in a burst at the end of each slot", GN_TYPE_DURATION, \
	  .max = DELAY_MAX, .inner = &slot_schema, .value = "0ms", SHAPE_FIELD(SLOT, slot.min_delay, slot) }, \
	{ "limit", "queue limit in packets, including packets in flight", GN_TYPE_UINT, .min = 1, .max = UINT32_MAX, \
	  .default_note = "computed from the rate and the delay", SHAPE_FIELD(LIMIT, limit, limit_given), .column = 8, \
	  .synonyms = "max_queue_size" }, \
	{ "ecn", "mark ECN-capable packets instead of dropping them", GN_TYPE_BOOL, .max = 1, .value = "false", \
	  SHAPE_FIELD(ECN, ecn, ecn), .column = 18, .support = &no_ecn }, \
	{ "trace", "path of a Mahimahi packet-delivery trace, which limits the throughput instead of a rate", GN_TYPE_TRACE, \
	  .max = 4095, .value = GN_NO_TRACE, SHAPE_FIELD(TRACE, trace, trace), .column = 34, .new_column = "trace" }, \
	{ "queue", "tail-drop: drop packets only when the queue reaches its limit; codel: also keep the queueing delay short", \
	  GN_TYPE_CHOICE, .choices = queues, .inner = &queue_schema, .value = "tail-drop", \
	  SHAPE_FIELD(QUEUE, queue.kind, queue), .column = 35, .new_column = "queue", .synonyms = "aqm qdisc" }

static const struct gn_key shape_keys[] = { SHAPE_KEYS };
const struct gn_schema gn_shape_schema = GN_SCHEMA("a link direction", shape_keys, gn_raw_shape, "{delay: 5ms}");
_Static_assert(GN_ARRAY_LEN(shape_keys) == __builtin_popcount(GN_SHAPE_ALL), "every bit of GN_SHAPE_ALL needs a key");

static const struct gn_key ready_keys[] = {
	{ "output", "the program is ready when a line of its output matches this regular expression", GN_TYPE_STRING,
	  FIELD(gn_raw_ready, output), .max = 4095 },
	{ "port", "the program is ready when a process in the node listens on this TCP or UDP port", GN_TYPE_UINT,
	  FIELD(gn_raw_ready, port), .min = 1, .max = 65535 },
	{ "command", "the program is ready when this command, run repeatedly in the node, exits with status 0",
	  GN_TYPE_COMMAND, FIELD(gn_raw_ready, command) },
	{ "timeout", "abort the run if the program is not ready within this time", GN_TYPE_DURATION,
	  FIELD(gn_raw_ready, timeout), .min = GN_MSEC, .max = GN_RUN_MAX, .value = "30s" },
};
static const struct gn_schema ready_schema = GN_SCHEMA("ready", ready_keys, gn_raw_ready, "{port: 8080}");

static const struct gn_key informed_keys[] = {
	{ "output", "regular expression for an output line showing that the node has received the event $EVENT",
	  GN_TYPE_STRING, FIELD(gn_raw_informed, output), .max = 4095 },
	{ "file", "match the lines of this file in the node instead of the program's output", GN_TYPE_STRING,
	  FIELD(gn_raw_informed, file), .max = 4095 },
	{ "socket", "the program reports received events over the API socket; see gossipnet-api(7)", GN_TYPE_BOOL,
	  FIELD(gn_raw_informed, socket), .max = 1, .value = "false" },
};
static const struct gn_schema informed_schema =
	GN_SCHEMA("informed", informed_keys, gn_raw_informed, "{output: \"got $EVENT$\"}");

static const struct gn_key start_keys[] = {
	{ "at", "start time of the first node, relative to the start of the run", GN_TYPE_DURATION, FIELD(gn_raw_start, at),
	  .max = GN_RUN_MAX, .value = "0s" },
	{ "every", "interval between the starts of consecutive nodes of a group", GN_TYPE_DURATION,
	  FIELD(gn_raw_start, every), .max = GN_RUN_MAX, .value = "0s" },
};
static const struct gn_schema start_schema = GN_SCHEMA("start", start_keys, gn_raw_start, "{at: 1s, every: 100ms}");

static const struct gn_key stop_keys[] = {
	{ "signal", "name or number of the signal that asks the program to exit", GN_TYPE_STRING,
	  FIELD(gn_raw_stop, signal), .max = 31, .default_note = "that of the image, or else TERM" },
	{ "patience", "grace period between the stop signal and SIGKILL", GN_TYPE_DURATION, FIELD(gn_raw_stop, patience),
	  .min = GN_MSEC, .max = 3600 * GN_SEC, .value = "1s" },
};
static const struct gn_schema stop_schema = GN_SCHEMA("stop", stop_keys, gn_raw_stop, "{signal: INT, patience: 5s}");

static const char *const disk_kinds[] = { "model", "ext4", "xfs", NULL };
static const char *const restarts[] = { "never", "on-failure", "always", NULL };
static const char *const languages[] = { "nothing", "maelstrom", NULL };
static const char *const expectations[] = { "running", "exit 0", "any", "no failure", NULL };

static const struct gn_key class_keys[] = {
	{ "name", "name of the class", GN_TYPE_NAME, FIELD(gn_raw_class, name), .required = true },
	{ "weight", "size of the class relative to the other classes of the group", GN_TYPE_DECIMAL,
	  FIELD(gn_raw_class, weight), .min = 1, .max = 1000000 * GN_DECIMAL_ONE, .value = "1", .synonyms = "count share fraction" },
	{ "region", "region of the class's nodes", GN_TYPE_REFERENCE, FIELD(gn_raw_class, region), .default_note = "that of the group" },
	{ "profile", "link profile that supplies default values: a name (netem/NAME.yaml) or a path with a slash",
	  GN_TYPE_STRING, FIELD(gn_raw_class, profile), .max = 4095 },
	SHAPE_KEYS,
	{ "up", "overrides for the uplink, from the node to the network", GN_TYPE_MAP, FIELD(gn_raw_class, up),
	  .inner = &gn_shape_schema, .synonyms = "uplink upload a_to_b" },
	{ "down", "overrides for the downlink, from the network to the node", GN_TYPE_MAP, FIELD(gn_raw_class, down),
	  .inner = &gn_shape_schema, .synonyms = "downlink download b_to_a" },
};
static const struct gn_schema class_schema = GN_SCHEMA("a class", class_keys, gn_raw_class, "{name: slow, rate: 40mbit}");

static const struct gn_key node_keys[] = {
	{ "name", "name of the node, or of the group if count is given", GN_TYPE_NAME, FIELD(gn_raw_node, name),
	  .required = true, .synonyms = "id" },
	{ "count", "create a group of this many nodes, called name1, name2, ...", GN_TYPE_UINT, FIELD(gn_raw_node, count),
	  .min = 1, .max = GN_IDEAL_NODES_MAX, .default_note = "a single node", .synonyms = "number hosts replicas" },
	{ "first", "number of the group's first node: 0 gives the names name0, name1, ...", GN_TYPE_UINT,
	  FIELD(gn_raw_node, first), .max = 1, .value = "1" },
	{ "classes", "classes among which the group's nodes are divided at random, each with a weight and link settings",
	  GN_TYPE_MAPS, FIELD(gn_raw_node, classes), .inner = &class_schema },
	{ "kind", &(GN_KINDS(GN_KIND_ABOUT))[2], GN_TYPE_CHOICE, FIELD(gn_raw_node, kind), .choices = kinds,
	  .value = "host", .synonyms = "type role", .support = &live_hub },
	{ "shared", "switches only: the attached nodes share one link rate instead of each having its own", GN_TYPE_BOOL,
	  FIELD(gn_raw_node, shared), .max = 1, .value = "false" },
	{ "region", "region of the node; a list of regions, or a map of their weights, distributes a group", GN_TYPE_TREE,
	  FIELD(gn_raw_node, region), .default_note = "hosts without links are spread evenly", .synonyms = "zone site" },
	{ "machine", "machine that runs the node in a distributed run", GN_TYPE_STRING, FIELD(gn_raw_node, machine),
	  .min = 1, .max = 255, .default_note = "chosen by load and delays", .support = &one_machine },
	{ "command", "program to run in the node: a shell command or an argument list", GN_TYPE_COMMAND,
	  FIELD(gn_raw_node, command), .synonyms = "program exec", .support = &live_program },
	{ "image", "container image to run in the node: a name, or docker-archive:FILE, oci-archive:FILE or oci:DIRECTORY",
	  GN_TYPE_STRING, FIELD(gn_raw_node, image), .max = 4095, .support = &live_program },
	{ "build", "directory from which Docker or Podman builds the node's image", GN_TYPE_STRING, FIELD(gn_raw_node, build),
	  .max = 4095, .inner = &gn_build_schema, .support = &live_program },
	{ "entrypoint", "replacement for the image's entrypoint; an empty list removes it", GN_TYPE_COMMAND,
	  FIELD(gn_raw_node, entrypoint), .default_note = "that of the image", .support = &live_only },
	{ "working_dir", "working directory in the container", GN_TYPE_STRING, FIELD(gn_raw_node, working_dir), .max = 4095,
	  .default_note = "that of the image", .support = &live_only },
	{ "volumes", "mounts of the container, each SOURCE:TARGET[:ro] or a map", GN_TYPE_TREE, FIELD(gn_raw_node, volumes),
	  .support = &live_only },
	{ "container", "further settings of the container", GN_TYPE_MAP, FIELD(gn_raw_node, container),
	  .inner = &gn_container_schema, .support = &live_only },
	{ "environment", "environment variables of the program", GN_TYPE_STRING_MAP, FIELD(gn_raw_node, environment),
	  .inner = &gn_group_variable_schema, .synonyms = "env", .support = &live_only },
	{ "files",
	  "per-node files, as a map from the path in the node to a template in which $NAME, $IP and $INDEX are substituted",
	  GN_TYPE_STRING_MAP, FIELD(gn_raw_node, files), .synonyms = "configs", .support = &live_only },
	{ "folder", "working directory of the program", GN_TYPE_STRING, FIELD(gn_raw_node, folder), .max = 4095,
	  .default_note = "the directory of the topology file", .synonyms = "cwd directory",
	  .support = &live_only },
	{ "writable", "host files and directories that the program may modify", GN_TYPE_COMMAND,
	  FIELD(gn_raw_node, writable), .support = &live_only },
	{ "user", "user to run the program as; outside a container, requires the option --trust", GN_TYPE_STRING, FIELD(gn_raw_node, user),
	  .max = 255, .default_note = "the user who ran gossipnet, but never root", .support = &live_only },
	{ "informed", "how to detect that the program has received an event; without it, the node is not counted",
	  GN_TYPE_MAP, FIELD(gn_raw_node, informed), .inner = &informed_schema, .support = &live_only },
	{ "speaks", "maelstrom: the program exchanges Maelstrom JSON messages on standard input and output", GN_TYPE_CHOICE,
	  FIELD(gn_raw_node, speaks), .choices = languages, .value = "nothing", .support = &live_only },
	{ "ready", "readiness check of the program, which must pass before the run starts", GN_TYPE_MAP,
	  FIELD(gn_raw_node, ready), .inner = &ready_schema, .default_note = "ready as soon as it is started",
	  .support = &live_only },
	{ "healthcheck", "command that tells whether the program is healthy, as in Docker; false disables that of the image",
	  GN_TYPE_BOOL, FIELD(gn_raw_node, healthcheck), .max = 1, .inner = &gn_healthcheck_schema,
	  .default_note = "that of the image", .support = &live_only },
	{ "depends_on", "nodes or groups for which the program waits: a list, or a map to started, healthy or completed",
	  GN_TYPE_TREE, FIELD(gn_raw_node, depends_on), .synonyms = "after requires needs", .support = &live_only },
	{ "state", "how to observe the program's state or role: from its output, or by polling a command or a URL",
	  GN_TYPE_MAPS_OR_MAP, FIELD(gn_raw_node, state), .inner = &gn_node_state_schema, .synonyms = "states",
	  .support = &live_only },
	{ "start", "start time of the program, relative to the start of the run", GN_TYPE_DURATION,
	  FIELD(gn_raw_node, start), .max = GN_RUN_MAX, .inner = &start_schema, .default_note = "before the run",
	  .support = &live_only },
	{ "restart", "restart policy for a program that exits on its own", GN_TYPE_CHOICE, FIELD(gn_raw_node, restart),
	  .choices = restarts, .value = "never", .support = &live_only },
	{ "max_restarts", "number of times that the restart policy starts the program again", GN_TYPE_UINT,
	  FIELD(gn_raw_node, max_restarts), .min = 1, .max = UINT32_MAX, .default_note = "unlimited", .support = &live_only },
	{ "stop", "how to stop the program", GN_TYPE_MAP, FIELD(gn_raw_node, stop), .inner = &stop_schema, .always_decoded = true,
	  .support = &live_only },
	{ "expect", "required state of the program at the end of the run; any: it may exit or crash; no failure: it may "
	  "run on or exit with status 0", GN_TYPE_CHOICE, FIELD(gn_raw_node, expect), .choices = expectations, .value = "running", .support = &live_only },
	{ "cpu", "CPU limit of the node's processes as a percentage of one CPU, applied when the run starts", GN_TYPE_PERCENT,
	  FIELD(gn_raw_node, cpu), .min = 10000, .max = 1024 * 1000000, .synonyms = "cpus", .support = &no_resources },
	{ "memory", "memory limit of the node's processes, applied when the run starts; exceeding it kills them",
	  GN_TYPE_SIZE, FIELD(gn_raw_node, memory), .min = 64 * 1024, .max = UINT64_C(1) << 40, .synonyms = "mem_limit",
	  .support = &no_resources },
	{ "faults", "faults that will be injected by hand and need preparation when the program starts: clock, disk, reads or power; preload selects a library for clock faults",
	  GN_TYPE_VALUES, FIELD(gn_raw_node, faults), .default_note = "those that the schedule injects", .support = &live_only },
	{ "disk", "what holds the program's files; model: the result directory, with modeled faults; ext4, xfs: a real disk",
	  GN_TYPE_CHOICE, FIELD(gn_raw_node, disk), .choices = disk_kinds, .value = "model", .support = &live_only },
	{ "disk_size", "capacity of a real disk", GN_TYPE_SIZE, FIELD(gn_raw_node, disk_size), .min = 16 << 20,
	  .max = UINT64_C(100) << 30, .value = "8g", .support = &live_only },
	{ "expendable", "paths in writable host directories, bind mounts or shared volumes whose files a fault may damage",
	  GN_TYPE_VALUES, FIELD(gn_raw_node, expendable), .default_note = "none", .support = &live_only },
	{ "monotonic_offset", "advance the node's monotonic and boot clocks by this time from the start, such as 49d",
	  GN_TYPE_STRING, FIELD(gn_raw_node, monotonic_offset), .max = 31, .synonyms = "uptime", .support = &live_only },
	{ "networks", "networks that the node is attached to: a list of names, or a map from names to settings", GN_TYPE_TREE,
	  FIELD(gn_raw_node, networks), .default_note = "the network named default, if the topology has networks",
	  .support = &live_only },
	{ "sidecar_of", "host or group whose network, addresses and network faults the node shares", GN_TYPE_STRING,
	  FIELD(gn_raw_node, sidecar_of), .min = 1, .max = 255, .synonyms = "network_mode sidecar", .support = &live_only },
	{ "hostname", "host name of the node, which other nodes can also resolve", GN_TYPE_STRING, FIELD(gn_raw_node, hostname),
	  .max = 64, .default_note = "the node's name", .support = &no_kernel },
	{ "domainname", "domain that follows the host name in the node's /etc/hosts", GN_TYPE_STRING,
	  FIELD(gn_raw_node, domainname), .max = 64, .support = &no_kernel },
	{ "aliases", "further names of the node; a name that several nodes share resolves to all of them", GN_TYPE_VALUES,
	  FIELD(gn_raw_node, aliases), .support = &no_kernel },
	{ "hosts", "further entries of the node's /etc/hosts, as a map from a name to an address or a list of addresses",
	  GN_TYPE_TREE, FIELD(gn_raw_node, hosts), .synonyms = "extra_hosts", .support = &no_kernel },
	{ "resolv_conf", "further lines of the node's /etc/resolv.conf, such as \"search example.test\"", GN_TYPE_VALUES,
	  FIELD(gn_raw_node, resolv_conf), .synonyms = "dns_search dns_opt", .support = &no_kernel },
	{ "mtu", "MTU in bytes of the node's links that do not set their own mtu", GN_TYPE_UINT, FIELD(gn_raw_node, mtu),
	  .min = 68, .max = 65535, .default_note = "1500", .support = &needs_links },
	{ "ports", "ports to publish on this machine's loopback interface, such as 8080:80 or 53/udp", GN_TYPE_VALUES,
	  FIELD(gn_raw_node, ports), .support = &no_kernel },
	{ "ports_from", "host at which the traffic of the node's published ports enters the network", GN_TYPE_STRING,
	  FIELD(gn_raw_node, ports_from), .min = 1, .max = 255, .default_note = "the topology's ports_from", .support = &no_kernel },
	{ "sysctl", "namespaced kernel settings of the node, such as net.ipv4.tcp_congestion_control", GN_TYPE_STRING_MAP,
	  FIELD(gn_raw_node, sysctl), .synonyms = "sysctls", .support = &few_sysctls },
	{ "gateway", "address of the default gateway; use a list for both IPv4 and IPv6", GN_TYPE_VALUES,
	  FIELD(gn_raw_node, gateway), .default_note = "determined by the routing key", .kinds = GN_WITH_ADDRESS,
	  .synonyms = "gw default_gw defaultRoute", .support = &live_only },
	{ "routes", "static routes of the node", GN_TYPE_MAPS_OR_MAP, FIELD(gn_raw_node, routes), .inner = &gn_route_schema,
	  .default_note = "determined by the routing key", .kinds = GN_WITH_ADDRESS, .support = &live_only },
	{ "multihomed", "use every interface of the host as an uplink: a packet leaves by the interface of its source "
	  "address, and new connections use the first interface that has a carrier", GN_TYPE_BOOL,
	  FIELD(gn_raw_node, multihomed), .max = 1, .value = "false", .kinds = GN_WITH_ADDRESS,
	  .synonyms = "uplinks failover multihoming", .support = &live_only },
	{ "forwards", "enable IPv4 and IPv6 forwarding", GN_TYPE_BOOL, FIELD(gn_raw_node, forwards), .max = 1,
	  .default_note = "true for routers", .kinds = GN_WITH_ADDRESS, .synonyms = "ip_forward forwarding",
	  .support = &live_only },
	{ "interfaces", "VLAN, tunnel and bridge interfaces, in addition to the ports of the node's links",
	  GN_TYPE_MAPS_OR_MAP, FIELD(gn_raw_node, interfaces), .inner = &gn_interface_schema, .kinds = GN_WITH_ADDRESS,
	  .synonyms = "tunnels vlans", .support = &live_only },
	{ "arp", "static ARP entries, as a map from IP address to MAC address", GN_TYPE_STRING_MAP, FIELD(gn_raw_node, arp),
	  .kinds = GN_WITH_ADDRESS, .synonyms = "neighbours neighbors", .support = &live_only },
	{ "drop", "destination ports to block: 80/tcp, 53/udp, or a number for both protocols", GN_TYPE_VALUES,
	  FIELD(gn_raw_node, drop), .kinds = GN_WITH_ADDRESS, .synonyms = "firewall block" },
	{ "dns", "run a DNS server that resolves the node names", GN_TYPE_BOOL, FIELD(gn_raw_node, dns), .max = 1,
	  .value = "false", .kinds = GN_WITH_ADDRESS, .support = &live_only },
	{ "nameserver", "address of the DNS server that the node queries", GN_TYPE_STRING, FIELD(gn_raw_node, nameserver),
	  .max = 255, .default_note = "the server announced by DHCP", .kinds = GN_WITH_ADDRESS, .support = &live_only },
	{ "stp", "switches only: true enables the spanning tree protocol, rstp its rapid variant", GN_TYPE_CHOICE,
	  FIELD(gn_raw_node, stp), .choices = stps,
	  .default_note = "the same as other switches of the LAN; true if the LAN has a loop", .kinds = 1u << GN_SWITCH,
	  .support = &live_only },
	{ "priority", "switches only: bridge priority; the lowest becomes the root of the spanning tree", GN_TYPE_UINT,
	  FIELD(gn_raw_node, priority), .max = 65535, .value = "32768", .kinds = 1u << GN_SWITCH, .support = &live_only },
};
const struct gn_schema gn_node_schema = GN_SCHEMA("a node", node_keys, gn_raw_node, "{name: h1}");

static const struct gn_key link_keys[] = {
	{ "between", "the two endpoints of the link, a and b; a group creates a link for each member", GN_TYPE_PAIR,
	  FIELD(gn_raw_link, between), .default_note = "required unless spread is given",
	  .synonyms = "nodes hosts ends endpoints from to source target src dst node1 node2" },
	{ "spread", "instead of between: a group whose members are each linked to one of the nodes in over",
	  GN_TYPE_REFERENCE, FIELD(gn_raw_link, spread) },
	{ "over", "the nodes to distribute the spread group over, with optional weights (default 1)", GN_TYPE_WEIGHTS,
	  FIELD(gn_raw_link, over), .min = 1, .max = 1000000 * GN_DECIMAL_ONE, .default_note = "required with spread" },
	{ "mtu", "MTU of the link in bytes; larger packets are fragmented", GN_TYPE_UINT, FIELD(gn_raw_link, mtu), .min = 576,
	  .max = 65535, .value = "1500" },
	{ "profile", "link profile that supplies default values: a name (netem/NAME.yaml) or a path with a slash",
	  GN_TYPE_STRING, FIELD(gn_raw_link, profile), .max = 4095 },
	SHAPE_KEYS,
	{ "a_to_b", "overrides for the direction from a to b; with spread, from the group member to its node in over",
	  GN_TYPE_MAP, FIELD(gn_raw_link, a_to_b), .inner = &gn_shape_schema },
	{ "b_to_a", "overrides for the direction from b to a", GN_TYPE_MAP, FIELD(gn_raw_link, b_to_a),
	  .inner = &gn_shape_schema },
	{ "label", "name that distinguishes this link from others between the same nodes", GN_TYPE_NAME,
	  FIELD(gn_raw_link, label) },
	{ "a", "port settings at the first endpoint: addresses, VLANs and services", GN_TYPE_MAP,
	  FIELD(gn_raw_link, end[0]), .inner = &gn_port_schema, .support = &live_only },
	{ "b", "port settings at the second endpoint", GN_TYPE_MAP, FIELD(gn_raw_link, end[1]), .inner = &gn_port_schema,
	  .support = &live_only },
};
const struct gn_schema gn_link_schema = GN_SCHEMA("a link", link_keys, gn_raw_link, "{between: [h1, s1]}");

static const struct gn_key profile_keys[] = {
	{ "about", "description of the network that the profile models", GN_TYPE_STRING, FIELD(gn_raw_profile, about),
	  .max = 4095, .multiline = true },
	{ "source", "source of the profile's values", GN_TYPE_STRING, FIELD(gn_raw_profile, source), .max = 4095,
	  .multiline = true },
	SHAPE_KEYS,
	{ "up", "overrides for the uplink, from the user to the network (a to b of a link)", GN_TYPE_MAP,
	  FIELD(gn_raw_profile, up), .inner = &gn_shape_schema },
	{ "down", "overrides for the downlink, from the network to the user (b to a of a link)", GN_TYPE_MAP,
	  FIELD(gn_raw_profile, down), .inner = &gn_shape_schema },
};
const struct gn_schema gn_profile_schema = GN_SCHEMA("a profile", profile_keys, gn_raw_profile, "{delay: 5ms}");

static const struct gn_key generate_keys[] = {
	{ "graph", "graph model to generate", GN_TYPE_CHOICE, FIELD(gn_raw_generate, graph), .choices = graphs,
	  .required = true },
	{ "name", "name of the generated group; its nodes are called name1, name2, ...", GN_TYPE_NAME,
	  FIELD(gn_raw_generate, name), .value = "n", .graphs = ALL_GRAPHS },
	{ "kind", "kind of the generated nodes", GN_TYPE_CHOICE, FIELD(gn_raw_generate, kind), .choices = kinds,
	  .value = "host", .graphs = ALL_GRAPHS, .support = &live_hub },
	{ "machine", "machine that runs the generated nodes in a distributed run", GN_TYPE_STRING,
	  FIELD(gn_raw_generate, machine), .min = 1, .max = 255, .default_note = "chosen by load and delays",
	  .graphs = ALL_GRAPHS, .support = &one_machine },
	{ "nodes", "number of nodes", GN_TYPE_UINT, FIELD(gn_raw_generate, nodes), .min = 1, .max = GN_NODES_MAX,
	  .graphs = BY_NODES | GRAPH(TREE), .needed = BY_NODES },
	{ "rows", "number of rows of the grid", GN_TYPE_UINT, FIELD(gn_raw_generate, rows), .min = 1, .max = GN_NODES_MAX,
	  .graphs = GRAPH(GRID), .needed = GRAPH(GRID) },
	{ "columns", "number of columns of the grid", GN_TYPE_UINT, FIELD(gn_raw_generate, columns), .min = 1,
	  .max = GN_NODES_MAX, .graphs = GRAPH(GRID), .needed = GRAPH(GRID) },
	{ "branching", "number of children of each inner node of the tree", GN_TYPE_UINT,
	  FIELD(gn_raw_generate, branching), .min = 1, .max = GN_NODES_MAX, .value = "2", .graphs = GRAPH(TREE) },
	{ "depth", "number of tree levels below the root; an alternative to nodes", GN_TYPE_UINT,
	  FIELD(gn_raw_generate, depth), .max = GN_NODES_MAX, .graphs = GRAPH(TREE) },
	{ "degree", "number of links per node; for watts-strogatz, the even degree before rewiring", GN_TYPE_UINT,
	  FIELD(gn_raw_generate, degree), .min = 1, .max = GN_NODES_MAX, .graphs = GRAPH(K_REGULAR) | GRAPH(WATTS_STROGATZ),
	  .needed = GRAPH(K_REGULAR) | GRAPH(WATTS_STROGATZ) },
	{ "probability", "erdos-renyi G(n,p): probability of each possible link", GN_TYPE_PROBABILITY,
	  FIELD(gn_raw_generate, probability), .max = GN_PROBABILITY_ONE, .graphs = GRAPH(ERDOS_RENYI) },
	{ "edges", "erdos-renyi G(n,m): total number of links; barabasi-albert: links added with each new node",
	  GN_TYPE_UINT, FIELD(gn_raw_generate, edges), .min = 1, .max = GN_LINKS_MAX,
	  .graphs = GRAPH(ERDOS_RENYI) | GRAPH(BARABASI_ALBERT), .needed = GRAPH(BARABASI_ALBERT) },
	{ "rewire", "watts-strogatz: probability that a link of the ring lattice is rewired", GN_TYPE_PROBABILITY,
	  FIELD(gn_raw_generate, rewire), .max = GN_PROBABILITY_ONE, .graphs = GRAPH(WATTS_STROGATZ),
	  .needed = GRAPH(WATTS_STROGATZ) },
	{ "profile", "link profile that supplies default values: a name (netem/NAME.yaml) or a path with a slash",
	  GN_TYPE_STRING, FIELD(gn_raw_generate, profile), .max = 4095, .graphs = ALL_GRAPHS },
	SHAPE_KEYS,
};
const struct gn_schema gn_generate_schema =
	GN_SCHEMA("a graph", generate_keys, gn_raw_generate, "{graph: ring, nodes: 10}");

static const struct gn_key pair_keys[] = { IDEAL_NETWORK_KEYS(WITHOUT_MAPS) };
const struct gn_schema gn_pair_schema = GN_SCHEMA("a value of the matrix", pair_keys, gn_raw_shape, "{delay: 40ms}");

static const struct gn_key network_keys[] = {
	IDEAL_NETWORK_KEYS(WITHOUT_MAPS),
	{ "call_loss", "probability that a gossip exchange fails because its request is lost; replies are never dropped",
	  GN_TYPE_PERCENT, FIELD(gn_raw_network, call_loss), .max = 1000000, .value = "0%", .support = &sim_calls },
	{ "matrix", "one-way delays between pairs of hosts or groups, as in {eu: {us: 40ms}}, or the path of a latency table",
	  GN_TYPE_TREE, FIELD(gn_raw_network, matrix), .default_note = "the same conditions between all hosts",
	  .synonyms = "delays latencies pairs regions table" },
};
static const struct gn_schema network_schema = GN_SCHEMA("network", network_keys, gn_raw_network, "{delay: 10ms}");

static const struct gn_key region_keys[] = {
	{ "name", "name of the region", GN_TYPE_REFERENCE, FIELD(gn_raw_region, name), .required = true },
	{ "city", "city or cloud region at which the region lies", GN_TYPE_STRING, FIELD(gn_raw_region, city), .max = 63 },
	{ "latitude", "degrees north", GN_TYPE_STRING, FIELD(gn_raw_region, latitude), .max = 31, .synonyms = "lat" },
	{ "longitude", "degrees east", GN_TYPE_STRING, FIELD(gn_raw_region, longitude), .max = 31, .synonyms = "lon lng" },
};
const struct gn_schema gn_region_schema = GN_SCHEMA("a region", region_keys, gn_raw_region, "{name: lab, city: zurich}");

static const struct gn_key regions_keys[] = {
	{ "names", "the list of regions", GN_TYPE_TREE, FIELD(gn_raw_regions, names), .required = true },
	{ "matrix", "one-way delays between the regions, as in {eu: {us: 40ms}}, or the path of a latency table",
	  GN_TYPE_TREE, FIELD(gn_raw_regions, matrix), .synonyms = "delays latencies table" },
	{ "within", "one-way delay between two nodes of one region", GN_TYPE_DURATION, FIELD(gn_raw_regions, within),
	  .max = DELAY_MAX, .value = "0ms", .synonyms = "local" },
	{ "links", "shaping of all links between regions", GN_TYPE_MAP, FIELD(gn_raw_regions, links),
	  .inner = &gn_shape_schema, .always_decoded = true },
};
const struct gn_schema gn_regions_schema =
	GN_SCHEMA("regions", regions_keys, gn_raw_regions, "{names: [frankfurt, tokyo], within: 1ms}");

static const struct gn_key forget_keys[] = {
	{ "after", "number of rounds in which a node forwards an event", GN_TYPE_UINT, FIELD(gn_raw_forget, after),
	  .min = 1, .max = UINT32_MAX },
	{ "lost_interest", "probability that a node stops forwarding an event after each round in which it did so",
	  GN_TYPE_DECIMAL, FIELD(gn_raw_forget, lost_interest), .max = GN_DECIMAL_ONE },
};
const struct gn_schema gn_forget_schema = GN_SCHEMA("forget", forget_keys, gn_raw_forget, "{after: 5}");

static const struct gn_key gossip_keys[] = {
	{ "on", "the nodes that run the gossip process", GN_TYPE_REFERENCES, FIELD(gn_raw_gossip, on),
	  .default_note = "all hosts without a program" },
	{ "protocol", "gossip protocol; a value with a slash is the path of a protocol plugin", GN_TYPE_PROTOCOL,
	  FIELD(gn_raw_gossip, protocol), .value = "push-pull", .synonyms = "type algorithm" },
	{ "fanout", "number of peers that a node contacts in each period", GN_TYPE_UINT, FIELD(gn_raw_gossip, fanout),
	  .min = 1, .max = 65535, .value = "1", .synonyms = "partners peers" },
	{ "period", "interval between two gossip rounds of a node", GN_TYPE_DURATION, FIELD(gn_raw_gossip, period),
	  .min = GN_USEC, .max = 3600 * GN_SEC, .value = "200ms", .synonyms = "interval every gossip_interval probe_interval" },
	{ "clock", "timing of rounds; periodic: random phase per node; poisson: random intervals with mean period; rounds: "
	  "synchronous (simulator only)", GN_TYPE_CHOICE, FIELD(gn_raw_gossip, clock), .choices = gn_clock_names,
	  .value = "periodic", .support = &sim_rounds },
	{ "forget", "rule for when a node stops forwarding an event", GN_TYPE_FORGET, FIELD(gn_raw_gossip, forget),
	  .max = 255, .inner = &gn_forget_schema, .default_note = "never" },
	/* The default port is unassigned and above the ephemeral port range of Linux (32768 to 60999). */
	{ "port", "port of the gossip processes: UDP, and for memberlist and streams also TCP", GN_TYPE_UINT, FIELD(gn_raw_gossip, port), .min = 1024,
	  .max = 65535, .value = "61946", .shadowable = true, .synonyms = "bind_port", .support = &no_sockets },
	{ "congestion_control", "congestion control algorithm of the TCP streams between members", GN_TYPE_CHOICE,
	  FIELD(gn_raw_gossip, congestion_control), .choices = gn_congestion_control_names, .value = "cubic", .shadowable = true,
	  .synonyms = "cc cca congestion tcp_congestion_control" },
	{ "processes", "whether each gossiping node has a process of its own, or the nodes share about one process per CPU",
	  GN_TYPE_CHOICE, FIELD(gn_raw_gossip, processes), .choices = process_modes, .value = "separate", .shadowable = true },
	{ "spare_events",
	  "number of events that programs and users can publish at run time, in addition to those in the file",
	  GN_TYPE_UINT, FIELD(gn_raw_gossip, spare_events), .max = 100000,
	  .default_note = "1000, or 0 with a protocol plugin", .shadowable = true, .support = &no_spare_events },
	{ "join", "membership protocols only: the seed nodes, which are the only nodes that a member knows initially",
	  GN_TYPE_REFERENCES, FIELD(gn_raw_gossip, join), .default_note = "every member knows all others from the start",
	  .shadowable = true, .synonyms = "retry_join start_join seeds seed_nodes" },
	{ "overlay", "overlay graph that determines which peers a node may contact", GN_TYPE_CHOICE,
	  FIELD(gn_raw_gossip, overlay), .choices = gn_overlay_names, .value = "full" },
	{ "memory", "never choose the same peer twice in a row if there is another", GN_TYPE_BOOL,
	  FIELD(gn_raw_gossip, memory), .max = 1, .value = "false" },
	{ "degree",
	  "k-regular and watts-strogatz: number of peers per node; k-out: number of peers that each node dials; "
	  "chung-lu: scale factor of the expected degrees",
	  GN_TYPE_DECIMAL, FIELD(gn_raw_gossip, degree), .min = GN_DECIMAL_ONE, .max = GN_IDEAL_NODES_MAX * GN_DECIMAL_ONE,
	  .default_note = "4, or all other nodes if there are fewer; chung-lu: 3",
	  .overlays = OVERLAY(K_REGULAR) | OVERLAY(WATTS_STROGATZ) | OVERLAY(CHUNG_LU) | OVERLAY(K_OUT) },
	{ "probability", "erdos-renyi: probability of each possible overlay edge; an alternative to edges",
	  GN_TYPE_PROBABILITY, FIELD(gn_raw_gossip, probability), .max = GN_PROBABILITY_ONE,
	  .overlays = OVERLAY(ERDOS_RENYI) },
	{ "edges", "erdos-renyi: total number of overlay edges; barabasi-albert: edges added with each new node",
	  GN_TYPE_UINT, FIELD(gn_raw_gossip, edges), .min = 1, .max = GN_OVERLAY_MAX, .default_note = "barabasi-albert: 2",
	  .overlays = OVERLAY(ERDOS_RENYI) | OVERLAY(BARABASI_ALBERT) },
	{ "rewire", "watts-strogatz: probability that an edge of the ring lattice is rewired", GN_TYPE_PROBABILITY,
	  FIELD(gn_raw_gossip, rewire), .max = GN_PROBABILITY_ONE, .overlays = OVERLAY(WATTS_STROGATZ),
	  .needed = OVERLAY(WATTS_STROGATZ) },
	{ "exponent", "chung-lu: exponent (beta) of the power-law degree distribution", GN_TYPE_DECIMAL,
	  FIELD(gn_raw_gossip, exponent), .min = GN_DECIMAL_ONE + 1, .max = 100 * GN_DECIMAL_ONE, .value = "2.5",
	  .overlays = OVERLAY(CHUNG_LU) },
	{ "rows", "number of rows of a grid overlay", GN_TYPE_UINT, FIELD(gn_raw_gossip, rows), .min = 1,
	  .max = GN_IDEAL_NODES_MAX, .default_note = "as close to a square as possible", .overlays = OVERLAY(GRID) },
	{ "file", "edge list of a file overlay, with two node names per line; the path is relative to this file",
	  GN_TYPE_STRING, FIELD(gn_raw_gossip, file), .max = 4095, .overlays = OVERLAY(FILE), .needed = OVERLAY(FILE) },
};
const struct gn_schema gn_gossip_schema = GN_SCHEMA("gossip", gossip_keys, gn_raw_gossip, "{protocol: push-pull}");

static const struct gn_key event_keys[] = {
	{ "at", "time at which the event is published, relative to the start of the run", GN_TYPE_DURATION,
	  FIELD(gn_raw_event, at), .max = GN_RUN_MAX, .default_note = "1s, or half of the run's duration if that is shorter",
	  .synonyms = "time when" },
	{ "from", "node that publishes the event, or random; in a group, each member publishes one event",
	  GN_TYPE_REFERENCE, FIELD(gn_raw_event, from), .default_note = "the first node that runs gossip",
	  .synonyms = "node host origin source" },
	{ "label", "name of the event in the results", GN_TYPE_STRING, FIELD(gn_raw_event, label), .max = 255, .value = "",
	  .synonyms = "name" },
	{ "size", "payload size in bytes; above 1k, the protocol must support streams", GN_TYPE_SIZE,
	  FIELD(gn_raw_event, size), .max = GN_LARGE_PAYLOAD_MAX, .value = "0" },
	{ "repeat", "total number of times that the event is published", GN_TYPE_UINT, FIELD(gn_raw_event, repeat),
	  .min = 1, .max = GN_EVENTS_MAX, .value = "1" },
	{ "every", "interval between repetitions of the event", GN_TYPE_DURATION, FIELD(gn_raw_event, every),
	  .max = GN_RUN_MAX, .default_note = "required with repeat" },
	{ "command", "command that publishes the event in a node that runs a program; $EVENT is the event's name",
	  GN_TYPE_COMMAND, FIELD(gn_raw_event, command), .support = &live_only },
	{ "scripted", "the node's program publishes the event by itself, and its first report is the publication",
	  GN_TYPE_BOOL, FIELD(gn_raw_event, scripted), .max = 1, .value = "false", .support = &live_only },
};
static const struct gn_schema event_schema = GN_SCHEMA("an event", event_keys, gn_raw_event, "{at: 1s, from: h1}");

static const char *const command_results[] = { "ok", "fail", "any", "crash", NULL };
static const struct gn_key expect_keys[] = {
	{ "output", "text that the command must print, regardless of its exit status", GN_TYPE_STRING,
	  FIELD(gn_raw_expect, output), .max = 1000, .multiline = true, .required = true },
};
static const struct gn_schema expect_schema = GN_SCHEMA("expect", expect_keys, gn_raw_expect, "{output: 1 received}");

static const struct gn_key command_ready_keys[] = {
	{ "output", "the command is ready when it has printed this text", GN_TYPE_STRING, FIELD(gn_raw_ready, output),
	  .max = 1000, .multiline = true },
	{ "port", "the command is ready when a process in the node listens on this TCP or UDP port", GN_TYPE_UINT,
	  FIELD(gn_raw_ready, port), .min = 1, .max = 65535 },
	{ "timeout", "the command fails if it is not ready within this time", GN_TYPE_DURATION,
	  FIELD(gn_raw_ready, timeout), .min = GN_MSEC, .max = GN_RUN_MAX, .value = "30s" },
};
static const struct gn_schema command_ready_schema = GN_SCHEMA("ready", command_ready_keys, gn_raw_ready, "{port: 8080}");

#define VERB_KEY(constant, name, key, ...) \
	{ name, GN_UNPACK(key), .offset = offsetof(struct gn_raw_action, verb[GN_ACTION_##constant]) },

static const char *const disk_modes[] = { "normal", "full", "slow", "read-errors", "write-errors", "sync-errors", NULL };
static const char *const data_losses[] = { "nothing", "writes", "sectors", "metadata", NULL };

static const struct gn_key action_keys[] = {
	GN_VERBS(VERB_KEY, GN_NO_ROW)
	/* Each verb lists the options that it accepts. */
	{ "at", "time of the action, relative to the start of the run", GN_TYPE_DURATION, FIELD(gn_raw_action, at),
	  .max = GN_RUN_MAX, .default_note = "after the previous entry", .synonyms = "time" },
	{ "when", "an event for which the action waits, from the time of its entry on", GN_TYPE_MAP,
	  FIELD(gn_raw_action, when), .inner = &gn_trigger_schema, .default_note = "do not wait",
	  .synonyms = "trigger upon", .support = &live_trigger },
	{ "for", "duration of the fault, after which the state defined in the file is restored", GN_TYPE_DURATION,
	  FIELD(gn_raw_action, lasting), .min = 1, .max = GN_RUN_MAX, .default_note = "for the rest of the run",
	  .synonyms = "duration" },
	{ "node", "the nodes that an action such as run, signal, cpu, clock or disk applies to", GN_TYPE_REFERENCES,
	  FIELD(gn_raw_action, node) },
	{ "process", "with signal or kill, a pattern for the name or the command line of the only processes to reach",
	  GN_TYPE_STRING, FIELD(gn_raw_action, process), .max = 255, .default_note = "the node's program",
	  .support = &live_only },
	{ "image", "with roll, the new image of the containers", GN_TYPE_STRING, FIELD(gn_raw_action, image), .max = 4095,
	  .default_note = "unchanged", .support = &live_only },
	{ "command", "with roll, the new command of the programs", GN_TYPE_COMMAND, FIELD(gn_raw_action, command),
	  .default_note = "unchanged", .support = &live_only },
	{ "environment", "with roll, the variables to add or replace", GN_TYPE_STRING_MAP, FIELD(gn_raw_action, environment),
	  .synonyms = "env", .support = &live_only },
	{ "settle", "with roll, how long each node must stay ready before the roll goes on", GN_TYPE_DURATION,
	  FIELD(gn_raw_action, settle), .max = GN_RUN_MAX, .value = "1s", .support = &live_only },
	{ "wipe", "empty the node's private directories before its program starts again", GN_TYPE_BOOL,
	  FIELD(gn_raw_action, wipe), .max = 1, .value = "false", .support = &live_only },
	{ "ip", "the IPv4 address with which the node's program starts again; the node's name follows", GN_TYPE_STRING,
	  FIELD(gn_raw_action, ip), .max = 63, .default_note = "the current address", .support = &live_only },
	{ "peer", "reset only the connections with these nodes", GN_TYPE_REFERENCES, FIELD(gn_raw_action, peer),
	  .default_note = "all other nodes", .support = &no_connections },
	{ "port", "with set, down, up or reset-connections, affect only the traffic from or to this port", GN_TYPE_UINT,
	  FIELD(gn_raw_action, port), .synonyms = "ports dport sport",
	  .min = 1, .max = 65535, .default_note = "all ports", .support = &no_connections },
	{ "expect", "expected result of the command; ok: exit status 0; fail: another status or a timeout; any; or a map. "
	  "With a fault, crash: the program must then exit abnormally",
	  GN_TYPE_CHOICE, FIELD(gn_raw_action, expect), .choices = command_results, .inner = &expect_schema, .value = "ok",
	  .support = &live_only },
	{ "timeout", "kill the command after this time", GN_TYPE_DURATION, FIELD(gn_raw_action, timeout), .min = GN_MSEC,
	  .max = GN_RUN_MAX, .default_note = "60s, or no timeout for a background command",
	  .support = &live_only },
	{ "within", "retry the command for up to this time until it gives the expected result", GN_TYPE_DURATION,
	  FIELD(gn_raw_action, within), .min = GN_MSEC, .max = GN_RUN_MAX, .default_note = "a single attempt",
	  .synonyms = "retry retries", .support = &live_only },
	{ "background", "run the command in the background; the next entry starts when the command is ready",
	  GN_TYPE_BOOL, FIELD(gn_raw_action, background), .max = 1, .value = "false",
	  .support = &live_only },
	{ "isolated", "the command does not see the processes of the node's program, and does not end with them",
	  GN_TYPE_BOOL, FIELD(gn_raw_action, isolated), .max = 1, .default_note = "true in the background, or if a fault may hit the command",
	  .support = &live_only },
	{ "ready", "readiness check of a background command", GN_TYPE_MAP, FIELD(gn_raw_action, ready),
	  .inner = &command_ready_schema, .default_note = "ready when all its processes are blocked",
	  .support = &live_only },
	{ "every", "interval between repetitions of the action; for churn, the mean time between kills", GN_TYPE_DURATION,
	  FIELD(gn_raw_action, every), .min = 1, .max = GN_RUN_MAX, .default_note = "no repetition" },
	{ "repeat", "number of times that the action is performed", GN_TYPE_UINT, FIELD(gn_raw_action, repeat), .min = 1,
	  .max = GN_EVENTS_MAX, .default_note = "until the end of the run" },
	{ "down_for", "flap: duration of each link outage; churn: time until a killed node restarts", GN_TYPE_DURATION,
	  FIELD(gn_raw_action, down_for), .min = 1, .max = GN_RUN_MAX, .default_note = "churn does not restart nodes" },
	{ "label", "apply set, down, up or flap only to the links with this label", GN_TYPE_NAME,
	  FIELD(gn_raw_action, label) },
	{ "carrier", "with down or flap, both ports also lose carrier, as if the cable were unplugged", GN_TYPE_BOOL,
	  FIELD(gn_raw_action, carrier), .max = 1, .value = "false",
	  .support = &no_carrier },
	{ "one_way", "with cut, drop only the packets from the first set to the second", GN_TYPE_BOOL,
	  FIELD(gn_raw_action, one_way), .max = 1, .value = "false",
	  .synonyms = "oneway asymmetric directed" },
	{ "drift", "with clock, how much faster the node's clocks run, such as 10% or -0.5%", GN_TYPE_STRING,
	  FIELD(gn_raw_action, drift), .max = 31, .default_note = "the rate does not change",
	  .support = &live_only },
	{ "sync_delay", "with a slow disk, the time that is added to each fsync and each synchronous write", GN_TYPE_DURATION,
	  FIELD(gn_raw_action, sync_delay), .min = GN_USEC, .max = GN_RUN_MAX, .default_note = "none",
	  .support = &live_only },
	{ "write_rate", "with a slow disk, the rate at which the node can write to files", GN_TYPE_RATE,
	  FIELD(gn_raw_action, write_rate), .min = 8, .max = RATE_MAX, .default_note = "unlimited",
	  .support = &live_only },
	{ "read_delay", "with a slow disk, the time that is added to each read of a file", GN_TYPE_DURATION,
	  FIELD(gn_raw_action, read_delay), .min = GN_USEC, .max = GN_RUN_MAX, .default_note = "none",
	  .support = &live_only },
	{ "probability", "with errors of a disk, the probability that a call fails", GN_TYPE_PERCENT,
	  FIELD(gn_raw_action, probability), .min = 1, .max = 1000000, .value = "100%", .support = &live_only },
	{ "path", "with disk, a pattern such as /var/lib/db or *.wal for the files that the fault affects", GN_TYPE_STRING,
	  FIELD(gn_raw_action, path), .max = 255, .default_note = "all files", .support = &live_only },
	{ "offset", "with flip-bit, the position of the byte in the file", GN_TYPE_SIZE, FIELD(gn_raw_action, offset),
	  .max = UINT64_C(1) << 40, .default_note = "a random byte", .support = &live_only },
	{ "bytes", "with truncate, how many bytes are removed from the end of the file", GN_TYPE_SIZE,
	  FIELD(gn_raw_action, bytes), .min = 1, .max = UINT64_C(1) << 40, .default_note = "a random number",
	  .support = &live_only },
	{ "lose", "with power-off, which unsynced changes of files are lost; writes: all data; sectors: a random part of "
	  "it; metadata: also creations, renames and deletions", GN_TYPE_CHOICE, FIELD(gn_raw_action, lose),
	  .choices = data_losses, .default_note = "writes on a real disk, and otherwise nothing", .support = &live_only },
	{ "client", "with load, the names of the clients", GN_TYPE_VALUES, FIELD(gn_raw_action, client),
	  .default_note = "all but those with api", .support = &live_only },
	{ "may_fail", "with operation, a failure of its command \"run\" leaves no gap", GN_TYPE_BOOL,
	  FIELD(gn_raw_action, may_fail), .max = 1, .value = "false", .support = &live_only },
	{ "value_size", "with load, the length of $PADDING in the requests", GN_TYPE_SIZE, FIELD(gn_raw_action, value_size),
	  .min = 4, .max = 60 * 1024, .value = "4", .support = &live_only },
	{ "until", "time at which churn stops", GN_TYPE_DURATION, FIELD(gn_raw_action, until), .max = GN_RUN_MAX,
	  .default_note = "the end of the run" },
	{ "seed", "random seed for the nodes and times that churn selects", GN_TYPE_UINT, FIELD(gn_raw_action, seed),
	  .max = UINT64_MAX, .default_note = "derived from the run's seed and the position of the entry" },
	{ "profile", "link profile that supplies default values for set: a name (netem/NAME.yaml) or a path with a slash",
	  GN_TYPE_STRING, FIELD(gn_raw_action, profile), .max = 4095 },
	SHAPE_KEYS,
	{ "a_to_b", "overrides for the direction from the first to the second node of set", GN_TYPE_MAP,
	  FIELD(gn_raw_action, a_to_b), .inner = &gn_shape_schema },
	{ "b_to_a", "overrides for the direction from the second to the first node of set", GN_TYPE_MAP,
	  FIELD(gn_raw_action, b_to_a), .inner = &gn_shape_schema },
};
const struct gn_schema gn_action_schema =
	GN_SCHEMA("a schedule entry", action_keys, gn_raw_action, "{at: 3s, kill: h1}");

static const struct gn_key operation_keys[] = {
	{ "name", "name of the operation in the schedule", GN_TYPE_NAME, FIELD(gn_raw_user_operation, name), .required = true },
	{ "node", "the nodes in which the operation can be performed", GN_TYPE_REFERENCES, FIELD(gn_raw_user_operation, node),
	  .required = true },
	{ "run", "the command that performs the operation", GN_TYPE_COMMAND, FIELD(gn_raw_user_operation, run),
	  .required = true, .synonyms = "command do" },
	{ "undo", "the command that reverses the operation; it is repeated until it succeeds", GN_TYPE_COMMAND,
	  FIELD(gn_raw_user_operation, undo), .default_note = "nothing is undone" },
	{ "timeout", "kill either command after this time", GN_TYPE_DURATION, FIELD(gn_raw_user_operation, timeout),
	  .min = GN_MSEC, .max = GN_RUN_MAX, .value = "10s" },
};
static const struct gn_schema operation_schema =
	GN_SCHEMA("an operation", operation_keys, gn_raw_user_operation, "{name: reload, node: web, run: nginx -s reload}");

static const struct gn_key capture_keys[] = {
	{ "nodes", "capture on all links of these nodes, in addition to those listed in links", GN_TYPE_REFERENCES,
	  FIELD(gn_raw_capture, nodes), .default_note = "all nodes, unless links is given" },
	{ "links", "links to capture on, as pairs of endpoints: [[n1, lan], [n2, lan]]", GN_TYPE_NAME_LISTS,
	  FIELD(gn_raw_capture, links) },
	{ "filter", "capture filter in tcpdump syntax, such as udp port 53; host accepts node names", GN_TYPE_STRING,
	  FIELD(gn_raw_capture, filter), .max = 1000, .multiline = true, .synonyms = "expression bpf" },
	{ "packets", "maximum number of packets to capture", GN_TYPE_UINT, FIELD(gn_raw_capture, packets), .min = 1,
	  .max = UINT32_MAX, .value = "1000000", .synonyms = "count" },
	{ "bytes", "maximum number of bytes to capture per packet (snapshot length)", GN_TYPE_SIZE,
	  FIELD(gn_raw_capture, bytes), .min = 14, .max = 65535, .value = "65535", .synonyms = "snaplen snapshot" },
};
const struct gn_schema gn_capture_schema = GN_SCHEMA("capture", capture_keys, gn_raw_capture, "{nodes: n1}");

static const struct gn_key topology_keys[] = {
	{ "name", "name of the topology, used to name the result directory", GN_TYPE_TITLE, FIELD(gn_raw_topology, name),
	  .default_note = "the file name without .yaml" },
	{ "seed", "seed for all randomness: graphs, overlay, protocol, schedule and netem", GN_TYPE_UINT,
	  FIELD(gn_raw_topology, seed), .max = UINT64_MAX, .value = "1" },
	{ "duration", "maximum duration of the run", GN_TYPE_DURATION, FIELD(gn_raw_topology, duration), .min = GN_MSEC,
	  .max = GN_RUN_MAX, .value = "10s", .synonyms = "time timeout" },
	{ "until", "when the run ends; duration: after the full duration; informed: when every event has reached every "
	  "running node; done: when the schedule is complete (the default with commands and neither gossip nor duration); "
	  "exited: when also all programs have exited, or at Ctrl-C; command: when the test command of gossipnet run exits",
	  GN_TYPE_CHOICE, FIELD(gn_raw_topology, until), .choices = untils, .value = "duration" },
	{ "start_date", "date at which the clock starts in virtual time: now, or a date in UTC such as 2027-03-01 or "
	  "2027-03-01T12:00:00Z", GN_TYPE_STRING, FIELD(gn_raw_topology, start_date), .min = 1, .max = 64,
	  .default_note = "2030-01-01", .synonyms = "date start_time epoch", .support = &no_dates },
	{ "observe", "record the programs' file operations and coverage counters", GN_TYPE_BOOL,
	  FIELD(gn_raw_topology, observe), .max = 1, .value = "false", .synonyms = "coverage",
	  .support = &no_dates },
	{ "real_time_limit", "real time after which a run in virtual time fails", GN_TYPE_DURATION,
	  FIELD(gn_raw_topology, real_time_limit), .min = GN_SEC, .max = GN_RUN_MAX,
	  .default_note = "from a minute to an hour, depending on the duration and the nodes", .synonyms = "time_limit",
	  .support = &no_dates },
	{ "log", "what to record; arrivals: every arrival of an event; calls: also every gossip exchange; first: only "
	  "first arrivals; coverage: only the coverage curve of each event (simulator only)", GN_TYPE_CHOICE,
	  FIELD(gn_raw_topology, log), .choices = gn_log_names, .value = "arrivals", .support = &sim_coverage },
	{ "capture", "capture packets, including those that links drop, to packets.pcapng in the result directory",
	  GN_TYPE_BOOL, FIELD(gn_raw_topology, capture), .max = 1, .inner = &gn_capture_schema, .value = "false",
	  .synonyms = "pcap sniff tcpdump" },
	{ "resource_interval", "time between the samples of the nodes' CPU time, memory and traffic; 0s records none",
	  GN_TYPE_DURATION, FIELD(gn_raw_topology, resource_interval), .max = GN_RUN_MAX, .value = "1s", .support = &no_usage },
	{ "ports_from", "host at which the traffic of published ports enters the network, so that it crosses the links",
	  GN_TYPE_STRING, FIELD(gn_raw_topology, ports_from), .min = 1, .max = 255, .default_note = "the node that has the port",
	  .support = &no_kernel },
	{ "port_names", "names for the ports in the recorded traffic, such as {2380: raft} or {53/udp: names}",
	  GN_TYPE_STRING_MAP, FIELD(gn_raw_topology, port_names), .support = &no_usage },
	{ "include", "files to merge into this one, relative to it; values in this file take precedence", GN_TYPE_FILES,
	  FIELD(gn_raw_topology, include) },
	{ "compose", "Compose project whose services become nodes: a file, a list of files, or a map with files, profiles "
	  "and env_file", GN_TYPE_TREE, FIELD(gn_raw_topology, compose), .synonyms = "services", .support = &live_program },
	{ "nodes", "the hosts, switches, routers and hubs of the network", GN_TYPE_MAPS, FIELD(gn_raw_topology, nodes),
	  .inner = &gn_node_schema, .synonyms = "hosts switches routers servers groups datacenters datacentres" },
	{ "regions", "cities or cloud regions that hold the nodes, as a list of names or a map with names, matrix, within "
	  "and links", GN_TYPE_TREE, FIELD(gn_raw_topology, regions), .synonyms = "cities sites zones" },
	{ "links", "the bidirectional links between nodes", GN_TYPE_MAPS, FIELD(gn_raw_topology, links),
	  .inner = &gn_link_schema, .streamed = true, .synonyms = "edges connections" },
	{ "networks", "networks like Docker's bridge networks: a list of names, or a map from names to settings", GN_TYPE_TREE,
	  FIELD(gn_raw_topology, networks), .support = &live_only },
	{ "generate", "graphs of nodes and links to generate from a model", GN_TYPE_MAPS_OR_MAP,
	  FIELD(gn_raw_topology, generate), .inner = &gn_generate_schema },
	{ "routes", "routing metric: fewest hops or lowest delay", GN_TYPE_CHOICE, FIELD(gn_raw_topology, routes),
	  .choices = metrics, .value = "hops", .support = &needs_links },
	{ "lan", "direct: forwarding and neighbor tables are prefilled, so the first packet is not delayed; ethernet: "
	  "switches learn addresses and hosts use ARP", GN_TYPE_CHOICE, FIELD(gn_raw_topology, lan), .choices = lans,
	  .default_note = "direct, unless the file uses a key that requires ethernet", .support = &live_lan },
	{ "routing",
	  "static: missing routes are computed; manual: only the routes in the file exist; ospf: routers run OSPF",
	  GN_TYPE_CHOICE, FIELD(gn_raw_topology, routing), .choices = routings, .value = "static", .support = &live_only },
	{ "strict", "if false, a misconfigured network is built anyway and its errors become warnings", GN_TYPE_BOOL,
	  FIELD(gn_raw_topology, strict), .max = 1, .value = "true", .support = &needs_ethernet_or_checks },
	{ "tuned", "if false, the nodes of an ethernet LAN keep the Linux defaults for ICMP, multicast, IPIP and DHCP",
	  GN_TYPE_BOOL, FIELD(gn_raw_topology, tuned), .max = 1, .value = "true", .support = &live_only },
	{ "network", "delay and loss between any two hosts of a topology without links", GN_TYPE_MAP,
	  FIELD(gn_raw_topology, network), .inner = &network_schema, .always_decoded = true },
	{ "gossip", "the gossip protocol, its parameters and the nodes that run it", GN_TYPE_MAP,
	  FIELD(gn_raw_topology, gossip), .inner = &gn_gossip_schema, .always_decoded = true,
	  .extra_keys = "beta membership lifeguard profile probe_interval probe_timeout indirect_checks suspicion_mult suspicion_max_mult retransmit_mult push_pull_interval" },
	{ "events", "the events to publish, with their times and source nodes", GN_TYPE_MAPS,
	  FIELD(gn_raw_topology, events), .inner = &event_schema,
	  .default_note = "one event from the first node that runs gossip" },
	{ "folder", "working directory of the commands in the schedule", GN_TYPE_STRING, FIELD(gn_raw_topology, folder),
	  .max = 4095, .default_note = "the directory of the topology file", .support = &needs_commands },
	{ "schedule", "faults and commands to apply to the network and its nodes during the run", GN_TYPE_MAPS,
	  FIELD(gn_raw_topology, schedule), .inner = &gn_action_schema, .synonyms = "faults actions failures" },
	{ "operations", "your own commands, such as a change of membership, which schedules and hunts use as faults",
	  GN_TYPE_MAPS, FIELD(gn_raw_topology, operations), .inner = &operation_schema, .support = &live_command },
	{ "clients", "clients that send requests to the nodes' programs at a fixed rate, and record each result",
	  GN_TYPE_MAPS, FIELD(gn_raw_topology, clients), .inner = &gn_client_schema, .synonyms = "probes load workload",
	  .support = &live_clients },
	{ "checks", "assertions to test at the end of the run, with points and hints", GN_TYPE_MAPS,
	  FIELD(gn_raw_topology, checks), .inner = &gn_check_schema, .synonyms = "tasks tests requirements",
	  .support = &live_checks },
	{ "hunt", "narrows the faults that are drawn at random. Only for gossipnet hunt", GN_TYPE_MAP,
	  FIELD(gn_raw_topology, hunt), .inner = &gn_hunt_schema, .always_decoded = true, .synonyms = "nemesis chaos fuzz" },
	{ "retest", "makes a finding a regression test. Only for gossipnet retest", GN_TYPE_MAP,
	  FIELD(gn_raw_topology, retest), .inner = &gn_retest_schema, .always_decoded = true },
};
const struct gn_schema gn_topology_schema =
	GN_SCHEMA("a topology", topology_keys, gn_raw_topology, "{nodes: [{name: h1}, {name: h2}]}");
/* clang-format on */
