/* SPDX-License-Identifier: MIT */
/*
 * The interface between a live run and its optional features. A feature supplies the steps that it needs, and
 * the run executes each step for all features that its topology uses. live/features/features.c lists them.
 */
#pragma once

#include "topo/topology.h"
#include "util/environment.h"

struct emulation;
struct gn_acted;
struct gn_vm_options;

/* A feature in one run. */
struct gn_feature {
	const struct gn_feature_type *type; /* NULL ends a list */
	const struct gn_topology *t;
	struct emulation *e; /* from the step `init` to the step `destroy` */
	void *state;	     /* the feature's own; NULL until one of its steps sets it */
};

/* Whether a run may listen on this machine. Concurrent runs would collide there. */
enum gn_listening { GN_LISTEN_NOWHERE, GN_LISTEN_AS_PLANNED, GN_LISTEN_ON_FREE_PORTS };

/* The input and the output of the step `open`. */
struct gn_feature_opening {
	const struct gn_environment *environment;
	enum gn_listening listening;
	bool has_foreign_files;		    /* output: files in the result will belong to subordinate IDs */
	const struct gn_container_ids *ids; /* output: for the user namespace of a rootless run; or NULL */
};

/*
 * The steps, in the order in which a run reaches them. All but `is_used` may be NULL. A step that returns int
 * returns 0 or -Exxx. The coordinator of a distributed run has no nodes, and skips the steps marked [nodes].
 */
struct gn_feature_type {
	bool (*is_used)(const struct gn_topology *t);

	/* ---- preparation, on the host; the list of features in a guest kernel skips these ---- */

	int (*check_packages)(struct gn_feature *f, struct gn_err *err); /* [nodes] */
	/* [nodes] The kernel and the shaper have been chosen. */
	int (*check_kernel)(struct gn_feature *f, const struct gn_environment *environment,
			    struct gn_err *err);
	/* The process is still in the machine's namespaces. */
	int (*open)(struct gn_feature *f, struct gn_feature_opening *o, struct gn_err *err);
	void (*size_guest)(struct gn_feature *f, struct gn_vm_options *o); /* its memory and its time */
	/* The guest has booted. Leave in the directory @result what it needs. */
	int (*hand_over)(struct gn_feature *f, const char *result, struct gn_err *err);

	/* ---- in a guest kernel, around all further steps, while the disk of the nodes is mounted ---- */

	int (*enter_guest)(struct gn_feature *f, const char *result, struct gn_err *err);
	int (*leave_guest)(struct gn_feature *f, const char *result, struct gn_err *err);

	/* ---- setup ---- */

	void (*init)(struct gn_feature *f); /* no message or request has been handled yet */
	int (*create)(struct gn_feature *f, struct gn_err *err);   /* [nodes] before the network is built */
	int (*on_links)(struct gn_feature *f, struct gn_err *err); /* e->net exists, and is silent */
	int (*on_wired)(struct gn_feature *f, struct gn_err *err); /* [nodes] before any program starts */
	void (*poll_starting)(struct gn_feature *f);		   /* [nodes] while the nodes start */
	int (*on_ready)(struct gn_feature *f, struct gn_err *err); /* [nodes] all of them are ready */
	void (*explain_failure)(struct gn_feature *f, struct gn_err *err); /* [nodes] of the setup */
	void (*describe)(struct gn_feature *f); /* run.db has been created; an agent skips this step */

	/* ---- running ---- */

	void (*set_start)(struct gn_feature *f);    /* e->start is known, and lies ahead */
	void (*begin)(struct gn_feature *f);	    /* the schedule is about to begin */
	void (*after_faults)(struct gn_feature *f); /* at each wakeup of the main loop */
	/* [nodes] Return an error if the feature has broken the nodes, so that no program gets the blame. The
	 * run asks after the setup, at each tick and at the end. */
	int (*check_health)(struct gn_feature *f, struct gn_err *err);
	/* [nodes] At each tick. Return before the time @next_fault. */
	int (*poll)(struct gn_feature *f, gn_time next_fault, struct gn_err *err);
	/* Return 1 after answering the request @text of the control socket, or 0 to pass it on. */
	int (*answer)(struct gn_feature *f, const char *text, struct gn_acted *ret, struct gn_err *err);
	/* Return 1 after opening the mount namespace in which `gossipnet exec` must run in @node. */
	int (*open_mounts)(struct gn_feature *f, uint32_t node, int *ret);

	/* ---- ending ---- */

	void (*end)(struct gn_feature *f, bool has_failed);	  /* [nodes] e->ended is known; do not wait */
	void (*await_end)(struct gn_feature *f, bool has_failed); /* [nodes] the programs still run */
	void (*stop)(struct gn_feature *f); /* before commands or nodes are stopped, so possibly twice */
	void (*save)(struct gn_feature *f); /* the nodes have exited; e->ended is 0 after a failed start */
	int (*write)(struct gn_feature *f, struct gn_err *err); /* the last rows */

	/* On the host: a run in the guest kernel has failed, and has left its files in @dir. */
	void (*remark_on_failure)(struct gn_feature *f, const struct gn_environment *environment,
				  const char *dir);

	/* ---- teardown, also after a failure, and from the last feature to the first ---- */

	void (*detach)(struct gn_feature *f);  /* before the network is freed */
	void (*destroy)(struct gn_feature *f); /* afterwards */
	void (*close)(struct gn_feature *f);   /* undo `open` */
};

/* Execute a @step of all @features. */
#define GN_FEATURES_DO(features, step, ...)                              \
	do {                                                             \
		for (struct gn_feature *f_ = (features); f_->type; f_++) \
			if (f_->type->step)                              \
				f_->type->step(f_, ##__VA_ARGS__);       \
	} while (0)

/* The same until a feature returns nonzero. Evaluate to that value, or to 0. */
#define GN_FEATURES_TRY(features, step, ...)                                       \
	({                                                                         \
		int r_ = 0;                                                        \
		for (struct gn_feature *f_ = (features); !r_ && f_->type; f_++)    \
			r_ = f_->type->step ? f_->type->step(f_, __VA_ARGS__) : 0; \
		r_;                                                                \
	})

/* Execute a @step of the teardown. */
#define GN_FEATURES_UNDO(features, step)            \
	do {                                        \
		struct gn_feature *f_ = (features); \
		while (f_->type)                    \
			f_++;                       \
		while (f_ > (features))             \
			if ((--f_)->type->step)     \
				f_->type->step(f_); \
	} while (0)
