/* SPDX-License-Identifier: MIT */
/* `gossipnet proxy`: load its configuration, and execute remote procedure calls on other machines. */
#include "cmd/cmd.h"
#include "remote/proxy/proxy.h"
#include "util/log.h"

int gn_options_load_proxy(const struct gn_options *o, struct gn_proxy_config *c, struct gn_err *err)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };

	c->broker = o->broker;
	int r = o->config ? gn_proxy_config_read(c, o->config, &errors) : 0;

	for (size_t i = 0; i < c->n_warnings; i++)
		gn_log(GN_LOG_WARNING, "%s", c->warnings[i]);
	gn_print_errors(&errors);
	return r < 0 ? gn_fail(err, r, "%s", r == -EINVAL ? "" : "out of memory") : 0;
}

int cmd_proxy(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_proxy_config_done) struct gn_proxy_config config = { 0 };

	if (!o->config)
		return gn_fail(err, -EINVAL,
			       "proxy: the option -c FILE is required; see "
			       "gossipnet-proxy(7) for an example configuration");
	int r = gn_options_load_proxy(o, &config, err);

	if (r < 0)
		return r;
	r = gn_proxy_config_choose(&config, argv + 1, (size_t)argc - 1, err);
	return r < 0 ? gn_wrap(err, r, "%s", o->config) : gn_proxy_run(&config, err);
}
