/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <string.h>

#include "live/netlink/request.h"
#include "live/netlink/netlink.h"

#define UNUSED_INDEX 0x7ffffff0 /* an unused interface index */

struct reply {
	_Alignas(8) char buffer[512];
	struct nlmsghdr *header;
};

/* Build an error reply to request @seq. It includes a copy of the request unless @capped, and @text if
 * given. */
static void make_reply(struct reply *a, uint32_t seq, int error, bool capped, const char *text)
{
	const size_t copied = capped ? 0 : 20;
	struct nlmsgerr *e;

	memset(a, 0, sizeof(*a));
	a->header = mnl_nlmsg_put_header(a->buffer);
	a->header->nlmsg_type = NLMSG_ERROR;
	a->header->nlmsg_seq = seq;
	a->header->nlmsg_flags = (capped ? NLM_F_CAPPED : 0) | (text ? NLM_F_ACK_TLVS : 0);
	e = mnl_nlmsg_put_extra_header(a->header, sizeof(*e) + copied);
	e->error = error;
	e->msg.nlmsg_len = NLMSG_HDRLEN + (uint32_t)copied;
	if (text)
		mnl_attr_put_strz(a->header, NLMSGERR_ATTR_MSG, text);
}

/* Return a batch that has sent three requests, with the sequence numbers 100 to 102. */
static struct gn_nl_batch *sent_batch(void)
{
	struct gn_nl_batch *b = calloc(1, sizeof(*b));

	assert_non_null(b);
	b->seq = 100;
	for (int i = 0; i < 4; i++) /* the last one only ends its predecessor */
		gn_nl_request(b, "request %d", i);
	return b;
}

static void the_refused_request_is_named(void **state)
{
	(void)state;
	for (int capped = 0; capped < 2; capped++) {
		struct gn_nl_batch *b = sent_batch();
		struct reply a;
		bool done = false;

		make_reply(&a, 101, -EXFULL, capped, "Too many ports");
		gn_nl_replies(b, a.buffer, a.header->nlmsg_len, &done);
		assert_false(done);
		assert_int_equal(b->failed, -EXFULL);
		assert_string_equal(b->error.text, "request 1: the bridge has no free port (Linux allows "
						   "1023) (kernel message: Too many ports)");
		make_reply(&a, 102, -EEXIST, capped, NULL);
		gn_nl_replies(b, a.buffer, a.header->nlmsg_len, &done);
		assert_true(done);
		assert_int_equal(b->failed, -EXFULL); /* the first error is kept */
		free(b);
	}
}

static void an_acknowledgement_is_no_failure(void **state)
{
	struct gn_nl_batch *b = sent_batch();
	struct reply a;
	bool done = false;

	(void)state;
	make_reply(&a, 102, 0, true, NULL);
	gn_nl_replies(b, a.buffer, a.header->nlmsg_len, &done);
	assert_true(done);
	assert_int_equal(b->failed, 0);
	free(b);
}

static void unrelated_replies_are_ignored(void **state)
{
	struct gn_nl_batch *b = sent_batch();
	struct reply a;
	bool done = false;

	(void)state;
	make_reply(&a, 99, -EPERM, true, NULL); /* from an earlier batch */
	gn_nl_replies(b, a.buffer, a.header->nlmsg_len, &done);
	make_reply(&a, 103, -EPERM, true, NULL);
	gn_nl_replies(b, a.buffer, a.header->nlmsg_len, &done);
	make_reply(&a, 102, -EPERM, true, NULL);
	a.header->nlmsg_type = RTM_NEWLINK;
	gn_nl_replies(b, a.buffer, a.header->nlmsg_len, &done);
	make_reply(&a, 102, -EPERM, true, NULL);
	gn_nl_replies(b, a.buffer, a.header->nlmsg_len - 4, &done); /* truncated */
	a.header->nlmsg_len = NLMSG_HDRLEN + 4;			    /* too short for an error */
	gn_nl_replies(b, a.buffer, a.header->nlmsg_len, &done);
	assert_false(done);
	assert_int_equal(b->failed, 0);
	free(b);
}

/* The text follows a copy of the request, whose length field must not be trusted. */
static void a_wrong_length_is_not_followed(void **state)
{
	static const uint32_t lengths[] = { 0, 15, 36, 500, UINT32_MAX };

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(lengths); i++) {
		struct gn_nl_batch *b = sent_batch();
		struct reply a;
		bool done = false;

		make_reply(&a, 102, -EINVAL, false, "text");
		struct nlmsgerr *e = mnl_nlmsg_get_payload(a.header);
		e->msg.nlmsg_len = lengths[i];
		gn_nl_replies(b, a.buffer, a.header->nlmsg_len, &done);
		assert_string_equal(b->error.text,
				    lengths[i] == 36 ? "request 2: Invalid argument (kernel message: text)"
						     : "request 2: Invalid argument");
		free(b);
	}
}

