/* SPDX-License-Identifier: MIT */
/* Installs gossipnet and the task script in a study's working directory on an HPC cluster. */
#include <string.h>

#include "remote/batch/site.h"
#include "remote/batch/spool.h"
#include "remote/batch/upload.h"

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
		/* Test the connection first: a worker would wait forever on a node that cannot reach the
		 * broker. */
		gn_script_add(&task, "%s queue \"$@\" >/dev/null || exit\n", program);
		gn_script_add(&task, "exec %s worker \"$@\" --cores 1%s", program, live ? "" : " --no-live");
	} else {
		gn_script_add(&task, "exec %s batch task", program);
	}
	gn_script_add(&task, "%s\n", s->cluster->trust ? " --trust" : "");
	if (login && login->password)
		gn_upload_add(u, "password", 0600, login->password, strlen(login->password));
	gn_upload_add(u, "task", 0700, task.text.text, task.text.n);
	return login && login->ca_file ? gn_upload_add_file(u, "authority", 0600, login->ca_file, err) : 0;
}

static int check_program(struct gn_site *s, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const char *program = gn_site_enter(s, &c.script);

	gn_script_add(&c.script, GN_BATCH_PRINT_VERSION, program);
	const int r = gn_site_call(s, &c, "cannot start gossipnet on the machine", err);

	return r < 0 ? r : gn_check_remote_version(s->cluster, c.output.text, err);
}

int gn_site_install(struct gn_site *s, const char *architecture, bool live,
		    const struct gn_broker_login *login, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	GN_CLEANUP(gn_upload_done) struct gn_upload u = { 0 };
	const bool sends = !s->cluster->installed && !gn_scheduler_is_active(s->state);
	int r = sends ? gn_upload_add_program(&u, s->cluster, s->directory, architecture, live, err) : 0;

	r = r < 0 ? r : add_task(s, live, login, &u, err);
	if (r < 0)
		return r;
	gn_script_add(&c.script, "mkdir -p -m 711 %s || exit\n", gn_script_word(&c.script, s->directory));
	gn_site_enter(s, &c.script);
	gn_script_add(&c.script,
		      "mkdir -p -m 755 bin lib && mkdir -p -m 700 logs " GN_SPOOL_DIRECTORIES " || exit\n");
	gn_upload_attach(&u, &c);
	if (sends)
		gn_script_add(&c.script, "%s", gn_upload_unpack_program(s->cluster));
	r = gn_site_call(s, &c, "cannot copy gossipnet to the remote directory", err);
	return r < 0 ? r : check_program(s, err);
}
