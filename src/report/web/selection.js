// SPDX-License-Identifier: MIT
// What happened in the period that is selected on the timeline: requests, their failures, and the output of all nodes.

import { clientNames, lanes, percentiles, sum } from "./clients.js";
import { h, put, sanitize, userText } from "./dom.js";
import { faults } from "./faults.js";
import { count, duration, moment, plural } from "./format.js";
import { groups } from "./model.js";
import { valueText } from "./roles.js";
import { shortTable } from "./simple-table.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 * @typedef {{from: number, to: number}} Period
 * @typedef {{t: number, source: string, text: string, kind: string}} Line
 */

/** The number of lines that are listed at first, and that each click adds. */
const PAGE = 300;

/** @param {Run} run @param {Period} period @param {Row[]} failures */
const requestSummaries = (run, { from, to }, failures) => lanes(run).map(lane => {
	const { ok, median, p99 } = percentiles(run.data.latency.filter(r =>
		r.client === lane.id && r.t_ns >= from && r.t_ns <= to));
	const failed = sum(failures.filter(f => lane.clients.has(f.client)), "requests");

	return h("p", { class: "requests" }, "Client ", userText(lane.name), `: ${count(failed)} of ${
		plural(ok + failed, "request")} failed${ok ? `; median ${duration(median)}, p99 ${duration(p99)}` : ""}.`);
});

/** @param {Run} run @param {Row[]} failures */
const failureRows = (run, failures) => {
	const name = clientNames(run);
	const keyed = failures.map(f => ({ ...f, key: JSON.stringify([f.client, f.target, f.outcome, f.detail]) }));

	return [...groups(keyed, "key").values()].map(rows => ({
		rows, first: rows.reduce((t, f) => Math.min(t, f.t_ns), Infinity),
		last: rows.reduce((t, f) => Math.max(t, f.last_ns), -Infinity),
	})).sort((a, b) => sum(b.rows, "requests") - sum(a.rows, "requests") || a.first - b.first)
		.map(({ rows, first, last }) => {
			const [{ client, target, outcome, detail }] = rows;

			return [first === last ? moment(first) : `${moment(first)} to ${moment(last)}`,
				count(sum(rows, "requests")), userText(name(client)), userText(target ? run.name(target) : "–"),
				userText(detail ? `${outcome}: ${detail}` : outcome)];
		});
};

/**
 * Merge the output, the changes of state and the faults of a period. A period that begins at zero includes
 * what the programs printed while they started.
 * @param {Run} run @param {Period} period @returns {Line[]}
 */
const linesOf = (run, { from, to }) => {
	/** @param {number} t */
	const within = t => (t >= from || from <= 0) && t <= to;
	/** @param {Row} row */
	const isWanted = row => within(row.t_ns) && run.isShown(row.node);

	return [
		...faults(run).flatMap(f => [{ t: f.from, text: f.text },
			...f.to !== undefined && f.to < run.data.t_ns ? [{ t: f.to, text: `end of ${f.text}` }] : []])
			.filter(f => within(f.t)).map(f => ({ ...f, source: "fault", kind: "fault" })),
		...run.data.output.filter(isWanted)
			.map(o => ({ t: o.t_ns, source: run.name(o.node), text: o.line || "", kind: "output" })),
		...run.data.state.filter(isWanted).map(s => ({
			t: s.t_ns, source: run.name(s.node), text: `${s.name} → ${valueText(s)}`, kind: "state",
		})),
	].sort((a, b) => a.t - b.t);
};

/**
 * Count the lines that the report omits from the seconds that a period touches.
 * @param {Run} run @param {Period} period
 */
const omittedLines = ({ data }, { from, to }) => {
	const seconds = data.output_total.filter(s => s.t_ns + 1e9 > from && s.t_ns <= to);
	const starts = new Set(seconds.map(s => s.t_ns));

	return sum(seconds, "lines") - data.output.filter(o => starts.has(Math.floor(Math.max(o.t_ns, 0) / 1e9) * 1e9))
		.length;
};

/** @param {Line} line */
const lineElement = ({ t, source, text, kind }) =>
	h("li", { class: kind }, h("time", {}, moment(t)), userText(source), userText(text));

/** @param {Run} run */
export const selectionDetails = run => {
	const title = h("h3"), requests = h("div"), list = h("ol", { class: "log" }), note = h("p", { class: "note" });
	const failed = shortTable(["Sent", "Failed", "Client", "Target", "Cause"], 5);
	let limit = PAGE;
	/** @type {HTMLInputElement} */
	const search = h("input", {
		type: "search", placeholder: "Search the output", "aria-label": "Search the output", input: () => drawLines(),
	});
	const more = h("button", {
		type: "button", click: () => {
			limit += PAGE;
			drawLines();
		},
	}, "Show more lines");
	const body = h("div", { class: "body", tabindex: 0, role: "region", "aria-label": "Events of the selected period" },
		requests, failed.element, note, list, more);
	const element = h("div", { id: "selection" }, h("div", { class: "controls" }, title, search, h("button", {
		type: "button", class: "close", "aria-label": "Clear the selection", click: () => run.select(undefined),
	}, "×")), body);
	/** @type {Period | undefined} */
	let drawn;

	const drawLines = () => {
		const period = run.selection || { from: 0, to: 0 };
		const words = search.value.toLowerCase().split(/\s+/).filter(Boolean);
		const lines = linesOf(run, period)
			.filter(l => words.every(word => sanitize(`${l.source} ${l.text}`).toLowerCase().includes(word)));
		const omitted = omittedLines(run, period), printed = lines.filter(l => l.kind === "output").length;

		put(list, ...lines.slice(0, limit).map(lineElement));
		put(note, printed ? `${plural(printed, "line")} of output.` : `No ${words.length ? "matching " : ""}output.`,
			omitted > 0 &&
				` The report omits ${plural(omitted, "line")} of these seconds; see the table output in run.db.`);
		more.hidden = lines.length <= limit;
	};

	run.watch(() => {
		const period = run.selection;

		element.hidden = !period;
		if (!period)
			return;
		if (period !== drawn)
			[drawn, limit, body.scrollTop] = [period, PAGE, 0];
		const failures = run.data.failure.filter(f => f.t_ns >= period.from && f.t_ns <= period.to);

		put(title, `${moment(period.from)} to ${moment(period.to)}`);
		put(requests, ...requestSummaries(run, period, failures));
		failed.draw(failureRows(run, failures));
		drawLines();
	});
	return element;
};
