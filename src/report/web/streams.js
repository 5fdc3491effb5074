// SPDX-License-Identifier: MIT
// The sections of a run with streams: the CDF of the arrival latency, and the messages and bytes by kind.

import { timeAxis } from "./axis.js";
import { chart } from "./chart.js";
import { sum } from "./clients.js";
import { h, put, section, userText } from "./dom.js";
import { bytes, count, duration, percent, plural } from "./format.js";
import { simpleTable } from "./simple-table.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 */

/** @param {Row} curve */
const nameOf = curve => curve.class === null ? "all nodes" : curve.class;

/** @param {Row} curve @param {number} i @returns {import("./chart.js").Curve} */
const line = (curve, i) => ({
	name: nameOf(curve), steps: true, strong: !i, color: i ? `--c${i}` : "--ink",
	points: [[0, 0], ...curve.points.map((/** @type {number[]} */ [t, n]) => [t, 100 * n / curve.expected])],
});

/** @param {Row} curve */
const percentiles = curve => [
	userText(nameOf(curve)), count(curve.nodes),
	...[curve.t50_ns, curve.t90_ns, curve.t99_ns, curve.t100_ns].map(duration),
	count(curve.expected - (curve.points.length ? curve.points[curve.points.length - 1][1] : 0))];

/** @param {Run} run */
export const arrivals = run => {
	const picture = chart(), below = h("div");
	const element = section("arrivals", "Arrival latency", picture.element, below);

	run.watch(() => {
		const { cdf = [], t_ns: end } = run.data;

		element.hidden = !cdf.length || !cdf[0].points.length;
		if (element.hidden)
			return;
		const { points, expected, nodes } = cdf[0];

		picture.draw({
			title: "Cumulative distribution of the arrival latency",
			x: timeAxis("time since publication", 0, points[points.length - 1][0] * 1.05 || end),
			y: {
				title: `nodes, % (${plural(expected / nodes, "event")})`, from: 0, to: 100,
				exact: value => percent(value / 100),
			},
			curves: cdf.map(line),
		});
		put(below, simpleTable(["Class", "Nodes", "p50", "p90", "p99", "Last", "Missing arrivals"],
			cdf.map(percentiles)));
	}, "cdf");
	return element;
};

/**
 * Draw the received bytes as one bar. The first kind carries the events, and the others are control messages.
 * @param {Row[]} kinds
 */
const shares = ([first, ...control]) => {
	const total = first.received_bytes + sum(control, "received_bytes"), track = h("div", { class: "track" });
	const parts = [["useful", first.received_bytes - first.duplicate_bytes], ["duplicates", first.duplicate_bytes],
		["control", sum(control, "received_bytes")]];
	let at = 0;

	for (const [name, size] of parts) {
		const part = h("i", { class: name });

		part.style.left = `${100 * at / total}%`;
		part.style.width = `${100 * size / total}%`;
		at += size;
		track.append(part);
	}
	return total > 0 && h("div", {}, track, h("p", { class: "key" }, "Received:", ...parts.map(([name, size]) =>
		h("span", {}, h("i", { class: `dot ${name}` }), `${name} ${bytes(size)} (${percent(size / total)})`))));
};

/** @param {Run} run */
export const bandwidth = run => {
	const content = h("div"), element = section("bandwidth", "Messages and bytes", content);

	run.watch(() => {
		const { message_kind: kinds, meta: { members } } = run.data;
		/** @param {string} name @param {Row[]} rows */
		const row = (name, rows) => [
			userText(name), count(sum(rows, "sent")), (sum(rows, "sent") / members).toFixed(1),
			bytes(sum(rows, "sent_bytes")), bytes(sum(rows, "sent_bytes") / members),
			count(sum(rows, "duplicates")), count(sum(rows, "canceled"))];

		element.hidden = !kinds.length;
		if (!kinds.length)
			return;
		const missing = kinds[0].sent - kinds[0].received;

		put(content, shares(kinds),
			simpleTable(["Kind", "Messages sent", "per node", "Bytes sent", "per node", "Duplicates", "Canceled"],
				[...kinds.map(k => row(k.kind, [k])), row("total", kinds)]),
			missing > 0 && h("p", { class: "note" },
				`Not counted as received: ${plural(missing, "copy", "copies")}, lost or in transfer at the end.`));
	}, "message_kind");
	return element;
};
