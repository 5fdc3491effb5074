// SPDX-License-Identifier: MIT
// The timeline's panels for wrong data: the operations of the chosen witness, and the staleness of the reads.

import { sum } from "./clients.js";
import { stepsOf } from "./cycle.js";
import { h, sanitize, svg } from "./dom.js";
import { count, duration, plural, shortDuration } from "./format.js";
import { groups } from "./model.js";
import { CHAR_WIDTH, clipped, entry, isVisible, margin, path, through, valueAxis } from "./timeline-frame.js";

/**
 * @typedef {import("./timeline-frame.js").Scale} Scale
 * @typedef {import("./timeline-frame.js").Reading} Reading
 * @typedef {import("./timeline-frame.js").Panel} Panel
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 */

/** Sizes in pixels. A bar is at least BAR wide, and the tooltip describes the stale reads that are NEAR. */
const ROW = 22, BAR = 4, PLOT = 104, NEAR = 4;
const COLORS = ["--c2", "--c1", "--c3", "--c4", "--c5", "--c6"], OTHERS = "--c7";

/** @param {Run} run @returns {Row[]} the operations of the chosen witness, by their start */
export const operationsOf = run => {
	const anomaly = run.witness();

	return anomaly ? run.data.witness.filter(o => o.anomaly === anomaly.id) : [];
};

/** @param {string | null} value a long one keeps its end, where written values differ */
const quoted = value => {
	const all = [...sanitize(value)];

	if (all.length > 24)
		all.splice(8, all.length - 23, "…");
	return value === null ? "no value" : `“${all.join("")}”`;
};

/** @param {Row} operation @param {Row} anomaly @param {string} [server] */
const action = ({ function: what, value, expected, copies, number }, anomaly, server) => {
	const where = server ? ` ${what === "read" ? "from" : "at"} ${clipped(server, 140)}` : "";

	if (what === "txn")
		return `T${number}${where}: ${stepsOf(value).join(", ")}`;
	if (anomaly.key !== null)
		return `${what} key ${anomaly.key}${where}: ${what === "cas" ? `${quoted(expected)} to ` : ""}${quoted(value)}`;
	return what !== "read" ? `${what}${where}: ${quoted(value)}`
		: `read${where}: ${copies > 1 ? `${copies} copies of` : copies ? "with" : "without"} ${quoted(anomaly.value)}`;
};

/** @param {Run} run @param {Row} operation */
const sender = (run, { client }) => run.name(run.data.client.find(c => c.id === client)?.node);

/** @param {Run} run @param {Row} anomaly @param {Row[]} all @param {Row} operation */
const label = (run, anomaly, all, operation) => {
	const { function: what, value, target, outcome, final } = operation;
	const source = all.findIndex(o => what === "read" && o.function !== "read" && o.value === value);

	return [`${final ? "final " : ""}${action(operation, anomaly, target && run.name(target))}`,
		source >= 0 && `the value of operation ${source + 1}`,
		outcome === "unknown" ? "outcome unknown" : outcome !== "ok" && outcome].filter(Boolean).join(", ");
};

/** @param {Row} operation */
const colorOf = operation => operation.shows ? "--error" : operation.function === "read" ? "--c3" : "--c1";

/**
 * Draw an operation, with its text on the side that has more room. A dashed arrow continues it if it may take
 * effect at any later time. If it is out of view, an arrow points to it.
 * @param {Scale} scale @param {Row} operation @param {string} text @param {number} y
 */
const operationShapes = (scale, operation, text, y) => {
	const { left, right } = scale, isOpen = operation.outcome === "unknown", color = colorOf(operation);
	const shown = isVisible(scale, operation.t_ns, operation.until_ns);
	const x = Math.min(scale.x(operation.t_ns), right - BAR), end = Math.max(scale.x(operation.until_ns), x + BAR);
	const room = Math.max(right - end, x - left), wanted = text.length * CHAR_WIDTH + 24;
	const inside = room < wanted && end - x > room, after = right - end >= Math.min(wanted, room);
	const marked = shown ? text : operation.t_ns < scale.from ? `← ${text}` : `${text} →`;

	return [
		isOpen && operation.t_ns <= scale.to &&
			path("line open", [`M${end} ${y + ROW - 4}H${right - 1}m-5 -3l5 3l-5 3`], color),
		shown && path("operation", [`M${x} ${y + 2}H${end}v${ROW - 6}H${x}z`], color),
		svg("text", {
			x: inside ? x + 6 : after ? end + 6 : x - 6, y: y + 14, class: "ink label",
			"text-anchor": inside || after ? "start" : "end",
		}, clipped(marked, (inside ? end - x : room) - 8)),
	];
};

