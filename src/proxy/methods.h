/* SPDX-License-Identifier: MIT */
/* The protocol of VESTEC's mproxy: its methods, their arguments, and the shapes of their results. */
#ifndef GN_PROXY_METHODS_H
#define GN_PROXY_METHODS_H

#include <jansson.h>

#include "machine/scheduler.h"

#define GN_RPC_EXCHANGE		"mproxy"
#define GN_RPC_CONTENT_TYPE	"application/json"
#define GN_RPC_CONTENT_ENCODING "utf-8"
#define GN_RPC_FAILURE		"\"An error occurred\""

/* With these, each answer stays below the 128 MiB that RabbitMQ 3 takes. */
enum {
	GN_RPC_FILE_MAX = 32 << 20,
	GN_RPC_OUTPUT_MAX = 8 << 20,
	GN_RPC_PUT_MAX = 48 << 20,     /* the body of a request that carries a file */
	GN_RPC_REQUEST_MAX = 64 << 10, /* of any other */
};

enum gn_rpc_method_id {
	GN_RPC_RUN,
	GN_RPC_PUT,
	GN_RPC_GET,
	GN_RPC_CD,
	GN_RPC_GETCWD,
	GN_RPC_LS,
	GN_RPC_MKDIR,
	GN_RPC_RM,
	GN_RPC_RMDIR,
	GN_RPC_MV,
	GN_RPC_CP,
	GN_RPC_SUBMIT_JOB,
	GN_RPC_GET_JOB_STATUS,
	GN_RPC_CANCEL_JOB,
	GN_RPC_GETSTATUS,
	GN_RPC_METHODS
};

enum gn_rpc_type { GN_RPC_TEXT, GN_RPC_PATH, GN_RPC_BYTES, GN_RPC_COUNT, GN_RPC_TEXTS, GN_RPC_VARIABLES };

struct gn_rpc_parameter {
	const char *name;
	enum gn_rpc_type type;
	bool optional;
};

struct gn_rpc_method {
	enum gn_rpc_method_id id;
	const char *name;
	struct gn_rpc_parameter parameters[5]; /* up to one without a name */
};

/* Both return NULL with a sentence that lists what there is. */
const struct gn_rpc_method *gn_rpc_method_find(const char *name, struct gn_err *err);
const struct gn_rpc_parameter *gn_rpc_parameter_find(const struct gn_rpc_method *m, const char *name,
						     struct gn_err *err);

/* The arguments in a request's body, if they are what @m takes. No sentence quotes a value, which may be a
 * secret. @ret: the caller's. Return: 0 or -EINVAL. */
int gn_rpc_arguments_read(const struct gn_rpc_method *m, const char *body, size_t n, json_t **ret,
			  struct gn_err *err);

/* An argument that is a text; "" if it was left out. */
const char *gn_rpc_text(const json_t *arguments, const char *name);

/* The result of run, which takes @output and @errors over. NULL without memory, as the next. */
json_t *gn_rpc_run_result(const json_t *arguments, const char *shell, json_t *output, json_t *errors,
			  int status);
/* What getJobStatus says of one job. */
json_t *gn_rpc_job_result(const struct gn_scheduled *job);

/* NULL if @name can stand before the dot of a routing key; else what is wrong with it. */
const char *gn_rpc_machine_mistake(const char *name);

#endif
