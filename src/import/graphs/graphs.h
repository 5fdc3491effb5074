/* SPDX-License-Identifier: MIT */
/* The readers of graph files, and the attributes that their formats share. */
#pragma once

#include "import/map/map.h"

gn_import_reader gn_gml_read, gn_xml_read, gn_dot_read, gn_yaml_network_read;

/* Parse the GML (Graph Modeling Language) @text into the graph @m. The text is embedded in another file,
 * after that file's first @line lines; diagnostics use the line numbers of that file. */
void gn_gml_read_at(struct gn_map *m, const char *text, size_t n, uint32_t line);

/* The position of a tokenizer in the text of a GML or DOT file. */
struct gn_scanner {
	const char *s, *end;
	struct gn_location at;
};

static inline void gn_scanner_step(struct gn_scanner *in)
{
	in->at.col = *in->s == '\n' ? 1 : in->at.col + 1;
	in->at.line += *in->s++ == '\n';
}

/* Apply the attribute @key = @value, found at @at, to the whole graph, to @site or to @link. The name of an
 * unsupported attribute of a site or link is collected for a warning. */
void gn_map_set_attr(struct gn_map *m, const char *key, const char *value);
void gn_map_set_site_attr(struct gn_map *m, struct gn_map_site *site, const char *key, const char *value,
			  struct gn_location at);
void gn_map_set_link_attr(struct gn_map *m, struct gn_map_link *link, const char *key, const char *value,
			  struct gn_location at);
