/* SPDX-License-Identifier: MIT */
/* The commands: one file and one row of GN_COMMANDS each. */
#ifndef GN_CMD_H
#define GN_CMD_H

#include <stdbool.h>

#include "amqp/broker.h"
#include "import/import.h"
#include "study/costs.h"
#include "util/err.h"

/* The options that were given; a command sees only those that its row of the table allows. */
struct gn_options {
	const char *output; /* -o */
	const char **sets;  /* --set, in order; there is room for all */
	size_t n_sets;
	bool has_seed;
	uint64_t seed;
	const char *kernel;				       /* --kernel; NULL: auto */
	bool trust;					       /* --trust */
	bool no_report;					       /* --no-report */
	bool schema;					       /* --schema */
	const char *count, *duration, *interval, *rate, *size; /* of probe; NULL: not given */
	bool flood, json, netviz;			       /* --flood, --json, --netviz */
	bool miminet;					       /* --miminet */
	const char *at, *of;				       /* of members; NULL: not given */
	bool members;					       /* --members */
	struct gn_cost_limits worse_than;		       /* --worse-than */
	struct gn_import_options import;		       /* --delay, --unit, --one-way, --encoding */
	const char *config;				       /* --config */
	gn_dur timeout;					       /* --timeout; 0: not given */
	bool view;					       /* --view */
	const char *listen;				       /* --listen; NULL: this machine alone */
	bool no_open;					       /* --no-open */
	struct gn_broker_options broker;		       /* --queue, --password-file, --ca-file */
	const char **with;		/* --with, NULL behind the last; there is room for all */
	const char *cores;		/* --cores; NULL: all */
	bool live, no_live, fresh;	/* --live, --no-live, --fresh */
	const char *machine, *machines; /* --machine, --machines */
	int verbosity;			/* -1 with -q, 0, 1 with -v */
};

/*
 * A command gets its arguments without the options, argv[0] being its name.
 * Return: the exit status (0 done, 1 failed, 3 done but not to be trusted, or what was compared differs), or
 * -Exxx with a sentence: -EINVAL ends with status 2 (bad usage or input), any other with 1; an empty
 * sentence: it has been said.
 */
typedef int gn_command(const struct gn_options *o, int argc, char **argv, struct gn_err *err);

struct gn_command_row {
	const char *name, *args, *help; /* no help: hidden */
	const char *options;		/* names of the options it takes besides -q, -v and -h */
	int min_args, max_args;
	gn_command *run;
};

