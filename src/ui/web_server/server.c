/* SPDX-License-Identifier: MIT */
#include "ui/web_server/server.h"

#include <jansson.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>

#include "live/control/entry.h"
#include "live/control/privileged_helper.h"
#include "live/control/running.h"
#include "report/html_data.h"
#include "report/html_template.h"
#include "report/json.h"
#include "report/report.h"
#include "store/reader.h"
#include "ui/web_server/browser.h"
#include "ui/web_server/http.h"
#include "ui/web_server/run_index.h"
#include "util/log.h"
#include "util/privileges.h"
#include "util/spawn.h"

/* ---- the routes of a single run; see gossipnet-view(7) ---- */

struct served_run {
	struct gn_observed_run observed;
	/* Rate limiting of the server's CPU use: the earliest times for the next brief and the next full
	 * data response. */
	gn_time brief_due, full_due;
	gn_dur used; /* CPU time of this process at the previous response */
};

/*
 * Rate limiting. The browser polls every MIN_POLL_INTERVAL, or less often if the responses would use more
 * than 1/BRIEF_CPU_DIVISOR of a CPU. The expensive parts of a response are limited to 1/FULL_CPU_DIVISOR
 * of a CPU.
 */
#define MIN_POLL_INTERVAL (300 * GN_MSEC)
#define BRIEF_CPU_DIVISOR 100
#define FULL_CPU_DIVISOR  200

/* Replace the response written so far with the HTTP status @status and the message in @err. */
static void serve_error(struct gn_web_response *a, unsigned status, const struct gn_err *err)
{
	rewind(a->f);
	fprintf(a->f, "%s\n", err->text);
	a->status = status;
	a->type = "text/plain; charset=utf-8";
}

/* Respond with the HTML report without embedded data; the browser then fetches the data separately. */
static void serve_report(const char *title, struct gn_web_response *a)
{
	struct gn_err err;

	a->type = "text/html; charset=utf-8";
	if (gn_html_begin(a->f, title, &err) < 0) {
		serve_error(a, 500, &err);
		return;
	}
	fputs("null", a->f);
	gn_html_end(a->f);
}

/* ---- data ---- */

static gn_dur cpu_time(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (gn_dur)t.tv_sec * GN_SEC + (gn_dur)t.tv_nsec;
}

static unsigned wait_ms(const struct served_run *s)
{
	const gn_time now = gn_now();

	return (unsigned)(GN_MAX(MIN_POLL_INTERVAL, s->brief_due > now ? s->brief_due - now : 0) / GN_MSEC);
}

/* Charge the CPU time used since the previous response, including the time to send it, to a budget that
 * all clients share. */
static void charge_cpu_time(struct served_run *s, bool brief)
{
	const gn_dur used = cpu_time(), cost = s->used ? used - s->used : 0;
	gn_time *brief_due = brief ? &s->brief_due : &s->full_due;

	*brief_due = GN_MAX(*brief_due, gn_now()) + (brief ? BRIEF_CPU_DIVISOR : FULL_CPU_DIVISOR) * cost;
	s->used = used;
}

/* Respond with the run's data as JSON. To get only new data, pass as @after the `next` field of an earlier
 * response; NULL requests all data. */
static void serve_data(struct served_run *s, const char *after, struct gn_web_response *a)
{
	struct gn_observed_run *l = &s->observed;

	gn_observed_run_refresh(l);
	const struct gn_html_counters counters = { .keys = (const char *const *)l->counts.keys,
						   .n_keys = l->counts.n_keys,
						   .nodes = l->counts.nodes,
						   .values = l->counts.values,
						   .n = l->counts.n };
	const struct gn_html_options o = { .directory = l->directory,
					   .after = after,
					   .live = l->run != NULL,
					   .wait_ms = wait_ms(s),
					   .t_ns = l->run ? l->counts.t_ns : 0,
					   .brief = after && l->run && gn_now() < s->full_due,
					   /* If the run is just ending, these counters are from the
					    * previous poll. */
					   .counters = l->run && l->counts.n ? &counters : NULL };
	struct gn_err err;
	const int r = gn_html_write_data(l->db, &o, a->f, &err);

	if (r < 0)
		serve_error(a, r == -EINVAL ? 400 : 500, &err);
	charge_cpu_time(s, o.brief);
}

/* ---- control requests ---- */

