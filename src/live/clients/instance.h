/* SPDX-License-Identifier: MIT */
/* The state of the clients in the main process, shared by clients.c and rows.c. */
#ifndef GN_LIVE_CLIENTS_INSTANCE_H
#define GN_LIVE_CLIENTS_INSTANCE_H

#include "live/clients/clients.h"
#include "live/node/client/process.h"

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
	char first_unsent[320]; /* the label and the cause */
};

struct gn_clients {
	struct gn_clients_options o;
	struct gn_store *store;
	gn_time start, ended; /* ended: 0 until gn_clients_finish() */
	struct gn_err unread; /* why the values were not read back */
	int epoll;
	uint32_t n, running, starting;
	bool aborted, failed;
	struct gn_client_instance of[];
};

/* Write the rows that describe an instance before its first request. */
int gn_client_rows_begin(struct gn_clients *c, const struct gn_client_instance *i, struct gn_err *err);

/* Store an untrusted record of a running client. Return: 0, -EBADMSG if it is invalid, or another -Exxx. */
int gn_client_rows_add(struct gn_clients *c, struct gn_client_instance *i, struct gn_client_record *r,
		       struct gn_err *err);

/* Record why an instance has no verdict on its writes, if it should have one. */
int gn_client_rows_end(struct gn_clients *c, const struct gn_client_instance *i, struct gn_err *err);

#endif
