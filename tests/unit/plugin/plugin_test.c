/* SPDX-License-Identifier: MIT */
/* Tests the validation of protocol descriptors and the loading of plugin files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "plugin/plugin.h"
#include "proto/proto.h"

static void sizes(const struct gn_cluster *c, struct gn_sizes *ret)
{
	(void)c;
	*ret = (struct gn_sizes){ 0 };
}

static int step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	(void)c, (void)head, (void)body, (void)in, (void)out, (void)deadline;
	return 0;
}

#define PROTOCOL(name_, help_, sizes_, step_) \
	.abi = GN_PROTOCOL_ABI, .name = name_, .help = help_, .sizes = sizes_, .step = step_
#define GOOD PROTOCOL("good-2", "does", sizes, step)

static void assert_check(const struct gn_protocol *p, const char *want)
{
	struct gn_err err = { "" };
	int r = gn_plugin_check(p, "here", &err);

	if (r != (want ? -EINVAL : 0) || (want && (strncmp(err.text, "here", 4) || !strstr(err.text, want))))
		fail_msg("said \"%s\" (%d), wanted \"%s\"", err.text, r, want ? want : "");
}

static void built_in_protocols_are_sound(void **state)
{
	const struct gn_protocol *p, *found;
	struct gn_err err;

	(void)state;
	for (size_t i = 0; (p = gn_protocol_at(i)); i++) {
		assert_check(p, NULL);
		assert_int_equal(gn_plugin_find(p->name, &found, &err), 0);
		assert_ptr_equal(found, p);
	}
}

static void functions_and_names(void **state)
{
	static const struct {
		struct gn_protocol p;
		const char *want;
	} cases[] = {
		{ { GOOD }, NULL },
		/* With an unsupported .abi, no other field is read. */
		{ { .abi = 1, .name = (const char *)1 },
		  "for version 1 of the protocol interface, but this gossipnet has version" },
		{ { .abi = GN_PROTOCOL_ABI + 1 }, "recompile it against the installed" },
		{ { PROTOCOL("good", "does", sizes, NULL) }, "no step()" },
		{ { PROTOCOL("good", "does", NULL, step) }, "no sizes()" },
		{ { PROTOCOL("good", NULL, sizes, step) }, "needs a one-line help" },
		{ { PROTOCOL("good", "two\nlines", sizes, step) }, "needs a one-line help" },
		{ { PROTOCOL(NULL, "does", sizes, step) }, "name" },
		{ { PROTOCOL("", "does", sizes, step) }, "name" },
		{ { PROTOCOL("a b", "does", sizes, step) }, "name" },
		{ { PROTOCOL("2nd", "does", sizes, step) }, "name" },
		{ { PROTOCOL("../x", "does", sizes, step) }, "name" },
		{ { PROTOCOL("abcdefghijklmnopqrstuvwxyz-12345", "does", sizes, step) }, "name" },
		{ { GOOD, .n_parameters = 1 }, "parameters is NULL" },
		{ { GOOD, .n_parameters = GN_PARAMETERS_MAX + 1 }, "more than GN_PARAMETERS_MAX" },
	};

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++)
		assert_check(&cases[i].p, cases[i].want);
}

