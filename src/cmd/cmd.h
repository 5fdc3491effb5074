/* SPDX-License-Identifier: MIT */
/* The command-line interface: the table of subcommands, their options and their help. Each subcommand has
 * one row in GN_COMMANDS and one function. */
#pragma once

#include "import/import.h"
#include "remote/amqp/broker.h"
#include "study/compare/costs.h"
#include "util/err.h"

/* Parsed command-line options. A command accepts only the options that its row in GN_COMMANDS lists. */
struct gn_options {
	const char *output; /* -o */
	const char **sets;  /* --set values, in command-line order */
	size_t n_sets;
	bool has_seed;
	uint64_t seed;
	const char *kernel;				       /* --kernel, --virtual-time; NULL: auto */
	const char *shaper;				       /* --shaper; NULL: auto */
	const char *keep_data;				       /* --keep-data; NULL if absent */
	bool virtual_time;				       /* --virtual-time */
	bool trust;					       /* --trust */
	bool no_report;					       /* --no-report */
	bool schema;					       /* --schema */
	const char *count, *duration, *interval, *rate, *size; /* probe options; NULL if absent */
	bool flood, json, netviz;			       /* --flood, --json, --netviz */
	bool miminet;					       /* --miminet */
	const char *history, *initial;			       /* --history, --initial; NULL if absent */
	const char *isolation;				       /* --isolation; NULL if absent */
	const char *at, *of;				       /* --at, --of; NULL if absent */
	const char *from, *until, *baseline;		       /* --from, --until, --baseline */
	bool all;					       /* --all */
	const char *without;				       /* --without */
	bool bisect, outside;				       /* --bisect, --outside */
	bool cdf, coverage;				       /* --cdf, --coverage */
	bool members, timeline;				       /* --members, --timeline */
	struct gn_cost_limits worse_than;		       /* --worse-than */
	struct gn_import_options import;		       /* --delay, --unit, --one-way, --encoding */
	const char *config;				       /* --config */
	gn_dur timeout;					       /* --timeout; 0 if absent */
	bool view;					       /* --view */
	const char *listen;				       /* --listen; NULL for loopback only */
	bool no_open;					       /* --no-open */
	struct gn_broker_options broker;		       /* --queue, --password-file, --ca-file */
	const char **with;				       /* --with paths, NULL-terminated */
	const char **files, **profiles, **env_files; /* --file, --profile, --env-file; NULL-terminated */
	bool model;				     /* --model */
	const char *regions;			     /* --regions */
	const char *cores;			     /* --cores; NULL for all CPUs */
	bool isolated;				     /* --isolated */
	bool live, no_live, fresh;		     /* --live, --no-live, --fresh */
	const char *inherit;			     /* --inherit */
	bool strict;				     /* --strict */
	const char *machine, *machines;		     /* --machine, --machines */
	const char *on, *secret_file, *agent_image;  /* --on, --secret-file, --agent-image */
	const char *save;			     /* --save */
	const char *port;			     /* --port */
	const char *runs, *findings, *maximize;	     /* --runs, --findings, --maximize; NULL if absent */
	gn_dur budget;				     /* --for; 0 if absent */
	char **command;				     /* the words after --, or NULL */
	const char *in, *junit;			     /* --in, --junit; NULL if absent */
	bool free_ports, end, capture;		     /* --free-ports, --end, --capture */
	int verbosity;				     /* -1 with -q, 1 with -v, otherwise 0 */
};

/*
 * Entry point of a subcommand. @argv holds the command's name and its arguments, without the options.
 *
 * Return: the exit status (0 success, 1 failure, 3 invalid fidelity verdict or the compared results
 * differ), or a negative errno with a message in @err. -EINVAL becomes exit status 2 (invalid usage or
 * input) and any other errno becomes 1. An empty message means that the error has already been printed.
 */
typedef int gn_command(const struct gn_options *o, int argc, char **argv, struct gn_err *err);

/* The heading under which `gossipnet --help` lists a command. */
enum gn_command_group {
	GN_COMMANDS_MAIN,
	GN_COMMANDS_RUN,
	GN_COMMANDS_TOPOLOGY,
	GN_COMMANDS_RESULT,
	GN_COMMANDS_LIVE,
	GN_COMMANDS_REMOTE,
	GN_COMMANDS_HELP,
	GN_COMMANDS_HIDDEN
};

struct gn_command_row {
	enum gn_command_group group;
	const char *name, *args, *help; /* help is NULL for a hidden command */
	/* space-separated names of the options that the subcommand accepts, besides -q, -v and -h */
	const char *options;
	int min_args, max_args;
	gn_command *run;
};

