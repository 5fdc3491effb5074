// SPDX-License-Identifier: MIT
// The table of nodes, with their arrival times, membership state and traffic.

import { section } from "./dom.js";
import { eventChoice } from "./event-choice.js";
import { bytes, count, duration } from "./format.js";
import { by } from "./model.js";
import { doubts, presence, presences } from "./states.js";
import { table } from "./table.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 */

/** @type {import("./table.js").Column[]} */
const COLUMNS = [
	{ title: "Node", of: r => r.name },
	{ title: "Region", of: r => r.region },
	{ title: "Machine", of: r => r.machine },
	{ title: "State", of: r => r.state },
	{ title: "Received after", of: r => r.learned, show: duration },
	{ title: "From", of: r => r.via },
	{ title: "Events", of: r => r.informed, show: count, help: "Events that the node has received" },
	{ title: "Doubted by", of: r => r.doubts, show: count, help: "Members that do not consider it alive" },
	{ title: "Datagrams sent", of: r => r.datagrams_sent, show: count },
	{ title: "received", of: r => r.datagrams_received, show: count },
	{ title: "Duplicates", of: r => r.duplicates, show: count, help: "Received copies of events that it already had" },
	{ title: "Bytes sent", of: r => r.bytes_sent, show: bytes },
	{ title: "received", of: r => r.bytes_received, show: bytes },
	{ title: "Packets sent", of: r => r.packets_sent, show: count },
	{
		title: "Timer lateness (p99)", of: r => r.timer_lateness_p99_ns, show: duration,
		help: "99th percentile of the delay that the host machine added to the node's timers",
	},
	{ title: "Kind", of: r => r.kind },
	{ title: "Address", of: r => r.ip },
	{ title: "Last output", of: r => r.line },
];

/**
 * Return one row per node, joined from all tables with per-node data.
 * @param {Run} run @returns {Row[]}
 */
const rows = run => {
	const { node, node_stat: stats, output, belief } = run.data;
	const event = run.chosen(), arrivals = by(run.learned(), "node");
	const counters = by(stats, "node"), lines = by(output, "node"), messages = by(run.data.message_node, "node");
	const states = presence(presences(run)), doubted = doubts(run);

	return node.map(n => {
		const arrival = arrivals.get(n.id), line = lines.get(n.id), about = doubted.get(n.id);

		return {
			...counters.get(n.id), ...messages.get(n.id), ...n,
			machine: run.machineName(n.machine),
			state: states.get(n.id) || (states.size && n.kind === "host" ? "up" : null),
			learned: arrival && event ? arrival.t_ns - event.t_ns : null,
			via: arrival && arrival.via ? run.name(arrival.via) : null,
			informed: event && n.member !== null ? (counters.get(n.id) || n).informed : null,
			doubts: belief.length && n.member !== null ? about ? about.size : 0 : null,
			line: line ? line.line : null,
		};
	});
};

/** @param {Run} run @param {(node: number) => void} open */
export const nodes = (run, open) => {
	const columns = COLUMNS.map(c => run.usesStreams() ? { ...c, title: c.title.replace("Datagrams", "Messages") } : c);
	const list = table("node", columns, row => open(row.id), eventChoice(run));
	const element = section("nodes", "Nodes", list.element);

	run.watch(() => {
		element.hidden = !run.knowsNodes();
		list.draw(rows(run));
	});
	return element;
};
