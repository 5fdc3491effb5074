/* SPDX-License-Identifier: MIT */
/* The types, short forms and merge rules of the keys of the Compose specification. */
#include <string.h>

#include "import/compose/loader.h"

#define RULES(name, ...) static const struct gn_model_rule name[] = { __VA_ARGS__, { .keys = NULL } }
#define KEY(names, kind, ...)                                         \
	{                                                             \
		.keys = (names), .type = GN_MODEL_##kind, __VA_ARGS__ \
	}
#define SCALAR(names, kind)                              \
	{                                                \
		.keys = (names), .type = GN_MODEL_##kind \
	}
#define STRINGS(names, ...) KEY(names, LIST, .children = strings, __VA_ARGS__)
#define VARIABLES(names)    KEY(names, MAP, .children = variables, .rewrite = gn_rewrite_assignments)
#define LABELS(names)	    KEY(names, MAP, .children = strings, .rewrite = gn_rewrite_labels)
#define OPTIONS(names)	    KEY(names, MAP, .children = strings)
#define COMMAND(names)	    STRINGS(names, .rewrite = gn_rewrite_command, .merge = GN_MERGE_REPLACE)
#define HOSTS		    STRINGS("extra_hosts", .rewrite = gn_rewrite_hosts, .merge = GN_MERGE_UNIQUE)

/* clang-format off */
RULES(strings, SCALAR("*", STRING));
RULES(paths, SCALAR("*", PATH));
RULES(variables, KEY("*", STRING, .merge = GN_MERGE_VARIABLE));

RULES(limit, SCALAR("soft hard", INTEGER));
RULES(ulimits, KEY("*", LIMIT, .children = limit, .merge = GN_MERGE_REPLACE));

RULES(grant, SCALAR("source target uid gid", STRING), SCALAR("mode", MODE));
RULES(secrets, KEY("*", MAP, .children = grant, .short_key = "source", .rewrite = gn_rewrite_secret));
RULES(grants, KEY("*", MAP, .children = grant, .short_key = "source"));

RULES(build,
	KEY("context", PATH, .fallback = "."),
	SCALAR("dockerfile dockerfile_inline target network isolation", STRING),
	SCALAR("no_cache pull privileged", BOOLEAN),
	SCALAR("shm_size", BYTES),
	VARIABLES("args"),
	LABELS("labels"),
	KEY("additional_contexts", MAP, .children = paths, .rewrite = gn_rewrite_labels),
	HOSTS,
	STRINGS("tags", .merge = GN_MERGE_UNIQUE),
	KEY("cache_from cache_to platforms entitlements", LIST, .children = strings),
	KEY("secrets", LIST, .children = grants),
	KEY("ulimits", MAP, .children = ulimits));

RULES(dependency,
	KEY("condition", STRING, .fallback = "service_started",
	    .choices = "service_started service_healthy service_completed_successfully"),
	KEY("required", BOOLEAN, .fallback = "true"),
	SCALAR("restart", BOOLEAN));
RULES(dependencies, KEY("*", MAP, .children = dependency));

RULES(amounts, SCALAR("cpus", NUMBER), SCALAR("memory", BYTES), SCALAR("pids", INTEGER));
RULES(resources, KEY("limits reservations", MAP, .children = amounts));
RULES(policy,
	SCALAR("condition failure_action order", STRING),
	SCALAR("delay window monitor", DURATION),
	SCALAR("max_attempts parallelism max_replicas_per_node", INTEGER),
	SCALAR("max_failure_ratio", NUMBER));
RULES(deploy,
	SCALAR("mode endpoint_mode", STRING),
	SCALAR("replicas", INTEGER),
	LABELS("labels"),
	KEY("resources", MAP, .children = resources),
	KEY("restart_policy update_config rollback_config placement", MAP, .children = policy));

RULES(device, SCALAR("source target permissions", STRING));
RULES(devices, KEY("*", MAP, .children = device, .rewrite = gn_rewrite_device));

RULES(env_file,
	SCALAR("path", PATH),
	KEY("format", STRING, .choices = "raw"),
	KEY("required", BOOLEAN, .fallback = "true"));
RULES(env_files, KEY("*", MAP, .children = env_file, .short_key = "path"));
RULES(extends, SCALAR("file", PATH), SCALAR("service", STRING));

RULES(healthcheck,
	STRINGS("test", .rewrite = gn_rewrite_test, .merge = GN_MERGE_REPLACE),
	SCALAR("interval timeout start_period start_interval", DURATION),
	SCALAR("retries", INTEGER),
	SCALAR("disable", BOOLEAN));

RULES(hook,
	COMMAND("command"),
	VARIABLES("environment"),
	SCALAR("user working_dir", STRING),
	SCALAR("privileged", BOOLEAN));
RULES(hooks, KEY("*", MAP, .children = hook));
RULES(logging, SCALAR("driver", STRING), OPTIONS("options"));

RULES(attachment,
	STRINGS("aliases link_local_ips", .merge = GN_MERGE_UNIQUE),
	SCALAR("ipv4_address ipv6_address mac_address interface_name", STRING),
	SCALAR("priority gw_priority", INTEGER),
	OPTIONS("driver_opts"));
RULES(attachments, KEY("*", MAP, .children = attachment));

RULES(port,
	KEY("mode", STRING, .fallback = "ingress"),
	KEY("protocol", STRING, .fallback = "tcp"),
	SCALAR("name host_ip published app_protocol", STRING),
	SCALAR("target", INTEGER));
