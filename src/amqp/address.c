/* SPDX-License-Identifier: MIT */
#include "amqp/address.h"

#include <ctype.h>
#include <string.h>

#include "amqp/password.h"

#define BLANKS	" \t\r\n"
#define BETWEEN "," BLANKS

static size_t scheme_length(const char *text)
{
	return !strncasecmp(text, "amqp://", 7) ? 7 : !strncasecmp(text, "amqps://", 8) ? 8 : 0;
}

/* A password may have a comma too: only one before the next address counts. */
static size_t address_length(const char *text)
{
	for (size_t n = 0;; n++) {
		const size_t gap = strspn(text + n, BETWEEN);

		if (!text[n + gap] || (gap && scheme_length(text + n + gap)))
			return n;
	}
}

/* RFC 3986, 2.1, in place. */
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

/* End @text at the first @c. Return: what follows, or NULL. */
static char *cut(char *text, char c)
{
	char *at = text ? strchr(text, c) : NULL;

	if (at)
		*at++ = 0;
	return at;
}

/* This and the next return what is wrong, or NULL. */
static const char *read_host(char *host, struct gn_amqp_address *a)
{
	const bool bracket = *host == '[';
	char *rest = bracket ? cut(++host, ']') : host, *port = cut(rest, ':');

	if (!rest || (bracket && *rest) || (port && strchr(port, ':')))
		return "has a malformed host: an IPv6 address is written as in amqp://[::1]:5672/";
	if (!*host || !decode(host))
		return "names no host: write amqp://HOST/";
	a->host = host;
	a->port = a->tls ? 5671 : 5672;
	if (port) {
		const long number = strtol(port, &rest, 10);

		if (*rest || number < 1 || number > UINT16_MAX)
			return "has a port that is no number from 1 to 65535: write amqp://USER@HOST:PORT/";
		a->port = (uint16_t)number;
	}
	return NULL;
}

static const char *read_address(char *text, struct gn_amqp_address *a)
{
	char *host = text + scheme_length(text), *at = strrchr(host, '@'), *user = at ? host : NULL;

	if (host == text)
		return "does not begin with amqp:// or amqps://: write amqp://USER@HOST/";
	a->tls = text[4] != ':';
	if (at) {
		*at = 0;
		host = at + 1;
	}
	if (user && strchr(user, '/'))
		return "has a / before its @: within a name or password, write / as %2F and @ as %40";
	if (strpbrk(host, BETWEEN))
		return "has a comma or blank in it: several are written as amqp://ONE/,amqp://OTHER/";
	if (strpbrk(host, "?#"))
		return "has parameters: leave out the ? or # and what follows";

	char *password = cut(user, ':'), *virtual_host = cut(host, '/');

	if (!decode(user) || !decode(password) || !decode(virtual_host))
		return "has a % that stands for no character: write % itself as %25";
	if (virtual_host && strlen(virtual_host) > UINT8_MAX)
		return "has a virtual host of more than 255 bytes";
	a->user = user && *user ? user : NULL;
	a->password = password && *password ? password : NULL;
	a->virtual_host = virtual_host && *virtual_host ? virtual_host : "/";
	return read_host(host, a);
}

/* @name is a copy of the address that stands at @original. */
static void remove_password(char *name, const char *original)
{
	char *colon = strchr(name + scheme_length(name), ':');
	const char *at = colon ? strrchr(colon, '@') : NULL;

	if (!at)
		return;
	gn_password_hide(original + (colon + 1 - name), (size_t)(at - colon - 1));
	memmove(colon, at, strlen(at) + 1);
}

int gn_amqp_addresses_read(struct gn_arena *arena, const char *text, struct gn_amqp_address **ret,
			   struct gn_err *err)
{
	text += strspn(text, BETWEEN);
	for (unsigned i = 1; i == 1 || *text; i++) {
		const size_t n = address_length(text);
		struct gn_amqp_address *a = gn_arena_alloc(arena, sizeof(*a));
		char *name = gn_arena_copy(arena, text, n), *parts = gn_arena_copy(arena, text, n);

		if (!a || !name || !parts)
			return gn_fail(err, -ENOMEM, "out of memory");
		remove_password(name, text);
		text += n + strspn(text + n, BETWEEN);

		const char *wrong = read_address(parts, a);

		if (wrong && i == 1 && !*text)
			return gn_fail(err, -EINVAL, "the broker's address %s", wrong);
		if (wrong)
			return gn_fail(err, -EINVAL, "the address of broker %u %s", i, wrong);
		a->name = name;
		*ret = a;
		ret = &a->next;
	}
	return 0;
}
