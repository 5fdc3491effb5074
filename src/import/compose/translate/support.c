/* SPDX-License-Identifier: MIT */
/* Applies the table of all Compose keys, which says whether gossipnet reads, copies, ignores or refuses each.
 * An unknown key is an error, and an ignored setting causes one warning per file. */
#include <string.h>

#include "import/compose/translate/internal.h"

enum support {
	READ,	/* another file translates the key, or the key changes nothing under Docker either */
	COPY,	/* the value is copied to the same key below the path .text of the node */
	RENAME, /* the value is copied to the path .text of the node */
	WARN,	/* the services work without the key, for the reason in .text */
	REFUSE, /* the services would not work as intended, for the reason in .text */
};

struct rule {
	const char *scope; /* path of the map in the model; "*" stands for any name, and lists are skipped */
	const char *keys;  /* separated by spaces */
	enum support support;
	const char *text;
	const char *except; /* values that need no warning or error, besides false and empty ones */
};

#define SERVICE	   "services.*"
#define NO_LABELS  "only Docker's tools read it"
#define NO_SWARM   "it concerns only a Swarm"
#define NO_CGROUP  "only the limits of CPU time and memory are applied"
#define NO_MACHINE "services cannot share this with the machine or with each other"
#define NO_PLUGIN  "it needs a plugin of Docker"

