// SPDX-License-Identifier: MIT
// The timeline's panel for each state: one lane per node, below the periods with two leaders or none.

import { h, svg } from "./dom.js";
import { count, duration, moment, plural } from "./format.js";
import { groups } from "./model.js";
import { histories, stateAt, valueText } from "./roles.js";
import { CHAR_WIDTH, bar, clipped, entry, isVisible, margin, path, periodRow } from "./timeline-frame.js";

/**
 * @typedef {import("./timeline-frame.js").Scale} Scale
 * @typedef {import("./timeline-frame.js").Reading} Reading
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 * @typedef {import("./roles.js").History} History
 */

/** Lanes become thinner until they fit into HEIGHT. Those thinner than LABELED have no text. */
const LANE = 20, LABELED = 14, HEIGHT = 420, HEIGHT_OF_THIN = 300;
const LEGEND_MAX = 8, LISTED_MAX = 8;

/** @param {Row} period a row of the table `leadership` */
export const leaders = ({ leaders: n, expected, certain }) =>
	`${certain ? "" : "possibly "}${n ? plural(n, "leader") : "no leader"}` +
	(expected > 1 ? ` instead of ${expected}` : "");

/**
 * Return the visible periods between the changes of a node.
 * @param {Row[]} changes @param {Scale} scale @param {number} end @returns {Row[]}
 */
const periodsOf = (changes, scale, end) => changes
	.map((c, i) => ({ ...c, from: c.t_ns, to: i + 1 < changes.length ? changes[i + 1].t_ns : end }))
	.filter(p => p.to > scale.from && isVisible(scale, p.from, p.to));

/**
 * Return the nodes of each lane. If there are too many nodes to label, those whose lanes would look the same share one.
 * @param {Scale} scale @param {History} history @param {number[]} nodes @param {number} end @returns {number[][]}
 */
const lanesOf = (scale, history, nodes, end) => {
	/** @param {number} node */
	const look = node => JSON.stringify(periodsOf(history.changes.get(node) || [], scale, end)
		.map(p => [p.value, Math.round(scale.x(p.from) / 2)]));

	return nodes.length * LABELED <= HEIGHT ? nodes.map(node => [node])
		: [...groups(nodes.map(node => ({ node, look: look(node) })), "look").values()].map(same =>
			same.map(n => n.node));
};

/** @param {Run} run @param {number[]} nodes */
const laneName = (run, nodes) => nodes.length > 1 ? `${count(nodes.length)} nodes` : run.name(nodes[0]);

/**
 * @param {Run} run @param {Scale} scale @param {History} history @param {number[][]} lanes
 * @param {number} top @param {number} lane the height of a lane
 */
const laneShapes = (run, scale, history, lanes, top, lane) => {
	/** @type {Row[]} */
	const periods = lanes.flatMap(([node], i) => periodsOf(history.changes.get(node) || [], scale, run.data.t_ns)
		.map(p => ({ ...p, y: top + i * lane, color: history.colors.get(p.value) })));
	const colors = [...groups(periods.filter(p => p.color), "color")].sort((a, b) => b[1].length - a[1].length);
	const size = lane >= 5 ? lane - (lane >= LABELED ? 2 : 1) : lane, every = Math.ceil(LABELED / lane);

	return [
		// A value that few nodes have is drawn last, and thick enough to be seen.
		...colors.map(([color, own]) => path("fill", own.map(p =>
			bar(scale, p.from, p.to, p.y, own.length < lanes.length / 10 ? Math.max(size, 3) : size)), color)),
		...lanes.map((nodes, i) => i % every === 0 && margin(scale, top + i * lane + size / 2, laneName(run, nodes))),
		...lane < LABELED ? [] : periods.filter(p => scale.x(p.to) - scale.x(p.from) > 6 * CHAR_WIDTH).map(p =>
			svg("text", { x: scale.x(p.from) + 4, y: p.y + size / 2 + 4, class: p.color && "ink" },
				clipped(p.value ?? p.reason ?? "", scale.x(p.to) - scale.x(p.from) - 4))),
	];
};

/**
 * List the value of each node, or the number of nodes with each value if there are many.
 * @param {Run} run @param {History} history @param {number[]} nodes @param {number} t @returns {Reading[]}
 */
const census = (run, history, nodes, t) => {
	const now = nodes.map(node => ({ node, value: valueText(stateAt(history, node, t)) }));

	if (nodes.length <= LISTED_MAX)
		return now.map(({ node, value }) => [run.name(node), value, history.colors.get(value)]);
	return [...groups(now, "value")].sort((a, b) => b[1].length - a[1].length).slice(0, LISTED_MAX)
		.map(([value, own]) => [value,
			own.length > 3 ? `${count(own.length)} nodes` : own.map(n => run.name(n.node)).join(", "),
			history.colors.get(value)]);
};

/**
 * @param {Run} run @param {Scale} scale @param {string} name @param {History} history @param {number[]} nodes
 * @returns {import("./timeline-frame.js").Panel}
 */
const statePanel = (run, scale, name, history, nodes) => {
	const abnormal = run.data.leadership.filter(p => p.name === name).map(p => ({
		from: p.t_ns, to: p.until_ns, text: `${leaders(p)} for ${duration(p.until_ns - p.t_ns)}`, nodes: p.nodes,
		kind: `${p.leaders > p.expected ? "outage" : "leaderless"}${p.certain ? "" : " uncertain"}`,
	}));
	const top = abnormal.length ? LANE + 2 : 2, values = [...history.colors];
	const lanes = lanesOf(scale, history, nodes, run.data.t_ns);
	const lane = lanes.length * LABELED <= HEIGHT ? Math.min(LANE, Math.floor(HEIGHT / lanes.length))
		: HEIGHT_OF_THIN / lanes.length;
	const slack = 2 * (scale.to - scale.from) / (scale.right - scale.left);

	return {
		kind: "states", title: name === "state" ? "State" : `State: ${name}`, height: top + lanes.length * lane + 4,
		legend: [...values.slice(0, LEGEND_MAX).map(([value, color]) => entry(color, value)),
			values.length > LEGEND_MAX && h("span", {}, `${count(values.length - LEGEND_MAX)} more values`),
			entry("--paper", "unknown")],
		shapes: [abnormal.length > 0 && margin(scale, 9, "leaders"), ...periodRow(scale, 2, abnormal),
			...laneShapes(run, scale, history, lanes, top, lane)],
		read: (t, y = -1) => {
			const own = lanes[Math.floor((y - top) / lane)], change = own && stateAt(history, own[0], t);
			const names = own && own.slice(0, 2).map(node => run.name(node)).join(", ") + (own.length > 2 ? ", …" : "");

			return [
				...abnormal.filter(p => p.from - slack <= t && t <= p.to + slack)
					.map(p => /** @type {Reading} */ ([p.text, p.nodes || "", "--error"])),
				...census(run, history, nodes, t),
				...change ? [/** @type {Reading} */ ([`${names} since ${moment(change.t_ns)}`,
					valueText(change)])] : [],
			];
		},
	};
};

/** @param {Run} run @param {Scale} scale */
export const statePanels = (run, scale) => [...histories(run.data.state)].flatMap(([name, history]) => {
	const nodes = [...history.changes.keys()].filter(node => run.isShown(node));

	return nodes.length ? [statePanel(run, scale, name, history, nodes)] : [];
});