#define GN_COMPOSE_OPTIONS "regions file profile env-file trust"

/* The table of subcommands. Each row has the suffix of a cmd_*() function, which several commands may
 * share, followed by the fields of struct gn_command_row. The rows of a group must be adjacent. */
/* clang-format off */
#define GN_COMMANDS(ROW) \
	ROW(run, MAIN, "run", "TOPO [-- CMD...]", "build the network, run it in real time, and store the result", \
	    "output seed set " GN_COMPOSE_OPTIONS " kernel shaper keep-data no-report view listen no-open " \
	    "virtual-time in free-ports junit on machines with secret-file agent-image", 1, 1) \
	ROW(view, MAIN, "view", "[RUN]", "show a running or finished run, or all runs, in the browser", \
	    "listen no-open", 0, 1) \
	ROW(exec, MAIN, "exec", "RUN NODES -- CMD...", "run a command inside nodes of a running network", \
	    "isolated", 3, 1 << 20) \
	ROW(act, MAIN, "fault", "RUN VERB ARGS...", "inject or clear a fault in a running network", \
	    "", 2, 1 << 20) \
	ROW(hunt, MAIN, "hunt", "TOPO", "search for faults that break a topology, and shrink them to a file", \
	    "output seed set " GN_COMPOSE_OPTIONS " for runs findings maximize live cores fresh kernel shaper " \
	    "virtual-time strict inherit machine machines queue password-file ca-file with", 1, 1) \
	ROW(sim, MAIN, "sim", "TOPO", "simulate the topology and store the result", \
	    "output seed set regions no-report fresh", 1, 1) \
	ROW(study, RUN, "study", "STUDY", "run or resume a parameter study and write its report", \
	    "output runs shaper virtual-time machine machines queue password-file ca-file with", 1, 1) \
	ROW(replay, RUN, "replay", "RUN [-- CMD...]", "repeat a run in virtual time exactly, debug it, or vary its end", \
	    "output at in outside from seed without bisect runs capture trust no-report", 1, 1) \
	ROW(retest, RUN, "retest", "FINDING", "run a finding or a failed result as a regression test", \
	    "output set runs cores save shaper trust", 1, 1) \
	ROW(pack, RUN, "pack", "RUN", "put a run in virtual time and its files into an archive that replays elsewhere", \
	    "output with", 1, 1) \
	ROW(grade, RUN, "grade", "TOPO TASKS", "run a student's network and score it against an exercise", \
	    "output set kernel shaper no-report json", 2, 2) \
	ROW(cache, RUN, "cache", "[clear | add IMAGE]", "list or remove cached simulation results and images", \
	    "", 0, 2) \
	ROW(validate, TOPOLOGY, "validate", "TOPO", "check a topology file and report all errors", \
	    "seed set " GN_COMPOSE_OPTIONS " schema", 0, 1) \
	ROW(plan, TOPOLOGY, "plan", "TOPO", "print the network and schedule that a topology describes", \
	    "seed set " GN_COMPOSE_OPTIONS " kernel shaper virtual-time on machines secret-file", 1, 1) \
	ROW(import, TOPOLOGY, "import", "FILE", "convert a latency table or another tool's file to a topology", \
	    "output delay unit one-way encoding model set " GN_COMPOSE_OPTIONS, 1, 1) \
	ROW(regions, TOPOLOGY, "regions", "", "list the cities and cloud regions that gossipnet knows", "", 0, 0) \
	ROW(plot, RESULT, "plot", "RUN", "plot the spread of events, or the timeline of a service", "output cdf coverage members timeline", 1, 1) \
	ROW(report, RESULT, "report", "RUN|STUDY", "write the HTML report of a run or a study", "output", 1, 1) \
	ROW(explain, RESULT, "explain", "RUN", "show what happened around a failed check, in the order of time", \
	    "from until all baseline", 1, 1) \
	ROW(members, RESULT, "members", "RUN", "show which members each node considered alive or dead", \
	    "at of", 1, 1) \
	ROW(compare, RESULT, "compare", "RUN_A RUN_B", "test whether two results differ significantly, and plot both", \
	    "output worse-than", 2, 2) \
	ROW(fidelity, RESULT, "fidelity", "RUN", "show how accurately a run emulated its topology", "", 1, 1) \
	ROW(export, RESULT, "export", "RUN|STUDY", "export a result as CSV files or in another tool's format", \
	    "output json netviz miminet history", 1, 1) \
	ROW(judge, RESULT, "judge", "HISTORY", "check the consistency of a history that Jepsen or another tool recorded", \
	    "initial isolation", 1, 1) \
	ROW(reclaim, RESULT, "reclaim", "DIRECTORY", "take over the files that the containers of killed runs have left", \
	    "", 1, 1) \
	ROW(ls, LIVE, "ls", "", "list the running networks", "", 0, 0) \
	ROW(top, LIVE, "top", "RUN", "monitor the nodes of a running network in the terminal", "", 1, 1) \
	ROW(probe, LIVE, "probe", "RUN A B", "measure the path from node A to node B of a running network", \
	    "count duration interval rate flood size json", 3, 3) \
	ROW(capture, LIVE, "capture", "RUN NODE|LINK [FILTER...]", \
	    "capture packets of a running network for Wireshark", "output count", 2, 1 << 10) \
	ROW(act, LIVE, "set", "RUN LINK KEY=VALUE...", "change the parameters of a link in a running network", \
	    "", 3, 64) \
	ROW(act, LIVE, "publish", "RUN NODE TEXT", "publish an event from a node of a running network", "", 3, 3) \
	ROW(await, LIVE, "await", "RUN CONDITION [NODES]", "wait until nodes are ready, have a leader or are in a state", \
	    "count timeout", 2, 3) \
	ROW(inspect, LIVE, "inspect", "RUN", "print the states and the metrics so far as JSON", "", 1, 1) \
	ROW(mark, LIVE, "mark", "RUN NAME", "begin or end a named period on the timeline", "end", 2, 2) \
	ROW(app, LIVE, "app", "NAME [ARGS] [KEY=VALUE...]", \
	    "run a built-in server, client or load generator in a node", "", 1, 64) \
	ROW(submit, REMOTE, "submit", "TOPO", "submit a run to a job queue and print its ID", \
	    "seed set regions live shaper fresh with queue password-file ca-file", 1, 1) \
	ROW(status, REMOTE, "status", "ID...", "show the state of submitted runs", \
	    "queue password-file ca-file", 1, 1 << 20) \
	ROW(wait, REMOTE, "wait", "ID...", "wait until submitted runs have finished", \
	    "queue password-file ca-file", 1, 1 << 20) \
	ROW(fetch, REMOTE, "fetch", "ID", "download the result of a submitted run", \
	    "output no-report queue password-file ca-file", 1, 1) \
	ROW(revoke, REMOTE, "revoke", "ID...", "cancel submitted runs, whether queued or running", \
	    "queue password-file ca-file", 1, 1 << 20) \
	ROW(queue, REMOTE, "queue", "[BROKERS]", "show the length of a job queue and the expected waiting time", \
	    "queue password-file ca-file", 0, 1) \
	ROW(worker, REMOTE, "worker", "[BROKERS]", "take jobs from a queue and run them on this machine", \
	    "cores no-live kernel shaper trust queue password-file ca-file", 0, 1) \
	ROW(stack, REMOTE, "stack", "TOPO", "print a Docker Swarm stack with the agents for a topology", \
	    "set " GN_COMPOSE_OPTIONS " agent-image", 1, 1) \
	ROW(agent, REMOTE, "agent", "", "run this machine's part of a network that spans several machines", \
	    "port secret-file trust", 0, 0) \
	ROW(proxy, REMOTE, "proxy", "-c FILE [MACHINE...]", \
	    "give programs access to other machines through an AMQP broker", \
	    "config queue password-file ca-file", 0, 1 << 10) \
	ROW(rpc, REMOTE, "rpc", "MACHINE METHOD [ARGS...]", "call a method on a machine through a proxy", \
	    "output config timeout queue password-file ca-file", 2, 1 << 10) \
	ROW(doctor, HELP, "doctor", "", "check which kernel features and tools this machine provides", "", 0, 0) \
	ROW(help, HELP, "help", "[COMMAND]", "list the commands, or show the options of one command", "", 0, 1) \
	/* Internal commands, which gossipnet itself starts in the guest, in nodes or on other machines. */ \
	ROW(guest, HIDDEN, "guest", "", NULL, "", 0, 16) \
	ROW(batch, HIDDEN, "batch", "WORD", NULL, "trust", 1, 1) \
	ROW(complete, HIDDEN, "complete", "WORD...", NULL, "", 0, 1 << 20) \
	ROW(dhcp_hook, HIDDEN, "dhcp-hook", "SCRIPT EVENT", NULL, "", 2, 2) \
	ROW(capture_node, HIDDEN, "capture-node", "WORD...", NULL, "", 3, 3) \
	ROW(probe_node, HIDDEN, "probe-node", "WORD...", NULL, "", 2, 8)
