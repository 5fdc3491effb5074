/* SPDX-License-Identifier: MIT */
#include "machine/machine.h"

#include <string.h>

const char *const gn_machine_types[] = { "local", "ssh", NULL };
const char *const gn_scheduler_names[] = { "none", "slurm", "pbs", NULL };

/* ssh puts both into a ProxyCommand, which a shell reads. */
const char *gn_machine_word_mistake(const char *word)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:@%+";

	if (!*word)
		return "must not be empty";
	if (*word == '-')
		return "must not begin with -";
	return word[strspn(word, allowed)] ? "may have only letters, digits and . _ - : @ % +" : NULL;
}

const char *gn_machine_file(struct gn_yaml_reader *r, const struct gn_field *f)
{
	const char *home = getenv("HOME");

	if (!f->text)
		return NULL;
	const char *path = home && !strncmp(f->text, "~/", 2)
				   ? gn_arena_format(r->arena, "%s%s", home, f->text + 1)
				   : gn_yaml_path(r, f->at);

	r->report->no_memory |= !path;
	return path;
}
