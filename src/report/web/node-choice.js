// SPDX-License-Identifier: MIT
// A text input with completion for selecting a node by name, because there may be thousands of nodes.

import { h, put, sanitize } from "./dom.js";
import { presences } from "./states.js";

let lists = 0;

/** @param {string} label @param {import("./model.js").Run} run @param {() => void} changed */
export const nodeChoice = (label, run, changed) => {
	const id = `nodes-${++lists}`, options = h("datalist", { id });
	/** @type {HTMLInputElement} */
	const input = h("input", {
		list: id, size: 12, autocomplete: "off", spellcheck: "false", input: () => node() && changed(),
	});
	const element = h("label", { class: "choice" }, `${label} `, input, options);
	/** @returns {import("./model.js").Row | undefined} */
	const node = () => run.data.node.find(n => sanitize(n.name) === input.value);

	run.watch(() => {
		const members = run.data.belief.length ? run.data.node.filter(n => n.member !== null) : [];

		if (options.children.length === members.length)
			return;
		put(options, ...members.map(n => h("option", { value: sanitize(n.name) })));
		// Preselect the first node that had an outage or was suspected.
		const first = presences(run).find(p => p.state !== "up") || run.data.belief.find(b => b.state !== "alive");

		input.value = sanitize(run.name(first ? first.node || first.subject : members.length ? members[0].id : 0));
	});
	return { element, chosen: () => node()?.id ?? 0 };
};
