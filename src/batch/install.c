/* SPDX-License-Identifier: MIT */
/* What a task needs in the folder. */
#include <string.h>
#include <sys/utsname.h>

#include "batch/self.h"
#include "batch/site.h"
#include "batch/spool.h"
#include "util/version.h"

/* Few clusters have dpkg. */
static const char unpack_package[] =
	"mkdir -p package || exit\n"
	"if command -v dpkg-deb >/dev/null; then dpkg-deb -x package.deb package\n"
	"else (cd package && ar x ../package.deb && tar -xf data.tar*); fi || exit\n"
	"chmod 755 package && ln -sf ../package/usr/bin/gossipnet " GN_BATCH_PROGRAM;

static bool is_package(const struct gn_computer *c)
{
	return c->send && gn_ends_in(c->send, ".deb");
}

static int add_program(const struct gn_site *s, const char *architecture, bool live, struct gn_upload *u,
		       struct gn_err *err)
{
	const struct gn_computer *c = s->computer;
	struct utsname here;

	if (c->send)
		return gn_upload_add_file(u, is_package(c) ? "package.deb" : GN_BATCH_PROGRAM, 0755, c->send,
					  err);
	uname(&here);
	if (strcmp(here.machine, architecture))
		return gn_fail(
			err, -ENOEXEC,
			"%s: its processor is %s, and this gossipnet is for %s: name a build for it in send or installed",
			s->machine.name, architecture, here.machine);
	return gn_upload_add_self(u, s->folder, live, err);
}

static int add_task(const struct gn_site *s, bool live, const struct gn_broker_login *login,
		    struct gn_upload *u, struct gn_err *err)
{
	GN_CLEANUP(gn_script_done) struct gn_script task = { 0 };

	gn_script_add(&task, "#!/bin/sh\ncd\n%s\n", s->machine.setup ? s->machine.setup : "");
	const char *program = gn_site_enter(s, &task);

	if (login) {
		gn_script_add(&task, "set -- %s%s%s\n", gn_script_word(&task, login->addresses),
			      login->password ? " --password-file password" : "",
			      login->ca_file ? " --ca-file authority" : "");
		/* A worker would wait for ever on a node that does not reach the broker. */
		gn_script_add(&task, "%s queue \"$@\" >/dev/null || exit\n", program);
		gn_script_add(&task, "exec %s worker \"$@\" --cores 1%s", program, live ? "" : " --no-live");
	} else {
		gn_script_add(&task, "exec %s batch task", program);
	}
	gn_script_add(&task, "%s\n", s->computer->trust ? " --trust" : "");
	if (task.no_memory)
		return gn_fail(err, -ENOMEM, "out of memory");
	if (login && login->password)
		gn_upload_add(u, "password", 0600, login->password, strlen(login->password));
	gn_upload_add(u, "task", 0700, task.text.text, task.text.n);
	return login && login->ca_file ? gn_upload_add_file(u, "authority", 0600, login->ca_file, err) : 0;
}

static int check_program(struct gn_site *s, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const char *program = gn_site_enter(s, &c.script);

	gn_script_add(&c.script, "%s batch version 2>/dev/null || %s --version", program, program);
	const int r = gn_site_call(s, &c, "gossipnet does not start there", err);

	if (r < 0)
		return r;
	const char *version = gn_shell_one_line(c.output.text);

	if (strcmp(version, gn_exact_version))
		return gn_fail(
			err, -ENOEXEC,
			"%s: the version there is %s, and this is %s: name the same in send or installed, or neither",
			s->machine.name, version, gn_exact_version);
	return 0;
}

/* Others may reach the program, as the nodes of live runs are other users. One that is in use stays. */
int gn_site_install(struct gn_site *s, const char *architecture, bool live,
		    const struct gn_broker_login *login, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	GN_CLEANUP(gn_upload_done) struct gn_upload u = { 0 };
	const bool sends = !s->computer->installed && !gn_scheduled_is_alive(s->state);
	int r = sends ? add_program(s, architecture, live, &u, err) : 0;

	r = r < 0 ? r : add_task(s, live, login, &u, err);
	if (r < 0)
		return r;
	gn_script_add(&c.script, "mkdir -p -m 711 %s || exit\n", gn_script_word(&c.script, s->folder));
	gn_site_enter(s, &c.script);
	gn_script_add(&c.script,
		      "mkdir -p -m 755 bin lib && mkdir -p -m 700 logs " GN_SPOOL_FOLDERS " || exit\n");
	gn_upload_attach(&u, &c);
	if (sends && is_package(s->computer))
		gn_script_add(&c.script, "%s", unpack_package);
	r = gn_site_call(s, &c, "the program cannot be copied to its folder", err);
	return r < 0 ? r : check_program(s, err);
}
