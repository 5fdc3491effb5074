/* SPDX-License-Identifier: MIT */
#include "util/http_server.h"

#include <microhttpd.h>
#include <poll.h>

#include "util/library.h"

#define MHD_FUNCTIONS(F)                   \
	F(MHD_add_response_header)         \
	F(MHD_create_response_from_buffer) \
	F(MHD_create_response_from_fd64)   \
	F(MHD_destroy_response)            \
	F(MHD_get_connection_info)         \
	F(MHD_get_daemon_info)             \
	F(MHD_get_timeout)                 \
	F(MHD_lookup_connection_value)     \
	F(MHD_queue_response)              \
	F(MHD_run)                         \
	F(MHD_start_daemon)                \
	F(MHD_stop_daemon)

static struct {
	MHD_FUNCTIONS(GN_FUNCTION)
} mhd;

const char *gn_http_header(const struct gn_http_request *r, const char *name)
{
	return mhd.MHD_lookup_connection_value(r->connection, MHD_HEADER_KIND, name);
}

const char *gn_http_parameter(const struct gn_http_request *r, const char *name)
{
	return mhd.MHD_lookup_connection_value(r->connection, MHD_GET_ARGUMENT_KIND, name);
}

void gn_http_respond(struct gn_http_request *r, const struct gn_http_response *response)
{
	struct MHD_Response *m = response->is_file
					 ? mhd.MHD_create_response_from_fd64(response->size, response->fd)
					 : mhd.MHD_create_response_from_buffer(response->size, response->text,
									       MHD_RESPMEM_MUST_FREE);

	if (!m)
		return;
	for (const char *const *header = response->headers; *header; header += 2)
		mhd.MHD_add_response_header(m, header[0], header[1]);
	r->responded = mhd.MHD_queue_response(r->connection, response->status, m) == MHD_YES;
	mhd.MHD_destroy_response(m);
}

/* libmicrohttpd calls this for a request's headers, then for each chunk of its body, then at its end. */
static enum MHD_Result on_access(void *context, struct MHD_Connection *c, const char *path,
				 const char *method, const char *version GN_UNUSED, const char *data,
				 size_t *size, void **state)
{
	const struct gn_http_server *s = context;
	struct gn_http_request *r = *state;

	if (!r) {
		r = *state = gn_alloc(1, sizeof(*r));
		r->method = method;
		r->path = path;
		r->connection = c;
		r->peer = mhd.MHD_get_connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
		r->fd = mhd.MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
		return s->on_headers(s->context, r) || r->responded ? MHD_YES : MHD_NO;
	}
	if (*size) {
		r->body_too_large |= !gn_buffer_add(&r->body, data, *size, r->max_body);
		*size = 0;
		return r->body_too_large && s->close_on_large_body ? MHD_NO : MHD_YES;
	}
	s->on_request(s->context, r);
	return r->responded ? MHD_YES : MHD_NO;
}

static void on_completed(void *context GN_UNUSED, struct MHD_Connection *c GN_UNUSED, void **state,
			 enum MHD_RequestTerminationCode reason GN_UNUSED)
{
	struct gn_http_request *r = gn_steal_ptr(state);

	if (r)
		gn_buffer_done(&r->body);
	free(r);
}

int gn_http_server_start(struct gn_http_server *s, int fd, const char *name, struct gn_err *err)
{
	const unsigned threads = MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC;

	if (gn_library_load(GN_FILE_libmicrohttpd, MHD_FUNCTIONS(GN_FUNCTION_NAME), &mhd, err))
		return -ELIBACC;
	s->daemon = mhd.MHD_start_daemon(
		s->threaded ? threads : MHD_USE_EPOLL, 0, NULL, NULL, on_access, s, MHD_OPTION_LISTEN_SOCKET,
		fd, MHD_OPTION_CONNECTION_LIMIT, s->max_connections, MHD_OPTION_PER_IP_CONNECTION_LIMIT,
		s->max_connections_per_address, MHD_OPTION_CONNECTION_TIMEOUT, s->idle_timeout,
		MHD_OPTION_CONNECTION_MEMORY_LIMIT, s->connection_memory, MHD_OPTION_NOTIFY_COMPLETED,
		on_completed, NULL, MHD_OPTION_END);
	return s->daemon ? 0 : gn_fail(err, -EIO, "cannot start the HTTP server on %s", name);
}

void gn_http_server_run(struct gn_http_server *s)
{
	const union MHD_DaemonInfo *info = mhd.MHD_get_daemon_info(s->daemon, MHD_DAEMON_INFO_EPOLL_FD);
	struct pollfd p = { .fd = info->epoll_fd, .events = POLLIN };
	MHD_UNSIGNED_LONG_LONG ms;

	while (mhd.MHD_run(s->daemon) == MHD_YES) {
		const bool has_timeout = mhd.MHD_get_timeout(s->daemon, &ms) == MHD_YES;

		poll(&p, 1, has_timeout ? (int)GN_MIN(ms, 60000ULL) : -1);
	}
}

void gn_http_server_stop(struct gn_http_server *s)
{
	mhd.MHD_stop_daemon(gn_steal_ptr(&s->daemon));
}
