/* SPDX-License-Identifier: MIT */
/* The RPC proxy, a daemon that executes requests from an AMQP broker on remote machines, and its
 * configuration. Each machine has its own process and broker connection, so a slow machine does not delay the
 * others. */
#pragma once

#include "config/diagnostics.h"
#include "remote/amqp/broker.h"
#include "remote/machine/machine.h"

/*
 * How the RPC proxy reaches a machine: not at all (a dummy for tests), or through ssh. FABRICSSH and
 * OPENSSH also mean ssh, and exist for compatibility with the configuration files of VESTEC's mproxy. With
 * OPENSSH, the RPC method "ls" returns the lines of `ls -l` instead of file names.
 */
enum gn_proxy_type { GN_PROXY_DUMMY, GN_PROXY_SSH, GN_PROXY_FABRICSSH, GN_PROXY_OPENSSH };

struct gn_proxy_machine {
	enum gn_proxy_type type;
	struct gn_machine machine;
	gn_dur timeout;		     /* time limit of a request */
	const char *local_directory; /* where the methods upload and download may access files; or NULL */
};

/* The loaded configuration of a proxy. Zero-initialize the struct. */
struct gn_proxy_config {
	struct gn_broker_options broker;
	struct gn_proxy_machine *machines;
	size_t n;
	const char **warnings;
	size_t n_warnings;
	struct gn_arena arena; /* owns the memory of all other fields */
};

/* Read the proxy's configuration file. Broker options that are already set in @c->broker override the
 * file. Return: 0; -EINVAL with diagnostics in @errors; -ENOMEM. */
int gn_proxy_config_read(struct gn_proxy_config *c, const char *file, struct gn_diag_lines *errors);

/* Restrict the RPC proxy's configuration @c to the @n machines listed in @names; if @n is 0, keep all
 * machines. Return: 0, or -EINVAL if a name is unknown or there are no machines. */
int gn_proxy_config_choose(struct gn_proxy_config *c, char *const *names, size_t n, struct gn_err *err);

void gn_proxy_config_done(struct gn_proxy_config *c);

/*
 * Run the RPC proxy, which executes requests from an AMQP broker on the machines configured in @c, until
 * it receives a termination signal. Return: 0; -Exxx if the broker is unreachable at startup or requests
 * for one of the machines cannot be served.
 */
int gn_proxy_run(const struct gn_proxy_config *c, struct gn_err *err);
