/* SPDX-License-Identifier: MIT */
/* Translates the keys of a service that describe its container and how it is supervised. */
#include <math.h>
#include <string.h>

#include "config/units.h"
#include "import/compose/translate/internal.h"
#include "util/time.h"

/* Return the first of two paths that exists in the service and is not zero, which means no limit. */
static const struct gn_yaml *limit_of(const struct gn_compose_service *s, const char *path, const char *other)
{
	if (strtod(gn_tree_text(s->in, path), NULL) > 0)
		return gn_tree_get(s->in, path);
	return other ? limit_of(s, other, NULL) : NULL;
}

/* Copy the duration or size @y in its largest unit. */
static void put_quantity(struct gn_translation *t, struct gn_compose_service *s, const char *path,
			 enum gn_quantity q, const struct gn_yaml *y)
{
	char text[GN_UNIT_TEXT];

	if (y)
		gn_tree_set(t, s->out, path,
			    GN_TREE_FORMAT(t, "%s", gn_unit_format(q, strtoull(y->text, NULL, 10), text)), y);
}

static void put_limits(struct gn_translation *t, struct gn_compose_service *s)
{
	const struct gn_yaml *cpus = limit_of(s, "deploy.resources.limits.cpus", "cpus");
	const struct gn_yaml *quota = limit_of(s, "cpu_quota", NULL),
			     *period = limit_of(s, "cpu_period", NULL);
	const double share =
		cpus	? strtod(cpus->text, NULL)
		: quota ? strtod(quota->text, NULL) / (period ? strtod(period->text, NULL) : 100000)
			: 0;

	gn_tree_set(t, s->out, "cpu", GN_TREE_FORMAT(t, "%g%%", GN_MAX(round(share * 10000) / 100, 1)),
		    cpus ? cpus : quota);
	put_quantity(t, s, "memory", GN_QUANTITY_SIZE,
		     limit_of(s, "deploy.resources.limits.memory", "mem_limit"));
	put_quantity(t, s, "container.shm_size", GN_QUANTITY_SIZE, limit_of(s, "shm_size", NULL));
	GN_EACH (y, gn_tree_get(s->in, "ulimits")) {
		const char *text = y->kind == GN_YAML_SCALAR
					   ? y->text
					   : GN_TREE_FORMAT(t, "%s:%s", gn_tree_text(y, "soft"),
							    gn_tree_text(y, "hard"));

		gn_tree_attach(gn_tree_open(t, s->out, "container.ulimits", GN_YAML_MAP, y), y->key,
			       gn_tree_scalar(t, text, y));
	}
}

static void put_pull_policy(struct gn_translation *t, struct gn_compose_service *s)
{
	const struct gn_yaml *y = gn_tree_get(s->in, "pull_policy");

	if (!y || gn_has_word("missing if_not_present", y->text))
		return;
	if (!strcmp(y->text, "build"))
		gn_compose_warn(
			t, y->loc,
			"\"pull_policy: build\" is ignored: an image is built again only if its files have changed");
	else if (gn_has_word("daily weekly refresh", y->text) || !strncmp(y->text, "every_", 6))
		gn_compose_warn(
			t, y->loc,
			"a periodic \"pull_policy\" is ignored: an image is fetched only if it is missing");
	else
		gn_tree_set(t, s->out, "container.pull", y->text, y);
}

static void put_security(struct gn_translation *t, struct gn_compose_service *s)
{
	GN_EACH (y, gn_tree_get(s->in, "security_opt")) {
		const size_t n = strcspn(y->text, ":=");
		const char *name = GN_TREE_FORMAT(t, "%.*s", (int)n, y->text);
		const char *value = y->text[n] ? y->text + n + 1 : "true";

		if (!strcmp(name, "no-new-privileges"))
			gn_tree_set(t, s->out, "container.no_new_privileges", value, y);
		else if (!strcmp(name, "seccomp") && !strcmp(value, "unconfined"))
			gn_tree_set(t, s->out, "container.seccomp", "false", y);
		else if (!gn_has_word("apparmor label", name) || !gn_has_word("unconfined disable", value))
			gn_compose_warn(t, y->loc,
					GN_TREE_FORMAT(t,
						       "the option \"%s\" of \"security_opt\" is ignored: "
						       "the container has gossipnet's default confinement",
						       name));
	}
	GN_EACH (y, gn_tree_get(s->in, "devices")) {
		const char *source = gn_tree_text(y, "source"), *target = gn_tree_text(y, "target");

		gn_tree_add(t, s->out, "container.devices",
			    GN_TREE_FORMAT(t, "%s:%s", source, *target ? target : source), y);
	}
}

