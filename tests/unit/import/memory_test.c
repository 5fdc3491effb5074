/* SPDX-License-Identifier: MIT */
/* Fails each allocation of an import in turn, and expects a clear failure without a crash or a leak. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "unit/out_of_memory.h"
#include "import/import.h"

enum format { GML, GRAPHML, CSV, DOT, YAML, JSON };

static const struct {
	enum format format;
	int want;
	const char *text;
} cases[] = {
	{ GML, 0,
	  "graph [ Network \"x\" node [ id 1 label \"K&#246;ln\" Latitude 50 Longitude 7 ] node [ id 2 ] node [ id 3 ]\n"
	  "edge [ source 1 target 2 LinkSpeedRaw 1000000 ] edge [ source 2 target 2 ] edge [ source 2 target 1 ] ]" },
	{ GRAPHML, 0,
	  "<graphml><key id='d' attr.name='delay'/><graph><node id='a'/><node id='b'/>"
	  "<edge source='a' target='b'><data key='d'>5 ms</data></edge></graph></graphml>" },
	{ CSV, 0, "# x\nfrom,a,b,c\na,0,1,2\nb,1,,3\nc,,,\n" },
	{ CSV, 0, "from;to;avg [s];max\nK\xf6ln;Ulm;0,1;2\nulm;K\xf6ln;0,2;3\n" },
	{ GRAPHML, 0,
	  "<network><meta><unit>MBITPERSEC</unit></meta><nodes coordinatesType='geographical'><node id='a'><x>1</x>"
	  "<y>2</y></node><node id='b'/></nodes><link><source>a</source><target>b</target></link></network>" },
	{ DOT, 0, "graph { edge [delay=5] a -- {b; c} [label=\"1 Gbit\", x=y] }" },
	{ YAML, 0,
	  "network: {graph: {type: gml, inline: 'graph [ node [ id 0 host_bandwidth_up \"1 Mbit\" ] node [ id 1 ] "
	  "edge [ source 0 target 1 latency \"1 ms\" ] ]'}}" },
	/* libyaml leaks if it cannot grow its table of 16 nodes, so these documents are smaller. */
	{ YAML, 0, "network: {graph: {type: 1_gbit_switch}}\nhosts: {a: &a {network_node_id: 0}, b: *a}" },
	{ YAML, 0, "topology: {nodes: {a: &n {}, b: *n}, links: [{endpoints: ['a:e', 'b:e']}]}" },
	{ CSV, 0, "# RTT\n\n|a|b|from|\n|-|-|-|\n|0|4|*a*|\n|4|0|*b*|\n" },
	{ JSON, 0,
	  "{\"nodes\": [{\"data\": {\"id\": \"h\"}, \"config\": {\"type\": \"host\"}}], \"jobs\": "
	  "[{\"host_id\": \"h\", \"job_id\": 2, \"arg_1\": \"-R\", \"arg_2\": \"10.0.0.1\"}]}" },
	{ GML, -EINVAL, "graph [ node [ label \"x\" ] node [ id 1 Latitude x ] edge [ source 7 ] ]" },
	{ GRAPHML, -EINVAL, "<graphml><graph><node id='a'><data key='x'/></node><hyperedge/>" },
	{ CSV, -EINVAL, "from,a,b\na,0,x\nb,1\n" },
};

static int import_once(size_t i)
{
	struct gn_diag_lines mistakes = { 0 }, notes = { 0 };
	char *topology = NULL;
	static const char *const files[] = { "t.gml", "t.graphml", "t.csv", "t.dot", "t.yaml", "t.json" };
	const struct gn_import_options o = { 0 };
	int r = gn_import_text(files[cases[i].format], &o, cases[i].text, strlen(cases[i].text), &topology,
			       &mistakes, &notes);

	if (!r != !!topology || (r == -EINVAL && !mistakes.n))
		r = -EBADMSG;
	free(topology);
	gn_diag_lines_done(&mistakes);
	gn_diag_lines_done(&notes);
	return r;
}

static void every_allocation_may_fail(void **state)
{
	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++)
		fail_each_allocation(import_once, i, cases[i].want);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(every_allocation_may_fail) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
