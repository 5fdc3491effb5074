/* SPDX-License-Identifier: MIT */
/* A computer on which the user has a shell. */
#ifndef GN_MACHINE_MACHINE_H
#define GN_MACHINE_MACHINE_H

#include "config/keys.h"
#include "machine/throttle.h"
#include "util/loop.h"

/* The words for both, in their order, as struct gn_key's choices. */
enum gn_machine_type { GN_MACHINE_LOCAL, GN_MACHINE_SSH };
enum gn_scheduler_kind { GN_SCHEDULER_NONE, GN_SCHEDULER_SLURM, GN_SCHEDULER_PBS };
extern const char *const gn_machine_types[], *const gn_scheduler_names[];

/* Texts are borrowed. All but @name, and @host with ssh, may be NULL or 0: the default of ssh or scheduler.
 */
struct gn_machine {
	const char *name; /* sentences begin with it */
	enum gn_machine_type type;
	const char *host, *user;
	uint16_t port;
	const char *key, *known_hosts; /* files here */
	const char *ssh_config;	       /* instead of ~/.ssh/config */
	const char *folder;	       /* there, for who puts files; commands do not go there by themselves */
	const char *setup;	       /* for sh, before each command and task: `module load slurm` */

	enum gn_scheduler_kind scheduler;
	const char *account, *partition;
	gn_dur walltime;
	const char *const *options; /* further arguments of sbatch or qsub, up to a NULL */

	const struct gn_patience *patience; /* is asked ten times a second, and need not sleep; or NULL */
	struct gn_throttle throttle;	    /* of ssh */
};

/* NULL if @word can be a host or a user; else what is wrong with it: "must not begin with -". */
const char *gn_machine_word_mistake(const char *word);

/* The local file that a key of a machine names, from ~/ or from where it is written; NULL: none. */
const char *gn_machine_file(struct gn_yaml_reader *r, const struct gn_field *f);

#endif
