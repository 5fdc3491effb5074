/* SPDX-License-Identifier: MIT */
/*
 * Compares a reply that no `expect` vouches for with the healthy ones, which came before the first fault.
 * Numbers, names and most words vary in a healthy service, so only the form of a reply is compared. That is a
 * guess, and each guess that matters is recorded as a gap.
 */
#include <ctype.h>
#include <string.h>

#include "live/features/clients/process/client.h"

#define CALM_DEFAULT (2 * GN_SEC) /* the healthy period of a run without a schedule */

enum { EXAMINED = 160 /* bytes */, FIRST_REPLIES = 10, WORD_MAX = 16 };

static const char error_keywords[] =
	"ERR ERROR SERVER_ERROR CLIENT_ERROR NOREPLICAS READONLY LOADING MISCONF OOM"
	" MASTERDOWN CLUSTERDOWN TRYAGAIN MOVED NOAUTH NOPERM WRONGTYPE";
static const char bad_words[] =
	"err error errors fail failed failure fatal exception down unavailable unreachable"
	" unhealthy refused denied rejected timeout timed busy overloaded retry readonly"
	" invalid bad cannot unable not sorry maintenance";
static const char good_words[] =
	"ok success succeeded stored saved done accepted committed acknowledged pong";

/* The bits of a form. Those from MARK on have its first character if that is punctuation, or else the hash of
 * its first word if that is in capitals. */
enum {
	IS_ERROR = 1,
	SOUNDS_BAD = 2,
	SOUNDS_GOOD = 4,
	HAS_WORD = 8,
	HAS_WORDS = 16,
	IS_EMPTY = 32,
	MARK = 64
};

/* Return whether the text after a word denies that word, as in "error": null and ok=false. */
static bool is_denied(const char *rest)
{
	static const char *const denials[] = { "false", "null", "0", "\"\"", "[]" };

	rest += strspn(rest, "\" ");
	if (*rest != ':' && *rest != '=')
		return false;
	rest += strspn(rest, ":= ");
	for (size_t i = 0; i < GN_ARRAY_LEN(denials); i++)
		if (!strncmp(rest, denials[i], strlen(denials[i])))
			return true;
	return false;
}

static bool names_node(const struct gn_topology *t, const char *word)
{
	enum { NAMES_MAX = 64 }; /* the names in a larger topology have numbers */

	for (uint32_t i = 0; i < t->n_nodes && i < NAMES_MAX; i++)
		if (!strcmp(t->nodes[i].name, word))
			return true;
	return false;
}

/* Return the bits for the lowercase @word at @position, which the text @rest follows. */
static uint32_t sense_of(struct gn_reply_forms *f, const char *word, uint32_t position, const char *rest)
{
	const bool is_code = strlen(word) == 3 && strspn(word, "0123456789") == 3;

	/* A number is a status code only as long as it has not behaved like a counter or a measurement. */
	if (!f->n_replies && !f->code_position && is_code && gn_has_word("200 201 204 250", word))
		f->code_position = position;
	if (position == f->code_position && is_code && strchr("045", *word))
		return SOUNDS_BAD;
	if (position == f->code_position && !gn_has_word("200 201 204 250", word))
		f->code_position = 0;
	if (gn_has_word(good_words, word))
		return is_denied(rest) ? SOUNDS_BAD : SOUNDS_GOOD;
	if (!gn_has_word(bad_words, word) || is_denied(rest))
		return 0;
	return position == 1 && gn_has_word("error errors", word) ? IS_ERROR : SOUNDS_BAD;
}

