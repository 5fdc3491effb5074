/* SPDX-License-Identifier: MIT */
#include "workload/sharing/client.h"

#define CURL_DISABLE_TYPECHECK /* libcurl's type-checking macros do not work with function pointers */
#include <curl/curl.h>
#include <string.h>

#include "util/library.h"
#include "util/printable.h"
#include "util/util.h"

enum { MAX_RESPONSE = 8 << 20, MIN_SPEED = 50 /* bytes per second */ };

#define CURL_FUNCTIONS(F)    \
	F(curl_easy_cleanup) \
	F(curl_easy_getinfo) \
	F(curl_easy_init)    \
	F(curl_easy_perform) \
	F(curl_easy_setopt)  \
	F(curl_easy_strerror) F(curl_global_init) F(curl_slist_append) F(curl_slist_free_all)
static struct {
	CURL_FUNCTIONS(GN_FUNCTION)
} curl;

int gn_share_client_load(struct gn_err *err)
{
	const int r = gn_library_load(GN_FILE_libcurl, CURL_FUNCTIONS(GN_FUNCTION_NAME), &curl, err);

	json_object_seed(0);
	if (r == 0 && curl.curl_global_init(CURL_GLOBAL_NOTHING))
		return gn_fail(err, -ELIBACC, "cannot initialize libcurl");
	return r;
}

struct transfer {
	FILE *f;
	uint64_t remaining;
	bool is_download; /* the timeout applies only to connecting and to stalls */
	int error;
	long status;
};

static size_t on_bytes(char *bytes, size_t one GN_UNUSED, size_t n, void *context)
{
	struct transfer *t = context;

	if (n > t->remaining)
		t->error = -EFBIG;
	else if (fwrite(bytes, 1, n, t->f) != n)
		t->error = -errno;
	else
		t->remaining -= n;
	return t->error ? 0 : n;
}

static CURLcode perform(const char *url, const char *body, long timeout_ms, struct transfer *t)
{
	CURL *c = curl.curl_easy_init();

	if (!c)
		return CURLE_OUT_OF_MEMORY;
	struct curl_slist *type =
		body ? curl.curl_slist_append(NULL, "Content-Type: application/json") : NULL;

	curl.curl_easy_setopt(c, CURLOPT_URL, url);
	curl.curl_easy_setopt(c, CURLOPT_PROXY, "");
	curl.curl_easy_setopt(c, CURLOPT_NOSIGNAL, 1L);
	curl.curl_easy_setopt(c, t->is_download ? CURLOPT_CONNECTTIMEOUT_MS : CURLOPT_TIMEOUT_MS, timeout_ms);
	curl.curl_easy_setopt(c, CURLOPT_LOW_SPEED_LIMIT, (long)MIN_SPEED);
	curl.curl_easy_setopt(c, CURLOPT_LOW_SPEED_TIME, (timeout_ms + 999) / 1000);
	curl.curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, on_bytes);
	curl.curl_easy_setopt(c, CURLOPT_WRITEDATA, t);
	curl.curl_easy_setopt(c, CURLOPT_HTTPHEADER, type);
	if (body)
		curl.curl_easy_setopt(c, CURLOPT_POSTFIELDS, body);
	const CURLcode code = curl.curl_easy_perform(c);

	curl.curl_easy_getinfo(c, CURLINFO_RESPONSE_CODE, &t->status);
	curl.curl_easy_cleanup(c);
	curl.curl_slist_free_all(type);
	return code;
}

static int request(const struct gn_share_client_request *call, struct transfer *t, struct gn_err *err)
{
	const char *server = call->to->text;
	GN_CLEANUP(gn_free_p) char *url = gn_format("http://%s%s", server, call->path);
	GN_CLEANUP(gn_free_p) char *body = json_dumps(call->post, JSON_COMPACT);

	if (!t->f || (call->post && !body))
		return gn_fail(err, -ENOMEM, "out of memory");
	const CURLcode code = perform(url, body, (long)GN_MAX(call->timeout / GN_MSEC, 1), t);

	if (fflush(t->f))
		t->error = -errno;
	if (t->error)
		return gn_fail(err, t->error, "cannot store the response from %s: %s", server,
			       strerror(-t->error));
	if (code)
		return gn_fail(err, -EIO, "request to %s failed: %s", server, curl.curl_easy_strerror(code));
	if (t->status / 100 != 2)
		return gn_fail(err, t->status == 404 ? -ENOENT : -EPROTO, "%s responded with HTTP status %ld",
			       server, t->status);
	return 0;
}

int gn_share_request_json(const struct gn_share_client_request *call, json_t **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t n = 0;
	GN_CLEANUP(gn_fclose_p) FILE *f = open_memstream(&text, &n);
	const int r = request(call, &(struct transfer){ .f = f, .remaining = MAX_RESPONSE }, err);
	json_auto_t *answer = json_loadb(text, n, 0, NULL);
	const char *reason = json_string_value(json_object_get(answer, "error"));

	if (r < 0 && reason && err) {
		gn_fail(err, r, "%s: %s", call->to->text, reason);
		gn_make_printable(err->text);
	}
	if (r == 0 && ret)
		*ret = json_incref(answer);
	return r;
}

int gn_share_download(const struct gn_share_client_request *call, FILE *f, uint64_t max, struct gn_err *err)
{
	return request(call, &(struct transfer){ .f = f, .remaining = max, .is_download = true }, err);
}
