// SPDX-License-Identifier: MIT
// The timeline's panels for the CPU, memory and network use of the nodes.

import { bisect } from "./bisect.js";
import { bytes, percent } from "./format.js";
import { groups, memoized } from "./model.js";
import { entry, path, through, valueAxis } from "./timeline-frame.js";

/**
 * @typedef {import("./timeline-frame.js").Scale} Scale
 * @typedef {import("./timeline-frame.js").Reading} Reading
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 *
 * @typedef {object} Metric
 * @property {string} title
 * @property {string} column
 * @property {number} [per] for a cumulative counter, the time in ns to which its rate refers
 * @property {(value: number) => string} format
 *
 * @typedef {{name: string, color?: string, values: number[]}} Series one value per column; NaN if unknown
 */

/** @param {number} value */
const perSecond = value => `${bytes(value)}/s`;

/** @type {Metric[]} */
const METRICS = [
	{ title: "CPU (100 % is one core)", column: "cpu_ns", per: 1, format: percent },
	{ title: "Memory", column: "memory_bytes", format: bytes },
	{ title: "Network: sent", column: "sent_bytes", per: 1e9, format: perSecond },
	{ title: "Network: received", column: "received_bytes", per: 1e9, format: perSecond },
];

/** With more than LINES nodes, a panel shows their range, their median and the NAMED highest. */
const HEIGHT = 78, LINES = 8, NAMED = 3;
const PALETTE = [1, 2, 3, 4, 5, 6, 8, 7].map(i => `--c${i}`);
const VALUES_MAX = 100000;

/** Return the samples of each node that has a metric, for each metric. */
const samples = memoized(rows => {
	const nodes = [...groups(rows, "node")].sort((a, b) => a[0] - b[0]);

	return METRICS.map(({ column }) => new Map(nodes.filter(([, own]) => own.some(row => row[column]))
		.map(([node, own]) => [node, own.filter(row => row[column] !== null).sort((a, b) => a.t_ns - b.t_ns)])));
});

/**
 * Interpolate a column between the samples around a time.
 * @param {Row[]} own @param {string} column @param {number} t
 */
const valueAt = (own, column, t) => {
	const n = bisect(own, t, row => row.t_ns), a = own[Math.max(n - 1, 0)], b = own[Math.min(n, own.length - 1)];

	return a === b ? a[column] : a[column] + (b[column] - a[column]) * (t - a.t_ns) / (b.t_ns - a.t_ns);
};

/**
 * Return the mean rate of a counter, or the value of a gauge, in a period.
 * @param {Row[]} own @param {Metric} metric @param {number} begin @param {number} end
 */
const measure = (own, { column, per }, begin, end) => {
	const from = Math.max(begin, own[0].t_ns), to = Math.min(end, own[own.length - 1].t_ns);

	if (per)
		return to > from ? (valueAt(own, column, to) - valueAt(own, column, from)) / (to - from) * per : NaN;
	return to >= from ? own[bisect(own, to, row => row.t_ns) - 1][column] : NaN;
};

/** @param {number[]} values */
const peak = values => values.reduce((most, value) => value > most ? value : most, 0);

/**
 * Return the lowest, median and highest value of each column.
 * @param {Series[]} all
 */
const envelope = all => {
	const sorted = all[0].values.map((_, i) =>
		Float64Array.from(all, s => s.values[i]).filter(v => !Number.isNaN(v)).sort());

	return [0, 0.5, 1].map(q => sorted.map(column => column.length ? column[Math.floor(q * (column.length - 1))]
		: NaN));
};

/**
 * @param {Scale} scale @param {Metric} metric @param {Series[]} all @param {Series[]} named those that get a line
 * @returns {import("./timeline-frame.js").Panel}
 */
const resourcePanel = (scale, metric, all, named) => {
	const columns = all[0].values.length, many = all.length > LINES;
	const { y, shapes } = valueAxis(scale, HEIGHT, metric.format, peak(all.map(s => peak(s.values))));
	/** @param {number[]} values */
	const points = values => values.map((v, i) => [scale.left + (i + 0.5) / columns * (scale.right - scale.left), v])
		.filter(([, v]) => !Number.isNaN(v)).map(([x, v]) => [x, y(v)]);
	const [low, median, high] = many ? envelope(all) : [[], [], []];
	const lines = [...named, ...many ? [{ name: `median of ${all.length} nodes`, color: "--ink", values: median }]
		: []];

	return {
		kind: "resources", title: metric.title, height: HEIGHT,
		legend: [...lines.map(s => entry(s.color || "--c1", s.name, "stroke")), many && entry("--range", "all nodes")],
		shapes: [...shapes,
			points(high).length > 0 && path("fill", [through([...points(high), ...points(low).reverse()])], "--range"),
			...lines.map(s => points(s.values).length > 0 && path("line", [through(points(s.values))], s.color))],
		read: t => {
			const i = Math.min(Math.floor((t - scale.from) / (scale.to - scale.from) * columns), columns - 1);
			const colors = new Map(lines.map(s => [s.name, s.color]));
			const highest = all.filter(s => s.values[i] >= 0).sort((a, b) => b.values[i] - a.values[i]);

			return [...highest.slice(0, many ? 5 : LINES), ...lines.slice(named.length).filter(s => s.values[i] >= 0)]
				.map(s => /** @type {Reading} */ ([s.name, metric.format(s.values[i]), colors.get(s.name)]));
		},
	};
};

/**
 * Give colors to the lines of a panel. A node keeps the color that it has in earlier panels, unless it is taken.
 * @param {Series[]} lines @param {Map<string, string>} known @returns {Series[]}
 */
const colored = (lines, known) => {
	/** @type {Set<string | undefined>} */
	const taken = new Set();

	return lines.map(line => {
		const used = new Set(known.values());
		const [color] = [known.get(line.name), ...PALETTE.filter(c => !used.has(c)), ...PALETTE]
			.filter(c => c && !taken.has(c));

		taken.add(color);
		known.set(line.name, color || "");
		return { ...line, color };
	});
};

/** @param {Run} run @param {Scale} scale */
export const resourcePanels = (run, scale) => {
	const known = new Map();

	return samples(run.data.resource).flatMap((measured, m) => {
		// Routers and switches would count the traffic of their hosts again.
		const hosts = [...measured].filter(([id]) => run.isShown(id) && (run.nodes.get(id) || {}).kind === "host");
		const columns = Math.max(Math.floor(Math.min((scale.right - scale.left) / 3, VALUES_MAX / hosts.length)), 2);
		const step = (scale.to - scale.from) / columns;
		const all = hosts.map(([id, own]) => ({
			name: run.name(id),
			values: Array.from({ length: columns }, (_, c) =>
				measure(own, METRICS[m], scale.from + c * step, scale.from + (c + 1) * step)),
		}));
		const named = all.length <= LINES ? all
			: all.map(s => ({ s, top: peak(s.values) })).sort((a, b) => b.top - a.top).slice(0, NAMED)
				.map(({ s }) => s);

		return all.length ? [resourcePanel(scale, METRICS[m], all, colored(named, known))] : [];
	});
};
