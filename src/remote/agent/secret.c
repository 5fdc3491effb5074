/* SPDX-License-Identifier: MIT */
/* The text form of the secret that the coordinator shares with its agents. */
#include <fcntl.h>
#include <string.h>

#include "remote/agent/handshake.h"

enum { DIGITS = 2 * GN_AEAD_KEY_BYTES };

void gn_secret_format(const struct gn_aead_key *secret, char ret[GN_SECRET_TEXT])
{
	for (size_t i = 0; i < GN_AEAD_KEY_BYTES; i++)
		snprintf(ret + 2 * i, 3, "%02x", secret->bytes[i]);
	strcpy(ret + DIGITS, "\n");
}

int gn_secret_read(const char *path, struct gn_aead_key *ret, struct gn_err *err)
{
	const bool is_stdin = !strcmp(path, "-");
	const char *name = is_stdin ? "standard input" : path;
	GN_CLEANUP(gn_close_p) int fd = is_stdin ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
	char line[GN_SECRET_TEXT] = "";
	ssize_t got = fd < 0 ? -1 : 1;

	/* Standard input may stay open, so nothing beyond the line is read. */
	for (size_t n = 0; got == 1 && n <= DIGITS && !strchr(line, '\n'); n++)
		got = TEMP_FAILURE_RETRY(read(fd, &line[n], 1));
	if (got < 0)
		return gn_fail(err, -errno, "cannot read the secret from %s: %m", name);
	if (strspn(line, "0123456789abcdefABCDEF") != DIGITS || strcspn(line, "\r\n") != DIGITS)
		return gn_fail(err, -EINVAL,
			       "%s does not contain a secret of %d hexadecimal digits; "
			       "create one with `openssl rand -hex %d`",
			       name, DIGITS, GN_AEAD_KEY_BYTES);
	for (size_t i = 0; i < GN_AEAD_KEY_BYTES; i++)
		ret->bytes[i] = (uint8_t)strtoul((char[]){ line[2 * i], line[2 * i + 1], 0 }, NULL, 16);
	explicit_bzero(line, sizeof(line));
	return 0;
}
