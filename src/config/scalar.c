/* SPDX-License-Identifier: MIT */
#include "config/scalar.h"

#include <string.h>

#include "config/keys.h"
#include "util/log.h"
#include "util/printable.h"

#define DIGITS "0123456789"
#define JOINED "%s must be a single line, so its line breaks were replaced with spaces"

enum { DIGITS_MAX = 40, EXPONENT_MAX = 40 }; /* beyond the range and resolution of every key */

const char *gn_scalar_keyword(const struct gn_yaml *y)
{
	if (!y->quoted && (!strcmp(y->text, "True") || !strcmp(y->text, "TRUE")))
		return "true";
	if (!y->quoted && (!strcmp(y->text, "False") || !strcmp(y->text, "FALSE")))
		return "false";
	return y->text;
}

static bool consists_of(const char *text, const char *characters)
{
	return *text && !text[strspn(text, characters)];
}

static bool from_other_base(const char *text, char *ret)
{
	const bool hex = !strncmp(text, "0x", 2) && consists_of(text + 2, DIGITS "abcdefABCDEF");

	if (!hex && (strncmp(text, "0o", 2) || !consists_of(text + 2, "01234567")))
		return false;
	errno = 0;
	const unsigned long long value = strtoull(text + 2, NULL, hex ? 16 : 8);

	return !errno && snprintf(ret, GN_NUMBER_TEXT, "%llu", value) > 0;
}

/* Parse the rest of a number, which is empty or an exponent such as "e-3". */
static bool parse_exponent(const char *text, long *ret)
{
	*ret = 0;
	if (*text != 'e' && *text != 'E')
		return !*text;
	*ret = strtol(text + 1, NULL, 10);
	return consists_of(text + 1 + (text[1] == '+' || text[1] == '-'), DIGITS) && *ret >= -EXPONENT_MAX &&
	       *ret <= EXPONENT_MAX;
}

/* Move the decimal point in the text, because a conversion to double would round the value. */
static bool from_decimal(const char *text, char *ret)
{
	const char *whole = text + (*text == '+' || *text == '-');
	const long n_whole = (long)strspn(whole, DIGITS);
	const char *fraction = whole + n_whole + (whole[n_whole] == '.');
	const long n = n_whole + (long)strspn(fraction, DIGITS);
	long exponent;

	if (!n || n > DIGITS_MAX || !parse_exponent(fraction + (n - n_whole), &exponent))
		return false;
	const long point = n_whole + exponent;

	if (*text == '-')
		*ret++ = '-';
	for (long i = GN_MIN(point - 1, 0L); i < GN_MAX(point, n); i++) {
		if (i == point)
			*ret++ = '.';
		*ret++ = i < 0 || i >= n ? '0' : i < n_whole ? whole[i] : fraction[i - n_whole];
	}
	*ret = '\0';
	return true;
}

const char *gn_scalar_number(const struct gn_yaml *y, char buf[GN_NUMBER_TEXT])
{
	return !y->quoted && (from_other_base(y->text, buf) || from_decimal(y->text, buf)) ? buf : y->text;
}

const char *gn_scalar_count(const char *text, bool per_second, char buf[GN_NUMBER_TEXT])
{
	const int n = (int)strspn(text, DIGITS ".");
	const char *suffix = text + n + strspn(text + n, " ");
	const int exponent = *suffix == 'k' || *suffix == 'K' ? 3 : *suffix == 'M' ? 6 : 0;
	const char *rest = suffix + !!exponent;
	char number[DIGITS_MAX + 8];

	if (n > DIGITS_MAX || (*rest ? !per_second || strcmp(rest, "/s") : !exponent))
		return NULL;
	snprintf(number, sizeof(number), "%.*se%d", n, text, exponent);
	return from_decimal(number, buf) ? buf : NULL;
}

bool gn_parse_count(const char *text, uint64_t *ret)
{
	char buf[GN_NUMBER_TEXT];

	return gn_parse_u64(gn_scalar_count(text, false, buf) ? buf : text, ret);
}

bool gn_key_takes_count(const struct gn_key *k)
{
	return (k->type == GN_TYPE_UINT || k->type == GN_TYPE_DECIMAL) &&
	       !(k->help && strstr(k->help, "bytes"));
}

bool gn_rate_warning(const char *text, struct gn_err *ret)
{
	const int n = (int)strlen(text) - 3;
	const char *unit;
	uint64_t bits;

	if (n < 1 || strcasecmp(text + n, "bps") || !strcmp(text + n, "Bps") ||
	    gn_unit_parse(GN_QUANTITY_RATE, text, &bits, &unit) != GN_UNIT_OK || !bits)
		return false;
	gn_fail(ret, 0,
		"%s means %s, because \"bps\" is bytes per second, as in tc; write %s for bits, or %.*sBps for bytes",
		text, GN_AS_RATE(bits), GN_AS_RATE(bits / 8), n, text);
	return true;
}

/* Released files have labels in blocks of several lines, so such a block is not an error. */
static void join_lines(const struct gn_yaml *y, const char *key, struct gn_diagnostics *diag)
{
	char *text = (char *)y->text; /* text with line breaks is always a copy in the arena */
	const char *first_break = strchr(text, '\n');
	char place[GN_LOCATION_TEXT];

	if (!first_break || (!y->block && first_break[strspn(first_break, "\n")]) || !gn_join_lines(text))
		return;
	if (diag->reader)
		gn_yaml_warn(diag->reader, y->loc, JOINED, key);
	else
		gn_log(GN_LOG_WARNING, "%s: " JOINED, gn_location_text(diag, y->loc, place), key);
}

bool gn_scalar_line(const struct gn_yaml *y, const char *key, struct gn_diagnostics *diag)
{
	if (y->kind != GN_YAML_SCALAR)
		return true;
	join_lines(y, key, diag);
	if (!gn_has_control(y->text))
		return true;
	gn_diag_error(diag, y->loc, "%s must be a single line without tabs or control characters, not \"%s\"",
		      key, y->text);
	return false;
}