static uint32_t form_of(const struct gn_topology *t, struct gn_reply_forms *f, const char *text)
{
	char word[WORD_MAX] = "";
	uint32_t form = !*text ? IS_EMPTY : ispunct((unsigned char)*text) ? MARK * (uint32_t)*text : 0;

	if (sscanf(text + (*text == '-'), "%15[A-Za-z0-9_]", word) == 1 && word[1] &&
	    !word[strspn(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_")])
		form += *text == '-' || gn_has_word(error_keywords, word)
				? IS_ERROR
				: MARK * (uint32_t)gn_hash_bytes(GN_HASH_START, word, strlen(word));
	for (uint32_t position = 0; *text; text += *text != '\0') {
		size_t n = 0;

		for (; isalnum((unsigned char)*text) || *text == '_'; text++)
			if (n < sizeof(word) - 1)
				word[n++] = (char)tolower((unsigned char)*text);
		word[n] = '\0';
		if (n)
			form |= sense_of(f, word, ++position, text);
		if (*text && !strpbrk(word, "0123456789") && word[strspn(word, "abcdef")] &&
		    !names_node(t, word))
			form |= form & HAS_WORD ? HAS_WORDS : HAS_WORD;
	}
	return form;
}

static bool has(const struct gn_form_set *s, uint32_t form)
{
	for (uint32_t i = 0; i < s->n; i++)
		if (s->all[i] == form)
			return true;
	return s->n == GN_ARRAY_LEN(s->all) && !(form & (IS_ERROR | SOUNDS_BAD)); /* no form is fixed */
}

static void learn(struct gn_form_set *s, uint32_t form)
{
	if (s->n && s->all[0] & ~form & SOUNDS_BAD) /* the service was still starting */
		s->n = 0;
	if (!has(s, form) && s->n < GN_ARRAY_LEN(s->all))
		s->all[s->n++] = form;
}

/* Return when the schedule first disturbs a client after its @start. An earlier entry only sets the scene. */
static gn_time end_of_calm(const struct gn_topology *t, gn_time start)
{
	gn_time end = GN_NEVER;

	for (uint32_t i = 0; i < t->n_actions; i++)
		if (t->actions[i].entry && t->actions[i].what != GN_ACTION_LOAD && t->actions[i].at > start)
			end = GN_MIN(end, t->actions[i].at);
	for (uint32_t i = 0; i < t->n_commands; i++)
		if (t->commands[i].at > start)
			end = GN_MIN(end, t->commands[i].at);
	return end == GN_NEVER ? start + CALM_DEFAULT : end;
}

/* Copy the beginning of the reply as one line, in which a space follows each word. Of HTML, copy only the
 * text. Return: false if the reply is binary. */
static bool copy_text(const struct gn_exchange_result *reply, char ret[EXAMINED + 2])
{
	bool is_in_tag = false;
	size_t n = 0;

	for (size_t i = 0; i < reply->n && n < EXAMINED; i++) {
		const unsigned char c = (unsigned char)reply->reply[i];

		if (iscntrl(c) && !isspace(c))
			return false;
		is_in_tag |= c == '<' && *reply->reply == '<';
		if (!is_in_tag && !isspace(c))
			ret[n++] = (char)c;
		else if (n && ret[n - 1] != ' ')
			ret[n++] = ' ';
		is_in_tag &= c != '>';
	}
	strcpy(ret + n, n && ret[n - 1] != ' ' ? " " : "");
	return true;
}

bool gn_reply_examine(struct gn_client *c, enum gn_op_function function, bool is_audit,
		      struct gn_exchange_result *reply)
{
	const struct gn_exchange_plan *x = gn_client_request(c->plan, function);
	const bool has_status = x->kind == GN_EXCHANGE_HTTP;
	struct gn_reply_forms *f = &c->forms[function];
	char text[EXAMINED + 2];

	if (reply->outcome || x->expect || reply->status >= 300 || x->resp || gn_exchange_only_connects(x) ||
	    gn_client_kinds[x->kind].interprets_replies)
		return !reply->outcome;
	const bool is_text = copy_text(reply, text);

	if (!is_text && (has_status || f->healthy.n > 1)) /* only a constant length is a form */
		return true;
	if (!is_text)
		snprintf(text, sizeof(text), "%zu bytes of binary data", reply->n);
	uint32_t form = is_text ? form_of(c->o->topology, f, text) : MARK * (uint32_t)reply->n;

	form &= has_status ? ~(uint32_t)(HAS_WORD | HAS_WORDS) : UINT32_MAX;
	f->calm_until = f->calm_until ?: end_of_calm(c->o->topology, c->plan->start);
	const bool is_calm = !f->healthy.n || (gn_now() < c->start + f->calm_until &&
					       (!(form & SOUNDS_BAD) || f->n_replies < FIRST_REPLIES));
	const bool is_harmless = !(form & (IS_ERROR | SOUNDS_BAD));

	f->n_replies += !is_audit;
	if (is_calm && !is_audit && !(form & IS_ERROR))
		learn(&f->healthy, form);
	if (has(&f->healthy, form))
		return true;
	/* Another target may have another role, and the audit must not reject what the client accepts. */
	if (is_harmless && (is_calm || !is_audit))
		learn(&f->tolerated, form);
	for (size_t n = strlen(text); n && text[n - 1] == ' ';)
		text[--n] = '\0';
	if (!has(&f->tolerated, form)) {
		reply->outcome = GN_REPLY_UNEXPECTED;
		reply->is_presumed = !(form & IS_ERROR);
		snprintf(reply->detail, sizeof(reply->detail), "%.100s", *text ? text : "an empty reply");
	}
	if (!is_audit && is_harmless)
		gn_client_report_gap(c, GN_GAP_UNUSUAL_REPLY,
				     "got the reply \"%.60s\", unlike all healthy ones", text);
	else if (!is_audit && (reply->is_presumed || !f->healthy.n))
		gn_client_report_gap(c, GN_GAP_PRESUMED_ERROR, "took the reply \"%.60s\" for an error", text);
	return false;
}
