/* SPDX-License-Identifier: MIT */
/*
 * The message types of the control channel. A channel connects the main process of a run to the guest
 * kernel, or to a client such as `gossipnet exec` or `gossipnet ls`.
 *
 * Payloads are strings and numbers in the encoding of live/channel/pack.h, unless they are described as
 * "bytes". A session is one running command of `gossipnet exec`; every EXEC message starts with the
 * session number.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Different versions of gossipnet may exchange these values, so only append to the list. In the payloads,
 * "strings" means a u32 count followed by that many strings. */
enum gn_message_type {
	GN_MESSAGE_OTHER, /* not a message; see gn_dispatcher_on() */

	/* From the guest, always its first message: string version, string kernel release. */
	GN_MESSAGE_HELLO,
	/* To the guest: the run to execute, as a struct gn_guest_job (live/roles/roles.h). */
	GN_MESSAGE_JOB,
	/* From the guest: the bytes of a struct gn_status. */
	GN_MESSAGE_STATUS,
	/* From the guest: u32 log level, string line. */
	GN_MESSAGE_LOG,
	/* To the guest: stop the run and keep the result. If the test command has exited, one byte says
	   whether it was interrupted. */
	GN_MESSAGE_INTERRUPT,
	/* From the guest, before it powers off: u32 exit status, u32 gn_outcome.failed_node. */
	GN_MESSAGE_DONE,

	/* From an exec client to the node. */

	/* Start a command: u32 session, string node, u32 terminal (0 or 1), u32 rows, u32 columns, string
	 * working directory, strings command, strings environment */
	GN_MESSAGE_EXEC_START,
	/* Standard input for the command: u32 session, bytes. */
	GN_MESSAGE_EXEC_INPUT,
	/* End of the command's standard input: u32 session. */
	GN_MESSAGE_EXEC_INPUT_END,
	/* Send a signal to the command: u32 session, u32 signal. */
	GN_MESSAGE_EXEC_SIGNAL,
	/* The client's terminal was resized: u32 session, u32 rows, u32 columns. */
	GN_MESSAGE_EXEC_RESIZE,
	/* The client has disconnected: u32 session. */
	GN_MESSAGE_EXEC_CLOSE,

	/* Flow control in both directions: u32 session, u32 bytes. The reader of a stream (the input, or
	 * both outputs together) has consumed that many bytes, and the writer may send as many more. */
	GN_MESSAGE_EXEC_CREDIT,

	/* From the node to an exec client. */

	/* The client must enter the node and run the command itself: u32 session, string node, and two
	 * file descriptors (namespace and hosts file). */
	GN_MESSAGE_EXEC_ENTER,
	/* Standard output of the command: u32 session, bytes. */
	GN_MESSAGE_EXEC_OUTPUT,
	/* Standard error of the command: u32 session, bytes. */
	GN_MESSAGE_EXEC_ERROR_OUTPUT,
	/* The command has exited: u32 session, u32 exit status (128 + n if signal n killed it). */
	GN_MESSAGE_EXEC_EXIT,
	/* A request has failed, which ends the session: u32 session, u32 errno, string error message. */
	GN_MESSAGE_EXEC_FAILED,

	/* From the guest: u32 bytes read. The channel handles this acknowledgment internally. */
	GN_MESSAGE_ACK,

	/* Request a description of the run; no payload. The reply holds the fields of struct gn_running
	 * (live/control/running.h). */
	GN_MESSAGE_INFO,

	/* From the guest at the end of a run: request the host's CPU load; no payload. The reply is a
	 * struct gn_cpu_stats (live/fidelity/cpu_load.h). */
	GN_MESSAGE_MACHINE,

	/* Ask the run to execute an action, such as a fault: u32 session, string action (see
	 * gn_live_faults_manual()). The reply is GN_MESSAGE_ACTED or GN_MESSAGE_EXEC_FAILED. */
	GN_MESSAGE_ACT,
	/* The requested action succeeded: u32 session, u64 time at which it took effect, in ns since the
	 * start of the run. */
	GN_MESSAGE_ACTED,

	/* To the run: u32 session, u32 first process. Requests the nodes' counters, starting at that
	 * process. The reply is COUNTED or EXEC_FAILED. */
	GN_MESSAGE_COUNT,
	/*
	 * The reply with the nodes' counters: u32 session, u32 next process to request (0 at the end),
	 * strings counter names; then for each node a u32 ID and one u64 per counter (UINT64_MAX if
	 * unknown).
	 */
	GN_MESSAGE_COUNTED,

	/* ---- Between the coordinator and the agents of a distributed run. Both have the same build, so a
	 * payload may hold structures. The directory or file that defines each payload is named. ---- */

	/* remote/agent: a piece of the job's files, and the placement with the addresses of the other agents.
	 */
	GN_MESSAGE_FILES,
	GN_MESSAGE_IMAGES,
	GN_MESSAGE_PLACEMENT,
	/* live/roles: the stages of a run. */
	GN_MESSAGE_TUNNELS,
	GN_MESSAGE_BARRIER,
	GN_MESSAGE_READY,
	GN_MESSAGE_START,
	GN_MESSAGE_STOP,
	GN_MESSAGE_FAILURE,
	/* live/distributed: what the nodes of an agent did. */
	GN_MESSAGE_RECORDS,
	GN_MESSAGE_ROWS,
	GN_MESSAGE_PROCESSES,
	GN_MESSAGE_DEATH,
	GN_MESSAGE_COUNTERS,
	GN_MESSAGE_LINK_COUNTERS,
	GN_MESSAGE_TUNNEL_COUNTERS,
	GN_MESSAGE_THROTTLED,
	GN_MESSAGE_MEASURES,
	GN_MESSAGE_NODE_FILE,
	/* live/faults and live/process: faults, commands, dependencies and added events. */
	GN_MESSAGE_ORDER,
	GN_MESSAGE_ORDER_DONE,
	GN_MESSAGE_PREPARE,
	GN_MESSAGE_COMMAND,
	GN_MESSAGE_COMMAND_REPORT,
	GN_MESSAGE_RELEASE,
	GN_MESSAGE_EVENT,
	GN_MESSAGE_TARGETS, /* live/features/clients/announcements.c */
	/* live/distributed/taps.c and live/checks. */
	GN_MESSAGE_TAP,
	GN_MESSAGE_TAP_RECORDS,
	GN_MESSAGE_CHECK,
	/* From an agent through the coordinator to the other agents: a struct gn_network_change. */
	GN_MESSAGE_NETWORK_CHANGE,
	/* From an agent: u32 0, string line that describes a published port. */
	GN_MESSAGE_PORT,

	GN_MESSAGE_END, /* not a message: one more than the last type */
};

/* Flow control window: the bytes that the writer of a stream may send before it needs more credit. */
enum { GN_EXEC_WINDOW = 128 * 1024 };

/* Maximum number of `gossipnet exec` commands that can run in the guest kernel or on an agent at once.
 * The channel's queues have room for GN_EXEC_WINDOW bytes per command. */
enum { GN_EXEC_SESSIONS = 64 };

/* The payload of GN_MESSAGE_ACTED. */
struct gn_acted {
	int64_t t;	     /* when the request took effect, in ns after the start of the run */
	char chosen[512];    /* the nodes that its selectors chose, such as "etcd3 (leader)", or "" */
	char no_effect[256]; /* the first target on which it had no effect, with the reason; or "" */
	bool is_futile;	     /* it had no effect on any target */
	uint32_t pending;    /* if its effect is not complete, the argument for GN_SETTLE_VERB; otherwise 0 */
};
