/* SPDX-License-Identifier: MIT */
/* Starts programs in the order of their dependencies, and reports when each started or why it could not. All
 * supervisors set up their nodes at the same time, but one whose program has dependencies then waits. Each
 * supervisor publishes its program's progress in shared memory and wakes the main process, which releases the
 * programs whose conditions are met. */
#pragma once

#include "live/channel/dispatcher.h"
#include "live/process/processes.h"
#include "store/store.h"

struct gn_dependencies_options {
	struct gn_nodes *nodes; /* borrowed, like the loop */
	struct gn_event_loop *loop;
	void *context;
	/* A program will never start because of the node @cause. */
	void (*on_failure)(void *context, uint32_t cause, const char *text);
	void (*on_warning)(void *context, const char *text);
	/* The connections of a distributed run, or NULL. The coordinator decides from its mirror of the
	 * nodes, and an agent reports the progress of its programs and releases them. */
	struct gn_dispatcher *dispatcher;
	void (*on_progress)(void *context);
};

struct gn_dependencies;

/* Call this before the first program starts. Then call one of the next two functions. All others accept NULL,
 * for a run without programs. */
struct gn_dependencies *gn_dependencies_new(const struct gn_dependencies_options *o);

/* Decide in this process when the programs start. Return: 0; -EINVAL if an image lacks a health check that
 * the topology needs; or another -Exxx. */
int gn_dependencies_decide(struct gn_dependencies *d, struct gn_err *err);

/* In an agent, release the programs that the coordinator names. */
int gn_dependencies_obey(struct gn_dependencies *d, struct gn_err *err);

void gn_dependencies_free(struct gn_dependencies *d);

/* Take note that a process of @node has died unexpectedly, as @why describes. If that keeps a program from
 * starting, the program's name is added to @why. */
void gn_dependencies_lose(struct gn_dependencies *d, uint32_t node, struct gn_err *why);

/* Release the programs whose conditions are met, and report those that can no longer start. The event loop
 * does this whenever a program makes progress, so call it only after gn_dependencies_lose(). */
void gn_dependencies_update(struct gn_dependencies *d);

/* Return when a program was last released, or 0. */
gn_time gn_dependencies_last_release(const struct gn_dependencies *d);

/* Warn about the programs without which the run begins, because they did not become ready. */
void gn_dependencies_begin(struct gn_dependencies *d);

/* Return whether a program is still going to start unless another fault is injected. */
bool gn_dependencies_are_pending(const struct gn_dependencies *d);

/* Release no more programs. If the run @is_complete, those that still wait are failures. */
void gn_dependencies_end(struct gn_dependencies *d, bool is_complete);

/* Write the times at which the programs started and became ready, relative to @start. */
void gn_dependencies_write(const struct gn_dependencies *d, struct gn_store *store, gn_time start);