static void parameters(void **state)
{
	static const char *const colors[] = { "red", "green", NULL }, *const none[] = { NULL };
	static const struct {
		struct gn_parameter k;
		const char *want;
	} cases[] = {
		{ { "n_1", "h", GN_PARAMETER_WHOLE, -5, 5, NULL, -5 }, NULL },
		{ { "n", "h", GN_PARAMETER_DECIMAL, 0, 0, NULL, 0 }, NULL },
		{ { "n", "h", GN_PARAMETER_DURATION, 0, INT64_MAX, NULL, 1 }, NULL },
		{ { "n", "h", GN_PARAMETER_CHOICE, 0, 0, colors, 1 }, NULL },
		{ { "n", "h", GN_PARAMETER_SWITCH, 0, 0, NULL, 1 }, NULL },
		{ { "N", "h", GN_PARAMETER_WHOLE, 0, 1, NULL, 0 }, "the name of parameter 0" },
		{ { "n-1", "h", GN_PARAMETER_WHOLE, 0, 1, NULL, 0 }, "the name of parameter 0" },
		{ { NULL, "h", GN_PARAMETER_WHOLE, 0, 1, NULL, 0 }, "the name of parameter 0" },
		{ { "n", NULL, GN_PARAMETER_WHOLE, 0, 1, NULL, 0 }, "n needs a one-line help" },
		{ { "n", "h", GN_PARAMETER_WHOLE, 1, 0, NULL, 0 }, "n has a min above its max" },
		{ { "n", "h", GN_PARAMETER_WHOLE, 1, 2, NULL, 3 }, "n has a default outside its range" },
		{ { "n", "h", GN_PARAMETER_WHOLE, 1, 2, NULL, 0 }, "n has a default outside its range" },
		{ { "n", "h", GN_PARAMETER_DURATION, -1, 2, NULL, 0 },
		  "n is a duration with a negative min" },
		{ { "n", "h", GN_PARAMETER_CHOICE, 0, 0, NULL, 0 }, "n is a choice without choices" },
		{ { "n", "h", GN_PARAMETER_CHOICE, 0, 0, none, 0 }, "n is a choice without choices" },
		{ { "n", "h", GN_PARAMETER_CHOICE, 0, 2, colors, 2 }, "n has a default outside its range" },
		{ { "n", "h", GN_PARAMETER_SWITCH, 0, 2, NULL, 2 }, "n has a default outside its range" },
		{ { "n", "h", (enum gn_parameter_type)(GN_PARAMETER_MESSAGE + 1), 0, 2, NULL, 2 },
		  "n has an unknown type" },
	};
	static const struct gn_parameter twice[] = {
		{ "a", "h", GN_PARAMETER_WHOLE, 0, 1, NULL, 0 },
		{ "b", "h", GN_PARAMETER_WHOLE, 0, 1, NULL, 0 },
		{ "a", "h", GN_PARAMETER_WHOLE, 0, 1, NULL, 0 },
	};

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		const struct gn_protocol p = { GOOD, .parameters = &cases[i].k, .n_parameters = 1 };

		assert_check(&p, cases[i].want);
	}
	const struct gn_protocol p = { GOOD, .parameters = twice, .n_parameters = 3 };

	assert_check(&p, "two parameters are called a");
}

static void presets(void **state)
{
	static const struct gn_parameter k[] = {
		{ "n", "h", GN_PARAMETER_WHOLE, 1, 5, NULL, 1 },
		{ "s", "h", GN_PARAMETER_SWITCH, 0, 0, NULL, 0 },
	};
	static const struct {
		struct gn_preset preset;
		const char *want;
	} cases[] = {
		{ { "s", 1, "n", 5 }, NULL },
		{ { NULL, 0, "s", 1 }, NULL },
		{ { NULL, 0, "period", 1000000 }, NULL },
		{ { "t", 1, "n", 5 }, "preset 0 depends on a parameter that does not exist" },
		{ { "s", 1, "clock", 1 }, "neither a parameter nor" },
		{ { "s", 1, NULL, 1 }, "neither a parameter nor" },
		{ { "s", 1, "n", 6 }, "outside the range of its key" },
		{ { NULL, 0, "s", 2 }, "outside the range of its key" },
		{ { NULL, 0, "period", 0 }, "outside the range of its key" },
	};

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		struct gn_protocol p = { GOOD, .parameters = k, .n_parameters = 2,
					 .presets = &cases[i].preset, .n_presets = 1 };

		assert_check(&p, cases[i].want);
		p.abi = GN_PROTOCOL_ABI_BEFORE; /* version 4 has no presets */
		assert_check(&p, NULL);
	}
	assert_check(&(struct gn_protocol){ GOOD, .n_presets = 1 }, "presets is NULL");
	assert_check(&(struct gn_protocol){ GOOD, .membership_parameter = 1 }, "membership_parameter is 1");
}

