/* SPDX-License-Identifier: MIT */
#include "import/map/quantity.h"

#include <ctype.h>
#include <math.h>
#include <string.h>

#include "util/util.h"

/* Return the length of the first of the @n @prefixes that @s starts with, or 0. */
static size_t match_prefix(const char *s, const char *const *prefixes, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (!strncmp(s, prefixes[i], strlen(prefixes[i])))
			return strlen(prefixes[i]);
	}
	return 0;
}

/* Return the length in bytes of the space at @s (including no-break, thin and narrow no-break spaces), or
 * 0. */
static size_t space_length(const char *s)
{
	static const char *const blanks[] = { " ", "\t", "\xc2\xa0", "\xe2\x80\x89", "\xe2\x80\xaf" };

	return match_prefix(s, blanks, GN_ARRAY_LEN(blanks));
}

static const char *skip_blanks(const char *s)
{
	for (size_t n; (n = space_length(s)); s += n)
		;
	return s;
}

/* Return the length in bytes of the thousands separator at @s (as in 1,234, 1.234, 1'234 or 1 234), or 0. */
static size_t thousands_separator(const char *s, char decimal)
{
	size_t n = *s == '\'' || ((*s == ',' || *s == '.') && *s != decimal) ? 1 : space_length(s);

	return n && gn_is_digit(s[n]) && gn_is_digit(s[n + 1]) && gn_is_digit(s[n + 2]) &&
			       !gn_is_digit(s[n + 3])
		       ? n
		       : 0;
}

bool gn_number_read(const char *text, char decimal, double *ret, const char **ret_rest)
{
	char plain[64], *end;
	size_t n = 0, digits = 0, mark;
	const char *s = skip_blanks(text);

	if (*s == '-' || *s == '+')
		plain[n++] = *s++;
	for (bool fraction = false; n < sizeof(plain) - 8; s++) {
		if (gn_is_digit(*s)) {
			plain[n++] = *s;
			digits++;
		} else if (*s == decimal && !fraction) {
			plain[n++] = '.';
			fraction = true;
		} else if (digits && !fraction && (mark = thousands_separator(s, decimal))) {
			s += mark - 1;
		} else {
			break;
		}
	}
	const bool exponent = (*s == 'e' || *s == 'E') &&
			      (gn_is_digit(s[1]) || ((s[1] == '-' || s[1] == '+') && gn_is_digit(s[2])));

	if (exponent)
		plain[n++] = *s++;
	for (size_t i = 0; exponent && i < 5 && (gn_is_digit(*s) || !i); i++)
		plain[n++] = *s++;
	plain[n] = '\0';
	const double value = strtod(plain, &end);

	if (!digits || *end || !isfinite(value) || gn_is_digit(*s))
		return false;
	*ret = value;
	*ret_rest = skip_blanks(s);
	return true;
}

double gn_time_unit(const char *word, size_t n)
{
	static const struct {
		double ns;
		const char *names;
	} units[] = {
		{ 1e9, " s sec secs second seconds " },
		{ 1e6, " ms msec msecs millisecond milliseconds " },
		{ 1e3, " us \xc2\xb5s \xce\xbcs usec usecs microsecond microseconds " },
		{ 1, " ns nsec nsecs nanosecond nanoseconds " },
	};
	char wanted[20];

	if (!n || n > 14)
		return 0;
	snprintf(wanted, sizeof(wanted), " %.*s ", (int)n, word);
	for (size_t i = 0; i < GN_ARRAY_LEN(units); i++) {
		if (strstr(units[i].names, wanted))
			return units[i].ns;
	}
	return 0;
}

bool gn_time_read(const char *text, char decimal, double bare_ns, double *ret_ns)
{
	const char *unit;
	double number;

	if (!gn_number_read(text, decimal, &number, &unit))
		return false;
	const double ns = *unit ? gn_time_unit(unit, strlen(unit)) : bare_ns;

	*ret_ns = number * ns;
	return ns > 0;
}

bool gn_rate_read(const char *text, double *ret_bps)
{
	static const char letters[] = "kmgt";
	const char *unit;
	double number, factor = 1;

	if (!gn_number_read(text, '.', &number, &unit) || !*unit)
		return false;
	const char *prefix = strchr(letters, tolower((unsigned char)*unit));

	if (prefix) {
		unit++;
		factor = pow(*unit == 'i' ? 1024 : 1000, (double)(prefix - letters + 1));
		unit += *unit == 'i';
	}
	if (*unit == 'B')
		factor *= strncasecmp(unit, "bit", 3) ? 8 : 1;
	if (strchr(unit, ' ') ||
	    !gn_is_one_of(unit, " b bit bits byte bytes bps b/s bit/s bits/s byte/s bytes/s "))
		return false;
	*ret_bps = number * factor * (*unit == 'b' && !strncasecmp(unit, "byte", 4) ? 8 : 1);
	return number >= 0;
}

uint64_t gn_round_rate(double bps)
{
	return bps >= 8 && bps <= GN_IMPORT_RATE_MAX ? (uint64_t)bps / 8 * 8 : 0;
}

/* Return the length in bytes of the hyphen, dash or minus sign at @s, or 0. */
static size_t dash_length(const char *s)
{
	static const char *const dashes[] = { "-",
					      "\xe2\x80\x90",
					      "\xe2\x80\x91",
					      "\xe2\x80\x92",
					      "\xe2\x80\x93",
					      "\xe2\x80\x94",
					      "\xe2\x80\x95",
					      "\xe2\x88\x92" };

	return match_prefix(s, dashes, GN_ARRAY_LEN(dashes));
}

bool gn_is_missing_value(const char *text)
{
	text = skip_blanks(text);
	if (!strchr(text, ' ') && gn_is_one_of(text, " nan n/a na null none n.a. #n/a "))
		return true;
	for (size_t n; (n = dash_length(text)); text = skip_blanks(text + n))
		;
	return !*text;
}
