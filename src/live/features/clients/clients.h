/* SPDX-License-Identifier: MIT */
/* The main process's side of `clients:`: the steps that start, direct and end the client processes. The
 * directory process/ has the code of those processes. */
#pragma once

#include "live/features/clients/process/client.h"
#include "live/phases/emulation.h"

/* A client in one node. */
struct gn_client_instance {
	const struct gn_client_plan *plan;
	uint32_t id, node;
	char label[2 * GN_NODE_NAME_MAX + 16]; /* "client write in node h1" */
	pid_t pid;			       /* 0 if the node's program reports the requests */
	int socket;			       /* -1 unless the process is running */
	gn_time heard;			       /* when the latest record arrived */
	bool done, judged;
	uint32_t acknowledged, lost, unsent;
	gn_dur lateness_p99, lateness_max;
	char failure[sizeof((struct gn_client_record){ 0 }.text)]; /* see GN_CLIENT_FAILED */
	char first_unsent[320];					   /* the label and the cause */
	struct gn_client_order follow; /* waits to be sent while its type is GN_CLIENT_FOLLOW */
	/* Of a workload. */
	struct gn_buffer value; /* the parts of the next operation's value */
	char *doubt;
	uint64_t *adds; /* the gn_value_id() of each acknowledged add */
	size_t n_adds, cap_adds;
	bool awaits_silence; /* it will read the replicas when the other clients of its history have ended */
};

struct gn_clients {
	struct emulation *e;
	gn_time ended; /* 0 until the clients were told to finish */
	int epoll;
	uint32_t n, running, starting, unsettled;
	bool aborted;
	struct gn_err failure;			/* the first one of a client process or its driver */
	struct gn_announced_targets *announced; /* by client; NULL if none follows a state */
	struct gn_client_instance of[];
};

/* Tell the instances of client number @client which targets are in the state that it follows. */
void gn_clients_follow(struct gn_clients *c, uint32_t client, const struct gn_target_set *in_state);

/* ---- rows.c ---- */

/* Write the rows that describe an instance before its first request. */
void gn_client_rows_begin(struct gn_clients *c, const struct gn_client_instance *i);

/* Store an untrusted record of a running client. Return: false if it is invalid. */
bool gn_client_rows_add(struct gn_clients *c, struct gn_client_instance *i, struct gn_client_record *r);

/* Record why an instance has no verdict on its writes, if it should have one. */
void gn_client_rows_end(struct gn_clients *c, const struct gn_client_instance *i);

/* ---- announcements.c ---- */

/* Tell the clients that follow a state what has changed. An agent does so when it gets GN_MESSAGE_TARGETS. */
void gn_clients_announce_targets(struct gn_feature *f);
gn_message_handler gn_clients_on_targets;

/* Record a gap for each client whose state none of its targets ever had. */
void gn_clients_record_unseen_targets(const struct gn_clients *clients);