/* clang-format off */
static const struct rule rules[] = {
	{ "", "version name include services networks volumes configs secrets models", .support = READ },

	{ SERVICE, "image user working_dir entrypoint command environment", COPY, .text = "" },
	{ SERVICE, "platform init read_only tty stdin_open group_add cap_add cap_drop privileged", COPY,
	  .text = "container." },
	{ SERVICE, "sysctls", RENAME, .text = "sysctl" },
	{ SERVICE, "stop_signal", RENAME, .text = "stop.signal" },
	{ SERVICE, "build configs container_name cpu_period cpu_quota cpus depends_on deploy devices dns dns_opt dns_search "
	  "domainname env_file expose extends extra_hosts healthcheck hostname label_file links mac_address mem_limit "
	  "network_mode networks ports profiles pull_policy restart scale secrets security_opt shm_size stop_grace_period "
	  "tmpfs ulimits volumes volumes_from", .support = READ },
	{ SERVICE, "labels annotations develop", WARN, .text = NO_LABELS },
	{ SERVICE, "logging attach", WARN, .text = "the output of every service is stored in the result" },
	{ SERVICE, "blkio_config cgroup_parent cpu_count cpu_percent cpu_rt_period cpu_rt_runtime cpu_shares cpuset "
	  "device_cgroup_rules mem_reservation mem_swappiness memswap_limit oom_kill_disable oom_score_adj pids_limit "
	  "storage_opt", WARN, .text = NO_CGROUP },
	{ SERVICE, "cgroup isolation userns_mode", WARN, "every container has its own namespaces", "private default" },
	{ SERVICE, "pull_refresh_after", WARN, .text = "an image is fetched only if it is missing" },
	{ SERVICE, "ipc pid uts", REFUSE, NO_MACHINE, "private shareable" },
	{ SERVICE, "runtime", REFUSE, "gossipnet starts the containers itself", "runc crun" },
	{ SERVICE, "external_links use_api_socket", REFUSE, .text = "services cannot reach Docker or its containers" },
	{ SERVICE, "credential_spec gpus models provider", REFUSE, .text = NO_PLUGIN },
	{ SERVICE, "post_start pre_stop", REFUSE, .text = "run the command from the schedule in x-gossipnet instead" },

	{ SERVICE ".build", "context dockerfile args target", COPY, .text = "build." },
	{ SERVICE ".build", "cache_from cache_to entitlements extra_hosts isolation labels network no_cache no_cache_filter "
	  "platforms privileged provenance pull sbom shm_size tags ulimits", WARN,
	  .text = "the image is built with the builder's defaults" },
	{ SERVICE ".build", "additional_contexts dockerfile_inline secrets ssh", REFUSE,
	  .text = "run \"docker compose build\", and name the result with the key \"image\"" },

	{ SERVICE ".depends_on.*", "condition required restart", .support = READ },
	{ SERVICE ".healthcheck", "test disable interval timeout retries start_period start_interval", .support = READ },
	{ SERVICE ".ulimits.*", "soft hard", .support = READ },
	{ SERVICE ".devices", "source target", .support = READ },
	{ SERVICE ".devices", "permissions", WARN, "the device keeps the permissions that it has on the machine", "rwm rw" },

	{ SERVICE ".deploy", "replicas resources restart_policy", .support = READ },
	{ SERVICE ".deploy", "mode endpoint_mode placement rollback_config update_config", WARN, NO_SWARM, "replicated" },
	{ SERVICE ".deploy", "labels", WARN, .text = NO_LABELS },
	{ SERVICE ".deploy.resources", "limits reservations", .support = READ },
	{ SERVICE ".deploy.resources.limits", "cpus memory", .support = READ },
	{ SERVICE ".deploy.resources.limits", "pids", WARN, .text = NO_CGROUP },
	{ SERVICE ".deploy.resources.reservations", "cpus memory generic_resources", WARN, .text = NO_CGROUP },
	{ SERVICE ".deploy.resources.reservations", "devices", REFUSE, .text = NO_PLUGIN },
	{ SERVICE ".deploy.restart_policy", "condition max_attempts", .support = READ },
	{ SERVICE ".deploy.restart_policy", "delay window", WARN, .text = NO_SWARM },

	{ SERVICE ".ports", "target published protocol mode name app_protocol", .support = READ },
	{ SERVICE ".ports", "host_ip", WARN, "ports are published on 127.0.0.1", "127.0.0.1 0.0.0.0" },
	{ SERVICE ".networks.*", "aliases ipv4_address ipv6_address mac_address priority", .support = READ },
	{ SERVICE ".networks.*", "gw_priority interface_name driver_opts", WARN,
	  .text = "gossipnet configures the interfaces" },
	{ SERVICE ".networks.*", "link_local_ips", REFUSE, .text = "use the key \"ipv4_address\" instead" },

	{ SERVICE ".volumes", "type source target read_only consistency bind volume tmpfs image", .support = READ },
	{ SERVICE ".volumes.bind", "create_host_path selinux", .support = READ },
	{ SERVICE ".volumes.bind", "propagation recursive", WARN, "later mounts do not propagate",
	  "rprivate private enabled" },
	{ SERVICE ".volumes.volume", "nocopy subpath", .support = READ },
	{ SERVICE ".volumes.volume", "labels", WARN, .text = NO_LABELS },
	{ SERVICE ".volumes.tmpfs", "size mode", .support = READ },
	{ SERVICE ".configs", "source target mode uid gid", .support = READ },
	{ SERVICE ".secrets", "source target mode uid gid", .support = READ },

	{ "networks.*", "name ipam internal attachable driver_opts enable_ipv4 enable_ipv6", .support = READ },
	{ "networks.*", "external", WARN, .text = "the network is created for the run, and has only these services" },
	{ "networks.*", "driver", WARN, "gossipnet emulates the network", "bridge overlay" },
	{ "networks.*", "labels", WARN, .text = NO_LABELS },
	{ "networks.*.ipam", "config", .support = READ },
	{ "networks.*.ipam", "driver options", WARN, "gossipnet assigns the addresses", "default" },
	{ "networks.*.ipam.config", "subnet gateway ip_range aux_addresses", .support = READ },

	{ "volumes.*", "name driver_opts", .support = READ },
	{ "volumes.*", "external", WARN, .text = "the volume starts empty; bind a directory to provide its data" },
	{ "volumes.*", "driver", WARN, "the volume is a directory that starts empty", "local" },
	{ "volumes.*", "labels", WARN, .text = NO_LABELS },

	{ "configs.*", "name file content environment", .support = READ },
	{ "configs.*", "labels", WARN, .text = NO_LABELS },
	{ "configs.*", "external template_driver", REFUSE, .text = "only a Swarm has the contents; use the key \"file\"" },
	{ "secrets.*", "name file content environment", .support = READ },
	{ "secrets.*", "labels", WARN, .text = NO_LABELS },
	{ "secrets.*", "external driver driver_opts template_driver", REFUSE,
	  .text = "only a Swarm has the contents; use the key \"file\"" },
};
/* clang-format on */

/* Return the rule for @key in @scope, or any rule of @scope if @key is NULL. */
static const struct rule *find_rule(const char *scope, const char *key)
{
	for (const struct rule *r = rules; r < rules + GN_ARRAY_LEN(rules); r++)
		if (!strcmp(r->scope, scope) && (!key || (!strchr(key, ' ') && gn_has_word(r->keys, key))))
			return r;
	return NULL;
}

