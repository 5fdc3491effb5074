// SPDX-License-Identifier: MIT
// The state of the network at a given time: which hosts are cut from each other, which links are down, and the delays.

import { activeFaults, faults } from "./faults.js";
import { groups, memoized } from "./model.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 * @typedef {import("./faults.js").Fault} Fault
 *
 * @typedef {object} Division a partition or a cut
 * @property {Fault} fault
 * @property {Map<number, number[]>} sides the sides of each host; 0 is the unlisted rest of a partition
 * @property {(from: number, to: number) => boolean} blocks
 */

const byFault = memoized(rows => groups(rows, "fault"));

/** @param {number} src @param {number} dst */
export const pairKey = (src, dst) => `${src} ${dst}`;

/**
 * Return rows like those of the table `fault_node`. A result without that table has the parts of a partition only as
 * text, such as "[[a, b], c]".
 * @param {Run} run @param {Fault} fault @returns {Row[]}
 */
const sideRows = (run, { id, detail = "" }) => {
	if (id !== undefined)
		return byFault(run.data.fault_node).get(id) || [];
	const parts = (detail.split(";")[0].slice(1).match(/\[[^\]]*\]|[^\s,[\]]+/g) || []).map(p => p.split(/[\s,[\]]+/));

	return run.data.node.map(n =>
		({ node: n.id, side: parts.findIndex(p => p.includes(n.name) || p.includes(n.grp)) + 1 }));
};

/** @param {Run} run @param {Fault} fault @returns {Division} */
const division = (run, fault) => {
	const rows = sideRows(run, fault).filter(r => r.side !== null && (run.nodes.get(r.node) || {}).kind === "host");
	const sides = new Map([...groups(rows, "node")].map(([node, own]) => [node, own.map(r => r.side)]));
	const oneWay = /, one way\b/.test(fault.text);

	return {
		fault, sides,
		blocks: (from, to) => {
			const a = sides.get(from), b = sides.get(to);

			if (!a || !b || from === to)
				return false;
			return fault.what === "partition" ? !a.some(side => b.includes(side))
				: a.includes(1) && b.includes(2) || !oneWay && a.includes(2) && b.includes(1);
		},
	};
};

/**
 * Return the times at which the result of networkAt() changes, in ascending order.
 * @param {Run} run @returns {number[]}
 */
export const networkChanges = run => [
	...faults(run).flatMap(({ from, to = from }) => [from, to]), ...run.data.delay.map(d => d.t_ns),
	...run.data.link_down.flatMap(d => [d.t_ns, d.until_ns || 0]),
].filter(t => t > 0).sort((a, b) => a - b);

/** @param {Run} run @param {number} t */
export const networkAt = (run, t) => {
	const active = activeFaults(run, t), { link, delay, link_down: downs } = run.data;
	const configured = new Map(link.map(l => [pairKey(l.src, l.dst), l.delay_ns || 0]));
	const delays = new Map(configured);

	for (const { src, dst, t_ns: at, delay_ns: value } of delay) {
		if (!configured.has(pairKey(src, dst)))
			configured.set(pairKey(src, dst), value);
		if (at <= t)
			delays.set(pairKey(src, dst), value);
	}
	return {
		faults: active, delays, configured,
		divisions: active.filter(f => f.what === "partition" || f.what === "cut").map(f => division(run, f)),
		down: downs.filter(d => d.t_ns <= t && (d.until_ns === null || t < d.until_ns)),
		/** Changed settings between two hosts, whether or not a link joins them. */
		shaped: active.filter(f => f.what === "set" && f.id !== undefined)
			.map(f => ({ text: f.text, nodes: sideRows(run, f).map(r => r.node) })).filter(f => f.nodes.length === 2),
	};
};
