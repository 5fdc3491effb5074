/* SPDX-License-Identifier: MIT */
/* proxy.yaml: a broker, and the machines that are served through it. */
#ifndef GN_PROXY_CONFIG_H
#define GN_PROXY_CONFIG_H

#include "amqp/broker.h"
#include "config/mistakes.h"
#include "machine/machine.h"

/* The last two are mproxy's further words for ssh. With openssh, its clients expect the lines of ls -l. */
enum gn_proxy_type { GN_PROXY_DUMMY, GN_PROXY_SSH, GN_PROXY_FABRICSSH, GN_PROXY_OPENSSH };

struct gn_proxy_machine {
	enum gn_proxy_type type;
	struct gn_machine machine;
	gn_dur timeout; /* of a request */
};

/* Zeros at first. */
struct gn_proxy_config {
	struct gn_broker_options broker;
	struct gn_proxy_machine *machines;
	size_t n;
	const char **warnings;
	size_t n_warnings;
	struct gn_arena arena; /* of all above */
};

/* What @c->broker names already wins over the file. Return: 0; -EINVAL, with @mistakes; -ENOMEM. */
int gn_proxy_config_read(struct gn_proxy_config *c, const char *file, struct gn_mistakes *mistakes);

/* Keep only these machines; all if @n is 0. Return: 0 or -EINVAL. */
int gn_proxy_config_choose(struct gn_proxy_config *c, char *const *names, size_t n, struct gn_err *err);

void gn_proxy_config_done(struct gn_proxy_config *c);

#endif
