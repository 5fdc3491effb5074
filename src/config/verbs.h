/* SPDX-License-Identifier: MIT */
/*
 * The description of every verb of `schedule:` and `gossipnet fault`, and of how a hunt draws it. The loader,
 * the JSON Schema, the command line, its completion and the web application all read these tables.
 *
 * The code that carries a verb out belongs to higher layers, each of which has a table of operations by verb:
 * topo/schedule/schedule.c plans it, live/faults/nodes.c executes it, and sim/faults.c simulates it. A verb
 * on nodes without options of its own needs no planner, and one that has no operation in the simulator is
 * recorded there as having no effect.
 */
#pragma once

#include <stdbool.h>

/* clang-format off */
/*
 * VERB(constant, name, (members of its struct gn_key in keys.c), members of its struct gn_verb)
 * END(constant, name, members): an action that only ends faults, and has no key.
 */
#define GN_VERBS(VERB, END) \
	VERB(SET, "set", \
	     ("change the shaping of the links between two nodes, of the paths between hosts that have " \
	      "no link, or of the whole network", GN_TYPE_PAIR_OR_NETWORK), \
	     .targets = GN_ACTS_ON_LINKS, .kind = GN_FAULT_SET, .inverse = GN_ACTION_RESET, \
	     .is_idempotent = true, .accepts = "for every repeat label port profile a_to_b b_to_a") \
	VERB(DOWN, "down", \
	     ("take the links between two nodes down", GN_TYPE_PAIR, .synonyms = "link links"), \
	     .targets = GN_ACTS_ON_LINKS, .kind = GN_FAULT_DOWN, .inverse = GN_ACTION_UP, \
	     .accepts = "for every repeat label port carrier", .example = "n1-lan for=2s", \
	     .summary = "take a link down; carrier=true unplugs it") \
	VERB(UP, "up", \
	     ("bring the links between two nodes back up", GN_TYPE_PAIR), \
	     .targets = GN_ACTS_ON_LINKS, .kind = GN_FAULT_DOWN, .clears = true, .is_idempotent = true, \
	     .is_stamped_before = true, .accepts = "label port", .example = "n1-lan", \
	     .summary = "bring a link back up") \
	VERB(FLAP, "flap", \
	     ("take the links between two nodes down and up repeatedly", GN_TYPE_PAIR), \
	     .targets = GN_ACTS_ON_LINKS, .repeats_itself = true, .accepts = "label carrier", \
	     .needs = "every repeat down_for", .example = "n1-lan every=2s down_for=1s repeat=5", \
	     .summary = "take a link down repeatedly") \
	VERB(PARTITION, "partition", \
	     ("partition the network into these sets of nodes, which may overlap; unlisted nodes form " \
	      "one more set", GN_TYPE_NAME_LISTS, .synonyms = "split netsplit isolate"), \
	     .targets = GN_ACTS_ON_PARTS, .kind = GN_FAULT_PARTITION, .inverse = GN_ACTION_HEAL, \
	     .accepts = "for every repeat", .example = "n1,n2 n3,n4 for=5s", \
	     .summary = "block traffic between groups, which may overlap", .preset = "n1,n2 for=5s") \
	VERB(CUT, "cut", \
	     ("drop the packets between two sets of nodes, in addition to other cuts and to the " \
	      "partition", GN_TYPE_NAME_LISTS, .synonyms = "block blackhole"), \
	     .targets = GN_ACTS_ON_SETS, .kind = GN_FAULT_CUT, .inverse = GN_ACTION_UNCUT, \
	     .accepts = "for every repeat one_way", .example = "n1 n2,n3 one_way=true", \
	     .summary = "also block traffic between two sets of nodes", \
	     .preset = "n1 n2 one_way=true for=5s") \
	VERB(HEAL, "heal", \
	     ("true removes the partition and all cuts", GN_TYPE_BOOL), \
	     .targets = GN_ACTS_ON_NOTHING, .kind = GN_FAULT_PARTITION, .clears = true, \
	     .is_idempotent = true, .is_stamped_before = true, .example = "", \
	     .summary = "remove all partitions and cuts") \
	VERB(KILL, "kill", \
	     ("kill the processes of these nodes immediately", GN_TYPE_REFERENCES, \
	      .synonyms = "crash stop"), \
	     .targets = GN_ACTS_ON_PROCESSES, .kind = GN_FAULT_STOPPED, .inverse = GN_ACTION_RESTART, \
	     .accepts = "for every repeat wipe ip expect process", .example = "n1 n2 for=3s", \
	     .summary = "kill the processes of nodes", .state = "killed") \
	VERB(LEAVE, "leave", \
	     ("stop these nodes gracefully, after a last exchange with their peers", GN_TYPE_REFERENCES), \
	     .targets = GN_ACTS_ON_PROCESSES, .kind = GN_FAULT_STOPPED, .inverse = GN_ACTION_RESTART, \
	     .is_stamped_before = true, .accepts = "for every repeat wipe ip expect", .example = "n1", \
	     .summary = "make nodes leave gracefully", .state = "left") \
	VERB(RESTART, "restart", \
	     ("start those of these nodes that are stopped, or else restart their programs", \
	      GN_TYPE_REFERENCES), \
	     .targets = GN_ACTS_ON_PROCESSES, .kind = GN_FAULT_STOPPED, .clears = true, \
	     .is_stamped_before = true, .accepts = "wipe ip expect", .example = "n1 wipe=true", \
	     .summary = "restart nodes; wipe deletes their files", .preset = "n1", .state = "up") \
	VERB(ROLL, "roll", \
	     ("restart or upgrade the programs of these nodes one after another, each when the last is " \
	      "ready", GN_TYPE_REFERENCES, .synonyms = "upgrade rollout rolling-restart", \
	      .support = &live_roll), \
	     .targets = GN_ACTS_ON_PROGRAMS, .kind = GN_FAULT_STOPPED, .is_stamped_before = true, \
	     .accepts = "image command environment settle wipe", .example = "n image=app:2 settle=2s", \
	     .summary = "restart or upgrade nodes one at a time", .preset = "n1 n2", .state = "left") \
	VERB(PAUSE, "pause", \
	     ("suspend the processes of these nodes", GN_TYPE_REFERENCES, .synonyms = "freeze hang slow"), \
	     .targets = GN_ACTS_ON_PROCESSES, .kind = GN_FAULT_PAUSE, .inverse = GN_ACTION_RESUME, \
	     .accepts = "for every repeat", .example = "n1 for=500ms", \
	     .summary = "suspend the processes of nodes", .preset = "n1 for=2s", .state = "paused") \
	VERB(RESUME, "resume", \
	     ("resume the processes of these paused nodes", GN_TYPE_REFERENCES), \
	     .targets = GN_ACTS_ON_PROCESSES, .kind = GN_FAULT_PAUSE, .clears = true, \
	     .is_idempotent = true, .is_stamped_before = true, .example = "n1", \
	     .summary = "resume paused nodes", .state = "up") \
	VERB(POWER_OFF, "power-off", \
	     ("cut the power of these nodes: they go silent, and lose their processes and connections", \
	      GN_TYPE_REFERENCES, .synonyms = "poweroff power-loss shutdown"), \
	     .targets = GN_ACTS_ON_HOSTS, .kind = GN_FAULT_STOPPED, .inverse = GN_ACTION_POWER_ON, \
	     .switches_power = true, .accepts = "for every repeat wipe ip expect lose", \
	     .example = "n1 for=3s", \
	     .summary = "cut the power of nodes: no FIN, no RST", .state = "powered off") \
	VERB(POWER_ON, "power-on", \
	     ("restore the power of these nodes, and start their processes", GN_TYPE_REFERENCES, \
	      .synonyms = "poweron boot"), \
	     .targets = GN_ACTS_ON_HOSTS, .kind = GN_FAULT_STOPPED, .switches_power = true, .clears = true, \
	     .is_idempotent = true, .is_stamped_before = true, .accepts = "wipe ip expect", .example = "n1", \
	     .summary = "restore the power of nodes", .state = "up") \
	VERB(RESET_CONNECTIONS, "reset-connections", \
	     ("reset the established TCP connections of these nodes", GN_TYPE_REFERENCES, \
	      .synonyms = "reset rst disconnect", .support = &no_connections), \
	     .targets = GN_ACTS_ON_HOSTS, .is_stamped_before = true, .accepts = "every repeat peer port", \
	     .example = "n1 peer=n2 port=80", .summary = "reset the TCP connections of nodes", \
	     .preset = "n1") \
	VERB(SIGNAL, "signal", \
	     ("send this signal, such as HUP, to the node's program", GN_TYPE_STRING, .max = 31, \
	      .support = &live_only), \
	     .targets = GN_ACTS_ON_PROGRAMS, .is_stamped_before = true, \
	     .accepts = "every repeat expect process", .needs = "node", .example = "HUP n1", \
	     .summary = "signal programs, or only process=NAME", .operand = "a signal") \
	VERB(FLUSH_ARP, "flush-arp", \
	     ("empty the ARP and IPv6 neighbor caches of these nodes", GN_TYPE_REFERENCES, \
	      .support = &no_kernel), \
	     .targets = GN_ACTS_ON_HOSTS, .is_idempotent = true, .is_stamped_before = true, \
	     .accepts = "every repeat", .example = "n1", .summary = "empty the neighbor caches of nodes") \
	VERB(DROP_NEXT, "drop-next", \
	     ("drop this many of the next datagrams that arrive at the node", GN_TYPE_UINT, .min = 1, \
	      .max = UINT32_MAX), \
	     .targets = GN_ACTS_ON_GOSSIP, .needs = "node", .example = "3 n1", \
	     .summary = "make nodes drop their next datagrams", .operand = "an amount") \
	VERB(CPU, "cpu", \
	     ("limit the node's process to this percentage of one CPU", GN_TYPE_PERCENT, .min = 10000, \
	      .max = 1000000, .support = &no_resources), \
	     .targets = GN_ACTS_ON_PROCESSES, .kind = GN_FAULT_CPU, .inverse = GN_ACTION_CPU, \
	     .accepts = "for every repeat", .needs = "node", .example = "10% n1", \
	     .summary = "limit the CPU time of nodes", .operand = "an amount") \
	VERB(MEMORY, "memory", \
	     ("limit the memory of the node's process; exceeding the limit kills the process", \
	      GN_TYPE_SIZE, .min = 64 * 1024, .max = UINT64_C(1) << 40, .support = &no_resources), \
	     .targets = GN_ACTS_ON_PROCESSES, .kind = GN_FAULT_MEMORY, .inverse = GN_ACTION_MEMORY, \
	     .accepts = "for every repeat expect", .needs = "node", .example = "64m n1", \
	     .summary = "limit the memory of nodes", .operand = "an amount") \
	VERB(CLOCK, "clock", \
	     ("step the wall clock of the node's program by this time, such as +5s or -2h; normal ends " \
	      "all clock faults", GN_TYPE_STRING, .max = 31, .synonyms = "skew", .support = &live_only), \
	     .targets = GN_ACTS_ON_PROGRAMS, .kind = GN_FAULT_CLOCK, .inverse = GN_ACTION_CLOCK, \
	     .accepts = "for every repeat expect drift", .needs = "node", \
	     .example = "+5s n1 drift=10% for=5s", .summary = "step the clock of nodes, or let it drift", \
	     .operand = "an amount") \
	VERB(DISK, "disk", \
	     ("full: the node's writes fail with ENOSPC; slow: apply sync_delay, read_delay and " \
	      "write_rate; read-errors, write-errors, sync-errors: those calls fail with EIO; normal " \
	      "ends all disk faults", GN_TYPE_CHOICE, .choices = disk_modes, .support = &live_only), \
	     .targets = GN_ACTS_ON_PROGRAMS, .kind = GN_FAULT_DISK, .inverse = GN_ACTION_DISK, \
	     .accepts = "for every repeat expect sync_delay write_rate read_delay probability path", \
	     .needs = "node", .example = "full n1 for=5s", \
	     .summary = "make disks full, slow, faulty or normal", .operand = "an amount") \
	VERB(FLIP_BIT, "flip-bit", \
	     ("flip one bit in one of the node's files that match this pattern", GN_TYPE_STRING, \
	      .max = 255, .synonyms = "bitflip bit-flip", .support = &live_only), \
	     .targets = GN_ACTS_ON_PROGRAMS, .is_stamped_before = true, \
	     .accepts = "every repeat expect offset", .needs = "node", .example = "data.db n1", \
	     .summary = "flip a bit in a file", .operand = "a file") \
	VERB(TRUNCATE, "truncate", \
	     ("remove the end of one of the node's files that match this pattern", GN_TYPE_STRING, \
	      .max = 255, .support = &live_only), \
	     .targets = GN_ACTS_ON_PROGRAMS, .is_stamped_before = true, \
	     .accepts = "every repeat expect bytes", .needs = "node", .example = "data.db n1 bytes=10", \
	     .summary = "remove the end of a file", .operand = "a file") \
	VERB(CHURN, "churn", \
	     ("repeatedly kill a random one of these nodes at random times", GN_TYPE_REFERENCES), \
	     .targets = GN_ACTS_ON_PROCESSES, .repeats_itself = true, .accepts = "down_for until seed", \
	     .needs = "every", .example = "n every=1s down_for=5s", \
	     .summary = "kill and restart nodes one at a time") \
	VERB(RUN, "run", \
	     ("run a command in the node: a shell command or an argument list", GN_TYPE_COMMAND, \
	      .synonyms = "command cmd exec", .support = &live_command), \
	     .targets = GN_ACTS_ON_NODES, .accepts = "expect timeout within background ready isolated", \
	     .needs = "node") \
	VERB(SLEEP, "sleep", \
	     ("wait this long before the next schedule entry", GN_TYPE_DURATION, .max = GN_RUN_MAX, \
	      .synonyms = "wait"), \
	     .targets = GN_ACTS_ON_NOTHING) \
	VERB(LOAD, "load", \
	     ("let the clients send at this percentage of their rates; 0% is a pause", GN_TYPE_PERCENT, \
	      .max = 100000000, .support = &live_only), \
	     .targets = GN_ACTS_ON_NODES, .kind = GN_FAULT_LOAD, .inverse = GN_ACTION_LOAD, \
	     .accepts = "for every repeat client value_size", .needs = "at") \
	VERB(OPERATION, "operation", \
	     ("perform this one of the topology's operations in the node", GN_TYPE_NAME, \
	      .support = &live_only), \
	     .targets = GN_ACTS_ON_NODES, .kind = GN_FAULT_OPERATION, .inverse = GN_ACTION_OPERATION, \
	     .is_stamped_before = true, .accepts = "for every repeat may_fail", .needs = "node") \
	VERB(PREEMPT, "preempt", \
	     ("in virtual time, give the node's threads random priorities, and rare pauses of up to " \
	      "this time", GN_TYPE_DURATION, .min = GN_MSEC, .max = 4 * GN_SEC, .support = &live_only), \
	     .targets = GN_ACTS_ON_PROGRAMS, .kind = GN_FAULT_PREEMPT, .inverse = GN_ACTION_PREEMPT, \
	     .accepts = "for every repeat", .needs = "node") \
	END(RESET, "reset", .targets = GN_ACTS_ON_LINKS, .kind = GN_FAULT_SET) \
	END(UNCUT, "uncut", .targets = GN_ACTS_ON_SETS, .kind = GN_FAULT_CUT, .is_stamped_before = true) \
	END(CLEAR, "clear", .targets = GN_ACTS_ON_NOTHING, .clears = true, .example = "", \
	    .summary = "end all manual faults")

