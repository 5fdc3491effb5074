/* SPDX-License-Identifier: MIT */
/* Running the user's programs in nodes. Each node with a program gets a supervisor process that starts,
 * monitors and stops the program. */
#pragma once

#include "live/node/process.h"
#include "live/node/shared.h"

extern const struct gn_process_type gn_program_process;

/* The exit status of a supervisor whose program crashed as the topology expects or tolerates. */
enum { GN_EXIT_CRASH_ACCEPTED = 3 };

/* The queued signal whose value is a signal for the supervisor to pass on to its program. */
#define GN_SIGNAL_FORWARD SIGRTMIN

/* The signal that tells a waiting supervisor to start its program. */
#define GN_SIGNAL_RELEASE (SIGRTMIN + 1)

/* The queued signal that asks for a new poll. Its value is 1 for the health check, and 0 for the states. */
#define GN_SIGNAL_CONFIRM (SIGRTMIN + 2)

/* The bits of gn_counters.progress. A program has missed a condition if waiting for it is futile. */
#define GN_REACHED(condition) (1u << (condition))
#define GN_MISSED(condition)  (GN_REACHED(condition) << GN_CONDITIONS)
#define GN_MISSED_ALL	      (GN_MISSED(GN_STARTED) | GN_MISSED(GN_HEALTHY) | GN_MISSED(GN_COMPLETED))
#define GN_PROGRAM_ENDED      (1u << 2 * GN_CONDITIONS) /* it has exited by itself, and is not restarted */
#define GN_PROGRAM_READY      (GN_PROGRAM_ENDED << 8)	/* its startup is over */
#define GN_PROGRAM_UNREADY    (GN_PROGRAM_READY << 1)	/* it has had a setback, before or after that */
#define GN_PROGRAM_CRASHED    (GN_PROGRAM_READY << 2)	/* it has crashed unexpectedly after its startup */
#define GN_PROGRAM_FAILING    (GN_PROGRAM_READY << 3)	/* the latest probe of its health check has failed */

/* Return how long @program may take from its start until it is ready, and until it exits if it @completes. */
gn_dur gn_program_start_limit(const struct gn_program *program, bool completes);

/* State that all program supervisors inherit from the main process. */
struct gn_program_common {
	struct gn_process_setting setting;
	int hosts;	 /* from gn_hosts_open() */
	int begun[2];	 /* pipe whose write end is closed when the run starts */
	int doorbell;	 /* in an agent, the eventfd for gn_event_table_ask(); otherwise -1 */
	int progress[2]; /* pipe through which supervisors wake the main process */
	int parent;	 /* pidfd of the main process */
	/* The inotify instances of the first runners. Closing the last descriptor of one takes many
	 * milliseconds, which would delay the death of a killed node. */
	int watchers[64];
	uint32_t n_watchers;
};

/* Run the supervisor. Call this as root, right after the fork. Return: EXIT_SUCCESS, GN_EXIT_CRASH_ACCEPTED,
 * or EXIT_FAILURE with the reason in gn_counters.failure. */
int gn_supervisor_main(void *common, const struct gn_node_job *job);

/* Return what the topology makes of an abnormal exit of @program. That exit uses up an expectation. */
enum gn_crash_kind gn_program_classify_crash(const struct gn_program *program, struct gn_slice *slice);

/* Return whether a run of @t gives nodes directories of their own, below `nodes` in the result directory. */
bool gn_needs_node_dirs(const struct gn_topology *t);

/* Check that the disk with the nodes' directories is not full. Return: 0, or -ENOSPC with a message. */
int gn_node_dirs_check_space(const char *result_dir, const struct gn_environment *environment,
			     struct gn_err *err);

/* Remove the mount points and sockets that were only needed during the run. */
void gn_node_dirs_clean_up(const struct gn_program_common *c);