/* Convert the words in the JSON request @body to a schedule entry. The caller frees *@ret. */
static int read_entry(const char *body, char **ret, struct gn_err *err)
{
	json_error_t parse_error = { .text = "" };
	json_t *request = json_loads(body, 0, &parse_error);
	const json_t *words = json_object_get(request, "words");
	const size_t n = json_array_size(words);
	GN_CLEANUP(gn_free_p) char **list = gn_alloc(n + 1, sizeof(*list));
	size_t texts = 0;

	while (texts < n && json_is_string(json_array_get(words, texts))) {
		list[texts] = (char *)(uintptr_t)json_string_value(json_array_get(words, texts));
		texts++;
	}
	const int r = n && texts == n ? gn_entry_from_args(list, (int)n, ret, err)
				      : gn_fail(err, -EINVAL,
						"expected a request body such as {\"words\": "
						"[\"fault\", \"pause\", \"n1\"]}%s%s",
						request ? "" : ": ", parse_error.text);

	json_decref(request);
	return r;
}

/* Execute a control command on the running network. @body is JSON such as {"words": ["fault", "pause",
 * "n1"]}. */
static void serve_command(struct served_run *s, const char *body, struct gn_web_response *a)
{
	GN_CLEANUP(gn_free_p) char *entry = NULL;
	struct gn_json j = { .f = a->f };
	struct gn_err err;
	struct gn_acted acted;
	int r = read_entry(body, &entry, &err);

	if (r == 0)
		r = s->observed.run ? gn_act_over(s->observed.run, entry, &acted, &err)
				    : gn_fail(&err, -ESRCH, "the run has ended and accepts no more commands");
	if (r < 0) {
		serve_error(a, r == -EINVAL ? 400 : 409, &err);
		return;
	}
	gn_json_open(&j, NULL, '{');
	gn_json_integer(&j, "t_ns", acted.t);
	if (*acted.chosen)
		gn_json_text(&j, "chosen", acted.chosen);
	if (*acted.no_effect)
		gn_json_text(&j, acted.is_futile ? "nothing_done" : "no_effect", acted.no_effect);
	gn_json_close(&j, '}');
}

/* ---- cache of open runs ---- */

#define CACHE_TIMEOUT (60 * GN_SEC) /* a run that is not requested for this long is closed */

/* A run that the server has opened for a client. */
struct cached {
	char *address; /* address in the index; "" if the server serves only this run */
	struct served_run served;
	gn_time last_used;
};

struct view {
	bool has_index;
	struct cached *cached;
	size_t n, cap;
};

static void evict(struct view *v, size_t i)
{
	free(v->cached[i].address);
	gn_observed_run_done(&v->cached[i].served.observed);
	v->cached[i] = v->cached[--v->n];
}

/* Test whether the address now resolves to another directory, as happens with the symlink "latest". */
static bool is_moved(const struct cached *s)
{
	GN_CLEANUP(gn_free_p) char *directory = *s->address ? gn_run_index_directory(s->address) : NULL;

	return directory && strcmp(directory, s->served.observed.directory) != 0;
}

static struct cached *add(struct view *v, const char *address)
{
	struct cached *s = GN_APPEND(v->cached, v->n, v->cap);

	s->address = gn_strdup(address);
	return s;
}

static struct served_run *find(struct view *v, const char *address, struct gn_err *err)
{
	const gn_time now = gn_now();
	struct gn_observed_run opened = { .run = NULL };
	struct cached *found = NULL;

	for (size_t i = v->n; v->has_index && i-- > 0;)
		if (now - v->cached[i].last_used > CACHE_TIMEOUT || is_moved(&v->cached[i]))
			evict(v, i);
	for (size_t i = 0; i < v->n && !found; i++)
		found = strcmp(v->cached[i].address, address) ? NULL : &v->cached[i];
	if (!found) {
		if (!v->has_index || gn_run_index_open(address, &opened, err))
			return NULL;
		found = add(v, address);
		found->served.observed = opened;
	}
	found->last_used = now;
	return &found->served;
}

/* ---- routing ---- */

static void serve_run(struct view *v, const struct gn_web_request *r, const char *address, const char *route,
		      struct gn_web_response *a)
{
	struct gn_err err = { "not found" };
	struct served_run *s = find(v, address, &err);
	char name[256];