/*
 * The kinds of fault that a hunt draws; a verb can have several. Append new kinds, because a seed selects
 * them by position. A kind has a low weight if its effect is nearly the same as that of another kind.
 *
 * KIND(constant, name, verb, the rest of its schedule entry, the next simpler kind or else itself, other
 * members of its struct gn_kind_row in hunt/kinds.h)
 */
#define GN_DRAWN_FAULTS(KIND) \
	KIND(KILL, "kill", KILL, "$T, for: $D", KILL, .scope = GN_ON_NODES, .weight = 12, \
	     .amounts = { "" }) \
	KIND(LEAVE, "leave", LEAVE, "$T, for: $D", KILL, .scope = GN_ON_NODES, .weight = 3, \
	     .flags = GN_FOR_GOSSIP, .amounts = { "" }) \
	KIND(POWER_OFF, "power-off", POWER_OFF, "$T, for: $D", KILL, .scope = GN_ON_NODES, \
	     .flags = GN_FOR_LIVE, .amounts = { "" }) \
	KIND(PAUSE, "pause", PAUSE, "$T, for: $D", PAUSE, .scope = GN_ON_NODES, .weight = 8, \
	     .amounts = { "" }) \
	KIND(PARTITION, "partition", PARTITION, "[$S], for: $D", PARTITION, .scope = GN_ON_PART, \
	     .weight = 14, .amounts = { "" }) \
	KIND(CUT, "cut", CUT, "[$T, $P], for: $D", PARTITION, .scope = GN_ON_SETS, .weight = 6, \
	     .amounts = { "" }) \
	KIND(ONE_WAY, "one-way", CUT, "[$A], one_way: true, for: $D", CUT, .scope = GN_ON_SETS, \
	     .weight = 8, .amounts = { "$T, $P", "$P, $T" }) \
	KIND(DOWN, "down", DOWN, "$L, for: $D", PARTITION, .scope = GN_ON_LINK, .weight = 2, \
	     .amounts = { "" }) \
	KIND(FLAP, "flap", FLAP, "$L, $F, repeat: $A", DOWN, .scope = GN_ON_LINK, .weight = 2, \
	     .amounts = { "2", "4", "8" }) \
	KIND(LOSS, "loss", SET, "$L, loss: $A, for: $D", DOWN, .scope = GN_ON_LINK, .weight = 2, \
	     .amounts = { "10%", "30%", "60%" }) \
	KIND(DELAY, "delay", SET, "$L, delay: $A$J, for: $D", DOWN, .scope = GN_ON_LINK, .weight = 3, \
	     .amounts = { "100ms", "500ms", "2s" }) \
	KIND(REORDER, "reorder", SET, "$L, delay: $A, jitter: $A, for: $D", DELAY, .scope = GN_ON_LINK, \
	     .weight = 2, .amounts = { "20ms", "200ms", "1s" }) \
	KIND(DUPLICATE, "duplicate", SET, "$L, duplicate: $A, for: $D", DUPLICATE, .scope = GN_ON_LINK, \
	     .weight = 2, .amounts = { "10%", "50%", "100%" }) \
	KIND(RATE, "rate", SET, "$L, rate: $A, for: $D", DELAY, .scope = GN_ON_LINK, .weight = 1, \
	     .amounts = { "1mbit", "128kbit", "16kbit" }) \
	KIND(DROP_NEXT, "drop-next", DROP_NEXT, "$A, node: $T", DROP_NEXT, .scope = GN_ON_NODES, \
	     .weight = 2, .flags = GN_IS_INSTANT | GN_FOR_GOSSIP, .amounts = { "1", "3", "10" }) \
	KIND(RESET_CONNECTIONS, "reset-connections", RESET_CONNECTIONS, "$T", RESET_CONNECTIONS, \
	     .scope = GN_ON_NODES, .weight = 3, .flags = GN_IS_INSTANT | GN_FOR_STREAMS, .amounts = { "" }) \
	KIND(CPU, "cpu", CPU, "$A, node: $T, for: $D", PAUSE, .scope = GN_ON_NODES, \
	     .flags = GN_FOR_LIVE | GN_USES_CGROUP, .amounts = { "20%", "5%", "1%" }) \
	KIND(CLOCK, "clock", CLOCK, "$A, node: $T, for: $D", CLOCK, .scope = GN_ON_NODES, \
	     .flags = GN_FOR_PROGRAMS, \
	     .amounts = { "+1s", "-1s", "+60s", "-60s", "+1h", "-1h" }) \
	KIND(SLOW_DISK, "slow-disk", DISK, "slow, sync_delay: $A, node: $T, for: $D", PAUSE, \
	     .scope = GN_ON_NODES, .flags = GN_FOR_PROGRAMS, \
	     .amounts = { "50ms", "500ms", "3s", "60s" }) \
	KIND(DRIFT, "drift", CLOCK, "0s, drift: $A, node: $T, for: $D", CLOCK, .scope = GN_ON_NODES, \
	     .flags = GN_FOR_PROGRAMS | GN_ON_REQUEST, \
	     .amounts = { "10%", "-10%", "100%", "-50%" }) \
	KIND(FULL_DISK, "full-disk", DISK, "full, node: $T, for: $D", FULL_DISK, .scope = GN_ON_NODES, \
	     .flags = GN_FOR_PROGRAMS | GN_ON_REQUEST, .amounts = { "" }) \
	KIND(WIPE, "wipe", KILL, "$T, wipe: true, for: $D", KILL, .scope = GN_ON_NODES, \
	     .flags = GN_FOR_PROGRAMS | GN_ON_REQUEST, .amounts = { "" }) \
	KIND(MEMORY, "memory", MEMORY, "$A, node: $T, for: $D", MEMORY, .scope = GN_ON_NODES, \
	     .flags = GN_FOR_LIVE | GN_USES_CGROUP | GN_ON_REQUEST, .amounts = { "256m", "64m", "16m" }) \
	KIND(LOSE_DATA, "lose-data", POWER_OFF, "$T, lose: $A, for: $D", POWER_OFF, .scope = GN_ON_NODES, \
	     .flags = GN_FOR_LIVE | GN_FOR_PROGRAMS, \
	     .amounts = { "writes", "sectors", "metadata" }) \
	KIND(SLOW_READS, "slow-reads", DISK, "slow, read_delay: $A, node: $T, for: $D", PAUSE, \
	     .scope = GN_ON_NODES, .flags = GN_FOR_PROGRAMS | GN_ON_REQUEST, \
	     .amounts = { "5ms", "50ms", "500ms" }) \
	KIND(DISK_ERRORS, "disk-errors", DISK, "$A, node: $T, for: $D", DISK_ERRORS, .scope = GN_ON_NODES, \
	     .flags = GN_FOR_PROGRAMS | GN_ON_REQUEST, \
	     .amounts = { "sync-errors, probability: 10%", "write-errors, probability: 10%", "sync-errors", \
			  "write-errors", "read-errors" }) \
	KIND(FLIP_BIT, "flip-bit", FLIP_BIT, "\"*\", node: $T", FLIP_BIT, .scope = GN_ON_NODES, \
	     .flags = GN_IS_INSTANT | GN_FOR_PROGRAMS | GN_ON_REQUEST, .amounts = { "" }) \
	KIND(TRUNCATE, "truncate", TRUNCATE, "\"*\", node: $T", TRUNCATE, .scope = GN_ON_NODES, \
	     .flags = GN_IS_INSTANT | GN_FOR_PROGRAMS | GN_ON_REQUEST, .amounts = { "" }) \
	KIND(LOAD, "load", LOAD, "$A, for: $D", LOAD, .scope = GN_ON_CLIENTS, .flags = GN_FOR_LIVE, \
	     .amounts = { "0%", "300%", "1000%", "3000%", "10000%" }) \
	KIND(LARGE_VALUES, "large-values", LOAD, "100%, value_size: $A, for: $D", LARGE_VALUES, \
	     .scope = GN_ON_CLIENTS, .flags = GN_FOR_LIVE, .amounts = { "1k", "8k", "32k" }) \
	KIND(OPERATION, "operation", OPERATION, "$O, node: $T$U", OPERATION, .scope = GN_ON_NODES, \
	     .flags = GN_FOR_LIVE, .amounts = { "" }) \
	KIND(PREEMPT, "preempt", PREEMPT, "$A, node: $T, for: $D", PREEMPT, .scope = GN_ON_NODES, \
	     .flags = GN_FOR_PROGRAMS, .amounts = { "5ms", "100ms", "2s" })

