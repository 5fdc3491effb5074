// SPDX-License-Identifier: MIT
// What happened around the witness of the run's failure, in the order of time.

import { h, put, section, userText } from "./dom.js";

/** @param {import("./model.js").Row} entry */
const row = ({ t_ns: t, source, node, mark, text, repeats }) => h("tr", { "data-source": source },
	h("td", {}, `${(t / 1e9).toFixed(3)} s`), h("td", {}, source), h("td", {}, userText(node || "")),
	h("td", {}, mark === "+" && h("mark", {}, "only in this run"), userText(text),
		repeats && h("span", { class: "note" }, ` [${repeats}]`)));

/** @param {import("./model.js").Run} run */
export const course = run => {
	const body = h("tbody"), notes = h("div"), label = h("span");
	const more = h("input", { type: "checkbox", change: () => draw() });
	const choice = h("label", {}, more, label);
	const heads = ["Time", "Source", "Node", "What"].map(head => h("th", { scope: "col" }, head));
	const element = section("course", "Around the witness", choice,
		h("div", { class: "plain", tabindex: 0 }, h("table", {}, h("thead", {}, h("tr", {}, ...heads)), body)),
		notes, h("p", { class: "note" }, "The command gossipnet explain --all shows every record of the run."));
	const draw = () => {
		const entries = run.data.course, omitted = entries.filter(entry => !entry.shown).length;

		element.hidden = !run.data.finding.length;
		choice.hidden = !omitted;
		put(label, ` Show more entries (${omitted})`);
		put(body, ...entries.filter(entry => entry.shown || more.checked).map(row));
		put(notes, ...run.data.course_note.map(({ text }) => h("p", { class: "note" }, text)));
	};

	run.watch(draw, "course");
	return element;
};
