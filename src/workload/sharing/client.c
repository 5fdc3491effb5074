/* SPDX-License-Identifier: MIT */
#include "workload/sharing/client.h"

#define CURL_DISABLE_TYPECHECK /* libcurl's type-checking macros do not work with function pointers */
#include <curl/curl.h>
#include <string.h>

#include "config/units.h"
#include "util/ip.h"
#include "util/library.h"
#include "util/printable.h"
#include "util/save.h"
#include "workload/common/app.h"
#include "workload/sharing/hash.h"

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

/* ---- server addresses ---- */

/* Return the length of the host name or address at the start of @text. */
static size_t host_length(const char *text)
{
	if (*text != '[')
		return strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_");
	const size_t n = 1 + strspn(text + 1, "0123456789abcdefABCDEF:.");

	return text[n] == ']' ? n + 1 : 0;
}

bool gn_authority_parse(const char *text, struct gn_authority *ret)
{
	static const char scheme[] = "http://";
	const bool url = !strncmp(text, scheme, strlen(scheme));
	const char *start = url ? text + strlen(scheme) : text;
	uint64_t port = url ? 80 : GN_APP_PORT;
	char host[256];
	struct gn_ip ip;

	if (snprintf(host, sizeof(host), "%.*s", (int)strcspn(start, "/,"), start) >= (int)sizeof(host))
		return false;
	const bool bare_ipv6 = gn_ip_parse(host, &ip) && ip.family == AF_INET6;
	const size_t n = bare_ipv6 ? strlen(host) : host_length(host);

	if (!n || (host[n] && (host[n] != ':' || !gn_parse_u64(host + n + 1, &port))) || !port ||
	    port > UINT16_MAX)
		return false;
	host[n] = '\0';
	snprintf(ret->text, sizeof(ret->text), bare_ipv6 ? "[%s]:%u" : "%s:%u", host, (unsigned)port);
	return true;
}

int gn_authority_parse_list(const char *text, struct gn_authority ret[GN_AUTHORITIES_MAX], struct gn_err *err)
{
	const char *next = text;

	for (int n = 0; n < GN_AUTHORITIES_MAX && gn_authority_parse(next, &ret[n++]); next++) {
		next = strchr(next, ',');
		if (!next)
			return n;
	}
	return gn_fail(err, -EINVAL,
		       "invalid server \"%s\": expected HOST or HOST:PORT, or a "
		       "comma-separated list of up to %d",
		       text, GN_AUTHORITIES_MAX);
}

/* ---- requests ---- */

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

/* The workload "fetch": downloads a shared file. Nodes are not trusted, so no byte is written to the
 * destination before the hash of the whole file is verified. */

enum { PATH_TEXT = 128 };

struct fetch {
	const struct gn_app_options *o;
	struct gn_sha256 hash;
	struct gn_authority servers[GN_AUTHORITIES_MAX];
	int n_servers;
	json_t *tried;		  /* {node: true} */
	struct gn_authority node; /* the node that was tried last */
	FILE *content;		  /* the verified download, or NULL */
};

/* Search through the first server that responds, which may be a supernode or a node. */
static int search(const struct fetch *f, bool all, json_t **ret, struct gn_err *err)
{
	static const char *const routes[] = { "/supernode/search", "/node/resources/find" };
	char path[PATH_TEXT];
	int r = -ENOENT;

	for (int i = 0; r < 0 && i < f->n_servers; i++) {
		const struct gn_share_client_request call = { &f->servers[i], path,
							      .timeout = f->o->timeout };

		r = -ENOENT;
		for (size_t k = 0; r == -ENOENT && k < GN_ARRAY_LEN(routes); k++) {
			snprintf(path, sizeof(path), "%s?hash_ids=%s%s", routes[k], f->hash.text,
				 all ? "&all=true" : "");
			r = gn_share_request_json(&call, ret, err);
		}
	}
	return r;
}

