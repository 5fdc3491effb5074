// SPDX-License-Identifier: MIT
// The main result of a run with clients or states: what each fault did to the service, and which writes were lost.

import { clientNames, lanes, sum } from "./clients.js";
import { consistencyTable } from "./consistency.js";
import { h, put, section, userText } from "./dom.js";
import { count, duration, moment, plural, shortDuration } from "./format.js";
import { groups } from "./model.js";
import { shortTable } from "./simple-table.js";
import { outageLength } from "./timeline-clients.js";
import { leaders } from "./timeline-states.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 * @typedef {import("./dom.js").Child} Child
 */

/** The time that is selected before and after an event, so that its cause and its end are included. */
const CONTEXT = 5e8;
/** A longer table of faults is cut, so it begins with the longest outages and the stalest reads. */
const FAULT_ROWS = 24;

/**
 * Return a button that selects a period on the timeline.
 * @param {Run} run @param {number} from @param {number} to @param {Child[]} text
 */
const jump = (run, from, to, ...text) => h("button", {
	type: "button", class: "open", title: "Show this time on the timeline",
	click: () => {
		run.select({ from: Math.max(from - CONTEXT, 0), to: Math.min(to + CONTEXT, run.data.t_ns), at: from + 1e6 });
		/** @type {Element} */ (document.querySelector("#timeline .controls")).scrollIntoView();
	},
}, ...text);

/** @param {Row} a @param {Row} b */
const longestFirst = (a, b) => b.until_ns - b.t_ns - (a.until_ns - a.t_ns);

/** @param {string} text @param {unknown} isBad */
const marked = (text, isBad) => isBad ? h("strong", { class: "error" }, text) : text;

/**
 * Return the time until the nodes agreed on all states after a fault.
 * @param {Row[]} rows @param {boolean} live
 */
const agreedAfter = (rows, live) => {
	const agreed = rows.filter(a => a.outcome === "agreed");

	return rows.some(a => a.outcome === "never") ? marked(live ? "not yet" : "never", true)
		: rows.some(a => a.outcome === "unknown") ? marked("unknown", true)
		: agreed.length ? duration(Math.max(...agreed.map(a => a.after_ns))) : "–";
};

/** @param {Row} impact */
const isOngoing = impact => impact.outage_ns === null && impact.requests > 0;

/**
 * Return whether a row of the table stands for more than one outage.
 * @param {Run} run
 */
const hasSeveralOutages = ({ data }) => data.impact.some(i => i.outages > (isOngoing(i) ? 0 : 1));

/** @param {Row} impact @param {number | null} length */
const outageCell = (impact, length) =>
	marked(`${impact.open ? "≥ " : ""}${duration(length)}${impact.ambiguous ? " ?" : ""}`, length);

/** @param {Row | undefined} impact @param {boolean} several */
const impactCells = (impact, several) => !impact ? Array(several ? 6 : 4).fill("–") : [
	isOngoing(impact) ? marked("ongoing", true) : outageCell(impact, impact.outage_ns),
	...several ? [outageCell(impact, impact.longest_ns), count(impact.outages || 0)] : [],
	count(impact.errors), duration(impact.p99_before_ns), duration(impact.p99_after_ns)];

/** @param {Run} run */
const hasReads = ({ data }) => data.impact.some(i => i.reads !== null);

/** @param {Row | undefined} impact */
const readCells = impact => !impact || impact.reads === null ? ["–", "–"] : [
	marked(`${count(impact.stale_reads)} of ${count(impact.reads)}`, impact.stale_reads),
	impact.reads ? marked(duration(impact.staleness_ns), impact.stale_reads) : "–"];

/** @param {import("./clients.js").Lane} lane */
const laneName = ({ name, clients }) => userText(clients.size > 1 ? `${name} (worst times)` : name);

/** @param {Run} run @returns {Child[][]} one row for each fault and client */
const faultRows = run => {
	const { fault: faults, state, live } = run.data, all = lanes(run), several = hasSeveralOutages(run);
	const [impacts, agreements, outages] = [run.data.impact, run.data.agreement, run.data.outage]
		.map(rows => groups(rows, "fault"));
	/** @param {Row} fault */
	const harm = ({ id }) => (impacts.get(id) || [])
		.reduce((worst, i) => Math.max(worst, i.longest_ns || 0, i.staleness_ns || 0), 0);
	const reads = hasReads(run), fits = faults.length * Math.max(all.length, 1) <= FAULT_ROWS;
	const ordered = fits ? faults : faults.map(fault => ({ fault, harm: harm(fault) }))
		.sort((a, b) => b.harm - a.harm).map(({ fault }) => fault);

	return ordered.flatMap(({ id, t_ns: from, until_ns: to, title }) => {
		const caused = outages.get(id) || [], agreed = agreements.get(id) || [];
		const end = [...caused.map(o => o.until_ns), ...agreed.map(a => from + a.after_ns)]
			.reduce((a, b) => Math.max(a, b), from + CONTEXT);
		const head = [moment(from), jump(run, from, end, userText(title),
			to > from && `, ${shortDuration(to - from)}`)];
		const agreement = state.length ? [agreedAfter(agreed, live)] : [];
		/** @param {Row | undefined} impact */
		const cells = impact => [...impactCells(impact, several), ...reads ? readCells(impact) : []];

		return !all.length ? [[...head, ...agreement]]
			: all.map((lane, i) => [...i ? ["", ""] : head, laneName(lane),
				...cells((impacts.get(id) || []).find(row => row.client === lane.id)),
				...i ? agreement.map(() => "") : agreement]);
	});
};

