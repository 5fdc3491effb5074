/* SPDX-License-Identifier: MIT */
/* Generates a JSON Schema (draft 2020-12) from the key tables, so that editors can validate topology
 * files. */
#include <inttypes.h>
#include <string.h>

#include "config/key_support.h"
#include "config/decode.h"
#include "config/scalar.h"
#include "config/selector_keys.h"

/* YAML reads an unquoted 12 as a number, but it is also a valid name. */
#define NAME	   "\"type\": [\"string\", \"integer\"], \"pattern\": \"^[A-Za-z0-9_][A-Za-z0-9_.-]{0,62}$\""
#define ANY_LETTER "A-Za-z0-9_\\u00a0-\\uffff"
#define TITLE \
	"\"type\": [\"string\", \"integer\"], \"pattern\": \"^[" ANY_LETTER "][" ANY_LETTER ".-]{0,62}$\""
/* A reference may spell a region with spaces and accents. */
#define LETTER	      "A-Za-z0-9_\\u00c0-\\u1eff"
#define REFERENCE     "\"type\": [\"string\", \"integer\"], \"pattern\": \"^[" LETTER "][" LETTER ". -]{0,62}$\""
#define NAMES	      "\"type\": \"array\", \"items\": { " REFERENCE " }"
#define PAIR	      NAMES ", \"minItems\": 2, \"maxItems\": 2"
#define NAME_OR_NAMES "\"anyOf\": [{ " REFERENCE " }, { " NAMES " }]"

#define SCALAR "\"type\": [\"string\", \"number\", \"boolean\"]"
#define TEXT_OR_TEXTS \
	"\"anyOf\": [{ \"type\": \"string\" }, { \"type\": \"array\", \"items\": { " SCALAR " } }]"

/* Schema fragments of the types that do not depend on the key. */
static const char *const constants[] = {
	[GN_TYPE_NAME] = NAME,
	[GN_TYPE_TITLE] = TITLE,
	[GN_TYPE_REFERENCE] = REFERENCE,
	[GN_TYPE_REFERENCES] = NAME_OR_NAMES,
	[GN_TYPE_PAIR] = PAIR,
	[GN_TYPE_PAIR_OR_NETWORK] = "\"anyOf\": [{ \"const\": \"network\" }, { " PAIR " }]",
	[GN_TYPE_NAME_LISTS] = "\"type\": \"array\", \"minItems\": 1, \"items\": { " NAME_OR_NAMES " }",
	[GN_TYPE_BOOL] = "\"type\": \"boolean\"",
	[GN_TYPE_FORGET] = "\"type\": \"string\", \"pattern\": \"^(never|after [0-9]+ rounds?|"
			   "lost interest with probability [0-9]+([.][0-9]+)?)$\"",
	[GN_TYPE_TREE] = "\"type\": [\"string\", \"number\", \"boolean\", \"array\", \"object\"]",
	[GN_TYPE_FILES] = TEXT_OR_TEXTS,
	[GN_TYPE_COMMAND] = TEXT_OR_TEXTS,
	[GN_TYPE_VALUES] = "\"anyOf\": [{ " SCALAR " }, { \"type\": \"array\", \"items\": { " SCALAR " } }]",
};

/* The same for the keys of a schedule entry, in which a selector may stand for a name. */
#define SELECTOR "{ \"$ref\": \"#/$defs/selector\" }"
#define TARGET	 "{ \"anyOf\": [{ " REFERENCE " }, " SELECTOR "] }"
#define TARGETS	 "\"anyOf\": [" TARGET ", { \"type\": \"array\", \"items\": " TARGET " }]"
#define ENDS	 "\"type\": \"array\", \"items\": " TARGET ", \"minItems\": 2, \"maxItems\": 2"
static const char *const with_selectors[] = {
	[GN_TYPE_REFERENCES] = TARGETS,
	[GN_TYPE_PAIR] = ENDS,
	[GN_TYPE_PAIR_OR_NETWORK] = "\"anyOf\": [{ \"const\": \"network\" }, { " ENDS " }]",
	[GN_TYPE_NAME_LISTS] = "\"anyOf\": [" SELECTOR
			       ", { \"type\": \"array\", \"minItems\": 1, \"items\": { " TARGETS " } }]",
};

struct json {
	FILE *f;
	bool in_action;
	const struct gn_protocol *(*protocol_at)(size_t i);
};

static void write_map(const struct json *j, const struct gn_schema *s, int indent);

