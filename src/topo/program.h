/* SPDX-License-Identifier: MIT */
/* The settings of a user program that runs in a node, as given in the topology file. This is plain data
 * that the topology owns. */
#pragma once

#include "config/enums.h"
#include "util/time.h"

/* The faults that can be injected into a node only if its program was started for them. */
enum gn_preparation {
	GN_PREPARED_CLOCK = 1,
	GN_PREPARED_DISK = 2, /* the next two imply it */
	GN_PREPARED_READS = 4,
	GN_PREPARED_POWER = 8,
	GN_PREPARED_PRELOAD = 128, /* clock faults use the preloaded library */
};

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
	const struct gn_program *original;    /* that of the topology file after a roll; otherwise NULL */
	const struct gn_container *container; /* NULL for a program of this machine */
	gn_strv command;		      /* NULL for a container; see topo/container.h */
	const char *command_text;	      /* the command as display text */
	const char *directory;		      /* absolute path of the working directory */
	const char *user;		      /* user to run as; for NULL, see gn_program_user() */
	gn_strv expendable; /* the paths below which faults may damage files that are not the node's own */
	gn_strv writable;   /* absolute host paths that the program may write to */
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
	/* NULL if there is certainly none */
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
	enum gn_disk_kind disk;
	uint64_t disk_size; /* in bytes, of a real disk */
	uint8_t prepared;   /* from the key `faults:`; see gn_node.prepared */
};

/* Return whether `environment:` of @program, which may be NULL, defines the variable @name. */
bool gn_program_defines(const struct gn_program *program, const char *name);

/* ---- when programs start and whether they are healthy: `depends_on` and `healthcheck` ---- */

enum gn_condition { GN_STARTED, GN_HEALTHY, GN_COMPLETED, GN_CONDITIONS };

/* A program waits until each of the nodes first .. first + count - 1 has met the condition. */
struct gn_dependency {
	const char *name;
	uint32_t first, count;
	enum gn_condition condition;
	bool required; /* if false, a node that cannot meet the condition only causes a warning */
};

/* A member that is NULL or zero stands for the value of the image, or else for Docker's default. */
struct gn_healthcheck {
	gn_strv command;
	gn_dur interval, timeout, start_period, start_interval;
	uint32_t retries;
};

/* A health check is recorded as the state of this name, whose values are those of gn_health_name(). */
#define GN_HEALTH_STATE "health"

enum gn_health_status { GN_HEALTH_STARTING, GN_HEALTH_HEALTHY, GN_HEALTH_UNHEALTHY, GN_HEALTH_STATUSES };

const char *gn_health_name(enum gn_health_status status);

/* Return whether @value is the name of an enum gn_health_status. */
bool gn_is_health_name(const char *value);

static inline bool gn_program_has_ready_condition(const struct gn_program *p)
{
	return p->ready.output || p->ready.port || p->ready.command || p->speaks;
}

/* What other programs wait for in one node. */
struct gn_awaited {
	unsigned conditions; /* bit n: the enum gn_condition n */
	bool is_optional;    /* the node is awaited, but never required */
};

struct gn_topology;
struct gn_awaited gn_awaited_in(const struct gn_topology *t, uint32_t node);

/* The printf format of the error for a dependency that cannot be healthy. Its arguments are the names of the
 * waiting node and of the dependency. */
#define GN_NO_HEALTH_FORMAT \
	"%s waits for %s to be healthy, which has no health check; give it \"healthcheck\" or \"ready\", or wait for \"started\""

/* ---- the kernel settings that a node's key `sysctl:` changes ---- */

#define GN_SYSCTL_CONGESTION_CONTROL "net/ipv4/tcp_congestion_control"
/* The simulator applies these two to streams. */
#define GN_SYSCTL_SLOW_START_AFTER_IDLE "net/ipv4/tcp_slow_start_after_idle"
#define GN_SYSCTL_TCP_WMEM		"net/ipv4/tcp_wmem"

/* One entry of a node's list, which ends with an entry whose name is NULL. */
struct gn_sysctl {
	const char *name; /* as written in the topology file */
	const char *path; /* relative to /proc/sys */
	const char *value;
	bool is_ipc; /* belongs to the IPC namespace, and not to the network namespace */
};

/* Return the value that @list, which may be NULL, sets for @path; or NULL. */
const char *gn_sysctl_value(const struct gn_sysctl *list, const char *path);
/* Return the number at @index in that value, or @otherwise if there is none. */
uint64_t gn_sysctl_number(const struct gn_sysctl *list, const char *path, uint32_t index, uint64_t otherwise);

/* Return whether @text is a list of unsigned integers, in any base that the kernel accepts. If the list has
 * one at @index, store it in @ret. */
bool gn_sysctl_read_numbers(const char *text, uint32_t index, uint64_t *ret);

bool gn_sysctl_is_simulated(const struct gn_sysctl *s);