/** @param {number} ns */
const exactly = ns => `${(ns / 1e9).toFixed(6)} s`;

/** @param {Run} run @param {Scale} scale @returns {Panel[]} */
export const witnessPanels = (run, scale) => {
	const anomaly = run.witness(), all = operationsOf(run);

	return !anomaly || !all.length ? [] : [{
		kind: "witness", title: "Operations of the witness", height: all.length * ROW + 2,
		legend: [entry("--c1", "change"), entry("--c3", "read"), entry("--error", "shows the anomaly"),
			all.some(o => o.outcome === "unknown") && entry("--c1", "may take effect later, or never", "dashed"),
			all[0].total > all.length && h("span", {}, `${all.length} of ${count(all[0].total)} are shown`)],
		shapes: all.flatMap((operation, i) => [margin(scale, i * ROW + 10, `${i + 1}. ${sender(run, operation)}`),
			...operationShapes(scale, operation, label(run, anomaly, all, operation), i * ROW)]),
		read: (t, y) => {
			/** @param {Row} o */
			const distance = o => Math.max(o.t_ns - t, t - o.until_ns);
			const o = all[Math.floor((y ?? -1) / ROW)] || all.reduce((a, b) => distance(b) < distance(a) ? b : a);

			return [[`${all.indexOf(o) + 1}. ${sender(run, o)}`, action(o, anomaly), colorOf(o)],
				["server", o.target ? run.name(o.target) : "unknown"], ["outcome", o.outcome],
				["sent", exactly(o.t_ns)], ["ended", exactly(o.until_ns)], ["took", duration(o.until_ns - o.t_ns)]];
		},
	}];
};

/** @param {Row[]} rows */
const stalest = rows => rows.reduce((most, row) => Math.max(most, row.staleness_ns), 0);

/** @param {Run} run @param {Scale} scale @param {string} title @param {Row[]} rows @returns {Panel} */
const stalenessPanel = (run, scale, title, rows) => {
	const servers = [...groups(rows, "target")].sort((a, b) => stalest(b[1]) - stalest(a[1]));
	const series = servers.slice(0, COLORS.length)
		.map(([id, own], i) => ({ name: id ? run.name(id) : "unknown server", own, color: COLORS[i] }));
	/** @param {Row[]} some */
	const visible = some => some.filter(row => isVisible(scale, row.t_ns, row.t_ns));
	const { y, shapes } = valueAxis(scale, PLOT, shortDuration, stalest(visible(rows)) || stalest(rows) || 1e6);
	const near = NEAR * (scale.to - scale.from) / (scale.right - scale.left);

	if (servers.length > COLORS.length)
		series.push({ name: "others", own: servers.slice(COLORS.length).flatMap(s => s[1]), color: OTHERS });
	return {
		kind: "staleness", title, height: PLOT,
		legend: [...series.map(s => entry(s.color, s.name)),
			h("span", {}, `how long the result had been out of date; ${plural(sum(rows, "reads"), "stale read")}`)],
		shapes: [...shapes, ...series.map(s => path("dots",
			visible(s.own).map(row => through([[scale.x(row.t_ns), y(row.staleness_ns)]])), s.color)).reverse()],
		read: t => {
			const found = series.map(s => ({ ...s, own: s.own.filter(row => Math.abs(row.t_ns - t) <= near) }))
				.filter(s => s.own.length);

			return !found.length ? [["stale reads", "0"]] : found.map(s => /** @type {Reading} */ ([s.name,
				`${plural(sum(s.own, "reads"), "stale read")}, by up to ${duration(stalest(s.own))}`, s.color]));
		},
	};
};

/** @param {Run} run @param {Scale} scale */
export const stalenessPanels = (run, scale) => [...groups(run.data.staleness, "history")].map(([history, rows]) =>
	stalenessPanel(run, scale, run.hasSeveralHistories() ? `Staleness: ${history}` : "Staleness", rows));
