/* SPDX-License-Identifier: MIT */
/*
 * The RPC methods through which clients run commands, transfer files and submit batch jobs on remote
 * machines, with their arguments and results in JSON. They are compatible with mproxy, the machine proxy
 * of the VESTEC project.
 */
#pragma once

#include <jansson.h>
#include <limits.h>
#include <sys/types.h>

#include "remote/machine/scheduler.h"
#include "util/json_fields.h"

/* Return the bytes as a base64 JSON string (RFC 4648, section 4), or NULL if out of memory. */
json_t *gn_bytes_as_base64(const char *bytes, size_t n);

/* Return the bytes as a JSON string in which U+FFFD replaces each byte that is not valid UTF-8, or NULL if
 * out of memory. */
json_t *gn_bytes_as_text(const char *bytes, size_t n);

#define GN_RPC_EXCHANGE		"mproxy"
#define GN_RPC_CONTENT_TYPE	"application/json"
#define GN_RPC_CONTENT_ENCODING "utf-8"
#define GN_RPC_FAILURE		"\"An error occurred\""

/* Size limits in bytes for the files, command output and request bodies in RPC messages. They keep every
 * message below the 128 MiB that RabbitMQ 3 accepts. */
enum {
	GN_RPC_FILE_MAX = 32 << 20,
	GN_RPC_OUTPUT_MAX = 8 << 20,
	GN_RPC_PUT_MAX = 48 << 20,     /* body of a put request, which carries a file */
	GN_RPC_REQUEST_MAX = 64 << 10, /* body of any other request */
};

enum gn_rpc_type { GN_RPC_STRING, GN_RPC_PATH, GN_RPC_BYTES, GN_RPC_COUNT, GN_RPC_STRINGS, GN_RPC_VARIABLES };

struct gn_rpc_parameter {
	const char *name;
	enum gn_rpc_type type;
	bool optional;
};

struct gn_rpc_execution;

struct gn_rpc_method {
	const char *name;
	struct gn_rpc_parameter parameters[5]; /* terminated by an entry without a name */
	int (*execute)(struct gn_rpc_execution *c);
	bool in_working_directory;
	/* The dummy machine replies with the JSON text @canned, or calls @pretend, or else replies with null.
	 */
	const char *canned;
	json_t *(*pretend)(struct gn_rpc_execution *c);
};

/* Return the RPC method called @name, or NULL with a message in @err that lists the valid names. */
const struct gn_rpc_method *gn_rpc_method_find(const char *name, struct gn_err *err);
/* Return the parameter called @name of the RPC method @m, or NULL with a message in @err that lists the
 * valid names. */
const struct gn_rpc_parameter *gn_rpc_parameter_find(const struct gn_rpc_method *m, const char *name,
						     struct gn_err *err);

/* Parse the JSON body of a request and validate its arguments for method @m. Error messages never quote a
 * value, which may be a secret. The caller owns @ret. Return: 0 or -EINVAL. */
int gn_rpc_arguments_read(const struct gn_rpc_method *m, const char *body, size_t n, json_t **ret,
			  struct gn_err *err);

/* A machine on which the proxy executes methods. */
struct gn_remote {
	struct gn_machine machine;
	bool lists_long;	     /* ls returns the lines of `ls -l` instead of names */
	const char *local_directory; /* as in struct gn_proxy_machine */
	char directory[PATH_MAX];    /* working directory set by cd; empty: the machine's base directory */
	/* A dummy machine executes nothing, and gives the replies of mproxy's dummy machine. */
	bool is_dummy;
	uint8_t dummy_jobs[100000]; /* enum gn_scheduler_state of the IDs Q00000 to Q99999, used round-robin
				     */
	unsigned last_dummy_job;
};

/*
 * Execute the RPC @method with one ssh connection, or one for each Slurm cluster that it queries.
 * @arguments must have been validated by
 * gn_rpc_arguments_read(). *@ret receives the JSON result, which the caller owns, or NULL if out of
 * memory. @err must not be NULL. Return: 0, or an error code of gn_shell_run_checked().
 */
int gn_remote_call(struct gn_remote *remote, const struct gn_rpc_method *method, const json_t *arguments,
		   json_t **ret, struct gn_err *err);

/* Check that a machine's @name can be used in the AMQP routing key MACHINE.METHOD of an RPC request.
 * Return: NULL if it can, otherwise a phrase that describes the problem, for an error message. */
const char *gn_rpc_machine_error(const char *name);
