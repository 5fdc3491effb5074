/* SPDX-License-Identifier: MIT */
/* Carries the calls of command_runners.h from the coordinator's proxy to a server in each agent. The
 * functions behave like their namesakes there. */
#pragma once

#include "live/process/command_runners.h"

struct gn_command_proxy;

int gn_command_proxy_new(const struct gn_topology *t, struct gn_dispatcher *d, struct gn_command_proxy **ret,
			 struct gn_err *err);
void gn_command_proxy_free(struct gn_command_proxy *p);
int gn_command_proxy_fd(const struct gn_command_proxy *p);
uint32_t gn_command_proxy_left(const struct gn_command_proxy *p);
void gn_command_proxy_run(struct gn_command_proxy *p, uint32_t node, uint32_t command);
int gn_command_proxy_read(struct gn_command_proxy *p, uint32_t *ret_node, struct gn_command_report *ret);
void gn_command_proxy_stop(struct gn_command_proxy *p, bool aborts);

struct gn_command_server *gn_command_server_new(const struct gn_topology *t, struct gn_dispatcher *d,
						struct gn_command_runners *local);
void gn_command_server_free(struct gn_command_server *s);
int gn_command_server_forward(struct gn_command_server *s, struct gn_err *err);
