/* SPDX-License-Identifier: MIT */
/* The worker of an agent. It obtains its part of a run as delivery.h describes, and executes it. Its waits
 * have no timeout of their own, because the monitor notices a silent coordinator. */
#pragma once

#include "live/channel/dispatcher.h"

struct gn_agent_worker_options {
	uint16_t tunnel_port; /* 0 for any */
	bool trust;
};

/* Implement gn_agent_monitor_options.work. @options is a struct gn_agent_worker_options. */
int gn_agent_work(void *options, const struct gn_run_connection *coordinator, const char *directory,
		  struct gn_err *err);