	if (s && !*route && !r->post) {
		gn_run_meta(s->observed.db, "name", name, sizeof(name));
		serve_report(name, a);
	} else if (s && !strcmp(route, "data") && !r->post) {
		serve_data(s, r->after, a);
	} else if (s && !strcmp(route, "act") && r->post) {
		serve_command(s, r->body, a);
	} else {
		serve_error(a, 404, &err);
	}
}

/* The last component of the path selects the route; the components before it are the address of a run. */
static void route_request(void *context, const struct gn_web_request *r, struct gn_web_response *a)
{
	struct view *v = context;
	const char *slash = strrchr(r->path, '/');
	GN_CLEANUP(gn_free_p) char *address = gn_strndup(r->path, slash ? (size_t)(slash - r->path) : 0);
	const char *route = slash ? slash + 1 : r->path;

	if (v->has_index && !slash && !r->post && !*route)
		serve_report("gossipnet", a);
	else if (v->has_index && !slash && !r->post && !strcmp(route, "data"))
		gn_run_index_write(a->f);
	else
		serve_run(v, r, address, route, a);
}

/* ---- privileges ---- */

/* If the server runs as root, switch to the owner of the results, so that it reads only that user's files. */
static int drop_privileges(const struct view *v, struct gn_err *err)
{
	const char *directory = v->has_index ? "." : v->cached->served.observed.directory;
	struct stat st;

	if (geteuid() != 0)
		return 0;
	if (stat(v->has_index && !stat("results", &st) ? "results" : directory, &st) < 0)
		return gn_fail(err, -errno, "cannot stat %s: %m", directory);
	const struct gn_user owner = { .uid = st.st_uid, .gid = st.st_gid };
	/* Networks that run as root accept control connections only from root, so keep a privileged
	 * helper. */
	int r = v->has_index && owner.uid ? gn_privileged_helper_start(err) : 0;

	return r < 0 ? r : gn_confine_process(&(struct gn_confinement){ .user = &owner }, err);
}

/* ---- the command ---- */

/* @browser is the pipe from gn_browser_launcher_start(), or -1. */
static void announce_url(const struct gn_web *w, int browser)
{
	gn_progress_clear(stdout); /* the status line of `run --view` */
	printf("http://%s/%s/\n", w->listener.name, w->access.token);
	fflush(stdout);
	if (!w->listener.loopback)
		gn_log(GN_LOG_WARNING,
		       "other machines can reach this server, and its traffic is unencrypted; "
		       "anyone who has the URL can see and control the runs");
	if (browser >= 0)
		dprintf(browser, "http://%s/%s/", w->listener.name, w->access.one_time_token);
}

/* Open the run for a server that serves a single run. */
static int find_run(struct view *v, const struct gn_view_options *o, struct gn_err *err)
{
	struct gn_observed_run *run = &add(v, "")->served.observed;

	return o->socket ? gn_observed_run_connect(o->socket, o->run, run, err)
			 : gn_observed_run_find(o->run, run, err);
}

/* Start the browser helper, then drop privileges. The listening socket, which may need root, is open
 * already. */
static int open_and_serve(struct view *v, struct gn_web *w, const struct gn_view_options *o,
			  struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int browser = o->no_open ? -1 : gn_browser_launcher_start();
	int r = drop_privileges(v, err);

	if (r == 0 && o->parent)
		r = gn_die_with_parent(o->parent, err);
	if (r == 0 && !v->has_index)
		r = gn_observed_run_open(&v->cached->served.observed, true, err);
	if (r < 0)
		return r;
	announce_url(w, browser);
	gn_close_p(&browser);
	browser = -1;
	gn_http_server_run(&w->server);
	return gn_fail(err, -EIO, "the HTTP server on %s has failed", w->listener.name);
}

int gn_view(const struct gn_view_options *o, struct gn_err *err)
{
	struct view v = { .has_index = !o->run };
	struct gn_web w = { .handler = route_request, .context = &v };
	int r = v.has_index ? 0 : find_run(&v, o, err);

	setpriority(PRIO_PROCESS, 0, 10); /* the emulated nodes take precedence */
	if (r == 0)
		r = gn_web_open(&w, o->listen, err);
	if (r == 0) {
		r = open_and_serve(&v, &w, o, err);
		gn_http_server_stop(&w.server);
	}
	while (v.n)
		evict(&v, v.n - 1);
	free(v.cached);
	return r;
}