static void streams(void **state)
{
#define SIXTEEN "a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l", "m", "n", "o", "p_2"
	static const struct {
		enum gn_stream_use use;
		const char *kinds[GN_MESSAGE_KINDS_MAX + 2], *want;
	} cases[] = {
		{ GN_STREAMS_IF_NEEDED, { "a" }, NULL },
		{ GN_STREAMS_ALWAYS, { SIXTEEN }, NULL },
		{ GN_STREAMS_ALWAYS, { SIXTEEN, "q" }, "after at most GN_MESSAGE_KINDS_MAX (16) names" },
		{ GN_STREAMS_ALWAYS, { 0 }, "message_kinds needs at least one name" },
		{ GN_STREAMS_ALWAYS, { "a", "IHave" }, "the name of message kind 1 must be" },
		{ GN_STREAMS_ALWAYS, { "a", "b", "a" }, "two message kinds are called a" },
		{ GN_STREAMS_NEVER, { "a" }, "message_kinds is set, but streams is GN_STREAMS_NEVER" },
		{ GN_STREAMS_ALWAYS + 1, { "a" }, "streams is 3" },
	};

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		struct gn_protocol p = { GOOD, .streams = cases[i].use, .message_kinds = cases[i].kinds };

		assert_check(&p, cases[i].want);
		p.abi = GN_ABI_MEMBERSHIP; /* version 5 has no streams */
		assert_check(&p, NULL);
	}
	assert_check(&(struct gn_protocol){ GOOD, .streams = GN_STREAMS_ALWAYS }, "needs at least one name");
}

/* A leading % stands for a temporary directory that contains a FIFO and a text file. */
static void files_that_are_no_protocol(void **state)
{
	static const struct {
		const char *name, *want;
	} cases[] = {
		{ "mine.so", "write its path with a slash: ./mine.so" },
		{ "../no/where/mine.so", "cannot load ../no/where/mine.so: No such file" },
		{ "/no/mine.so", "load /no/mine.so: No such file" },
		{ "./", "./: not a regular file" },
		{ "%/pipe", "pipe: not a regular file" },
		{ "%/text", "text: " },
	};
	char directory[] = "/tmp/gossipnet-test.XXXXXX", path[128];
	const struct gn_protocol *p = NULL;
	struct gn_err err;

	(void)state;
	assert_non_null(mkdtemp(directory));
	snprintf(path, sizeof(path), "%s/pipe", directory);
	assert_int_equal(mkfifo(path, 0600), 0);
	snprintf(path, sizeof(path), "%s/text", directory);
	FILE *f = fopen(path, "w");

	fputs("this is not a shared object\n", f);
	fclose(f);
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		if (cases[i].name[0] == '%')
			snprintf(path, sizeof(path), "%s%s", directory, cases[i].name + 1);
		else
			snprintf(path, sizeof(path), "%s", cases[i].name);
		assert_int_equal(gn_plugin_find(path, &p, &err), -EINVAL);
		assert_null(p);
		if (!strstr(err.text, cases[i].want))
			fail_msg("said \"%s\", wanted \"%s\"", err.text, cases[i].want);
	}
	snprintf(path, sizeof(path), "%s/text", directory);
	unlink(path);
	snprintf(path, sizeof(path), "%s/pipe", directory);
	unlink(path);
	rmdir(directory);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(built_in_protocols_are_sound),
		cmocka_unit_test(functions_and_names),
		cmocka_unit_test(parameters),
		cmocka_unit_test(presets),
		cmocka_unit_test(streams),
		cmocka_unit_test(files_that_are_no_protocol),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
