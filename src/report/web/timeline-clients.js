// SPDX-License-Identifier: MIT
// The timeline's panel for each client: the latency of its successful requests, its errors, outages and lost writes.

import { lanes, percentiles, sum } from "./clients.js";
import { h } from "./dom.js";
import { count, duration, moment, plural, shortDuration } from "./format.js";
import { groups } from "./model.js";
import { bar, entry, isVisible, margin, path, periodRow, through, valueAxis } from "./timeline-frame.js";

/**
 * @typedef {import("./timeline-frame.js").Scale} Scale
 * @typedef {import("./timeline-frame.js").Reading} Reading
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 * @typedef {import("./clients.js").Lane} Lane
 * @typedef {{i: number, ok: number, median: number, p99: number, max: number}} Bucket
 */

const PLOT = 104, ROW = 19;
/** A bucket is at least BUCKET pixels wide. It grows up to SPARSE pixels so as to hold a request. */
const BUCKET = 2.5, SPARSE = 20;
/** The ratio of the highest to the lowest latency above which the axis is logarithmic. */
const LOGARITHMIC = 15;

/**
 * Group the visible rows by the number of their bucket.
 * @param {Row[]} rows @param {Scale} scale @param {number} width @returns {Map<number, Row[]>}
 */
const inBuckets = (rows, scale, width) => groups(rows.map(row => ({ row, i: Math.floor(row.t_ns / width) }))
	.filter(({ i }) => isVisible(scale, i * width, (i + 1) * width - 1)).map(({ row, i }) => ({ ...row, i })), "i");

/**
 * Split the buckets where replies are missing, so that no line crosses an outage.
 * @param {Bucket[]} buckets @param {number} gap the largest regular distance between two buckets
 */
const stretches = (buckets, gap) => {
	/** @type {Bucket[][]} */
	const all = [];

	buckets.forEach((bucket, k) => {
		if (!k || bucket.i - buckets[k - 1].i > gap)
			all.push([]);
		all[all.length - 1].push(bucket);
	});
	return all;
};

/** @param {Scale} scale @param {Bucket[]} buckets @param {number} width @param {number} gap */
const latencyPlot = (scale, buckets, width, gap) => {
	const high = Math.max(0, ...buckets.map(b => b.p99)) || 1e6, low = Math.min(high, ...buckets.map(b => b.median));
	const logarithmic = low > 0 && high / low > LOGARITHMIC;
	const { y, shapes } = valueAxis(scale, PLOT, shortDuration, high, logarithmic ? low : undefined);
	const parts = stretches(buckets, gap);
	/** @param {Bucket[]} part @param {"median" | "p99"} key */
	const points = (part, key) => part.map(b => [scale.x((b.i + 0.5) * width), y(b[key])]);

	return {
		logarithmic,
		shapes: [...shapes,
			path("spread", parts.map(p => through([...points(p, "p99"), ...points(p, "median").reverse()])), "--c1"),
			path("line thin", parts.map(p => through(points(p, "p99"))), "--c6"),
			path("line median", parts.map(p => through(points(p, "median"))), "--c1"),
			path("dots", parts.filter(p => p.length === 1).map(p => through(points(p, "median"))), "--c1")],
	};
};

/** @param {Row} outage */
export const outageLength = ({ t_ns: from, until_ns: to, recovered }) =>
	`${recovered ? "" : "≥ "}${duration(to - from)}`;

/**
 * Merge the overlapping outages of the nodes of a lane.
 * @param {Row[]} outages sorted by time
 */
const outagePeriods = outages => {
	/** @type {{from: number, to: number, text: string, kind: string, worst: Row}[]} */
	const periods = [];

	for (const outage of outages) {
		const last = periods[periods.length - 1], { t_ns: from, until_ns: to } = outage;

		if (!last || from >= last.to) {
			periods.push({ from, to, text: outageLength(outage), kind: "outage", worst: outage });
			continue;
		}
		if (to - from > last.worst.until_ns - last.worst.t_ns)
			last.worst = outage;
		Object.assign(last, { to: Math.max(last.to, to), text: `${outageLength(last.worst)} at worst` });
	}
	return periods;
};