/* Each command: its function cmd_..., which several may share, then its row. */
/* clang-format off */
#define GN_COMMANDS(ROW) \
	ROW(run, "run", "TOPO", "build the network, run the cluster, leave a result", \
	    "output seed set kernel trust no-report view listen no-open", 1, 1) \
	ROW(sim, "sim", "TOPO", "simulate the same cluster in virtual time, leave a result", \
	    "output seed set no-report fresh", 1, 1) \
	ROW(study, "study", "STUDY", "make the runs of a study, or those that are missing, and report", \
	    "output machine machines queue password-file ca-file with", 1, 1) \
	ROW(validate, "validate", "TOPO", "check a topology file and name every mistake", \
	    "seed set schema", 0, 1) \
	ROW(plan, "plan", "TOPO", "print everything that would be built", "seed set", 1, 1) \
	ROW(grade, "grade", "TOPO TASKS", "try a student's network, and give it the points of an exercise", \
	    "output set kernel no-report json", 2, 2) \
	ROW(plot, "plot", "RUN", "draw the nodes that know against time", "output members", 1, 1) \
	ROW(report, "report", "RUN|STUDY", "make the page of a run, or of a study", "output", 1, 1) \
	ROW(export, "export", "RUN|STUDY", "write the tables of a result as CSV files, or for other programs", \
	    "output json netviz miminet", 1, 1) \
	ROW(view, "view", "[RUN]", "show a run in the browser, also while it goes on, or the list of all", \
	    "listen no-open", 0, 1) \
	ROW(top, "top", "RUN", "show the nodes of a running network in the terminal", "", 1, 1) \
	ROW(members, "members", "RUN", "say who was there, and who was taken for alive or dead by whom", "at of", 1, 1) \
	ROW(compare, "compare", "RUN_A RUN_B", "say whether two results are of one kind, and draw both", \
	    "output worse-than", 2, 2) \
	ROW(fidelity, "fidelity", "RUN", "say how far a run was from what was asked, and whether to trust it", \
	    "", 1, 1) \
	ROW(exec, "exec", "RUN NODES -- CMD...", "run a command inside nodes of a running network", \
	    "", 3, 1 << 20) \
	ROW(probe, "probe", "RUN A B", "measure the path from node A to node B of a running network", \
	    "count duration interval rate flood size json", 3, 3) \
	ROW(capture, "capture", "RUN NODE|LINK [FILTER...]", "write packets of a running network down for Wireshark", \
	    "output count", 2, 1 << 10) \
	ROW(act, "set", "RUN LINK KEY=VALUE...", "give a link of a running network other values", "", 3, 64) \
	ROW(act, "fault", "RUN VERB ARGS...", "do something bad to a running network, or undo it", \
	    "", 2, 1 << 20) \
	ROW(act, "publish", "RUN NODE TEXT", "have a node of a running network publish an event", "", 3, 3) \
	ROW(app, "app", "NAME [ARGS] [KEY=VALUE...]", "be a small server, client or other load in a node", "", 1, 64) \
	ROW(proxy, "proxy", "-c FILE [MACHINE...]", "let programs use other machines through a broker", \
	    "config queue password-file ca-file", 0, 1 << 10) \
	ROW(rpc, "rpc", "MACHINE METHOD [ARGS...]", "have a proxy do something on a machine", \
	    "output config timeout queue password-file ca-file", 2, 1 << 10) \
	ROW(ls, "ls", "", "list the running networks", "", 0, 0) \
	ROW(import, "import", "FILE", "make a topology of a table of round-trip times or another program's graph", \
	    "output delay unit one-way encoding", 1, 1) \
	ROW(worker, "worker", "[BROKERS]", "take runs from a queue, and make them on this machine", \
	    "cores no-live trust queue password-file ca-file", 0, 1) \
	ROW(submit, "submit", "TOPO", "put a run into a queue, and print its id", \
	    "seed set live fresh with queue password-file ca-file", 1, 1) \
	ROW(status, "status", "ID...", "say how submitted runs are doing", "queue password-file ca-file", 1, 1 << 20) \
	ROW(wait, "wait", "ID...", "wait until submitted runs have ended", "queue password-file ca-file", 1, 1 << 20) \
	ROW(fetch, "fetch", "ID", "bring the result of a submitted run here", \
	    "output no-report queue password-file ca-file", 1, 1) \
	ROW(revoke, "revoke", "ID...", "take submitted runs back, also while they run", \
	    "queue password-file ca-file", 1, 1 << 20) \
	ROW(queue, "queue", "[BROKERS]", "say how many jobs wait in a queue, and for how long", \
	    "queue password-file ca-file", 0, 1) \
	ROW(cache, "cache", "[clear]", "list the simulations that are kept, or remove them", "", 0, 1) \
	ROW(doctor, "doctor", "", "say what this machine offers, what is missing, and what follows", "", 0, 0) \
	ROW(help, "help", "[COMMAND]", "print this, or what a command does", "", 0, 1) \
	/* The guest kernel's init, which adds words; a batch computer's side of a study; the shells' completions; udhcpc's hook, one end of a probe, and who writes a capture, in a node. */ \
	ROW(guest, "guest", "", NULL, "", 0, 16) \
	ROW(batch, "batch", "WORD", NULL, "trust", 1, 1) \
	ROW(complete, "complete", "WORD...", NULL, "", 0, 1 << 20) \
	ROW(dhcp_hook, "dhcp-hook", "SCRIPT EVENT", NULL, "", 2, 2) \
	ROW(capture_node, "capture-node", "WORD...", NULL, "", 3, 3) \
	ROW(probe_node, "probe-node", "WORD...", NULL, "", 2, 8)
/* clang-format on */

#define GN_PROTOTYPE(function, ...) gn_command cmd_##function;
GN_COMMANDS(GN_PROTOTYPE)
#undef GN_PROTOTYPE

/* The rows, one of zeros behind the last; those without help come last. */
extern const struct gn_command_row gn_commands[];
const struct gn_command_row *gn_command_find(const char *name); /* NULL: there is none */
/* Return: -EINVAL, @path is something else than what was @wanted, "a topology" or "a study"; 0: it is not. */
int gn_fail_other_file(const char *path, const char *wanted, struct gn_err *err);
/* Say of a word that is no command what was probably meant. Return: -EINVAL. */
int gn_command_unknown(const char *word, struct gn_err *err);

/* To standard output: the commands; a command and its options; the examples that it takes, if any. */
void gn_help_all(void);
void gn_help_command(const struct gn_command_row *c);
void gn_help_examples(const struct gn_command_row *c);

/* Parse the options of a command. Return: 0, *ret_first is the index of the first argument; 1: help is
 * wanted; -EINVAL with a sentence. */
int gn_options_parse(const struct gn_command_row *c, int argc, char **argv, struct gn_options *o,
		     int *ret_first, struct gn_err *err);

/* Print the options that a command takes, a line each. */
void gn_options_print(const struct gn_command_row *c);
void gn_options_print_names(const struct gn_command_row *c);

struct gn_proxy_config;

/* Load --config, if it is given, under the options for a broker. Return: as gn_options_load(). */
int gn_options_load_proxy(const struct gn_options *o, struct gn_proxy_config *c, struct gn_err *err);

struct gn_topology;

/* Load the topology @file with the command's --set and --seed; released with gn_topology_free(). Return: 0;
 * -ENOMEM; -EINVAL with an empty sentence: its mistakes have been printed, one line each. */
int gn_options_load(const struct gn_options *o, const char *file, struct gn_topology **ret,
		    struct gn_err *err);

#endif