static void put_healthcheck(struct gn_translation *t, struct gn_compose_service *s)
{
	static const char *const times[] = { "healthcheck.interval", "healthcheck.timeout",
					     "healthcheck.start_period", "healthcheck.start_interval" };
	const struct gn_yaml *check = gn_tree_get(s->in, "healthcheck"), *test = gn_tree_get(check, "test");
	const struct gn_yaml *form = gn_model_first(test);

	if (gn_tree_is(check, "disable", "true") || (form && !strcmp(form->text, "NONE"))) {
		gn_tree_set(t, s->out, "healthcheck", "false", check);
		return;
	}
	if (form) {
		struct gn_yaml *command = gn_tree_open(t, s->out, "healthcheck.command", GN_YAML_LIST, test);

		if (!strcmp(form->text, "CMD-SHELL")) {
			gn_tree_attach(command, NULL, gn_tree_scalar(t, "/bin/sh", form));
			gn_tree_attach(command, NULL, gn_tree_scalar(t, "-c", form));
		}
		for (const struct gn_yaml *y = form->next; y; y = y->next)
			gn_tree_attach(command, NULL, gn_tree_copy(t, y));
	}
	for (size_t i = 0; i < GN_ARRAY_LEN(times); i++) /* zero means the default */
		put_quantity(t, s, times[i], GN_QUANTITY_DURATION, limit_of(s, times[i], NULL));
	gn_tree_put(t, s->out, "healthcheck.retries",
		    gn_tree_copy(t, limit_of(s, "healthcheck.retries", NULL)));
}

static void put_restart(struct gn_translation *t, struct gn_compose_service *s)
{
	const struct gn_yaml *policy = gn_tree_get(s->in, "deploy.restart_policy");
	const struct gn_yaml *y = policy ? gn_tree_get(policy, "condition") : gn_tree_get(s->in, "restart");
	const char *written = y ? y->text : policy ? "any" : "no", *colon = strchr(written, ':');
	const char *name = GN_TREE_FORMAT(t, "%.*s", (int)strcspn(written, ":"), written);
	const char *limit = colon ? colon + 1 : gn_tree_text(policy, "max_attempts");

	y = y ? y : policy;
	if (gn_has_word("always unless-stopped any", name))
		gn_tree_set(t, s->out, "restart", "always", y);
	else if (!strcmp(name, "on-failure"))
		gn_tree_set(t, s->out, "restart", name, y);
	else if (*name && !gn_has_word("no none false", name))
		gn_diag_error(t->reader->diag, y->loc,
			      "unknown restart policy \"%s\"; use no, always, on-failure or unless-stopped",
			      written);
	if (*limit && strcmp(limit, "0") != 0 && gn_tree_get(s->out, "restart"))
		gn_tree_set(t, s->out, "max_restarts", limit, y);
}

static void put_dependencies(struct gn_translation *t, struct gn_compose_service *s)
{
	GN_EACH (y, gn_tree_get(s->in, "depends_on")) {
		const struct gn_compose_service *other = gn_compose_find(t, y->key, strlen(y->key));
		const char *condition = gn_tree_is(y, "condition", "service_healthy") ? "healthy"
					: gn_tree_is(y, "condition", "service_completed_successfully")
						? "completed"
						: "started";
		struct gn_yaml *value = gn_tree_scalar(t, condition, y);

		if (!other || !other->replicas)
			continue;
		if (gn_tree_is(y, "required", "false")) {
			value = gn_tree_new(t, GN_YAML_MAP, y);
			gn_tree_set(t, value, "condition", condition, y);
			gn_tree_set(t, value, "required", "false", y);
		}
		gn_tree_attach(gn_tree_open(t, s->out, "depends_on", GN_YAML_MAP, y), other->node, value);
	}
}

void gn_compose_put_program(struct gn_translation *t, struct gn_compose_service *s)
{
	const struct gn_yaml *grace = gn_tree_get(s->in, "stop_grace_period");

	if (!gn_tree_get(s->out, "image") && !gn_tree_get(s->out, "build"))
		gn_diag_error(t->reader->diag, s->in->key_loc,
			      "the service \"%s\" needs the key \"image\" or \"build\"", s->in->key);
	gn_tree_set(t, s->out, "container.variables", "false", s->in);
	put_pull_policy(t, s);
	put_security(t, s);
	put_limits(t, s);
	put_healthcheck(t, s);
	put_dependencies(t, s);
	put_restart(t, s);
	if (!grace)
		gn_tree_set(t, s->out, "stop.patience", "10s", s->in);
	else if (strtod(grace->text, NULL) < (double)GN_MSEC)
		gn_tree_set(t, s->out, "stop.patience", "1ms", grace);
	else
		put_quantity(t, s, "stop.patience", GN_QUANTITY_DURATION, grace);
	gn_tree_set(t, s->out, "expect", "no failure", s->in);
}