/* The key tables contain no control characters, so only quotes and backslashes need escaping. */
static void write_text(FILE *f, const char *text)
{
	fputc('"', f);
	for (; *text; text++) {
		if (*text == '"' || *text == '\\')
			fputc('\\', f);
		fputc(*text, f);
	}
	fputc('"', f);
}

/* YAML reads the keywords true and false as booleans, so they are written unquoted. */
static void write_word(FILE *f, const char *word)
{
	if (gn_has_word("true false", word))
		fputs(word, f);
	else
		write_text(f, word);
}

/* Begin a new line with @text. */
static void write_line(FILE *f, int indent, const char *text)
{
	fprintf(f, "\n%*s%s", indent * 2, "", text);
}

static void write_choices(FILE *f, const struct gn_key *k)
{
	fprintf(f, "\"enum\": [");
	for (size_t i = 0; k->choices[i]; i++) {
		fprintf(f, i ? ", " : "");
		write_word(f, k->choices[i]);
	}
	fprintf(f, "]");
}

/* A quantity is a string with a unit; some quantities also accept a plain number. */
static void write_quantity(FILE *f, enum gn_type type)
{
	static const struct {
		enum gn_quantity quantity;
		const char *bare;
	} forms[] = {
		[GN_TYPE_DURATION] = { GN_QUANTITY_DURATION, NULL },
		[GN_TYPE_RATE] = { GN_QUANTITY_RATE, NULL },
		[GN_TYPE_PERCENT] = { GN_QUANTITY_PERCENT, NULL },
		[GN_TYPE_SIZE] = { GN_QUANTITY_SIZE, "\"type\": \"integer\", \"minimum\": 0" },
		[GN_TYPE_PROBABILITY] = { GN_QUANTITY_PROBABILITY,
					  "\"type\": \"number\", \"minimum\": 0, \"maximum\": 1" },
	};
	const char *bare = forms[type].bare;

	if (bare)
		fprintf(f, "\"anyOf\": [{ %s }, { ", bare);
	fprintf(f, "\"type\": \"string\", \"pattern\": ");
	write_text(f, gn_unit_pattern(forms[type].quantity));
	if (bare)
		fprintf(f, " }]");
}

static void write_items(const struct json *j, const struct gn_key *k, int indent)
{
	FILE *f = j->f;

	fprintf(f, "\"type\": \"array\", \"items\": {");
	write_map(j, k->inner, indent + 1);
	write_line(f, indent, "}");
}

static void write_items_or_map(const struct json *j, const struct gn_key *k, int indent)
{
	FILE *f = j->f;

	fprintf(f, "\"anyOf\": [{ ");
	write_items(j, k, indent);
	fprintf(f, " }, {");
	write_map(j, k->inner, indent);
	fprintf(f, " }]");
}

static void write_string_map(const struct json *j, const struct gn_key *k, int indent)
{
	fputs("\"anyOf\": [{ \"type\": \"object\", \"additionalProperties\": { ", j->f);
	if (k->inner) {
		fputs("\"anyOf\": [{ " SCALAR " }, {", j->f);
		write_map(j, k->inner, indent);
		fputs(" }]", j->f);
	} else {
		fputs(SCALAR, j->f);
	}
	fputs(" } }, { \"type\": \"array\", \"items\": { \"type\": \"string\", \"pattern\": \"=\" } }]",
	      j->f);
}

/* A decimal number with the bounds of key @k. */
static void write_range(FILE *f, const struct gn_key *k)
{
	fprintf(f, "\"type\": \"number\", \"minimum\": %s, \"maximum\": %s", GN_AS_DECIMAL(k->min),
		GN_AS_DECIMAL(k->max));
}

/* A map from names to weights, or a list of names and such maps. */
static void write_weights(FILE *f, const struct gn_key *k)
{
	fprintf(f, "\"anyOf\": [{ \"type\": \"object\", \"additionalProperties\": { ");
	write_range(f, k);
	fprintf(f, " } }, { \"type\": \"array\", \"items\": { \"anyOf\": [{ " REFERENCE
		   " }, { \"type\": \"object\", \"additionalProperties\": { ");
	write_range(f, k);
	fprintf(f, " } }] } }]");
}

static void write_protocol(const struct json *j)
{
	const struct gn_protocol *q;

	fprintf(j->f, "\"anyOf\": [{ \"enum\": [");
	for (size_t i = 0; (q = j->protocol_at(i)); i++) {
		fprintf(j->f, i ? ", " : "");
		write_text(j->f, q->name);
	}
	fprintf(j->f, "] }, { \"type\": \"string\", \"pattern\": \"/\" }]");
}