#define GN_NO_ROW(...)
#define GN_ACTION_CONSTANT(constant, ...) GN_ACTION_##constant,
#define GN_DRAWN_CONSTANT(constant, ...) GN_DRAWN_##constant,
enum gn_action_what { GN_VERBS(GN_ACTION_CONSTANT, GN_ACTION_CONSTANT) GN_N_VERBS };
enum gn_drawn_kind { GN_DRAWN_FAULTS(GN_DRAWN_CONSTANT) GN_DRAWN_KINDS };
/* clang-format on */

/* What a verb names. */
enum gn_verb_targets {
	GN_ACTS_ON_NOTHING,
	GN_ACTS_ON_LINKS,     /* the links or paths between two ends */
	GN_ACTS_ON_PARTS,     /* any number of sets of nodes */
	GN_ACTS_ON_SETS,      /* two sets of nodes */
	GN_ACTS_ON_NODES,     /* nodes of any kind */
	GN_ACTS_ON_HOSTS,     /* hosts and routers */
	GN_ACTS_ON_PROCESSES, /* nodes with a gossip process or a program */
	GN_ACTS_ON_GOSSIP,    /* nodes with a gossip process */
	GN_ACTS_ON_PROGRAMS,  /* nodes with a program */
};

/* The condition that a verb starts or ends. Faults of different kinds are independent of each other. */
enum gn_fault_kind {
	GN_FAULT_NONE,	    /* the action has no duration */
	GN_FAULT_SET,	    /* target: link direction, 2 * link + direction, or gn_pair_index() */
	GN_FAULT_DOWN,	    /* target: link */
	GN_FAULT_PARTITION, /* target: always 0 */
	GN_FAULT_CUT,	    /* no target; see gn_active_faults_reach() */
	GN_FAULT_PAIR,	    /* no target; see gn_active_faults_pair_rules() */
	GN_FAULT_STOPPED,   /* target: a node that was killed, has left or has no power */
	GN_FAULT_PAUSE,	    /* target: node */
	GN_FAULT_CPU,	    /* target: node */
	GN_FAULT_MEMORY,    /* target: node */
	GN_FAULT_CLOCK,	    /* target: node */
	GN_FAULT_DISK,	    /* target: node */
	GN_FAULT_LOAD,	    /* target: the node of a client */
	GN_FAULT_OPERATION, /* target: node */
	GN_FAULT_PREEMPT,   /* target: node */
	GN_FAULT_KINDS,
};

