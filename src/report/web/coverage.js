// SPDX-License-Identifier: MIT
// The coverage chart: the number of informed nodes for each event, over the time since publication or the run time.

import { timeAxis } from "./axis.js";
import { chart } from "./chart.js";
import { choice, section } from "./dom.js";
import { faults } from "./faults.js";
import { count, plural } from "./format.js";
import { groups } from "./model.js";
import { bisect } from "./bisect.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 * @typedef {import("./chart.js").Curve} Curve
 */

/** With more events than this, the chart shows their median and a 10-90 % band. */
const CURVES_MAX = 8;
/** A live run is redrawn often, so only this many recent events and the selected one are drawn. */
const LIVE_MAX = 100;
const GRID = 200;

/**
 * Return points of (ns since publication, informed nodes), or none if the data omit the event.
 * @param {Run} run @param {Row} event @param {Row[]} own its rows of `coverage` @param {Row[]} forgotten
 * @returns {[number, number][]}
 */
const curveOf = (run, event, own, forgotten) => {
	if (own.length)
		return own.map(p => [p.t_ns, p.informed]);
	const steps = run.learned(event.id)
		.filter(a => (run.nodes.get(a.node) || {}).counted !== 0).map(a => [a.t_ns, 1])
		.concat(forgotten.map(f => [f.t_ns, -f.nodes]))
		.sort((a, b) => a[0] - b[0]);
	let informed = 0;

	return steps.map(([t, by]) => [t - event.t_ns, informed += by]);
};

/** @param {Run} run @returns {{event: Row, points: [number, number][]}[]} */
const spreads = run => {
	const { event: events, coverage: curves, forgotten, live } = run.data, chosen = run.chosen();
	const curve = groups(curves, "event"), lost = groups(forgotten, "event");

	return events.filter((event, i) => !live || event === chosen || i >= events.length - LIVE_MAX)
		.map(event => ({ event, points: curveOf(run, event, curve.get(event.id) || [], lost.get(event.id) || []) }))
		.filter(({ points }) => points.length);
};

/** @param {[number, number][]} curve @param {number} t */
const at = (curve, t) => {
	const n = bisect(curve, t, p => p[0]);

	return n ? curve[n - 1][1] : 0;
};

/** @param {[number, number][][]} curves @param {number} to @returns {Curve} */
const median = (curves, to) => {
	/** @type {Curve["points"]} */
	const points = [];
	/** @type {NonNullable<Curve["band"]>} */
	const band = [];

	for (let i = 0; i <= GRID; i++) {
		const t = to * i / GRID;
		const sorted = curves.map(c => at(c, t)).sort((a, b) => a - b);
		/** @param {number} q */
		const quantile = q => sorted[Math.round(q * (sorted.length - 1))];

		points.push([t, quantile(0.5)]);
		band.push([t, quantile(0.1), quantile(0.9)]);
	}
	return { name: `median of ${curves.length} events (band: 10 to 90 %)`, points, band };
};

/** @param {Run} run */
export const coverage = run => {
	const picture = chart();
	let scale = "";
	const time = choice("Time", value => {
		scale = value;
		draw();
	});
	const element = section("coverage", "Coverage", time.element, picture.element);

	const draw = () => {
		const { event: events, t_ns: end, meta } = run.data;
		const marks = faults(run);

		element.hidden = !events.length;
		if (!events.length)
			return;
		scale = scale || (marks.length && events.length <= CURVES_MAX ? "run" : "event");
		time.offer([["event", "since each event"], ["run", "since the start of the run"]], scale);

		const ofRun = scale === "run", chosen = run.chosen();
		const all = spreads(run);
		const last = all.reduce((latest, { points }) => Math.max(latest, points[points.length - 1][0]), 0);
		const to = ofRun ? end : Math.min(last * 1.05 || end, end);
		const few = events.length <= CURVES_MAX;
		/** @type {Curve[]} */
		const curves = all.map(({ event: e, points }) => ({
			name: run.label(e), steps: true, quiet: !few && e !== chosen, strong: e === chosen,
			points: ofRun ? points.map(([t, y]) => [t + e.t_ns, y]) : points,
		}));
		const offset = ofRun || !chosen ? 0 : chosen.t_ns;

		picture.draw({
			title: `${plural(events.length, "event")}: informed nodes over time`,
			x: timeAxis(ofRun ? "run time" : "time since publication", 0, to),
			y: {
				title: "informed nodes", from: 0,
				to: events.reduce((n, e) => Math.max(n, e.nodes || 0), meta.counted || 0),
				whole: true, tick: count,
			},
			curves: few || ofRun || !all.length ? curves : [...curves, median(all.map(c => c.points), to)],
			marks: marks.map(m => ({ ...m, from: m.from - offset, to: m.to && m.to - offset })),
		});
	};

	run.watch(draw);
	return element;
};
