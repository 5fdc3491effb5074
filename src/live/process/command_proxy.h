/* SPDX-License-Identifier: MIT */
/* Connects the coordinator of a distributed run to the command supervisors of its agents. The proxy stands
 * for them in the coordinator, and each agent has a server. Only command_supervisors.c uses these functions,
 * which correspond to those of command_supervisors.h. */
#ifndef GN_LIVE_PROCESS_COMMAND_PROXY_H
#define GN_LIVE_PROCESS_COMMAND_PROXY_H

#include "live/process/command_supervisors.h"

struct gn_command_proxy;
struct gn_command_server;

int gn_command_proxy_new(const struct gn_topology *t, struct gn_dispatcher *d, struct gn_command_proxy **ret,
			 struct gn_err *err);
void gn_command_proxy_free(struct gn_command_proxy *p);
int gn_command_proxy_fd(const struct gn_command_proxy *p);
void gn_command_proxy_run(struct gn_command_proxy *p, uint32_t node, uint32_t command);
int gn_command_proxy_read(struct gn_command_proxy *p, uint32_t *ret_node, struct gn_command_report *ret);
void gn_command_proxy_stop(struct gn_command_proxy *p, bool aborts);
uint32_t gn_command_proxy_left(const struct gn_command_proxy *p);

int gn_command_server_new(const struct gn_topology *t, struct gn_dispatcher *d, struct gn_supervisors *local,
			  struct gn_command_server **ret, struct gn_err *err);
void gn_command_server_free(struct gn_command_server *s);
int gn_command_server_forward(struct gn_command_server *s, struct gn_err *err);

#endif