static void unterminated_text_is_dropped(void **state)
{
	struct gn_nl_batch *b = sent_batch();
	struct reply a;
	bool done = false;

	(void)state;
	make_reply(&a, 102, -EINVAL, true, "texttex");
	a.buffer[a.header->nlmsg_len - 1] = 'x';
	gn_nl_replies(b, a.buffer, a.header->nlmsg_len, &done);
	assert_string_equal(b->error.text, "request 2: Invalid argument");
	free(b);
}

static void errors_include_a_remedy(void **state)
{
	struct gn_err err;

	(void)state;
	assert_int_equal(gn_nl_fail(&err, -EMFILE, NULL), -EMFILE);
	assert_non_null(strstr(err.text, "ulimit -n"));
	gn_nl_fail(&err, -EPERM, NULL);
	assert_non_null(strstr(err.text, "root"));
	gn_nl_fail(&err, -ENODEV, NULL);
	assert_string_equal(err.text, "No such device");
	gn_nl_fail(&err, -ENOENT, "Specified qdisc kind is unknown");
	assert_non_null(strstr(err.text, "has no netem: run the topology with --shaper user"));
	assert_int_equal(gn_nl_fail(NULL, -ENODEV, NULL), -ENODEV);
}

/* These tests only query the real kernel, so they need neither root nor a namespace. */
static void ask(struct gn_nl_batch *b, uint32_t index, uint32_t number)
{
	gn_msg_get_link(gn_nl_request(b, "question %u", number), index);
}

static void batches_of_any_size_find_the_bad_request(void **state)
{
	static const struct {
		uint32_t n, bad;
	} cases[] = { { 1, 0 },	    { 128, 127 }, { 129, 128 }, { 300, 5 },
		      { 300, 128 }, { 300, 299 }, { 256, 300 } };
	GN_CLEANUP(gn_close_p) int fd = -1;
	struct gn_nl_batch *b = calloc(1, sizeof(*b));

	(void)state;
	assert_non_null(b);
	assert_int_equal(gn_nl_open(NETLINK_ROUTE, &fd, NULL), 0);
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		const bool fails = cases[i].bad < cases[i].n;
		struct gn_err err = { "" };
		char question[32];

		gn_nl_use(b, fd);
		for (uint32_t k = 0; k < cases[i].n; k++)
			ask(b, k == cases[i].bad ? UNUSED_INDEX : GN_LOOPBACK, k);
		assert_int_equal(gn_nl_flush(b, &err), fails ? -ENODEV : 0);
		snprintf(question, sizeof(question), "question %u:", cases[i].bad);
		assert_true(!fails || strncmp(err.text, question, strlen(question)) == 0);
		assert_int_equal(gn_nl_flush(b, &err), 0); /* reported once */
	}
	free(b);
}

static void a_step_can_be_made_to_fail(void **state)
{
	GN_CLEANUP(gn_close_p) int fd = -1;
	struct gn_nl_batch *b = calloc(1, sizeof(*b));
	struct gn_steps steps = { .fail_at = 2 };
	struct gn_err err = { "" };

	(void)state;
	assert_non_null(b);
	assert_int_equal(gn_nl_open(NETLINK_ROUTE, &fd, NULL), 0);
	b->steps = &steps;
	gn_nl_use(b, fd);
	ask(b, GN_LOOPBACK, 0);
	assert_int_equal(gn_nl_flush(b, &err), 0);
	ask(b, GN_LOOPBACK, 1);
	assert_int_equal(gn_nl_flush(b, &err), -EIO);
	assert_string_equal(err.text, "fault injection for testing: setup step 2 was made to fail");
	free(b);
}

static int count_links(const struct nlmsghdr *m, void *context)
{
	uint32_t *n = context;

	*n += m->nlmsg_type == RTM_NEWLINK;
	return 0;
}

static int stop(const struct nlmsghdr *m, void *context)
{
	(void)m, (void)context;
	return -ECANCELED;
}

static void dumps_list_and_stop(void **state)
{
	GN_CLEANUP(gn_close_p) int fd = -1;
	_Alignas(8) char buffer[64] = { 0 };
	struct nlmsghdr *m = mnl_nlmsg_put_header(buffer);
	struct ifinfomsg *i = mnl_nlmsg_put_extra_header(m, sizeof(*i));
	uint32_t n = 0;

	(void)state;
	i->ifi_family = AF_UNSPEC;
	m->nlmsg_type = RTM_GETLINK;
	assert_int_equal(gn_nl_open(NETLINK_ROUTE, &fd, NULL), 0);
	assert_int_equal(gn_nl_dump(fd, m, count_links, &n, NULL), 0);
	assert_in_range(n, 1, 100000);
	assert_int_equal(gn_nl_dump(fd, m, stop, NULL, NULL), -ECANCELED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_refused_request_is_named),
		cmocka_unit_test(an_acknowledgement_is_no_failure),
		cmocka_unit_test(unrelated_replies_are_ignored),
		cmocka_unit_test(a_wrong_length_is_not_followed),
		cmocka_unit_test(unterminated_text_is_dropped),
		cmocka_unit_test(errors_include_a_remedy),
		cmocka_unit_test(batches_of_any_size_find_the_bad_request),
		cmocka_unit_test(a_step_can_be_made_to_fail),
		cmocka_unit_test(dumps_list_and_stop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
