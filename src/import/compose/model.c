/* SPDX-License-Identifier: MIT */
#include "import/compose/model.h"

#include <string.h>

bool gn_is_compose(const char *text, size_t n)
{
	return (n >= 9 && !memcmp(text, "services:", 9)) || memmem(text, n, "\nservices:", 10);
}

bool gn_compose_read(struct gn_yaml_reader *r, const struct gn_compose_options *o,
		     struct gn_compose_model *ret)
{
	struct gn_yaml *root = o->files ? NULL : gn_yaml_parse(r, o->text, o->n, o->source, false);

	*ret = (struct gn_compose_model){ .root = root, .directory = "/" };
	return root;
}

char *gn_compose_json(const struct gn_yaml *root)
{
	return gn_yaml_emit(root);
}