static void write_number(FILE *f, const struct gn_key *k)
{
	if (k->type == GN_TYPE_INT)
		fprintf(f, "\"type\": \"integer\", \"minimum\": %" PRId64 ", \"maximum\": %" PRId64,
			(int64_t)k->min, (int64_t)k->max);
	else
		fprintf(f, "\"type\": \"integer\", \"minimum\": %" PRIu64 ", \"maximum\": %" PRIu64, k->min,
			k->max);
}

static void write_plain_type(const struct json *j, const struct gn_key *k, int indent)
{
	FILE *f = j->f;

	switch (k->type) {
	case GN_TYPE_NAME:
	case GN_TYPE_TITLE:
	case GN_TYPE_REFERENCE:
	case GN_TYPE_REFERENCES:
	case GN_TYPE_PAIR:
	case GN_TYPE_PAIR_OR_NETWORK:
	case GN_TYPE_NAME_LISTS:
	case GN_TYPE_BOOL:
	case GN_TYPE_FORGET:
	case GN_TYPE_TREE:
	case GN_TYPE_FILES:
	case GN_TYPE_COMMAND:
	case GN_TYPE_VALUES:
		fputs((j->in_action && gn_key_names_nodes(k) ? with_selectors : constants)[k->type], f);
		return;
	case GN_TYPE_STRING_MAP:
		write_string_map(j, k, indent);
		return;
	case GN_TYPE_STRING:
	case GN_TYPE_TRACE:
		fprintf(f, "\"type\": [\"string\", \"number\", \"boolean\"], \"maxLength\": %" PRIu64,
			k->max);
		return;
	case GN_TYPE_CHOICE:
		write_choices(f, k);
		return;
	case GN_TYPE_UINT:
	case GN_TYPE_INT:
		write_number(f, k);
		return;
	case GN_TYPE_DURATION:
	case GN_TYPE_RATE:
	case GN_TYPE_PERCENT:
	case GN_TYPE_SIZE:
	case GN_TYPE_PROBABILITY:
		write_quantity(f, k->type);
		return;
	case GN_TYPE_DECIMAL:
		write_range(f, k);
		return;
	case GN_TYPE_PROTOCOL:
		write_protocol(j);
		return;
	case GN_TYPE_DISTRIBUTION:
		fprintf(f, "\"anyOf\": [{ ");
		write_choices(f, k);
		fprintf(f, " }, { \"type\": \"string\", \"pattern\": \"/\" }]");
		return;
	case GN_TYPE_MAP:
		write_map(j, k->inner, indent);
		return;
	case GN_TYPE_MAPS:
		write_items(j, k, indent);
		return;
	case GN_TYPE_MAPS_OR_MAP:
		write_items_or_map(j, k, indent);
		return;
	case GN_TYPE_WEIGHTS:
		write_weights(f, k);
		return;
	}
}

/* Write the alternative for a count such as 1k, or a rate such as 100/s. */
static void write_count(FILE *f, bool per_second)
{
	fprintf(f, " \"type\": \"string\", \"pattern\": \"^[0-9.]+ *%s$\"",
		per_second ? "([kKM]|[kKM]?/s)" : "[kKM]");
}

/* A scalar key with an inner schema also accepts a map. */
static void write_type(const struct json *j, const struct gn_key *k, int indent)
{
	const bool or_map = k->inner && k->type != GN_TYPE_MAP && k->type != GN_TYPE_MAPS &&
			    k->type != GN_TYPE_MAPS_OR_MAP && k->type != GN_TYPE_STRING_MAP;

	if (or_map || gn_key_takes_count(k))
		fprintf(j->f, "\"anyOf\": [{ ");
	write_plain_type(j, k, indent);
	if (gn_key_takes_count(k)) {
		fprintf(j->f, " }, {");
		write_count(j->f, !strcmp(k->name, "rate"));
	}
	if (or_map) {
		fprintf(j->f, " }, {");
		write_map(j, k->inner, indent);
	}
	if (or_map || gn_key_takes_count(k))
		fprintf(j->f, " }]");
}

/* Write the key's help text, its default and the kinds of run that do not act on it. */
static void write_description(FILE *f, const struct gn_key *k)
{
	const struct gn_key_support none = { 0 }, *s = k->support ? k->support : &none;
	const char *note = k->default_note,
		   *only = s->rejected_by == GN_BACKEND_SIM ? "live runs" : "the simulator";
	GN_CLEANUP(gn_free_p) char *preset = note ? gn_format(" (default: %s)", note) : NULL;
	GN_CLEANUP(gn_free_p) char *ignored = s->ignored_by ? gn_format(". No effect %s", s->warning) : NULL;
	GN_CLEANUP(gn_free_p) char *rejected = NULL;
	GN_CLEANUP(gn_free_p) char *text = NULL;

	if (s->rejected_by && s->value)
		rejected = gn_format(". Only for %s: %s", only, s->value);
	else if (s->exception)
		rejected = gn_format(". Only for %s, except %s", only, s->exception);
	else if (s->rejected_by)
		rejected = gn_format(". Only for %s", only);
	text = gn_format("%s%s%s%s", k->help, preset ? preset : "", ignored ? ignored : "",
			 rejected ? rejected : "");
	write_text(f, text);
}

