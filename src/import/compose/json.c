/* SPDX-License-Identifier: MIT */
/* Formats the model of a Compose project as JSON. */
#include "import/compose/model.h"
#include "util/json_fields.h"

static json_t *to_json(const struct gn_yaml *y)
{
	if (y->text) {
		json_t *value = gn_yaml_is_null(y) ? json_null()
				: y->quoted	   ? NULL
						   : json_loads(y->text, JSON_DECODE_ANY, NULL);

		return value ? value : json_string(y->text);
	}
	json_t *json = y->kind == GN_YAML_MAP ? json_object() : json_array();

	GN_EACH (child, y)
		gn_json_add(json, y->kind == GN_YAML_MAP ? child->key : NULL, to_json(child));
	return json;
}

char *gn_compose_json(const struct gn_yaml *root)
{
	json_auto_t *json = to_json(root);

	return json_dumps(json, JSON_INDENT(2) | JSON_REAL_PRECISION(15));
}
