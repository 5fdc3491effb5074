/* SPDX-License-Identifier: MIT */
#include "import/tables/network_matrix.h"

#include <ctype.h>

#include "config/units.h"
#include "import/tables/table.h"

enum { FILE_BYTES_MAX = 64 << 20 };

struct conversion {
	struct gn_yaml_reader *reader;
	struct gn_location at; /* where the topology names the table */
	const struct gn_names *names;
	bool of_regions;
	struct gn_map map;
	struct gn_yaml *matrix;
	struct gn_yaml **rows; /* by site; NULL for a site that is left out */
	bool *named;	       /* by entry of @names: the table has a site for it or for one of its members */
};

static struct gn_yaml *new_map(const struct conversion *c, const char *key)
{
	struct gn_yaml *y = gn_yaml_scalar(c->reader, key, "", c->at);

	y->kind = GN_YAML_MAP;
	return y;
}

static void add_row(struct conversion *c, size_t site)
{
	char text[GN_NODE_NAME_MAX + 1];
	struct gn_name hosts;
	uint32_t number;

	snprintf(text, sizeof(text), "%s", c->map.sites[site].name);
	const bool exact = gn_names_resolve(c->names, text, &hosts);

	for (char *s = text; !exact && *s; s++)
		*s = (char)tolower((unsigned char)*s);
	if (!gn_names_resolve(c->names, text, &hosts) &&
	    gn_names_resolve(c->names, c->map.sites[site].label, &hosts))
		snprintf(text, sizeof(text), "%s", hosts.text);
	if (c->map.sites[site].external || !gn_names_resolve(c->names, text, &hosts) ||
	    gn_yaml_get(c->matrix, text))
		return;
	c->rows[site] = new_map(c, text);
	const struct gn_name *entry = gn_names_find(c->names, text);

	c->named[(entry ? entry : gn_names_group_of(c->names, text, &number)) - c->names->names] = true;
	gn_yaml_append(c->matrix, c->rows[site]);
}

/* Add the measured times between the sites that the topology has. Return their number. */
static size_t add_delays(const struct conversion *c)
{
	char text[GN_UNIT_TEXT];
	size_t n = 0;

	for (size_t i = 0; i < 2 * c->map.n_links; i++) {
		const struct gn_map_link *l = &c->map.links[i / 2];
		struct gn_yaml *from = c->rows[l->site[i % 2]], *to = c->rows[l->site[!(i % 2)]];

		if (!from || !to)
			continue;
		gn_unit_format(GN_QUANTITY_DURATION, l->dir[i % 2].delay, text);
		gn_yaml_append(from, gn_yaml_scalar(c->reader, to->key, text, c->at));
		n++;
	}
	return n / 2;
}

static void warn_gaps(const struct conversion *c, size_t pairs)
{
	const size_t missing = (size_t)c->matrix->n * (c->matrix->n - 1) / 2 - pairs;
	const char *fallback = c->of_regions ? "the default delay" : "\"network.delay\"";
	struct gn_word_list absent = { .n = 0 };

	for (size_t i = 0; i < c->names->n; i++)
		if (!c->named[i])
			gn_word_list_add(&absent, c->names->names[i].text);
	if (absent.n)
		gn_yaml_warn(c->reader, c->at, "%s applies to the %s that the table lacks: %s", fallback,
			     c->of_regions ? "regions" : "hosts", absent.text);
	if (missing)
		gn_yaml_warn(c->reader, c->at,
			     "%s applies to the pairs of sites that have no time in the table (%zu)",
			     fallback, missing);
}

static struct gn_yaml *convert(struct conversion *c)
{
	GN_CLEANUP(gn_free_p) struct gn_yaml **rows = c->rows = gn_alloc(c->map.n_sites, sizeof(*rows));
	GN_CLEANUP(gn_free_p) bool *named = c->named = gn_alloc(c->names->n, sizeof(*named));
	struct gn_word_list sites = { .n = 0 };

	c->matrix = new_map(c, "matrix");
	gn_map_assign_names(&c->map);
	for (size_t i = 0; i < c->map.n_sites; i++) {
		add_row(c, i);
		gn_word_list_add(&sites, c->map.sites[i].name);
	}
	const size_t pairs = add_delays(c);

	if (pairs)
		warn_gaps(c, pairs);
	else
		gn_diag_error(c->reader->diag, c->at,
			      "the table has no time between two of the topology's %s; "
			      "name them after its sites: %s",
			      c->of_regions ? "regions" : "hosts or groups", sites.text);
	return pairs ? c->matrix : NULL;
}

struct gn_yaml *gn_network_matrix_read(struct gn_yaml_reader *r, const struct gn_yaml *named,
				       const struct gn_names *names, bool of_regions)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines warnings = { 0 };
	GN_CLEANUP(gn_free_p) char *text = NULL;
	const char *path = gn_yaml_path(r, named);
	size_t n = 0;
	const struct gn_import_options options = { .for_matrix = true };
	struct gn_diagnostics diag = { 0 };
	struct conversion c = {
		.reader = r,
		.at = named->loc,
		.names = names,
		.of_regions = of_regions,
		.map = { .diag = &diag,
			 .options = &options,
			 .file = path,
			 .warnings = &warnings,
			 .own_hosts = true },
	};

	if (!gn_yaml_read_named(r, named, path, FILE_BYTES_MAX, &text, &n))
		return NULL;
	gn_diag_add_source(&diag, path);
	if (gn_map_decode(&c.map, text, &n))
		gn_table_read(&c.map, c.map.text, n);
	const int result = gn_diag_format(&diag, &errors);

	r->diag->no_memory |= result == -ENOMEM;
	if (errors.n)
		gn_diag_error(r->diag, c.at, "%s", errors.lines[0]);
	for (size_t i = 0; !result && i < warnings.n; i++)
		gn_yaml_warn(r, c.at, "%s", warnings.lines[i]);
	struct gn_yaml *matrix = result ? NULL : convert(&c);

	gn_map_done(&c.map);
	return matrix;
}
