// SPDX-License-Identifier: MIT
// The HTML report of a run, assembled from its sections.

import { actions, nodeActions } from "./controls.js";
import { beliefs } from "./beliefs.js";
import { commands } from "./commands.js";
import { course } from "./course.js";
import { coverage } from "./coverage.js";
import { details } from "./details.js";
import { headline } from "./headline.js";
import { links } from "./links.js";
import { follow } from "./live.js";
import { machines } from "./machines.js";
import { map } from "./map.js";
import { Run } from "./model.js";
import { nodes } from "./nodes.js";
import { packets } from "./packets.js";
import { paths } from "./paths.js";
import { service } from "./service.js";
import { arrivals, bandwidth } from "./streams.js";
import { timeline } from "./timeline.js";
import { topology } from "./topology.js";
import { traffic } from "./traffic.js";

/** @param {import("./model.js").Row} data */
export const runPage = data => {
	const run = new Run(data), node = details(run, row => nodeActions(run, row));

	if (data.live)
		follow(run);
	const streams = run.usesStreams() ? [arrivals(run), bandwidth(run)] : [];
	const gossip = [commands(run), ...streams, paths(run), coverage(run), beliefs(run)];

	return [headline(run), actions(run), course(run), service(run),
		...run.isService() ? [timeline(run), ...gossip] : [...gossip, timeline(run)],
		map(run, node.open), traffic(run), packets(run), nodes(run, node.open), links(run), machines(run),
		topology(run), node.element];
};
