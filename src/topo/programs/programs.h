/* SPDX-License-Identifier: MIT */
/* The planning steps for what runs in nodes: programs, containers and clients; see plan/planning.h. */
#pragma once

#include "config/program_keys.h"
#include "topo/exchange.h"
#include "topo/container.h"
#include "topo/plan/planning.h"

/* Check the key `sysctl:` of the entry @n, and return its list. Return NULL without that key. */
const struct gn_sysctl *gn_planning_sysctls(struct gn_planning *p, const struct gn_raw_node *n);

#define GN_READY_KEYS_MESSAGE "\"ready\" needs exactly one of the keys \"output\", \"port\" and \"command\""

/* The planning step for these keys. It follows the states, and precedes all uses of start times. */
void gn_planning_lifecycle(struct gn_planning *p);

/**
 * gn_planning_exchange() - validate the keys of an exchange and build its plan. The nodes must exist.
 * @variables: the space-separated names of the variables that the caller will supply, besides NAME, IP and
 * INDEX.
 * @ret: its kind is GN_EXCHANGE_NONE if @raw has no key that selects a kind, which the caller reports. The
 * caller also completes a driver's plan, and adds the connection to a statement.
 *
 * Errors in the input are added to the diagnostics.
 */
void gn_planning_exchange(struct gn_planning *p, const struct gn_raw_exchange *raw, const char *variables,
			  struct gn_exchange_plan *ret);

/* Return the server that the key `host` names, or its default. @ret_node receives its node, or GN_NONE. */
const char *gn_planning_host(struct gn_planning *p, const struct gn_field *written, const char *variables,
			     uint32_t *ret_node);

/* How the key of a kind of exchange is planned and, for one of GN_DATABASES, the key of its connection. */
struct gn_exchange_planner {
	void (*plan)(struct gn_planning *p, const struct gn_field *written, const char *variables,
		     struct gn_exchange_plan *ret);
	struct gn_database_plan *(*connect)(struct gn_planning *p, const struct gn_raw_database *raw,
					    const char *variables);
};

extern const struct gn_exchange_planner *const gn_exchange_planners[GN_TRANSPORT_KINDS], gn_postgres_planner;

/* Let the setup of @database end with an empty GN_LISTS_TABLE. */
void gn_planning_lists_table(struct gn_planning *p, struct gn_database_plan *database);

/* Check the regular expression @text, the value of @key at @at. Return: the number of its groups, or -EINVAL
 * after reporting an error. */
int gn_planning_pattern(struct gn_planning *p, const char *text, const char *key, struct gn_location at);

/* Return the regular expression @written, or NULL if it is absent or has an error, which is reported. */
const char *gn_planning_reply_pattern(struct gn_planning *p, const struct gn_field *written);

/* Plan `clients:`, before the schedule. */
void gn_planning_clients(struct gn_planning *p);

/* Once the nodes have addresses and names, find the servers that aliases denote, and check that each
 * $TARGET_IP is known. */
void gn_planning_client_addresses(struct gn_planning *p);

/* Warn about $NAME and the like in the values of the variables of @program, which were @written so. */
void gn_planning_warn_of_values(struct gn_planning *p, const struct gn_field *written,
				const struct gn_program *program);

/* Warn about ${NAME}, ${IP} and ${INDEX} in the texts of @y, where only the plain forms are replaced. */
void gn_planning_warn_of_braces(struct gn_planning *p, const struct gn_yaml *y);

/* The planning step that computes the group variables. It needs the nodes' addresses. */
void gn_planning_variables(struct gn_planning *p);

/* The planning step for the key `state:` of all node entries. It follows the choice of the LAN's kind. */
void gn_planning_states(struct gn_planning *p);

/* Return whether @node has a state that may take the @value. */
bool gn_reports_states(const struct gn_topology *t, uint32_t node, const char *value);

/* Plan the key `ports:` of the entry @n, whose nodes are those from @first on. */
void gn_planning_published_ports(struct gn_planning *p, const struct gn_raw_node *n, uint32_t first);

/* Plan the keys `ports_from`, once all nodes are known. */
void gn_planning_port_entries(struct gn_planning *p);

/* Return the settings of the user program that the node entry @n runs, or NULL if it has none. */
struct gn_program *gn_planning_program(struct gn_planning *p, const struct gn_raw_node *n);

/* Plan the container of the entry @n as part of @program. */
void gn_planning_container(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *program);

/* Report the keys of containers in the entry @n, which has no image. */
void gn_planning_no_container(struct gn_planning *p, const struct gn_raw_node *n);

/* Plan what the schedule entry @roll changes in a container or in a program of this machine; see
 * gn_action.upgrade. */
const struct gn_program *gn_planning_upgrade(struct gn_planning *p, const struct gn_raw_action *roll,
					     bool is_container);

/* Plan the key `environment` of the entry @n for the commands and drivers in its nodes. Return NULL without
 * that key. */
const struct gn_program *gn_planning_node_variables(struct gn_planning *p, const struct gn_raw_node *n);

/* Warn of the variables that are not replaced in the files, values and commands of the entry @n. */
void gn_planning_warn_of_literals(struct gn_planning *p, const struct gn_raw_node *n,
				  const struct gn_program *program);