/* clang-format on */

#define GN_PROTOTYPE(function, ...) gn_command cmd_##function;
GN_COMMANDS(GN_PROTOTYPE)
#undef GN_PROTOTYPE

/* The rows of GN_COMMANDS, terminated by a zeroed row. Hidden commands come last. */
extern const struct gn_command_row gn_commands[];

/*
 * Detect that the user passed the wrong kind of file, such as a result or another tool's file in
 * place of a topology. @expected is GN_FILE_TOPOLOGY or GN_FILE_STUDY. Return: -EINVAL with an
 * explanation in @err if @path is of another kind, otherwise 0.
 */
int gn_fail_other_file(const char *path, enum gn_file_kind expected, struct gn_err *err);

/* Parse the options of command @c. Return: 0, with the index of the first argument in @ret_first;
 * 1 if --help was given; -EINVAL with a message in @err. */
int gn_options_parse(const struct gn_command_row *c, int argc, char **argv, struct gn_options *o,
		     int *ret_first, struct gn_err *err);

/* Parse @text, the value of the @option, as an integer from @min to @max. If @text is NULL, *@ret
 * keeps its value. Return: 0 or -EINVAL. */
int gn_option_count(const char *option, const char *text, uint64_t min, uint64_t max, uint64_t *ret,
		    struct gn_err *err);

