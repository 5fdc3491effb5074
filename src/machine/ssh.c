/* SPDX-License-Identifier: MIT */
#include "machine/ssh.h"

#include <string.h>

#include "machine/shell.h"

/* ssh reads it as a line of ssh_config(5). */
static const char *file_option(struct gn_arena *arena, const char *name, const char *path)
{
	char *escaped = gn_arena_alloc(arena, 2 * strlen(path) + 1);

	for (char *to = escaped; to && *path; *to++ = *path++) {
		if (strchr("%\"\\", *path))
			*to++ = *path == '%' ? '%' : '\\';
	}
	return escaped ? gn_arena_format(arena, "-o%s=\"%s\"", name, escaped) : NULL;
}

static int check_word(const char *what, const char *word, struct gn_err *err)
{
	const char *mistake = gn_machine_word_mistake(word);

	return mistake ? gn_fail(err, -EINVAL, "the %s %s", what, mistake) : 0;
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
		return gn_fail(err, -EACCES, "the key %s: %m", m->key);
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
	while (next > ret) {
		if (!*--next)
			return gn_fail(err, -ENOMEM, "out of memory");
	}
	return 0;
}

int gn_ssh_failure(const struct gn_machine *m, char *said, struct gn_err *err)
{
	static const struct {
		const char *sign, *meaning;
	} refusals[] = {
		{ "IDENTIFICATION HAS CHANGED",
		  "has another host key than the known one: ask its administrator why, before you remove the old "
		  "one with ssh-keygen -R" },
		{ "Host key verification failed",
		  "has an unknown host key: log in once with ssh, and compare the fingerprint" },
		{ "UNPROTECTED PRIVATE KEY",
		  "was not offered your key, as others can read it: chmod 600 it" },
		{ "Permission denied (",
		  "refuses the login: check user and key; a key with a passphrase needs ssh-add" },
		{ "Too many authentication failures", "refuses the login: name the one key that it knows" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(refusals); i++) {
		if (strstr(said, refusals[i].sign))
			return gn_fail(err, -EACCES, "%s %s", m->host, refusals[i].meaning);
	}
	const char *line = gn_shell_one_line(said);

	return gn_fail(err, -ENOTCONN, "%s", *line ? line : "the connection was lost");
}