void gn_compose_warn(struct gn_translation *t, struct gn_location at, const char *text)
{
	const char *key = GN_TREE_FORMAT(t, "%u %s", at.source, text);

	if (gn_tree_child(t->warned, key) || t->warned->n > 100)
		return;
	gn_tree_attach(t->warned, key, gn_tree_new(t, GN_YAML_MAP, t->warned));
	gn_yaml_warn(t->reader, at, "%s", text);
}

static const char *next_word(const void *words, size_t i)
{
	return ((const char *const *)words)[i];
}

static void report_unknown(struct gn_translation *t, const char *scope, const struct gn_yaml *y)
{
	struct gn_diagnostics *diag = t->reader->diag;
	const char *words[128] = { "x-gossipnet" };
	struct gn_arena copies = { 0 };
	size_t n = 1;

	for (const struct rule *r = rules; r < rules + GN_ARRAY_LEN(rules); r++) {
		char *rest =
			strcmp(r->scope, scope) ? NULL : gn_arena_copy(&copies, r->keys, strlen(r->keys));

		while (rest && n + 1 < GN_ARRAY_LEN(words))
			words[n++] = strsep(&rest, " ");
	}
	const char *hint = gn_diag_suggest(diag, y->key, next_word, words, n);

	gn_diag_error(diag, y->key_loc, "unknown Compose key \"%s\"%s", y->key,
		      *hint ? hint : "; gossipnet's own keys belong under \"x-gossipnet\"");
	gn_arena_done(&copies);
}

static bool has_effect(const struct rule *r, const struct gn_yaml *y)
{
	if (y->kind != GN_YAML_SCALAR)
		return y->first;
	return *y->text && strcmp(y->text, "false") != 0 && !gn_has_word(r->except, y->text);
}

static void apply_rule(struct gn_translation *t, const struct rule *r, const struct gn_yaml *y,
		       struct gn_yaml *out)
{
	const char *dot = strrchr(r->scope, '.'), *parent = dot && dot[1] != '*' ? dot + 1 : "";

	if (r->support == COPY || r->support == RENAME) {
		/* An empty list replaces the image's value, but an empty string means the default. */
		if (y->kind != GN_YAML_SCALAR || *y->text)
			gn_tree_put(t, out,
				    GN_TREE_FORMAT(t, "%s%s", r->text, r->support == COPY ? y->key : ""),
				    gn_tree_copy(t, y));
	} else if (r->support == WARN && has_effect(r, y)) {
		gn_compose_warn(t, y->key_loc,
				GN_TREE_FORMAT(t, "the key \"%s%s%s\" is ignored: %s", parent,
					       *parent ? "." : "", y->key, r->text));
	} else if (r->support == REFUSE && has_effect(r, y)) {
		gn_diag_error(t->reader->diag, y->key_loc, "the key \"%s%s%s\" is not supported: %s", parent,
			      *parent ? "." : "", y->key, r->text);
	}
}

/* Return whether @y is a field that the user meant to be `x-gossipnet`, or that is at the wrong level. */
static bool is_stray_extension(const char *scope, const struct gn_yaml *y)
{
	static const char *const own[] = { "x-gossipnet", NULL };

	if (strcmp(y->key, own[0]) != 0)
		return !strncasecmp(y->key, "x-gos", 5) && gn_nearest(y->key, next_word, own);
	return *scope && strcmp(scope, SERVICE) != 0;
}

void gn_compose_check_keys(struct gn_translation *t, const char *scope, const struct gn_yaml *in,
			   struct gn_yaml *out)
{
	char inner[128];

	snprintf(inner, sizeof(inner), "%s.*", scope);
	const bool has_names = find_rule(inner, NULL);

	if (!has_names && !find_rule(scope, NULL))
		return;
	GN_EACH (y, in) {
		const struct rule *r = y->key && !has_names ? find_rule(scope, y->key) : NULL;

		if (!y->key || has_names) {
			gn_compose_check_keys(t, y->key ? inner : scope, y, out);
		} else if (r) {
			apply_rule(t, r, y, out);
			snprintf(inner, sizeof(inner), "%s%s%s", scope, *scope ? "." : "", y->key);
			if (strcmp(inner, "services") != 0) /* each service is checked with its own node */
				gn_compose_check_keys(t, inner, y, out);
		} else if (strncmp(y->key, "x-", 2) != 0) {
			report_unknown(t, scope, y);
		} else if (is_stray_extension(scope, y)) {
			gn_yaml_warn(t->reader, y->key_loc,
				     "the key \"%s\" is ignored: gossipnet reads \"x-gossipnet\" at the top "
				     "level and in a service",
				     y->key);
		}
	}
}