static int download(struct fetch *f, struct gn_err *err)
{
	char path[PATH_TEXT];
	const struct gn_share_client_request call = { &f->node, path, .timeout = f->o->timeout };
	GN_CLEANUP(gn_fclose_p) FILE *content = tmpfile();
	struct gn_sha256 got;

	if (!content)
		return gn_fail(err, -errno, "cannot create a temporary file in %s: %m", P_tmpdir);
	snprintf(path, sizeof(path), "/node/resources/%s/content", f->hash.text);
	int r = request(
		&call, &(struct transfer){ .f = content, .remaining = f->o->size, .is_download = true }, err);

	if (r == -EFBIG && !ferror(content))
		/* cppcheck-suppress resourceLeak ; GN_CLEANUP() closes the file */
		return gn_fail(err, r, "the file from %s exceeds the limit size=%llu", f->node.text,
			       (unsigned long long)f->o->size);
	if (r < 0)
		return r; /* cppcheck-suppress resourceLeak */
	r = gn_sha256_of_file(fileno(content), ftello(content), &got);
	if (r < 0)
		return gn_fail(err, r, "cannot read the temporary file in %s: %s", P_tmpdir, strerror(-r));
	if (gn_sha256_compare(&got, &f->hash))
		return gn_fail(err, -EBADMSG, "%s sent a different file, with the SHA-256 %s", f->node.text,
			       got.text);
	f->content = gn_steal_ptr(&content);
	return 0;
}

/*
 * Only the host and port of a location are used, so that a peer cannot make this client request an
 * arbitrary path. Return: the result of the search; @err also receives the error of the last failed
 * download.
 */
static int try_locations(struct fetch *f, bool all, struct gn_err *err)
{
	json_auto_t *found = NULL;
	struct gn_err search_err;
	const int r = search(f, all, &found, &search_err);
	const json_t *locations = json_object_get(json_array_get(found, 0), "locations");

	for (size_t i = 0; !f->content && i < json_array_size(locations); i++) {
		const char *location = json_string_value(json_array_get(locations, i));

		if (!location || !gn_authority_parse(location, &f->node) ||
		    json_object_get(f->tried, f->node.text))
			continue;
		json_object_set_new(f->tried, f->node.text, json_true());
		download(f, err);
	}
	return r < 0 ? gn_fail(err, r, "%s", search_err.text) : 0;
}

static int get_content(struct fetch *f, struct gn_err *err)
{
	int r = try_locations(f, false, err);

	if (r == 0 && !json_object_size(f->tried))
		return gn_fail(err, -ENOENT, "no node has the file %s", f->hash.text);
	if (r == 0 && !f->content) /* the nearest nodes are down or sent wrong data */
		r = try_locations(f, true, err);
	if (r == 0 && !f->content)
		return gn_wrap(err, -EIO, "cannot download the file from any node (%zu tried)",
			       json_object_size(f->tried));
	return r;
}

static int copy_content(const void *context, FILE *to, struct gn_err *err)
{
	const struct fetch *f = context;
	char block[65536];

	rewind(f->content);
	for (size_t n; !ferror(to) && (n = fread(block, 1, sizeof(block), f->content));)
		fwrite(block, 1, n, to);
	return ferror(f->content) ? gn_fail(err, -EIO, "cannot read the temporary file in %s: %m", P_tmpdir)
				  : 0;
}

int gn_app_fetch(const struct gn_app_options *o, struct gn_err *err)
{
	json_auto_t *tried = json_object();
	struct fetch f = { .o = o, .tried = tried };
	const char *to = o->to ? o->to : f.hash.text;

	if (!gn_sha256_parse(o->hash, strlen(o->hash), &f.hash))
		return gn_fail(err, -EINVAL, "app fetch: invalid file hash: " GN_HASH_SYNTAX ", not \"%s\"",
			       o->hash);
	f.n_servers = gn_authority_parse_list(o->server, f.servers, err);
	if (f.n_servers < 0)
		return f.n_servers;
	if (gn_share_client_load(err))
		return -ELIBACC;
	int r = get_content(&f, err);

	if (r == 0)
		r = gn_save(to, copy_content, &f, err);
	if (r == 0 && strcmp(to, "-"))
		gn_app_log("%s: %lld bytes from %s, verified", to, (long long)ftello(f.content), f.node.text);
	gn_fclose_p(&f.content);
	return r;
}
