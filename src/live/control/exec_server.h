/* SPDX-License-Identifier: MIT */
/* Serves the sessions of `gossipnet exec` whose client cannot enter the node: in the guest kernel, in an
 * agent or under sudo. A session starts a command, and relays its streams, signals and exit status over a
 * channel. */
#pragma once

#include "live/channel/channel.h"

struct gn_exec_server;
struct gn_machine_clock;
struct gn_topology;

struct gn_exec_server_options {
	struct gn_channel *channel; /* borrowed */
	/* Return the borrowed network namespace descriptor of @node, or a negative errno with a message. */
	int (*netns)(void *context, const char *node, struct gn_err *err);
	/* Open the mount namespace of the program in @node or the stage of its container, or return -1. */
	int (*program)(void *context, const char *node);
	void *context;
	const struct gn_topology *topology;   /* borrowed; NULL if commands get no group variables */
	int hosts;			      /* descriptor of the generated /etc/hosts; borrowed */
	const struct gn_machine_clock *clock; /* of an agent, borrowed; otherwise NULL */
	bool as_sudo_user;    /* the client is the user who ran sudo, and must not become root */
	bool serves_debugger; /* of a replay in virtual time */
};

/* Create the server that runs `gossipnet exec` commands. The caller owns *@ret.
 * Return: 0, or a negative errno with a message in @err. */
int gn_exec_server_new(const struct gn_exec_server_options *o, struct gn_exec_server **ret,
		       struct gn_err *err);

/* End all `gossipnet exec` sessions and free the server @x, which may be NULL. Return: NULL. */
struct gn_exec_server *gn_exec_server_free(struct gn_exec_server *x);

/* Return a descriptor that is readable when gn_exec_server_handle() has work to do. */
int gn_exec_server_fd(const struct gn_exec_server *x);

/* Return whether no command runs, or one cannot write until its client has read more. */
bool gn_exec_server_awaits_client(const struct gn_exec_server *x);

/* Relay pending input and output of the `gossipnet exec` commands, without blocking. An error
 * with one command is sent to its client and never fails the run. */
void gn_exec_server_handle(struct gn_exec_server *x);

/* Handle the message @m from the channel if it belongs to `gossipnet exec`. Return: false if it is of another
 * type. */
bool gn_exec_server_message(struct gn_exec_server *x, const struct gn_channel_message *m);
