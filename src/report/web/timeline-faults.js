// SPDX-License-Identifier: MIT
// The faults of the timeline: labeled bars above the time axis, and bands behind every panel.

import { ticks } from "./axis.js";
import { svg } from "./dom.js";
import { faults } from "./faults.js";
import { CHAR_WIDTH, bar, clipped, isVisible, margin, path } from "./timeline-frame.js";

/**
 * @typedef {import("./timeline-frame.js").Scale} Scale
 * @typedef {import("./model.js").Run} Run
 */

/** Faults that do not fit into the labeled rows share one more row. */
const ROWS = 4, ROW = 20, AXIS = 20;

/** @param {Scale} scale */
const timeTicks = ({ from, to, left, right }) => ticks({ title: "", from, to }, Math.min(12, (right - left) / 70));

/** @param {Run} run @param {Scale} scale */
const visibleFaults = (run, scale) => faults(run).map(f => ({ ...f, to: f.to === undefined ? f.from : f.to }))
	.filter(f => isVisible(scale, f.from, f.to));

/** @param {Scale} scale @param {number} y */
const timeLabels = (scale, y) => timeTicks(scale).map(t => svg("text", {
	x: scale.x(t), y, "text-anchor": scale.right - scale.x(t) < 16 ? "end" : "middle",
}, `${Number((t / 1e9).toFixed(6))} s`));

/**
 * Return a function that draws the time grid and the fault bands at a given height.
 * @param {Run} run @param {Scale} scale
 */
export const backdrop = (run, scale) => {
	const shown = visibleFaults(run, scale);

	return (/** @type {number} */ height) => [
		path("grid time", timeTicks(scale).map(t => `M${scale.x(t).toFixed(1)} 0v${height}`)),
		path("band", shown.map(f => bar(scale, f.from, f.to, 0, height))),
		// Many edges would hide the data.
		shown.length <= 40 && path("edge", shown.filter(f => f.from >= scale.from)
			.map(f => `M${scale.x(f.from).toFixed(1)} 0v${height}`)),
	];
};

/** @param {Run} run @param {Scale} scale @returns {import("./timeline-frame.js").Panel} */
export const faultPanel = (run, scale) => {
	/** @type {number[]} */
	const ends = [];
	const placed = visibleFaults(run, scale).map(fault => {
		const text = clipped(fault.text, Math.min(scale.right - scale.left - 8, 340));
		const width = text.length * CHAR_WIDTH + 8, x = Math.min(scale.x(fault.from), scale.right - width);
		const free = ends.findIndex(end => end <= x), row = free < 0 ? Math.min(ends.length, ROWS) : free;

		ends[row] = row < ROWS ? Math.max(x + width, scale.x(fault.to) + 2) : Infinity;
		return { fault, text, x, y: AXIS + row * ROW, labeled: row < ROWS };
	});

	return {
		kind: "faults", title: "", legend: [], height: AXIS + ends.length * ROW + 2, read: () => [],
		shapes: [
			...timeLabels(scale, 13),
			ends.length > 0 && margin(scale, AXIS + 9, "faults"),
			ends.length > ROWS && margin(scale, AXIS + ROWS * ROW + 9, "more"),
			path("fault", placed.map(({ fault, y }) => bar(scale, fault.from, fault.to, y, ROW - 2))),
			...placed.map(({ text, x, y, labeled }) =>
				labeled && svg("text", { x: x + 5, y: y + 13, class: "ink title" }, text)),
		],
	};
};

/** @param {Scale} scale @returns {import("./timeline-frame.js").Panel} */
export const axisPanel = scale =>
	({ kind: "axis", title: "", legend: [], height: AXIS, read: () => [], shapes: timeLabels(scale, 14) });