/** @param {Run} run */
const faultHeads = run => ["At", "Fault",
	...run.data.client.length ? ["Client", "Outage", ...hasSeveralOutages(run) ? ["Longest", "Count"] : [],
		"Errors", "p99 before", "p99 after"] : [],
	...hasReads(run) ? ["Stale reads", "Staleness"] : [],
	...run.data.state.length ? ["All agree after"] : []];

/** @param {Run} run @returns {Child[][]} one row for each outage that has several possible causes */
const ambiguousRows = run => {
	const name = clientNames(run), titles = new Map(run.data.fault.map(f => [f.id, f.title]));
	const keyed = run.data.candidate.map(c => ({ ...c, outage: `${c.client} ${c.t_ns}` }));

	return [...groups(keyed, "outage").values()].map(rows => [
		jump(run, rows[0].t_ns, rows[0].t_ns, moment(rows[0].t_ns)), userText(name(rows[0].client)),
		userText(rows.map(c => `“${titles.get(c.fault)}”`).join(" or "))]);
};

/** @param {Run} run @returns {Child[]} */
const durability = run => {
	const { durability: checks, lost_write: lost } = run.data, name = clientNames(run);
	const judged = checks.filter(c => c.lost !== null), total = sum(judged, "lost");
	const first = lost[0], last = lost[lost.length - 1];

	return [
		judged.length > 0 && h("p", {}, "Acknowledged writes lost: ",
			marked(`${count(total)} of ${count(sum(judged, "acknowledged"))}`, total),
			first && ", sent from ",
			first && jump(run, first.t_ns, last.t_ns, `${moment(first.t_ns)} to ${moment(last.t_ns)}`)),
		...checks.filter(c => c.lost === null).slice(0, 5).map(c => h("p", { class: "error" },
			"The writes of ", userText(name(c.client)), " could not be verified: ", userText(c.reason))),
	];
};

/** @param {Run} run */
export const service = run => {
	const impact = shortTable([], FAULT_ROWS), writes = h("div", { id: "durability" });
	const ambiguous = shortTable(["At", "Client", "Possible causes"], 5, "Outages with an ambiguous cause (?)");
	const unexplained = shortTable(["At", "Client", "Outage", "Errors"], 5, "Outages without a fault");
	const split = shortTable(["At", "State", "Finding", "For", "Nodes"], 5, "Too many leaders");
	const lost = shortTable(["Sent", "Acknowledged", "Client", "By", "Value"], 5);
	const properties = consistencyTable(run), blameless = h("p", { class: "note", id: "blameless" });
	const element = section("service", "Effect on the service", writes, lost.element, split.element,
		impact.element, blameless, ambiguous.element, unexplained.element, properties.element);

	[impact.element.id, ambiguous.element.id, unexplained.element.id, split.element.id, lost.element.id] =
		["impact", "ambiguous", "unexplained", "leaders", "lost-writes"];
	run.watch(() => {
		const { outage, leadership, lost_write: lostWrites } = run.data, name = clientNames(run);

		if (run.isService())
			impact.draw(faultRows(run), faultHeads(run));
		const stale = sum(run.data.staleness, "reads") - sum(run.data.impact, "stale_reads");

		impact.element.classList.toggle("wide", hasReads(run));
		blameless.hidden = stale <= 0 || impact.element.hidden;
		put(blameless, `The table omits ${plural(stale, "stale read")} that no fault is known to have caused.`);
		ambiguous.draw(ambiguousRows(run));
		unexplained.draw(outage.filter(o => o.fault === null).sort(longestFirst)
			.map(o => [jump(run, o.t_ns, o.until_ns, moment(o.t_ns)),
				userText(name(o.client)), marked(outageLength(o), true), count(o.errors)]));
		split.draw(leadership.filter(p => p.leaders > p.expected)
			.sort((a, b) => b.certain - a.certain || longestFirst(a, b))
			.map(p => [jump(run, p.t_ns, p.until_ns, moment(p.t_ns)),
				userText(p.name), marked(leaders(p), p.certain), duration(p.until_ns - p.t_ns), userText(p.nodes)]));
		put(writes, ...durability(run));
		lost.draw(lostWrites.map(w => [moment(w.t_ns), moment(w.acknowledged_ns), userText(name(w.client)),
			userText(w.target ? run.name(w.target) : "–"), userText(w.value)]));
		element.hidden = !writes.children.length &&
			[impact, unexplained, split, properties].every(table => table.element.hidden);
	}, "impact");
	return element;
};