struct gn_diag_lines;

/* Print the errors that were found in a file to standard error. */
void gn_print_errors(const struct gn_diag_lines *errors);

/* Print the options of the subcommand @c with their help text, one per line. */
void gn_options_print(const struct gn_command_row *c);

/* Print only the names of the options of the subcommand @c, one per line. */
void gn_options_print_names(const struct gn_command_row *c);

/* If @word is an option of the subcommand @c that has a fixed set of values, print them, one per
 * line. Return: whether it is. */
bool gn_options_print_values(const struct gn_command_row *c, const char *word);

struct gn_topology;

enum gn_purpose {
	GN_LOAD_TO_CHECK,    /* for either kind of run */
	GN_LOAD_TO_SIMULATE, /* Compose projects are refused */
	GN_LOAD_TO_RUN,	     /* see gn_load_options.live */
	GN_LOAD_TO_REPLAY,   /* see gn_load_options.is_replay */
	GN_LOAD_TO_SUBMIT,   /* for a live run that nobody can interrupt */
	GN_LOAD_TO_HUNT,     /* for simulated or live runs that must end by themselves */
};

/* Load the topology or Compose file @file, and apply the options that change it. Free the
 * result with gn_topology_free(). Return: 0; -ENOMEM; -EINVAL, with an empty message if the
 * errors in the file have been printed. */
int gn_options_load(const struct gn_options *o, const char *file, enum gn_purpose purpose,
		    struct gn_topology **ret, struct gn_err *err);

struct gn_original;

/* Open the result @name, load its topology, and prepare its repetition; see replay/original.h. */
int gn_options_open_original(const struct gn_options *o, const char *name, struct gn_original *ret,
			     struct gn_err *err);

/* Refuse virtual time under sudo, and warn root. Return: 0 or -EINVAL. */
int gn_check_virtual_time_user(struct gn_err *err);

/* Refuse the options that need --on, or conflict with it. Return: 0 or -EINVAL. */
int gn_options_check_on(const struct gn_options *o, struct gn_err *err);

/* Return the options of the engine that runs @t, which was loaded from @file; see
 * remote/agent/engine.h. */
struct gn_engine_options gn_options_engine(const struct gn_options *o, const char *file,
					   const struct gn_topology *t);

/* Put the image @text into the cache. If it is a file, @ret_absolute receives @text with an
 * absolute path, which the caller frees; @ret_absolute may be NULL. */
int gn_cache_add_image(const char *text, bool prints_id, char **ret_absolute, struct gn_err *err);

/* Return the table row of the subcommand @name, or NULL if there is no such subcommand. */
const struct gn_command_row *gn_command_find(const char *name);

/* Print the list of all subcommands to standard output. */
void gn_print_help(void);

/* Print the usage of the subcommand @c to standard output. */
void gn_print_command_help(const struct gn_command_row *c);

/* Print the bundled example files that the subcommand @c accepts, if any, to standard output. */
void gn_print_examples(const struct gn_command_row *c);

/* Report @word as an unknown command, and suggest the command that was probably meant. Return:
 * -EINVAL. */
int gn_fail_unknown_command(const char *word, struct gn_err *err);

struct gn_proxy_config;
/*
 * Load the proxy configuration file given with --config, if any, into @c. Message broker options
 * on the command line override the file. Return: 0, -ENOMEM or -EINVAL; @err is empty if the
 * errors in the file have already been printed.
 */
int gn_options_load_proxy(const struct gn_options *o, struct gn_proxy_config *c, struct gn_err *err);