static void write_key(const struct json *j, const struct gn_key *k, int indent)
{
	FILE *f = j->f;
	bool bare = k->type == GN_TYPE_UINT || k->type == GN_TYPE_INT || k->type == GN_TYPE_DECIMAL ||
		    k->type == GN_TYPE_BOOL ||
		    (k->type == GN_TYPE_SIZE && k->value && !k->value[strspn(k->value, "0123456789")]);

	write_text(f, k->name);
	fprintf(f, ": {");
	write_line(f, indent + 1, "\"description\": ");
	write_description(f, k);
	fprintf(f, ",");
	write_line(f, indent + 1, "");
	write_type(j, k, indent + 1);
	if (k->value && bare) {
		fprintf(f, ", \"default\": %s", k->value);
	} else if (k->value) {
		fprintf(f, ", \"default\": ");
		write_text(f, k->value);
	}
	write_line(f, indent, "}");
}

static void write_required(FILE *f, const struct gn_schema *s, unsigned graph, int indent)
{
	bool any = false;

	for (size_t i = 0; i < s->n; i++) {
		if (graph ? !(s->keys[i].needed & graph) : !s->keys[i].required)
			continue;
		if (!any && !graph) {
			fprintf(f, ",");
			write_line(f, indent, "");
		}
		fprintf(f, any ? ", " : "\"required\": [");
		write_text(f, s->keys[i].name);
		any = true;
	}
	if (any)
		fprintf(f, "]");
}

static void write_models(FILE *f, const struct gn_schema *s, int indent)
{
	const struct gn_key *graph = &s->keys[0];
	bool any = false;

	fprintf(f, ",");
	write_line(f, indent, "\"allOf\": [");
	for (unsigned g = 0; g < GN_GRAPHS; g++) {
		unsigned needed = 0;

		for (size_t i = 0; i < s->n; i++)
			needed |= s->keys[i].needed & 1u << g;
		if (!needed)
			continue;
		fprintf(f, any ? "," : "");
		write_line(f, indent + 1, "");
		fprintf(f, "{ \"if\": { \"properties\": { \"graph\": { \"const\": \"%s\" } } }, \"then\": { ",
			graph->choices[g]);
		write_required(f, s, needed, 0);
		fprintf(f, " } }");
		any = true;
	}
	write_line(f, indent, "]");
}

static void write_parameter_type(FILE *f, const struct gn_parameter *k)
{
	const struct gn_key choice = { .choices = k->choices };
	char min[GN_PARAMETER_TEXT], max[GN_PARAMETER_TEXT];

	switch (k->type) {
	case GN_PARAMETER_WHOLE:
	case GN_PARAMETER_MESSAGE:
	case GN_PARAMETER_DECIMAL:
		fprintf(f, "\"type\": \"%s\", \"minimum\": %s, \"maximum\": %s",
			k->type == GN_PARAMETER_DECIMAL ? "number" : "integer",
			gn_parameter_text(k, k->min, min), gn_parameter_text(k, k->max, max));
		if (gn_key_takes_count(&(struct gn_key){ .type = GN_TYPE_UINT, .help = k->help })) {
			fprintf(f, " }, {");
			write_count(f, false);
		}
		return;
	case GN_PARAMETER_DURATION:
		write_quantity(f, GN_TYPE_DURATION);
		return;
	case GN_PARAMETER_CHOICE:
		write_choices(f, &choice);
		return;
	case GN_PARAMETER_SWITCH:
		fprintf(f, "\"type\": \"boolean\"");
		return;
	}
}

/* A parameter that several protocols define may match any of the definitions. */
static void write_parameter(const struct json *j, const char *name, int indent)
{
	const struct gn_protocol *q;
	bool any = false;

	write_line(j->f, indent, "");
	write_text(j->f, name);
	fprintf(j->f, ": { \"anyOf\": [");
	for (size_t i = 0; (q = j->protocol_at(i)); i++) {
		const struct gn_parameter *k = gn_parameter_find(q, name);
		GN_CLEANUP(gn_free_p) char *help = k ? gn_format("%s: %s", q->name, k->help) : NULL;

		if (!k)
			continue;
		fprintf(j->f, any ? "," : "");
		write_line(j->f, indent + 1, "{ \"description\": ");
		write_text(j->f, help);
		fprintf(j->f, ", ");
		write_parameter_type(j->f, k);
		fprintf(j->f, " }");
		any = true;
	}
	write_line(j->f, indent, "] }");
}

