// SPDX-License-Identifier: MIT
// The HTML report of `gossipnet compare`: what changed from A to B, and whether the difference is significant.

import { timeAxis } from "./axis.js";
import { chart } from "./chart.js";
import { h, section, userText } from "./dom.js";
import { count, duration } from "./format.js";
import { doubt } from "./headline.js";
import { intervals } from "./intervals.js";
import { records } from "./model.js";
import { simpleTable } from "./simple-table.js";

/** @typedef {import("./model.js").Row} Row */

/** @param {number | null} ratio of B to A; null: infinite */
const change = ratio => {
	if (ratio === null)
		return "infinite";
	const percent = (ratio - 1) * 100, size = Math.abs(percent);

	return `${size < 0.05 ? "" : percent > 0 ? "+" : "−"}${Number(size.toFixed(size < 9.95 ? 1 : 0))} %`;
};

/** @param {Row} row @param {number | null} value of the row's quantity; null: only a lower bound is known */
const amount = ({ is_time: isTime }, value) =>
	value === null ? "unknown" : isTime ? duration(value) : count(Number(value.toPrecision(4)));

/** @param {Row} side */
const nodes = ({ fewest_members: fewest, most_members: most }) =>
	fewest < most ? `${count(fewest)} to ${count(most)}` : count(most);

/** @param {Row} data @param {Row} a @param {Row} b */
const headline = (data, a, b) => {
	const worse = data.unjudged || records(data.change).some(row => row.worse);
	const invalid = a.invalid + b.invalid > 0, doubted = invalid || a.suspect + b.suspect > 0;

	return h("header", { id: "headline" },
		doubted && doubt(data.headline[0], invalid),
		h("p", { class: "kind" }, "comparison"),
		h("h1", {}, userText(a.name), " and ", userText(b.name)),
		...data.headline.slice(doubted ? 1 : 0).map((/** @type {string} */ sentence, /** @type {number} */ i) =>
			h("p", { class: i ? "figure" : `verdict ${worse ? "invalid" : ""}` }, sentence)));
};

/** @param {Row} data @param {Row} a @param {Row} b */
const sides = (data, a, b) => {
	/** @param {string} title @param {(side: Row) => string | null} of */
	const row = (title, of) => [title, userText(of(a)), userText(of(b))];
	/** @param {string} verdict */
	const judged = verdict => a[verdict] || b[verdict]
		? [row(`runs with the verdict ${verdict}`, s => count(s[verdict]))] : [];

	return section("sides", "Compared results", simpleTable(["", "A", "B"], [
		row("result", s => s.name),
		row("runs", s => `${count(s.runs)}, ${s.backend === "sim" ? "simulated" : s.backend}`),
		row("nodes", nodes),
		...judged("suspect"), ...judged("invalid"),
		...records(data.setting).filter(s => s.name !== "nodes")
			.map(s => [userText(s.name), userText(s.a), userText(s.b)]),
	]));
};

/** @param {Row} data @param {Row} a @param {Row} b */
const curves = (data, a, b) => {
	const points = records(data.curve), members = data.curves_of === "members";
	const picture = chart(), to = Math.max(...points.map(p => p.t_ns));
	const title = members ? "Failure detection" : "Coverage";

	picture.draw({
		title: `${title}: A and B over time`,
		x: timeAxis(members ? "time since a member died or left" : "time since publication", 0, to),
		y: { title: members ? "members that declared it dead, %" : "informed nodes, %", from: 0, to: 100 },
		curves: [a, b].map((side, i) => {
			const own = points.filter(p => p.side === i);

			return {
				name: `${"AB"[i]}: ${side.name}`, steps: true, points: own.map(p => [p.t_ns, p.median]),
				band: own.map(p => [p.t_ns, p.low, p.high]),
			};
		}),
	});
	return points.length ? section("curves", title, picture.element, h("p", { class: "note" },
		`The median over all ${members ? "departures" : "events"}, and the band from 5 to 95 % of them.`)) : null;
};

/** @param {Row} data */
const changes = data => {
	const rows = records(data.change);
	const ends = rows.flatMap(r => [r.low, r.high, r.ratio, r.allowed]).filter(v => v !== null);
	const low = Math.min(0.9, ...ends), high = Math.min(Math.max(1.1, ...ends), 11), margin = (high - low) / 20;
	const axis = { title: "change relative to A", from: low - margin, to: high + margin, tick: change };

	return rows.length ? section("changes", "Change from A to B", intervals(axis, rows.map(r => ({
		name: r.quantity, value: r.ratio, low: r.low, high: r.high, limit: r.allowed, bad: r.worse,
		text: r.bounds ?? `${amount(r, r.a)} → ${amount(r, r.b)}: ${change(r.ratio)}${
			r.low === r.high ? "" : ` (${change(r.low)} to ${change(r.high)})`}`,
	})), 1), h("p", { class: "note" },
		"Medians, and the typical change from a run of A to one of B with its 95 % interval.",
		rows.some(r => r.allowed !== null) && " The vertical mark is the limit set with --worse-than.")) : null;
};

/** @param {Row} data */
const tests = data => section("tests", "Significance tests",
	simpleTable(["", "values", "median A", "median B", "D", "p", ""], records(data.test).map(r => [
		r.quantity, `${r.values_a}, ${r.values_b}`,
		...r.d === null ? ["–", "–", "–", "–"]
			: [amount(r, r.a), amount(r, r.b), r.d.toFixed(3), String(Number(r.p.toPrecision(3)))],
		r.verdict,
	])), h("p", { class: "note" }, data.notes));

/** @param {Row} data */
export const comparisonPage = data => {
	const [a, b] = records(data.side);

	return [headline(data, a, b), changes(data), curves(data, a, b), sides(data, a, b), tests(data)];
};
