/* SPDX-License-Identifier: MIT */
/* Formats the model of a Compose project as JSON. */
#include <jansson.h>

#include "import/compose/loader.h"
#include "import/compose/model.h"

static json_t *to_json(const struct gn_yaml *y)
{
	if (y->text) {
		json_t *value = gn_yaml_is_null(y) ? json_null()
				: y->quoted	   ? NULL
						   : json_loads(y->text, JSON_DECODE_ANY, NULL);

		return value ? value : json_string(y->text);
	}
	json_t *json = y->kind == GN_YAML_MAP ? json_object() : json_array();

	GN_EACH (child, y) {
		if (y->kind == GN_YAML_MAP ? json_object_set_new(json, child->key, to_json(child))
					   : json_array_append_new(json, to_json(child))) {
			json_decref(json);
			return NULL;
		}
	}
	return json;
}

char *gn_compose_json(const struct gn_yaml *root)
{
	json_t *json = to_json(root);
	char *text = json ? json_dumps(json, JSON_INDENT(2) | JSON_REAL_PRECISION(15)) : NULL;

	json_decref(json);
	return text;
}
