/* SPDX-License-Identifier: MIT */
/* Reads the settings of a machine that machines.yaml and the proxy's configuration have in common. */
#include "remote/machine/machine.h"

#include <string.h>

const char *const gn_machine_types[] = { "local", "ssh", NULL };
const char *const gn_scheduler_names[] = { "none", "slurm", "pbs", NULL };

/* ssh substitutes the host and the user into a ProxyCommand, which a shell interprets. */
const char *gn_machine_name_error(const char *word)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:@%+";

	if (!*word)
		return "must not be empty";
	if (*word == '-')
		return "must not begin with -";
	return word[strspn(word, allowed)] ? "may contain only ASCII letters, digits and . _ - : @ % +"
					   : NULL;
}

const char *gn_machine_file(struct gn_yaml_reader *r, const struct gn_field *f)
{
	const char *home = getenv("HOME");

	if (!f->text)
		return NULL;
	return home && !strncmp(f->text, "~/", 2) ? gn_arena_format(r->arena, "%s%s", home, f->text + 1)
						  : gn_yaml_path(r, f->at);
}

static const char *read_name(struct gn_yaml_reader *r, const struct gn_field *f)
{
	const char *error = f->text ? gn_machine_name_error(f->text) : NULL;

	if (error)
		gn_diag_error(r->diag, f->at->loc, "%s %s", f->at->key, error);
	return f->text;
}

struct gn_machine gn_machine_read(struct gn_yaml_reader *r, const char *name, const struct gn_raw_machine *m)
{
	return (struct gn_machine){
		.name = name,
		.type = GN_MACHINE_SSH,
		.host = read_name(r, &m->host),
		.user = read_name(r, &m->user),
		.port = (uint16_t)m->port.number,
		.key = gn_machine_file(r, &m->key),
		.known_hosts = gn_machine_file(r, &m->known_hosts),
		.ssh_config = gn_machine_file(r, &m->ssh_config),
		.directory = m->directory.text,
		.setup = m->setup.text,
		.scheduler = (enum gn_scheduler_kind)m->scheduler.number,
		.account = m->account.text,
		.partition = m->partition.text,
	};
}
