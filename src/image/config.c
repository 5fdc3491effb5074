/* SPDX-License-Identifier: MIT */
#include "image/config.h"

#include "util/json_fields.h"
#include "util/signals.h"

struct parser {
	struct gn_arena *arena;
	const char *invalid; /* the name of a field with an invalid value */
};

static const char *const empty[] = { NULL };

/* Return the field @name, or NULL if it is missing, null or not of the type @type. */
static json_t *field(struct parser *p, const json_t *object, const char *name, json_type type)
{
	json_t *value = json_object_get(object, name);

	if (value && json_typeof(value) == type)
		return value;
	if (value && !json_is_null(value))
		p->invalid = name;
	return NULL;
}

static const char *text(struct parser *p, const json_t *object, const char *name)
{
	return field(p, object, name, JSON_STRING) ? gn_json_get_str(object, name) : "";
}

static uint64_t number(struct parser *p, const json_t *object, const char *name)
{
	const json_int_t value = json_integer_value(field(p, object, name, JSON_INTEGER));

	if (value < 0)
		p->invalid = name;
	return (uint64_t)value;
}

static const char **new_list(struct parser *p, size_t n)
{
	return gn_arena_alloc(p->arena, (n + 1) * sizeof(char *));
}

/* As in Docker, a string stands for a list of one word. */
static gn_strv words(struct parser *p, const json_t *object, const char *name)
{
	const json_t *value = json_object_get(object, name);
	const size_t n = json_is_string(value) ? 1 : json_array_size(field(p, object, name, JSON_ARRAY));
	const char **list = new_list(p, n);

	for (size_t i = 0; i < n; i++)
		if (!(list[i] = json_string_value(json_is_string(value) ? value : json_array_get(value, i))))
			p->invalid = name;
	return list;
}

static gn_strv concatenate(struct parser *p, gn_strv a, gn_strv b)
{
	size_t n_a = 0, n_b = 0;

	while (a[n_a])
		n_a++;
	while (b[n_b])
		n_b++;
	const char **list = new_list(p, n_a + n_b);

	memcpy(mempcpy(list, a, n_a * sizeof(*a)), b, n_b * sizeof(*b));
	return list;
}

static gn_strv volumes(struct parser *p, const json_t *config)
{
	json_t *object = field(p, config, "Volumes", JSON_OBJECT), *unused;
	const char **list = new_list(p, json_object_size(object)), *name;
	size_t n = 0;

	json_object_foreach (object, name, unused) {
		GN_CLEANUP(gn_free_p) char *path = gn_path_in_root("", name);

		list[n++] = gn_arena_copy(p->arena, path, strlen(path));
		if (!strcmp(path, "/"))
			p->invalid = "Volumes";
	}
	return list;
}

static void parse_health(struct parser *p, const json_t *config, struct gn_image_config *c)
{
	static const char *const default_shell[] = { "/bin/sh", "-c", NULL };
	const json_t *health = field(p, config, "Healthcheck", JSON_OBJECT);
	const gn_strv test = words(p, health, "Test"), shell = words(p, config, "Shell");
	const uint64_t retries = number(p, health, "Retries");

	if (!*test || !strcmp(*test, "NONE"))
		c->health.command = empty;
	else if (!strcmp(*test, "CMD") && test[1])
		c->health.command = test + 1;
	else if (!strcmp(*test, "CMD-SHELL") && test[1])
		c->health.command = concatenate(p, *shell ? shell : default_shell, test + 1);
	else
		p->invalid = "Healthcheck";
	c->health.interval = number(p, health, "Interval");
	c->health.timeout = number(p, health, "Timeout");
	c->health.start_period = number(p, health, "StartPeriod");
	c->health.start_interval = number(p, health, "StartInterval");
	c->health.retries = (uint32_t)GN_MIN(retries, UINT32_MAX);
}

int gn_image_config_parse(json_t *json, struct gn_arena *arena, struct gn_image_config *ret,
			  struct gn_err *err)
{
	struct parser p = { .arena = arena,
			    .invalid =
				    !json || json_is_null(json) || json_is_object(json) ? NULL : "config" };
	const char *stop_signal = text(&p, json, "StopSignal");
	struct gn_image_config c = { 0 };

	c.entrypoint = words(&p, json, "Entrypoint");
	c.command = words(&p, json, "Cmd");
	c.environment = words(&p, json, "Env");
	c.volumes = volumes(&p, json);
	c.user = text(&p, json, "User");
	c.working_dir = text(&p, json, "WorkingDir");
	parse_health(&p, json, &c);
	if (*stop_signal && (c.stop_signal = gn_signal_number(stop_signal)) <= 0)
		p.invalid = "StopSignal";
	for (gn_strv variable = c.environment; *variable; variable++)
		if (**variable == '=')
			p.invalid = "Env";
	if (p.invalid)
		return gn_fail(err, -EBADMSG, "the field %s of its configuration is invalid", p.invalid);
	*ret = c;
	return 0;
}
