/* SPDX-License-Identifier: MIT */
/* The expat wrapper shared by the importers of XML graph formats. It selects a reader by the root element and
 * passes tags and text to the reader's callbacks, which use it to read, apply or ignore attributes. */
#pragma once

#include <expat.h>

#include "import/graphs/graphs.h"

enum { GN_XML_VALUE_MAX = 4096 };

struct gn_xml {
	struct gn_map *m;
	void *state;	       /* the reader's private state, initially zeroed */
	struct gn_location at; /* location of the current tag, or of the tag before the current text */
	char element[64];      /* name of the last tag if that is a start tag, or "" */
	XML_Parser parser;
	const struct gn_xml_reader *reader;
	bool stop;
	size_t skipping; /* number of open elements from the one that is being skipped */
	char value[GN_XML_VALUE_MAX];
	size_t n;
	bool truncated; /* text other than whitespace did not fit into @value */
};

/* The callbacks for one XML format. Element names are passed without their namespace prefix. @text and
 * @end may be NULL. */
struct gn_xml_reader {
	const char *roots; /* space-separated names of the root elements that identify the format */
	size_t state;	   /* size of the private state in bytes */
	void (*begin)(struct gn_xml *x, const char *name, const char **attributes);
	/* Called with the text between two tags, trimmed of whitespace and never empty. Returns false
	 * if the text should be reported as ignored. */
	bool (*text)(struct gn_xml *x, const char *text);
	void (*end)(struct gn_xml *x, const char *name);
};

extern const struct gn_xml_reader gn_graphml_reader, gn_gexf_reader, gn_kollaps_reader, gn_sndlib_reader;

/* Report the fatal error @why at the current location and stop the XML parser. */
void gn_xml_stop(struct gn_xml *x, const char *why);
/* Return the value of @name in expat's array of attribute names and values, or NULL. */
const char *gn_xml_get(const char **attributes, const char *name);
/* Likewise, but return a copy made by gn_map_strndup(). */
const char *gn_xml_copy(struct gn_xml *x, const char **attributes, const char *name);
/* Record the XML @attributes that are not among the @used ones as ignored; see gn_is_one_of(). Attributes
 * with a namespace prefix are a tool's internal data and are left out, as is xmlns. */
void gn_xml_ignore_rest(struct gn_xml *x, const char **attributes, enum gn_ignored kind, const char *used);
/* Apply a value that is nested in a node or edge to @site or @link, or to the graph if both are NULL. IDs
 * and endpoints come only from the element's own XML attributes. */
void gn_xml_set_value(struct gn_xml *x, struct gn_map_site *site, struct gn_map_link *link, const char *key,
		      const char *value);
/* Record the element that has just begun as ignored, and call no callback for its contents or its end. */
void gn_xml_skip(struct gn_xml *x, enum gn_ignored kind);
