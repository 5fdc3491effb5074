/* SPDX-License-Identifier: MIT */
/* From an address to a connection that is ready: TCP, TLS, the password. */
#include "amqp/connection.h"

#define CONNECT_S   10
#define HEARTBEAT_S 30 /* either side gives the other up after two of them */
#define CALL_LIMIT  (60 * GN_SEC)

static int verify(X509_STORE_CTX *chain, void *context)
{
	struct gn_amqp_connection *c = context;
	const bool good = gn_rabbit.X509_verify_cert(chain) > 0;

	c->certificate = gn_rabbit.X509_STORE_CTX_get_error(chain);
	return good;
}

/* OpenSSL checks the host too: librabbitmq knows no IP addresses in certificates, and gives no reasons. */
static int prepare_tls(struct gn_broker *b, amqp_socket_t *socket, struct gn_err *err)
{
	SSL_CTX *tls = gn_rabbit.amqp_ssl_socket_get_context(socket);
	X509_VERIFY_PARAM *wanted = gn_rabbit.SSL_CTX_get0_param(tls);

	if (!b->ca_file)
		gn_rabbit.SSL_CTX_set_default_verify_paths(tls);
	else if (gn_rabbit.amqp_ssl_socket_set_cacert(socket, b->ca_file))
		return gn_amqp_fail(b, err, -EACCES, "%s has no certificate: give the authority's, as PEM",
				    b->ca_file);
	if (!gn_rabbit.X509_VERIFY_PARAM_set1_ip_asc(wanted, b->address->host) &&
	    !gn_rabbit.X509_VERIFY_PARAM_set1_host(wanted, b->address->host, 0))
		return gn_amqp_fail(b, err, -ENOTCONN, "out of memory");
	gn_rabbit.SSL_CTX_set_verify(tls, SSL_VERIFY_PEER, NULL);
	gn_rabbit.SSL_CTX_set_cert_verify_callback(tls, verify, &b->c);
	gn_rabbit.amqp_ssl_socket_set_verify_hostname(socket, false);
	return 0;
}

static int bad_certificate(struct gn_broker *b, struct gn_err *err)
{
	const int why = b->c.certificate;
	const bool dates = why == X509_V_ERR_CERT_HAS_EXPIRED || why == X509_V_ERR_CERT_NOT_YET_VALID;

	if (why == X509_V_ERR_HOSTNAME_MISMATCH || why == X509_V_ERR_IP_ADDRESS_MISMATCH)
		return gn_amqp_fail(
			b, err, -EACCES,
			"the broker's certificate is not for %s: use the name that it was made for",
			b->address->host);
	return gn_amqp_fail(b, err, -EACCES, "the broker's certificate is not trusted (%s): %s",
			    gn_rabbit.X509_verify_cert_error_string(why),
			    dates ? "renew it, or set this machine's clock"
				  : "name its authority with --ca-file or GOSSIPNET_CA_FILE");
}

static int open_socket(struct gn_broker *b, struct gn_err *err)
{
	const struct gn_amqp_address *a = b->address;
	struct timeval limit = { .tv_sec = CONNECT_S };
	amqp_socket_t *socket = NULL;

	b->c.state = gn_rabbit.amqp_new_connection();
	if (b->c.state)
		socket = (a->tls ? gn_rabbit.amqp_ssl_socket_new : gn_rabbit.amqp_tcp_socket_new)(b->c.state);
	if (!socket || gn_rabbit.amqp_set_rpc_timeout(b->c.state, &limit))
		return gn_amqp_fail(b, err, -ENOTCONN, "out of memory");

	int r = a->tls ? prepare_tls(b, socket, err) : 0;

	if (r < 0)
		return r;
	r = gn_rabbit.amqp_socket_open_noblock(socket, a->host, a->port, &limit); /* sets FD_CLOEXEC */
	if (b->c.certificate != X509_V_OK)
		return bad_certificate(b, err);
	if (r == AMQP_STATUS_HOSTNAME_RESOLUTION_FAILED)
		return gn_amqp_fail(b, err, -ENOTCONN, "the host %s is unknown: check its name", a->host);
	if (r == AMQP_STATUS_SSL_CONNECTION_FAILED)
		return gn_amqp_fail(b, err, -ENOTCONN,
				    "no broker speaks TLS at port %u: check the port, which is usually 5671",
				    a->port);
	if (r < 0)
		return gn_amqp_fail(b, err, -ENOTCONN,
				    "no broker answers at port %u: start it, or check address and firewall",
				    a->port);
	return 0;
}

