/* SPDX-License-Identifier: MIT */
/* Adapts a machine's settings to the OpenSSH client's command line, and its diagnostics to errors. */
#include <string.h>

#include "remote/machine/shell.h"

/* ssh parses an -o option as a line of ssh_config(5), so the path must be quoted and escaped. */
static const char *file_option(struct gn_arena *arena, const char *name, const char *path)
{
	char *escaped = gn_arena_alloc(arena, 2 * strlen(path) + 1);

	for (char *to = escaped; *path; *to++ = *path++) {
		if (strchr("%\"\\", *path))
			*to++ = *path == '%' ? '%' : '\\';
	}
	return gn_arena_format(arena, "-o%s=\"%s\"", name, escaped);
}

static int check_word(const char *what, const char *word, struct gn_err *err)
{
	const char *error = gn_machine_name_error(word);

	return error ? gn_fail(err, -EINVAL, "the ssh %s name %s", what, error) : 0;
}

int gn_ssh_arguments(const struct gn_machine *m, const char *command, struct gn_arena *arena,
		     const char *ret[GN_SSH_ARGUMENTS], struct gn_err *err)
{
	static const char *const always[] = {
		"ssh",
		"-Tx",
		"-oBatchMode=yes",
		"-oStrictHostKeyChecking=yes",
		"-oClearAllForwardings=yes",
		"-oRemoteCommand=none",
		"-oLogLevel=ERROR",
		"-oConnectTimeout=30",
		"-oServerAliveInterval=20",
	};
	const char **next = mempcpy(ret, always, sizeof(always));

	if (check_word("host", m->host ? m->host : "", err) < 0 ||
	    (m->user && check_word("user", m->user, err) < 0))
		return -EINVAL;
	if (m->key && *m->key != '~' && access(m->key, R_OK) < 0)
		return gn_fail(err, -EACCES, "cannot read the ssh key %s: %m", m->key);
	if (m->ssh_config)
		*next++ = gn_arena_format(arena, "-F%s", m->ssh_config);
	if (m->port)
		*next++ = gn_arena_format(arena, "-p%u", m->port);
	if (m->user)
		*next++ = gn_arena_format(arena, "-l%s", m->user);
	if (m->key) {
		*next++ = file_option(arena, "IdentityFile", m->key);
		*next++ = "-oIdentitiesOnly=yes";
	}
	if (m->known_hosts)
		*next++ = file_option(arena, "UserKnownHostsFile", m->known_hosts);
	memcpy(next, (const char *[]){ "--", m->host, command, NULL }, 4 * sizeof(*next));
	return 0;
}

int gn_ssh_failure(const struct gn_machine *m, char *errors, struct gn_err *err)
{
	static const struct {
		const char *pattern, *meaning;
	} refusals[] = {
		{ "IDENTIFICATION HAS CHANGED",
		  "has a different host key than the known one; ask its administrator why "
		  "before you remove the old key with ssh-keygen -R" },
		{ "Host key verification failed",
		  "has an unknown host key; log in once with ssh and verify the fingerprint" },
		{ "UNPROTECTED PRIVATE KEY", "was not offered your private key because other users can "
					     "read the file; run chmod 600 on it" },
		{ "Permission denied (", "refused the login; check the user and the key, and load a "
					 "key that has a passphrase with ssh-add" },
		{ "Too many authentication failures",
		  "refused the login after too many keys were tried; specify "
		  "the right key in the machine's settings" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(refusals); i++) {
		if (strstr(errors, refusals[i].pattern))
			return gn_fail(err, -EACCES, "%s %s", m->host, refusals[i].meaning);
	}
	const char *line = gn_shell_one_line(errors);

	return gn_fail(err, -ENOTCONN, "%s", *line ? line : "the connection was lost");
}