struct gn_verb {
	const char *name;
	bool has_key; /* a schedule entry can have this verb */
	enum gn_verb_targets targets;
	enum gn_fault_kind kind;
	enum gn_action_what inverse; /* the action that ends the fault, if the verb accepts `for` */
	bool clears;		     /* ends all faults of its kind at its targets, and starts none */
	bool switches_power;
	bool repeats_itself; /* its planner interprets `every`, and expands it into other verbs */
	bool is_idempotent;  /* it asks for a condition, and so has not failed if there was nothing to do */
	/* A live run takes its time before executing it, because it clears a fault or because other nodes
	 * notice it immediately. */
	bool is_stamped_before;
	/* The optional and the required keys of its entry besides `at`, separated by spaces. With `node`, the
	 * verb's own value is an operand instead of its targets. */
	const char *accepts, *needs;
	/* For `gossipnet fault`, which offers the verbs that have a summary. In the arguments, n1 and n2 are
	 * hosts, n is their group and n1-lan is a link. */
	const char *example, *summary;
	const char *operand; /* what the first argument is, such as "an amount" */
	const char *preset;  /* the arguments that the web application offers instead of the example */
	const char *state;   /* the state in which the report shows a node after the action, or NULL */
};

extern const struct gn_verb gn_verbs[GN_N_VERBS];

