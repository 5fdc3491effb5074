/* SPDX-License-Identifier: MIT */
/* How to reach a machine, locally or through ssh, and its batch scheduler. */
#pragma once

#include "config/keys.h"
#include "util/loop.h"
#include "util/time.h"

#define GN_THROTTLE_MIN_INTERVAL GN_MSEC
#define GN_THROTTLE_MAX_INTERVAL (32768 * GN_MSEC)

/* The state of the adaptive rate limit for ssh connections to one machine. A zeroed struct is valid, and
 * keeps the interval between connections within GN_THROTTLE_MIN_INTERVAL and GN_THROTTLE_MAX_INTERVAL. */
struct gn_throttle {
	gn_dur min_interval, max_interval;
	gn_dur interval; /* minimum time after @last; 0 before the first connection */
	gn_time last;
};

/*
 * Apply the rate limit to an ssh connection that the caller wants to open at the time @now, and return how
 * long the caller must wait first. The required interval between connections doubles whenever a request
 * comes before it has passed, and halves for each interval without a request.
 */
gn_dur gn_throttle_take(struct gn_throttle *t, gn_time now);

/* How commands reach a machine: it is the local machine, or a host that is accessed through ssh. */
enum gn_machine_type { GN_MACHINE_LOCAL, GN_MACHINE_SSH };
/* The batch scheduler that a machine uses, if any. */
enum gn_scheduler_kind { GN_SCHEDULER_NONE, GN_SCHEDULER_SLURM, GN_SCHEDULER_PBS };
/* The keywords in configuration files for the values of enum gn_machine_type and enum gn_scheduler_kind. */
extern const char *const gn_machine_types[], *const gn_scheduler_names[];

/*
 * The settings for running commands on a machine and for submitting jobs to its batch scheduler. Only
 * @name is required, plus @host for an ssh machine. Any other field that is NULL or 0 selects the default
 * of ssh or of the scheduler. The struct does not own its strings.
 */
struct gn_machine {
	const char *name; /* prefix of error messages */
	enum gn_machine_type type;
	const char *host, *user;
	uint16_t port;
	const char *key, *known_hosts; /* paths of local files */
	const char *ssh_config;	       /* file to read instead of ~/.ssh/config */
	const char *directory;	       /* remote base directory; commands do not enter it automatically */
	const char *setup;	       /* shell commands to run first, such as `module load slurm` */
	/* for a local machine: a command such as srun that starts the shell elsewhere, NULL-terminated */
	const char *const *launcher;

	enum gn_scheduler_kind scheduler;
	const char *account, *partition;
	gn_dur walltime;
	const char *const *options; /* extra arguments for sbatch or qsub, NULL-terminated */

	const struct gn_cancel_check *cancel; /* optional cancel callback, polled ten times per second */
	struct gn_throttle throttle;	      /* rate limit for ssh connections */

	/* Maintained by gn_shell_run(), so that the cancel callback can tell a hang from a slow login. */
	gn_time busy_since; /* start of the call in progress; 0: none */
	gn_dur login_time;  /* time that the last successful login and the setup commands took */
};

/*
 * The ssh and scheduler settings of a remote machine, as decoded from YAML. Two file formats share these
 * keys (machines.yaml and the RPC proxy's configuration), and the decoded struct of each begins with this
 * struct.
 */
struct gn_raw_machine {
	struct gn_raw raw;
	struct gn_field host, port, user, key, known_hosts, ssh_config, directory, setup;
	struct gn_field scheduler, account, partition;
};

/*
 * These macros generate the key table rows that parse a remote machine's ssh and scheduler settings into
 * struct gn_raw_machine. machines.yaml and proxy.yaml both use them. The two formats name four keys
 * differently and have different default schedulers, so those are macro arguments.
 */
/* clang-format off */
#define GN_MACHINE_KEY(name, help, type, member, ...) \
	{ name, help, GN_TYPE_##type, .offset = offsetof(struct gn_raw_machine, member), __VA_ARGS__ }
#define GN_MACHINE_KEYS(host_key, user_key, key_key, directory_key, default_scheduler) \
	GN_MACHINE_KEY(host_key, "host name or address to pass to ssh", STRING, host, .synonyms = "hostname address"), \
	GN_MACHINE_KEY("port", "port of the ssh server", UINT, port, .min = 1, .max = UINT16_MAX), \
	GN_MACHINE_KEY(user_key, "user name for the ssh login", STRING, user, .synonyms = "username login"), \
	GN_MACHINE_KEY(key_key, "path of the private ssh key", STRING, key, .synonyms = "SSHkey identity password"), \
	GN_MACHINE_KEY("known_hosts", "file that contains the host key", STRING, known_hosts), \
	GN_MACHINE_KEY("ssh_config", "file to read instead of ~/.ssh/config", STRING, ssh_config), \
	GN_MACHINE_KEY(directory_key, "base directory on the machine", STRING, directory, .synonyms = "directory workdir"), \
	GN_MACHINE_KEY("setup", "shell commands to run before each command", STRING, setup, \
		       .multiline = true, .synonyms = "modules"), \
	GN_MACHINE_KEY("scheduler", "batch scheduler of the machine", CHOICE, scheduler, \
		       .choices = gn_scheduler_names, .value = default_scheduler), \
	GN_MACHINE_KEY("account", "account that jobs are charged to", STRING, account, .synonyms = "project"), \
	GN_MACHINE_KEY("partition", "Slurm partition or PBS queue", STRING, partition, .synonyms = "queue")
/* clang-format on */

/* Convert @m, the decoded YAML settings of an ssh host, into a machine description called @name. Invalid
 * values are reported to the diagnostics of @r. */
struct gn_machine gn_machine_read(struct gn_yaml_reader *r, const char *name, const struct gn_raw_machine *m);

/* Check that @word is safe to pass to ssh as a host or user name. Return: NULL if it is, otherwise a
 * phrase for an error message, such as "must not begin with -". */
const char *gn_machine_name_error(const char *word);

/* Return the local path that the YAML value @f names, with ~/ expanded and relative paths resolved against
 * the YAML file; NULL if the key is absent. */
const char *gn_machine_file(struct gn_yaml_reader *r, const struct gn_field *f);