/* Return true if no earlier protocol has a parameter called @name. */
static bool is_first(const struct json *j, size_t protocol, const char *name)
{
	for (size_t i = 0; i < protocol; i++) {
		if (gn_parameter_find(j->protocol_at(i), name))
			return false;
	}
	return true;
}

/* Write each parameter of the built-in protocols once: as a property or, if @indent is negative, as a name
 * in a list. */
static void write_parameters(const struct json *j, int indent)
{
	const struct gn_protocol *q;

	for (size_t i = 0; (q = j->protocol_at(i)); i++) {
		for (uint32_t n = 0; n < q->n_parameters; n++) {
			const char *name = q->parameters[n].name;

			if (!is_first(j, i, name))
				continue;
			fprintf(j->f, ",%s", indent < 0 ? " " : "");
			if (indent < 0)
				write_text(j->f, name);
			else
				write_parameter(j, name, indent);
		}
	}
}

/* Restrict the keys of `gossip:` for built-in protocols only, because a plugin can define any parameter. */
static void write_gossip_names(const struct json *j, const struct gn_schema *s, int indent)
{
	fprintf(j->f, ",");
	write_line(j->f, indent,
		   "\"if\": { \"properties\": { \"protocol\": { \"pattern\": \"/\" } }, "
		   "\"required\": [\"protocol\"] },");
	write_line(j->f, indent, "\"else\": { \"propertyNames\": { \"enum\": [");
	for (size_t i = 0; i < s->n; i++) {
		fprintf(j->f, i ? ", " : "");
		write_text(j->f, s->keys[i].name);
	}
	write_parameters(j, -1);
	fprintf(j->f, "] } }");
}

/* A schedule entry has exactly one action. */
static void write_actions(FILE *f, int indent)
{
	fprintf(f, ",");
	write_line(f, indent, "\"oneOf\": [");
	for (size_t i = 0; i < GN_N_VERBS; i++)
		if (gn_verbs[i].has_key)
			fprintf(f, "%s{ \"required\": [\"%s\"] }", i ? ", " : "", gn_verbs[i].name);
	fprintf(f, "]");
}

/* Write the members of the JSON Schema object for a YAML map. */
static void write_map(const struct json *j, const struct gn_schema *s, int indent)
{
	const struct json inner = { j->f, s == &gn_action_schema, j->protocol_at };
	FILE *f = j->f;

	write_line(f, indent, "");
	fprintf(f, "\"type\": \"object\",%s",
		s == &gn_gossip_schema ? "" : " \"additionalProperties\": false,");
	write_line(f, indent, "\"properties\": {");
	for (size_t i = 0; i < s->n; i++) {
		fprintf(f, i ? "," : "");
		write_line(f, indent + 1, "");
		write_key(&inner, &s->keys[i], indent + 1);
	}
	if (s == &gn_gossip_schema)
		write_parameters(j, indent + 1);
	write_line(f, indent, "}");
	write_required(f, s, 0, indent);
	if (s == &gn_generate_schema)
		write_models(f, s, indent);
	if (s == &gn_action_schema)
		write_actions(f, indent);
	if (s == &gn_gossip_schema)
		write_gossip_names(j, s, indent);
}

char *gn_json_schema(const struct gn_protocol *(*protocol_at)(size_t i))
{
	struct gn_string text;
	FILE *f = gn_string_begin(&text);
	const struct json j = { .f = f, .protocol_at = protocol_at };

	fprintf(f,
		"{\n  \"$schema\": \"https://json-schema.org/draft/2020-12/schema\",\n"
		"  \"title\": \"gossipnet topology\",\n"
		"  \"description\": \"A network and a gossip experiment on it; see gossipnet-topology(5).\",");
	write_map(&j, &gn_topology_schema, 1);
	fprintf(f, ",\n  \"$defs\": { \"selector\": {");
	write_map(&j, &gn_selector_schema, 2);
	fprintf(f, "\n  } }");
	fprintf(f, ",\n  \"anyOf\": [{ \"required\": [\"nodes\"] }, { \"required\": [\"generate\"] }, "
		   "{ \"required\": [\"include\"] }]\n}\n");
	return gn_string_finish(&text);
}