/* The names of the kinds in `hunt.kinds` and in the output, such as "one-way"; NULL-terminated. */
extern const char *const gn_drawn_kind_names[GN_DRAWN_KINDS + 1];

/* Return the verb called @name, or GN_N_VERBS. */
enum gn_action_what gn_verb_named(const char *name);

/* Return the name under which an action is stored in the table `action` of run.db. */
static inline const char *gn_action_name(enum gn_action_what what)
{
	return gn_verbs[what].name;
}

static inline bool gn_verb_needs_process(enum gn_action_what what)
{
	const enum gn_verb_targets t = gn_verbs[what].targets;

	return t == GN_ACTS_ON_PROCESSES || t == GN_ACTS_ON_GOSSIP || t == GN_ACTS_ON_PROGRAMS;
}

/* Return whether the targets are single nodes, as opposed to links, paths or the whole network. */
static inline bool gn_verb_is_on_nodes(enum gn_action_what what)
{
	const enum gn_verb_targets t = gn_verbs[what].targets;

	return t == GN_ACTS_ON_NODES || t == GN_ACTS_ON_HOSTS || gn_verb_needs_process(what);
}

static inline bool gn_verb_stops_processes(enum gn_action_what what)
{
	return gn_verbs[what].kind == GN_FAULT_STOPPED && !gn_verbs[what].clears;
}

static inline bool gn_verb_stops_gracefully(enum gn_action_what what)
{
	return what == GN_ACTION_LEAVE || what == GN_ACTION_ROLL;
}

static inline bool gn_verb_starts_processes(enum gn_action_what what)
{
	return gn_verbs[what].kind == GN_FAULT_STOPPED && gn_verbs[what].clears;
}
