/* SPDX-License-Identifier: MIT */
#include "remote/amqp/address.h"

#include <ctype.h>
#include <string.h>
#include <sys/auxv.h>

#include "util/text.h"

#define FILE_MAX 3000 /* bytes; the password must fit into AMQP's initial frame size of 4096 */

/* Overwrite the @n bytes of @password if they are part of the process's arguments or environment, which
 * ps(1) shows.
 *
 * The kernel places the arguments, the environment and the executable's path consecutively in memory. */
static void hide_password(const char *password, size_t n)
{
	const uintptr_t at = (uintptr_t)password;

	if (at >= (uintptr_t)program_invocation_name && at < getauxval(AT_EXECFN))
		memset((char *)at, '*', n);
}

static int read_file(const char *path, char **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t n = 0;
	const int r = f ? gn_text_slurp(f, FILE_MAX, &text, &n) : -errno;

	if (r < 0)
		return gn_fail(err, r, "cannot read the password file %s: %s", path, strerror(-r));
	while (n && text[n - 1] == '\n')
		n--;
	if (!n || memchr(text, '\n', n) || memchr(text, 0, n))
		return gn_fail(err, -EINVAL, "the password file %s is %s; it must contain only the password",
			       path, n ? "not one line of text" : "empty");
	*ret = gn_strndup(text, n);
	return 0;
}

int gn_password_read(const char *file, const char *given, char **ret, struct gn_err *err)
{
	const char *inherited = getenv("GOSSIPNET_PASSWORD"), *text = given ?: inherited;
	int r = 0;

	*ret = NULL;
	if (!file && !given)
		file = getenv("GOSSIPNET_PASSWORD_FILE");
	if (file && *file)
		r = read_file(file, ret, err);
	else if (text && *text)
		*ret = gn_strdup(text);
	if (inherited)
		hide_password(inherited, strlen(inherited));
	unsetenv("GOSSIPNET_PASSWORD");
	return r;
}

#define BLANKS	   " \t\r\n"
#define SEPARATORS "," BLANKS

static size_t scheme_length(const char *text)
{
	return !strncasecmp(text, "amqp://", 7) ? 7 : !strncasecmp(text, "amqps://", 8) ? 8 : 0;
}

/* A password may contain commas, so only a separator that precedes another address ends this one. */
static size_t address_length(const char *text)
{
	for (size_t n = 0;; n++) {
		const size_t gap = strspn(text + n, SEPARATORS);

		if (!text[n + gap] || (gap && scheme_length(text + n + gap)))
			return n;
	}
}

/* Decode percent-encoding (RFC 3986, section 2.1) in place. */
static bool decode(char *text)
{
	if (!text)
		return true;
	for (const char *from = text; (*text = *from++); text++) {
		if (*text != '%')
			continue;
		if (!isxdigit((unsigned char)from[0]) || !isxdigit((unsigned char)from[1]))
			return false;
		*text = (char)strtol((char[]){ from[0], from[1], 0 }, NULL, 16);
		if (!*text)
			return false;
		from += 2;
	}
	return true;
}

/* Terminate @text at the first @c. Return: the text after @c, or NULL. */
static char *cut(char *text, char c)
{
	char *at = text ? strchr(text, c) : NULL;

	if (at)
		*at++ = 0;
	return at;
}

/* Like read_address(), return the end of an error message, or NULL on success. */
static const char *read_host(char *host, struct gn_amqp_address *a)
{
	const bool bracket = *host == '[';
	char *rest = bracket ? cut(++host, ']') : host, *port = cut(rest, ':');

	if (!rest || (bracket && *rest) || (port && strchr(port, ':')))
		return "has a malformed host; write an IPv6 address as in amqp://[::1]:5672/";
	if (!*host || !decode(host))
		return "has no host; expected amqp://HOST/";
	a->host = host;
	a->port = a->tls ? 5671 : 5672;
	if (port) {
		const long number = strtol(port, &rest, 10);

		if (*rest || number < 1 || number > UINT16_MAX)
			return "has an invalid port; expected a number from 1 to "
			       "65535, as in amqp://USER@HOST:PORT/";
		a->port = (uint16_t)number;
	}
	return NULL;
}

static const char *read_address(char *text, struct gn_amqp_address *a)
{
	char *host = text + scheme_length(text), *at = strrchr(host, '@'), *user = at ? host : NULL;

	if (host == text)
		return "does not begin with amqp:// or amqps://; expected amqp://USER@HOST/";
	a->tls = text[4] != ':';
	if (at) {
		*at = 0;
		host = at + 1;
	}
	if (user && strchr(user, '/'))
		return "has a / before the @; in a user name or password, "
		       "write / as %2F and @ as %40";
	if (strpbrk(host, SEPARATORS))
		return "contains a comma or space; write several addresses "
		       "as amqp://ONE/,amqp://OTHER/";
	if (strpbrk(host, "?#"))
		return "has unsupported parameters; remove the ? or # and the text after it";

	char *password = cut(user, ':'), *virtual_host = cut(host, '/');

	if (!decode(user) || !decode(password) || !decode(virtual_host))
		return "has an invalid percent-encoding; write a literal % as %25";
	if (virtual_host && strlen(virtual_host) > UINT8_MAX)
		return "has a virtual host name longer than 255 bytes";
	a->user = user && *user ? user : NULL;
	a->password = password && *password ? password : NULL;
	a->virtual_host = virtual_host && *virtual_host ? virtual_host : "/";
	return read_host(host, a);
}

/* Remove the password from @name, which is a copy of the address at @original, and hide it in the
 * original. */
static void remove_password(char *name, const char *original)
{
	char *colon = strchr(name + scheme_length(name), ':');
	const char *at = colon ? strrchr(colon, '@') : NULL;

	if (!at)
		return;
	hide_password(original + (colon + 1 - name), (size_t)(at - colon - 1));
	memmove(colon, at, strlen(at) + 1);
}

int gn_amqp_addresses_read(struct gn_arena *arena, const char *text, struct gn_amqp_address **ret,
			   struct gn_err *err)
{
	text += strspn(text, SEPARATORS);
	for (unsigned i = 1; i == 1 || *text; i++) {
		const size_t n = address_length(text);
		struct gn_amqp_address *a = gn_arena_alloc(arena, sizeof(*a));
		char *name = gn_arena_copy(arena, text, n), *parts = gn_arena_copy(arena, text, n);

		remove_password(name, text);
		text += n + strspn(text + n, SEPARATORS);

		const char *error = read_address(parts, a);

		if (error && i == 1 && !*text)
			return gn_fail(err, -EINVAL, "the broker's address %s", error);
		if (error)
			return gn_fail(err, -EINVAL, "the address of broker %u %s", i, error);
		a->name = name;
		*ret = a;
		ret = &a->next;
	}
	return 0;
}
