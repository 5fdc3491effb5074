/* SPDX-License-Identifier: MIT */
#include "import/graphs/xml.h"

#include <limits.h>
#include <string.h>

/* New versions of expat deprecate these two functions, and old versions lack their replacements. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
static struct gn_location current_location(const struct gn_xml *x)
{
	return (struct gn_location){ .line = (uint32_t)XML_GetCurrentLineNumber(x->parser),
				     .col = (uint32_t)XML_GetCurrentColumnNumber(x->parser) + 1 };
}
#pragma GCC diagnostic pop

void gn_xml_stop(struct gn_xml *x, const char *why)
{
	if (!x->stop)
		gn_diag_error(x->m->diag, current_location(x), "%s", why);
	x->stop = true;
	XML_StopParser(x->parser, XML_FALSE);
}

const char *gn_xml_get(const char **attributes, const char *name)
{
	for (; *attributes; attributes += 2) {
		if (!strcmp(attributes[0], name))
			return attributes[1];
	}
	return NULL;
}

const char *gn_xml_copy(struct gn_xml *x, const char **attributes, const char *name)
{
	const char *text = gn_xml_get(attributes, name);

	return text ? gn_map_strndup(x->m, text, strlen(text)) : NULL;
}

void gn_xml_ignore_rest(struct gn_xml *x, const char **attributes, enum gn_ignored kind, const char *used)
{
	for (; *attributes; attributes += 2) {
		if (!strchr(*attributes, ':') && strcmp(*attributes, "xmlns") != 0 &&
		    !gn_is_one_of(*attributes, used))
			gn_map_ignore(x->m, kind, *attributes);
	}
}

void gn_xml_set_value(struct gn_xml *x, struct gn_map_site *site, struct gn_map_link *link, const char *key,
		      const char *value)
{
	if (site && !strcasecmp(key, "id")) {
		if (!site->id || strcmp(site->id, value) != 0)
			gn_map_ignore(x->m, GN_IGNORED_OF_NODE, key);
	} else if (site) {
		gn_map_set_site_attr(x->m, site, key, value, x->at);
	} else if (link && gn_is_one_of(key, " source target ")) {
		gn_map_ignore(x->m, GN_IGNORED_OF_LINK, key);
	} else if (link) {
		gn_map_set_link_attr(x->m, link, key, value, x->at);
	} else {
		gn_map_set_attr(x->m, key, value);
	}
}

void gn_xml_skip(struct gn_xml *x, enum gn_ignored kind)
{
	gn_map_ignore(x->m, kind, x->element);
	x->skipping = 1;
}

static const struct gn_xml_reader *const readers[] = { &gn_graphml_reader, &gn_gexf_reader,
						       &gn_kollaps_reader, &gn_sndlib_reader };

/* Strip the namespace prefix. */
static const char *local_name(const char *name)
{
	const char *colon = strrchr(name, ':');

	return colon ? colon + 1 : name;
}

/* Pass the text collected since the last tag to the reader. */
static void flush_text(struct gn_xml *x)
{
	size_t from = 0;

	if (x->truncated)
		gn_map_warn(x->m, "line %u: only the first %d bytes of the text are read", x->at.line,
			    GN_XML_VALUE_MAX);
	x->truncated = false;
	while (from < x->n && strchr(" \t\r\n", x->value[from]))
		from++;
	while (x->n > from && strchr(" \t\r\n", x->value[x->n - 1]))
		x->n--;
	const char *text = x->n > from ? gn_map_strndup(x->m, x->value + from, x->n - from) : NULL;

	x->n = 0;
	if (text && x->reader && !(x->reader->text && x->reader->text(x, text)))
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, *x->element ? x->element : "text");
}

/* The root element identifies the format. */
static void choose_reader(struct gn_xml *x, const char *root)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(readers) && !x->reader; i++) {
		if (gn_has_word(readers[i]->roots, root))
			x->reader = readers[i];
	}
	if (!x->reader) {
		gn_xml_stop(x, "unsupported XML format; expected the root element graphml (GraphML), "
			       "gexf (GEXF), graph (XGMML), experiment (Kollaps) or network (SNDlib)");
		return;
	}
	x->state = gn_alloc(1, x->reader->state);
}

static void XMLCALL on_start_tag(void *user, const char *name, const char **attributes)
{
	struct gn_xml *x = user;

	if (x->stop)
		return;
	if (x->skipping) {
		x->skipping++;
		return;
	}
	flush_text(x);
	x->at = current_location(x);
	snprintf(x->element, sizeof(x->element), "%s", local_name(name));
	if (!x->reader)
		choose_reader(x, local_name(name));
	if (x->state)
		x->reader->begin(x, local_name(name), attributes);
	if (x->m->diag->no_memory)
		gn_xml_stop(x, "out of memory");
}

static void XMLCALL on_end_tag(void *user, const char *name)
{
	struct gn_xml *x = user;

	if (x->stop)
		return;
	flush_text(x);
	x->at = current_location(x);
	x->element[0] = '\0';
	if (x->skipping)
		x->skipping--;
	else if (x->reader->end)
		x->reader->end(x, local_name(name));
	if (x->m->diag->no_memory)
		gn_xml_stop(x, "out of memory");
}

/* Truncate text that is longer than any useful value. */
static void XMLCALL on_characters(void *user, const char *text, int n)
{
	struct gn_xml *x = user;
	size_t taken = x->skipping ? 0 : GN_MIN((size_t)n, sizeof(x->value) - x->n);

	memcpy(x->value + x->n, text, taken);
	x->n += taken;
	for (size_t i = taken; !x->skipping && i < (size_t)n; i++)
		x->truncated |= !strchr(" \t\r\n", text[i]);
}

/* Custom entities can expand without bound, and no network file needs them. */
static void XMLCALL entity(void *user, const char *name GN_UNUSED, int is_parameter GN_UNUSED,
			   const char *value GN_UNUSED, int n GN_UNUSED, const char *base GN_UNUSED,
			   const char *system GN_UNUSED, const char *public GN_UNUSED,
			   const char *notation GN_UNUSED)
{
	gn_xml_stop(user, "XML entity declarations are not supported");
}

void gn_xml_read(struct gn_map *m, const char *text, size_t n)
{
	/* The text is already UTF-8, whatever its XML declaration says. */
	XML_Parser parser = XML_ParserCreate("UTF-8");
	struct gn_xml x = { .m = m, .parser = parser };

	if (!parser || n > INT_MAX) {
		m->diag->no_memory = true;
		XML_ParserFree(parser);
		return;
	}
	XML_SetUserData(parser, &x);
	XML_SetElementHandler(parser, on_start_tag, on_end_tag);
	XML_SetCharacterDataHandler(parser, on_characters);
	XML_SetEntityDeclHandler(parser, entity);
	if (XML_Parse(parser, text, (int)n, XML_TRUE) == XML_STATUS_ERROR && !x.stop)
		gn_diag_error(m->diag, current_location(&x), "invalid XML: %s",
			      XML_ErrorString(XML_GetErrorCode(parser)));
	else if (!x.stop && !m->n_sites)
		gn_diag_error(m->diag, GN_FILE_START, "the XML file contains no graph with nodes");
	XML_ParserFree(parser);
	free(x.state);
}