/** @param {Bucket | undefined} bucket @param {Row[]} failures @returns {Reading[]} */
const requestReadings = (bucket, failures) => {
	/** @type {Reading[]} */
	const latencies = !bucket ? [] : bucket.ok === 1 ? [["latency", duration(bucket.max), "--c1"]]
		: [["median", duration(bucket.median), "--c1"], ["p99", duration(bucket.p99), "--c6"],
			["slowest", duration(bucket.max)]];

	return [...latencies, ["succeeded", count(bucket ? bucket.ok : 0)],
		...[...groups(failures, "outcome")].map(([outcome, rows]) =>
			/** @type {Reading} */ ([`failed: ${outcome}`, count(sum(rows, "requests")), "--error"]))];
};

/**
 * @param {Run} run @param {Scale} scale @param {Lane} lane @param {Row[]} latencies
 * @returns {import("./timeline-frame.js").Panel}
 */
const clientPanel = ({ data }, scale, lane, latencies) => {
	const [failures, outages, lost] = [data.failure, data.outage, data.lost_write]
		.map(rows => rows.filter(row => lane.clients.has(row.client)));
	const pixel = (scale.to - scale.from) / (scale.right - scale.left);
	let width = Math.max(data.latency_bucket_ns || 1e8, data.failure_bucket_ns || 0);

	while (width < BUCKET * pixel || width < Math.min(lane.interval / lane.clients.size, SPARSE * pixel))
		width *= 2;
	const buckets = new Map([...inBuckets(latencies, scale, width)].sort((a, b) => a[0] - b[0])
		.map(([i, rows]) => [i, /** @type {Bucket} */ ({ i, ...percentiles(rows) })]));
	const failed = inBuckets(failures, scale, width), periods = outagePeriods(outages);
	const plot = latencyPlot(scale, [...buckets.values()], width, Math.ceil(lane.interval / width) || 1);
	const shapes = /** @type {(Element | false)[]} */ (plot.shapes);
	let height = PLOT;
	/** @param {string} name @param {(y: number) => (Element | false)[]} draw */
	const addRow = (name, draw) => {
		shapes.push(margin(scale, height + 9, name), ...draw(height + 2));
		height += ROW;
	};

	if (failures.length)
		addRow("errors", y => [path("errors", [...failed].map(([i, rows]) => {
			const n = sum(rows, "requests"), size = 3 + 11 * n / (n + (buckets.get(i) || { ok: 0 }).ok);

			return bar(scale, i * width, (i + 1) * width, y + 14 - size, size);
		}))]);
	if (outages.length)
		addRow("outage", y => periodRow(scale, y, periods));
	if (lost.length)
		addRow("lost", y => [path("lost", lost.filter(w => isVisible(scale, w.t_ns, w.t_ns))
			.map(w => bar(scale, w.t_ns, w.t_ns, y, 14)))]);
	return {
		kind: "client", title: `Client ${lane.name}: latency`, height, shapes,
		legend: [entry("--c1", "median", "stroke"), entry("--c6", "p99", "stroke"),
			h("span", {}, `of the requests sent in each ${shortDuration(width)}`,
				plot.logarithmic && " (log scale)"),
			failures.length > 0 && entry("--error", "fraction that failed"),
			lost.length > 0 && entry("--lost", "acknowledged write that was lost")],
		read: t => {
			const i = Math.floor(t / width), gone = lost.filter(w => Math.floor(w.t_ns / width) === i).length;

			return [["sent", `${moment(i * width)} to ${moment((i + 1) * width)}`],
				...requestReadings(buckets.get(i), failed.get(i) || []),
				...periods.filter(p => p.from - pixel <= t && t <= p.to + pixel)
					.map(p => /** @type {Reading} */ ([`outage from ${moment(p.from)}`, p.text, "--error"])),
				...gone ? [/** @type {Reading} */ (["lost", plural(gone, "write"), "--lost"])] : []];
		},
	};
};

/** @param {Run} run @param {Scale} scale */
export const clientPanels = (run, scale) => {
	const latencies = groups(run.data.latency, "client");

	return lanes(run).map(lane => clientPanel(run, scale, lane, latencies.get(lane.id) || []));
};
