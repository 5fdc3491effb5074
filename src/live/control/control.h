/* SPDX-License-Identifier: MIT */
/*
 * The control socket of a live run, through which commands such as `gossipnet ls` and `gossipnet exec`
 * reach the main process. It is an abstract Unix socket named @gossipnet-<pid>-<8 random hexadecimal
 * digits>, which /proc/net/unix lists. It needs no file, disappears with the process, and has a name that
 * others cannot claim in advance.
 *
 * Any user can create such a socket, so both sides check the peer with SO_PEERCRED. A server accepts root
 * and its own user. A client connects to the servers of its own user, and root connects to all. Root
 * treats another user's server as untrusted: it is chosen last, gets a short timeout and a minimal
 * environment, and root never enters a namespace that it passes.
 *
 * The processes of a test command are accepted too, even under sudo or from inside a node.
 */
#pragma once

#include <sys/types.h>

#include "live/channel/channel.h"
#include "util/environment.h"

struct gn_control_server;
struct gn_dispatcher;
struct gn_topology;

struct gn_control_options {
	const char *name; /* name of the run */
	const char *dir;  /* result directory, an absolute path */
	uint32_t nodes;
	pid_t test_guard; /* the ancestor of all processes of the test command, or 0 */
	/* The borrowed connections of a coordinator, or NULL. Commands are relayed to the agents. */
	struct gn_dispatcher *agents;
	/* Where the network runs. If it runs in the guest kernel, client requests are relayed to the
	 * guest. */
	struct gn_environment environment;
};

/* Create the control socket of a run and its server, copying @o. The run's phase, which clients can query,
 * starts as "booting" if the run uses the guest kernel and as "wiring" (building the network) otherwise. */
int gn_control_open(const struct gn_control_options *o, struct gn_control_server **ret, struct gn_err *err);
struct gn_control_server *gn_control_free(struct gn_control_server *s);

/* Also listen in the network namespace @netns, but only to the test command. */
int gn_control_listen_in(struct gn_control_server *s, int netns, struct gn_err *err);

/* Return the abstract name of the control socket, without the leading NUL byte. */
const char *gn_control_name(const struct gn_control_server *s);

/* Return a file descriptor that is readable when gn_control_handle() has work to do. */
int gn_control_fd(const struct gn_control_server *s);

/* Serve the clients of the control socket without blocking. A client that hangs, misbehaves or dies does
 * not disturb the run. */
void gn_control_handle(struct gn_control_server *s);

/* Set the phase that is reported to clients. For a run in the guest kernel, it also tells the server whether
 * the nodes exist: they do during "starting" and "running". */
void gn_control_set_phase(struct gn_control_server *s, const char *phase);

/* Append @text to the lines that describe the published ports. */
void gn_control_add_ports(struct gn_control_server *s, const char *text);

/* The callbacks through which the control socket's server reaches the nodes of a network on the host
 * kernel. A coordinator needs only @count and @topology. All fields are borrowed. */
struct gn_control_network {
	/* Return a node's network namespace (borrowed), or a negative errno with a message in @err. */
	int (*netns)(void *context, const char *node, struct gn_err *err);
	/* Open the mount namespace of a node's program, or return -1 if none runs. NULL if there are no
	 * programs. */
	int (*program)(void *context, const char *node);
	/* Append the nodes' counters to the reply @p (GN_MESSAGE_COUNTED), starting at process @process. */
	void (*count)(void *context, uint32_t process, struct gn_pack *p);
	void *context;
	const struct gn_topology *topology; /* or NULL if commands get no group variables */
	int hosts;			    /* descriptor of the generated /etc/hosts, from gn_hosts_open() */
};

/* Give the control server access to the network once it is built. Pass NULL before the network is
 * destroyed. */
void gn_control_set_network(struct gn_control_server *s, const struct gn_control_network *network);

/* A callback that executes a client's request @text, such as a fault to inject, in a network on the host
 * kernel. It stores the outcome in @ret; see gn_live_faults_manual(). */
typedef int gn_control_act(void *context, const char *text, struct gn_acted *ret, struct gn_err *err);

/* Set the callback that executes clients' fault, link change and publish requests, or NULL while the run
 * cannot execute any. @context is borrowed. */
void gn_control_set_act(struct gn_control_server *s, gn_control_act *act, void *context);

/* Set the borrowed channel over which the control server relays client requests to the guest kernel. Pass
 * NULL when the channel closes. */
void gn_control_set_channel(struct gn_control_server *s, struct gn_channel *channel);

/* Forward the message @m from the guest kernel or an agent to the control socket client that it is meant for.
 * Return: false if messages of this type are not meant for clients. */
bool gn_control_message(struct gn_control_server *s, const struct gn_channel_message *m);
