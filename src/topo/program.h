/* SPDX-License-Identifier: MIT */
/* The settings of a user program that runs in a node, as given in the topology file. This is plain data
 * that the topology owns. */
#ifndef GN_TOPO_PROGRAM_H
#define GN_TOPO_PROGRAM_H

#include <stdbool.h>
#include <stdint.h>

#include "config/enums.h"
#include "util/time.h"

/* A NULL-terminated array of strings, such as the argument vector for exec(). */
typedef const char *const *gn_strv;

struct gn_named_text {
	const char *name, *text;
};

struct gn_container;
struct gn_dependency;
struct gn_healthcheck;
struct gn_state_plan;

struct gn_program {
	const struct gn_container *container; /* NULL for a program of this machine */
	gn_strv command;		      /* NULL for a container; see topo/container.h */
	const char *command_text;	      /* the command as display text */
	const char *directory;		      /* absolute path of the working directory */
	const char *user;		      /* user to run as; for NULL, see gn_program_user() */
	gn_strv writable;		      /* absolute host paths that the program may write to */
	const struct gn_named_text *environment,
		/* Each entry of files maps a path in the node (name) to the host file to copy there
		 * (text). */
		*files;
	uint32_t n_environment, n_files;
	const bool *is_from_group;	    /* by variable of environment: it was written with `each` */
	const struct gn_state_plan *states; /* from `state:`; see topo/states.h */
	uint32_t n_states;
	/*
	 * Pattern (util/pattern.h) of the line by which the program reports that it has received an event.
	 * The line appears in informed_file, or in the program's output if informed_file is NULL. With an
	 * empty pattern, the program reports only through the node's socket. With NULL, the program never
	 * reports events and does not count as a member.
	 */
	const char *informed, *informed_file;
	struct {
		/* Readiness probe: the first of output, port and command that is set. Without a probe, the
		 * program is ready once it has started. */
		const char *output;
		uint16_t port;
		gn_strv command;
		gn_dur timeout;
		bool has_timeout; /* the timeout is not the default */
	} ready;
	/* NULL if there is certainly none; see topo/lifecycle.h */
	const struct gn_healthcheck *healthcheck;
	const struct gn_dependency *dependencies;
	uint32_t n_dependencies;
	bool is_awaited;    /* another program depends on a node of this program */
	bool delayed_start; /* the program starts at .start, not with the run */
	gn_time start;
	gn_dur start_every; /* interval between the starts of consecutive group members */
	enum gn_speaks speaks;
	enum gn_restart restart;
	uint32_t max_restarts; /* 0: unlimited */
	enum gn_expect expect;
	int stop_signal; /* 0 for that of the container's image, or else SIGTERM */
	gn_dur stop_timeout;
	gn_dur monotonic_offset; /* of the node's time namespace; 0 for none */
	uint8_t prepared;	 /* from the key `faults:`; see gn_node.prepared */
};

#endif