RULES(ports, KEY("*", MAP, .children = port));

RULES(mount_options,
	SCALAR("propagation recursive selinux subpath", STRING),
	SCALAR("create_host_path nocopy", BOOLEAN),
	SCALAR("size", BYTES),
	SCALAR("mode", INTEGER),
	LABELS("labels"));
RULES(mount,
	KEY("type", STRING, .choices = "bind volume tmpfs cluster npipe image"),
	SCALAR("source target consistency", STRING),
	SCALAR("read_only", BOOLEAN),
	KEY("bind volume tmpfs image", MAP, .children = mount_options));
RULES(mounts, KEY("*", MAP, .children = mount, .rewrite = gn_rewrite_mount));

RULES(service,
	SCALAR("cgroup cgroup_parent container_name cpuset domainname hostname image ipc isolation "
	       "mac_address network_mode pid platform pull_policy restart runtime stop_signal user "
	       "userns_mode uts working_dir", STRING),
	SCALAR("attach init oom_kill_disable privileged read_only stdin_open tty use_api_socket", BOOLEAN),
	SCALAR("cpu_count cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares oom_score_adj "
	       "pids_limit scale", INTEGER),
	SCALAR("cpus cpu_percent", NUMBER),
	SCALAR("mem_limit mem_reservation mem_swappiness memswap_limit shm_size", BYTES),
	SCALAR("stop_grace_period", DURATION),
	COMMAND("command entrypoint"),
	VARIABLES("environment"),
	LABELS("annotations labels sysctls"),
	OPTIONS("storage_opt"),
	HOSTS,
	STRINGS("cap_add cap_drop device_cgroup_rules dns_opt expose external_links group_add links "
		"profiles security_opt volumes_from", .merge = GN_MERGE_UNIQUE),
	STRINGS("dns_search tmpfs", .rewrite = gn_rewrite_list, .merge = GN_MERGE_UNIQUE),
	STRINGS("dns", .rewrite = gn_rewrite_servers, .merge = GN_MERGE_UNIQUE),
	KEY("build", MAP, .children = build, .short_key = "context"),
	KEY("configs", LIST, .children = grants, .merge = GN_MERGE_UNIQUE, .identity = { "target" }),
	KEY("depends_on", MAP, .children = dependencies, .rewrite = gn_rewrite_dependencies),
	KEY("deploy", MAP, .children = deploy),
	KEY("devices", LIST, .children = devices, .merge = GN_MERGE_UNIQUE, .identity = { "target" }),
	KEY("env_file", LIST, .children = env_files, .rewrite = gn_rewrite_list, .merge = GN_MERGE_UNIQUE,
	    .identity = { "path" }),
	KEY("extends", MAP, .children = extends, .short_key = "service"),
	KEY("healthcheck", MAP, .children = healthcheck),
	KEY("label_file", LIST, .children = paths, .rewrite = gn_rewrite_list),
	KEY("logging", MAP, .children = logging, .merge = GN_MERGE_LOGGING),
	KEY("networks", MAP, .children = attachments, .rewrite = gn_rewrite_names),
	KEY("ports", LIST, .children = ports, .rewrite = gn_rewrite_ports, .merge = GN_MERGE_UNIQUE,
	    .identity = { "target", "host_ip", "published", "protocol" }),
	KEY("post_start pre_stop", LIST, .children = hooks),
	KEY("secrets", LIST, .children = secrets, .merge = GN_MERGE_UNIQUE, .identity = { "target" }),
	KEY("ulimits", MAP, .children = ulimits),
	KEY("volumes", LIST, .children = mounts, .merge = GN_MERGE_UNIQUE, .identity = { "target" }));
RULES(services, KEY("*", MAP, .children = service));

RULES(subnet, SCALAR("subnet ip_range gateway", STRING), OPTIONS("aux_addresses"));
RULES(subnets, KEY("*", MAP, .children = subnet));
RULES(ipam,
	SCALAR("driver", STRING),
	KEY("config", LIST, .children = subnets, .merge = GN_MERGE_SUBNETS),
	OPTIONS("options"));

/* A network, volume, secret or config. */
RULES(resource,
	SCALAR("name driver template_driver environment content", STRING),
	SCALAR("external internal attachable enable_ipv4 enable_ipv6", BOOLEAN),
	SCALAR("file", PATH),
	LABELS("labels"),
	OPTIONS("driver_opts"),
	KEY("ipam", MAP, .children = ipam));
RULES(definitions, KEY("*", MAP, .children = resource, .rewrite = gn_rewrite_resource));

RULES(include,
	KEY("path env_file", LIST, .children = paths, .rewrite = gn_rewrite_list),
	SCALAR("project_directory", PATH));
RULES(includes, KEY("*", MAP, .children = include, .short_key = "path"));

RULES(project,
	SCALAR("name version", STRING),
	KEY("include", LIST, .children = includes),
	KEY("services", MAP, .children = services),
	KEY("networks volumes secrets configs", MAP, .children = definitions));
/* clang-format on */

const struct gn_model_rule gn_model_project = KEY("", MAP, .children = project);

const struct gn_model_rule *gn_model_rule_of(const struct gn_model_rule *rule, const char *key)
{
	for (const struct gn_model_rule *r = rule ? rule->children : NULL; r && r->keys; r++) {
		if (*r->keys == '*' || (key && !strchr(key, ' ') && gn_has_word(r->keys, key)))
			return r;
	}
	return NULL;
}
