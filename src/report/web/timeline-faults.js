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

/**
 * Return the periods of `gossipnet mark`.
 * @param {Run} run
 */
export const marks = run => run.data.mark.map(m => ({ from: m.t_ns, to: m.until_ns ?? run.data.t_ns, text: m.name }));

/**
 * Lay out periods as labeled bars of the CSS class `kind`, from `top` downwards.
 * @param {Scale} scale @param {{from: number, to: number, text: string}[]} periods
 * @param {string} kind @param {string} title @param {number} top
 */
export const labeledBars = (scale, periods, kind, title, top) => {
	/** @type {number[]} */
	const ends = [];
	const placed = periods.map(period => {
		const text = clipped(period.text, Math.min(scale.right - scale.left - 8, 340));
		const width = text.length * CHAR_WIDTH + 8, x = Math.min(scale.x(period.from), scale.right - width);
		const free = ends.findIndex(end => end <= x), row = free < 0 ? Math.min(ends.length, ROWS) : free;

		ends[row] = row < ROWS ? Math.max(x + width, scale.x(period.to) + 2) : Infinity;
		return { period, text, x, y: top + row * ROW, labeled: row < ROWS };
	});

	return {
		bottom: top + ends.length * ROW,
		shapes: [
			ends.length > 0 && margin(scale, top + 9, title),
			ends.length > ROWS && margin(scale, top + ROWS * ROW + 9, "more"),
			path(kind, placed.map(({ period, y }) => bar(scale, period.from, period.to, y, ROW - 2))),
			...placed.map(({ text, x, y, labeled }) =>
				labeled && svg("text", { x: x + 5, y: y + 13, class: "ink title" }, text)),
		],
	};
};

/** @param {Run} run @param {Scale} scale @returns {import("./timeline-frame.js").Panel} */
export const faultPanel = (run, scale) => {
	const above = labeledBars(scale, marks(run).filter(m => isVisible(scale, m.from, m.to)), "period", "marks", AXIS);
	const below = labeledBars(scale, visibleFaults(run, scale), "fault", "faults", above.bottom);

	return {
		kind: "faults", title: "", legend: [], height: below.bottom + 2, read: () => [],
		shapes: [...timeLabels(scale, 13), ...below.shapes, ...above.shapes],
	};
};

/** @param {Scale} scale @returns {import("./timeline-frame.js").Panel} */
export const axisPanel = scale =>
	({ kind: "axis", title: "", legend: [], height: AXIS, read: () => [], shapes: timeLabels(scale, 14) });
