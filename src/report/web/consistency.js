// SPDX-License-Identifier: MIT
// The outcome of each consistency property, and the choice of the witness that the timeline shows.

import { cyclePicture } from "./cycle.js";
import { choice, h, put, sanitize, userText } from "./dom.js";
import { duration, moment, plural, sentence } from "./format.js";
import { groups } from "./model.js";
import { shortTable } from "./simple-table.js";
import { operationsOf } from "./timeline-consistency.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 */

const OUTCOMES = ["violated", "unjudged", "holds"], ROWS = 16;
/** @type {Record<string, string>} what the count of a property counts, unless it counts values */
const UNITS = { linearizable: "key", read_your_writes: "read", monotonic_reads: "read", no_stale_reads: "read" };

/**
 * Only the names of isolation levels have hyphens.
 * @param {string} property
 */
const isLevel = property => /serializable|-/.test(property);

/** @param {string} name of a property or a kind of anomaly */
const words = name => String(name).replace(/_/g, " ");

/** @param {Row} row of the table `consistency` */
const outcomeCell = ({ property, outcome, count }) => outcome === "holds" ? h("span", { class: "holds" }, outcome)
	: outcome !== "violated" ? "cannot be judged"
		: h("strong", { class: "error" }, outcome,
			property !== "converged" && `: ${plural(count, isLevel(property) ? "case" : UNITS[property] || "value")}`);

/** @param {Run} run @param {Row} row of the table `consistency` */
const evidenceCell = (run, { history, outcome, text, doubt }) => {
	const anomaly = run.data.anomaly.find(a => a.history === history && a.text === text);

	return h("span", {}, text && userText(`${sentence(text)}. `),
		anomaly && h("button", {
			type: "button", class: "open", click: () => {
				run.chooseWitness(anomaly.id);
				/** @type {Element} */ (document.querySelector("#witness")).scrollIntoView();
			},
		}, "Show on the timeline"),
		outcome === "violated" && doubt && h("p", { class: "note" }, "There may be more: ", userText(doubt)));
};

/**
 * Return the table of the properties. Those of one history share a row if they hold, or are unjudged for one reason.
 * @param {Run} run
 */
export const consistencyTable = run => {
	const table = shortTable([], ROWS, "Consistency");

	table.element.id = "consistency";
	run.watch(() => {
		const skipped = run.hasSeveralHistories() ? 0 : 1;
		const keyed = run.data.consistency.map(c =>
			({ ...c, same: JSON.stringify([c.history, c.outcome, c.outcome === "violated" && !isLevel(c.property)
				? c.property : c.text, c.count]) }));
		const rows = [...groups(keyed, "same").values()]
			.sort(([a], [b]) => OUTCOMES.indexOf(a.outcome) - OUTCOMES.indexOf(b.outcome))
			.map(same => [userText(same[0].history), userText(same.map(c => words(c.property)).join(", ")),
				outcomeCell(same[0]), evidenceCell(run, same[0])].slice(skipped));

		table.draw(rows, ["History", "Property", "Outcome", "Evidence"].slice(skipped));
	}, "consistency");
	return table;
};

/** @param {Run} run @param {Row} anomaly */
const witnessName = (run, { history, kind, t_ns: t, staleness_ns: staleness }) => sanitize(
	`${run.hasSeveralHistories() ? `${history}: ` : ""}${words(kind)} at ${moment(t)}` +
	(staleness ? `, by ${duration(staleness)}` : ""));

/**
 * Return the controls that choose a witness and zoom to it or to one of its operations, with its sentence.
 * @param {import("./timeline.js").Plot} plot
 */
export const witnessControls = plot => {
	const { run } = plot, list = choice("Witness", id => run.chooseWitness(Number(id)));
	const buttons = h("span", { class: "choice" }), text = h("p"), picture = h("div");
	const element = h("div", { id: "witness" }, h("div", { class: "controls" }, list.element, buttons), text, picture);
	/** @param {Row[]} operations @param {number} room to leave on each side, as a multiple of their length */
	const zoom = (operations, room) => {
		const from = Math.min(...operations.map(o => o.t_ns));
		const to = Math.max(...operations.map(o => o.outcome === "unknown" ? o.t_ns : o.until_ns));
		const side = Math.max((to - from) * room, 5e6 - (to - from) / 2);

		plot.zoom(from - side, to + side);
	};
	let chosen = run.witnessChoice, drawn = "";

	run.watch(() => {
		const anomaly = run.witness(), isNew = chosen !== run.witnessChoice;

		element.hidden = !anomaly;
		list.offer(run.data.anomaly.map(a => [a.id, witnessName(run, a)]), anomaly?.id);
		// A run in progress redraws often. Unchanged buttons stay, and keep the focus.
		if (!anomaly || !isNew && drawn === anomaly.text)
			return;
		const operations = operationsOf(run), fault = run.data.fault.find(f => f.id === anomaly.fault);

		[chosen, drawn] = [run.witnessChoice, anomaly.text];
		put(buttons, "Zoom to ", h("button", { type: "button", click: () => zoom(operations, 0.15) }, "all operations"),
			...operations.map((operation, i) => h("button", {
				type: "button", "aria-label": `Zoom to operation ${i + 1}`, click: () => zoom([operation], 4),
			}, i + 1)));
		put(text, userText(sentence(anomaly.text)), ".",
			fault && h("span", {}, " The cause is “", userText(fault.title), `” at ${moment(fault.t_ns)}.`));
		put(picture, cyclePicture(operations));
		if (isNew && operations.length)
			zoom(operations, 0.15);
	});
	return element;
};