static amqp_rpc_reply_t introduce(struct gn_broker *b, const char *user, const char *password)
{
	amqp_table_entry_t can[] = {
		GN_AMQP_FIELD("authentication_failure_close", BOOLEAN, boolean, true),
		GN_AMQP_FIELD("connection.blocked", BOOLEAN, boolean, true),
		GN_AMQP_FIELD("consumer_cancel_notify", BOOLEAN, boolean, true),
	};
	const amqp_table_t capabilities = { GN_ARRAY_LEN(can), can };
	amqp_table_entry_t is[] = {
		GN_AMQP_FIELD("connection_name", UTF8, bytes, gn_amqp_bytes("gossipnet " GN_VERSION)),
		GN_AMQP_FIELD("capabilities", TABLE, table, capabilities),
	};
	const amqp_table_t properties = { GN_ARRAY_LEN(is), is };

	return gn_rabbit.amqp_login_with_properties(b->c.state, b->address->virtual_host, GN_AMQP_CHANNELS,
						    AMQP_DEFAULT_FRAME_SIZE, HEARTBEAT_S, &properties,
						    AMQP_SASL_METHOD_PLAIN, user, password);
}

static int authenticate(struct gn_broker *b, struct gn_err *err)
{
	const struct gn_amqp_address *a = b->address;
	const char *user = a->user ?: b->user, *password = a->password ?: b->password;
	const amqp_rpc_reply_t r = introduce(b, user ?: "guest", password ?: "guest");

	if (r.reply_type == AMQP_RESPONSE_NORMAL)
		return 0;
	if (r.reply_type != AMQP_RESPONSE_SERVER_EXCEPTION || r.reply.id != AMQP_CONNECTION_CLOSE_METHOD)
		return gn_amqp_fail(
			b, err, -ENOTCONN,
			"what listens at port %u does not answer as a broker: check the port, and %s",
			a->port,
			a->tls ? "that it wants no certificate of clients" : "whether it needs amqps://");

	const amqp_connection_close_t *why = r.reply.decoded;

	if (why->reply_code != AMQP_ACCESS_REFUSED)
		return gn_amqp_refused(b, why->reply_code, why->reply_text, err);
	if (!user)
		return gn_amqp_fail(b, err, -EACCES,
				    "the broker refuses the user guest: name yours, as in amqp://USER@HOST/, "
				    "and give the password with --password-file or GOSSIPNET_PASSWORD");
	return gn_amqp_fail(b, err, -EACCES, "the broker %s the password of the user %s: %s",
			    password ? "refuses" : "wants", user,
			    password ? "check both, or set a new one with `rabbitmqctl change_password`"
				     : "give it with --password-file or GOSSIPNET_PASSWORD");
}

int gn_amqp_log_in(struct gn_broker *b, struct gn_err *err)
{
	amqp_confirm_select_t confirms = { 0 };
	int r = open_socket(b, err) ?: authenticate(b, err);

	if (!r) {
		b->n_connections++;
		b->connected_at = gn_now();
		b->c.limit = CALL_LIMIT;
		r = gn_amqp_call(b, GN_AMQP_MAIN, AMQP_CONFIRM_SELECT_METHOD, &confirms, err);
	}
	return !r || r == -EACCES ? r : -ENOTCONN;
}
