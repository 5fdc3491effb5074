/* SPDX-License-Identifier: MIT */
/* Defines the stack file that deploys the agents on Docker Swarm, including its image and capabilities. */
#include <ctype.h>
#include <string.h>

#include "live/environment/task_mounts.h"
#include "remote/agent/swarm.h"
#include "topo/container.h"

#define VOLUME "/var/lib/gossipnet"

int gn_swarm_check_image(const char *image, struct gn_err *err)
{
	const char *c = image;

	while (c && *c && (isalnum((unsigned char)*c) || strchr("._-/:@[]", *c)))
		c++;
	return c && (*c || c == image)
		       ? gn_fail(err, -EINVAL,
				 "--agent-image: \"%s\" is not the name of an image, such as " GN_SWARM_IMAGE,
				 image)
		       : 0;
}

void gn_swarm_capabilities(const struct gn_topology *t, struct gn_swarm_capability ret[GN_SWARM_CAPABILITIES])
{
	bool programs = t->n_commands || t->n_clients, offsets = false, ulimits = false;

	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++) {
		const struct gn_program *p = t->nodes[v].program;

		programs |= p != NULL;
		offsets |= p && p->monotonic_offset;
		ulimits |= p && p->container && p->container->n_ulimits;
	}
	ret[0] = (struct gn_swarm_capability){ "SYS_ADMIN", "namespaces and mounts", true };
	ret[1] = (struct gn_swarm_capability){ "NET_ADMIN", "interfaces and routes", true };
	ret[2] = (struct gn_swarm_capability){ "SYS_NICE", "the shaper's priority", true };
	ret[3] = (struct gn_swarm_capability){ "SYS_PTRACE", "the programs' namespaces and sockets",
					       programs };
	ret[4] = (struct gn_swarm_capability){ "SYS_TIME", "monotonic_offset", offsets };
	ret[5] = (struct gn_swarm_capability){ "SYS_RESOURCE", "the containers' ulimits", ulimits };
}

static void print_capabilities(const struct gn_topology *t, FILE *f)
{
	struct gn_swarm_capability all[GN_SWARM_CAPABILITIES];

	gn_swarm_capabilities(t, all);
	fputs("    cap_add:\n", f);
	for (size_t i = 0; i < GN_ARRAY_LEN(all); i++)
		if (all[i].is_needed)
			fprintf(f, "      - %s  # for %s\n", all[i].name, all[i].purpose);
}

static void print_deploy(const struct gn_swarm_stack *s, FILE *f)
{
	fprintf(f,
		"    deploy:\n"
		"      mode: global\n"
		"      placement:\n"
		"        constraints:\n"
		"          - node.platform.os == linux\n"
		"          %s- node.labels." GN_SWARM_NODE_LABEL " == true\n",
		s->labeled_only ? "" : "# ");
	if (s->run)
		fprintf(f,
			"      restart_policy: {condition: none}\n"
			"      labels: {" GN_SWARM_RUN_LABEL ": \"%s\"}\n",
			s->run);
	else
		fputs("      restart_policy: {condition: any, delay: 1s}  # an agent serves one run\n", f);
}

void gn_swarm_stack_print(const void *stack, FILE *f)
{
	const struct gn_swarm_stack *s = stack;

	fprintf(f,
		"version: \"3.8\"\n"
		"services:\n"
		"  " GN_SWARM_SERVICE ":\n"
		"    image: \"%s\"\n"
		"    entrypoint: [gossipnet, agent]\n"
		"    command: [--port, \"%u\", --secret-file, /run/secrets/gossipnet%s]\n"
		"    init: true\n"
		"    stop_grace_period: 2s\n"
		"    networks: [host]  # TCP port %u, UDP ports %u and %u\n"
		"    secrets: [{source: secret, target: gossipnet, mode: 0400}]\n"
		"    volumes: [" VOLUME "]  # overlay mounts need a real file system\n"
		"    environment:\n"
		"      TMPDIR: " VOLUME "\n"
		"      XDG_CACHE_HOME: " VOLUME "\n"
		"      " GN_REMOUNT_VARIABLE ": \"1\"  # make sysctls and the task's cgroups writable\n",
		s->image ? s->image : GN_SWARM_IMAGE, s->port, s->trust ? ", --trust" : "", s->port, s->port,
		s->port + 1u);
	print_capabilities(s->topology, f);
	print_deploy(s, f);
	fprintf(f,
		"networks:\n"
		"  host: {external: true, name: host}\n"
		"secrets:\n"
		"  secret: {external: true, name: %s}\n",
		s->name);
}
