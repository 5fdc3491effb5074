// SPDX-License-Identifier: MIT
// The picture of a cycle of transactions: a box for each, and an arrow with a sentence for each dependency.

import { h, sanitize, userText } from "./dom.js";

/** @typedef {import("./model.js").Row} Row */

const ELEMENTS = 5;

/** @param {unknown} list a long one shows its end */
const listText = list => !Array.isArray(list) ? "?"
	: `[${list.length > ELEMENTS + 1 ? ["…", ...list.slice(-ELEMENTS)].join(" ") : list.join(" ")}]`;

/** @param {string} value of a transaction in the table `operation` @returns {string[]} */
export const stepsOf = value => {
	try {
		return JSON.parse(value).map((/** @type {unknown[]} */ [what, key, argument]) =>
			sanitize(what === "r" ? `read key ${key} as ${listText(argument)}` : `append ${argument} to key ${key}`));
	} catch {
		return [];
	}
};

/**
 * Return the picture, or nothing if the @operations of a witness are no cycle.
 * @param {Row[]} operations
 */
export const cyclePicture = operations => operations.some(o => o.dependency) &&
	h("ol", { class: "cycle", "aria-label": "The cycle of the transactions" },
		...[...operations].sort((a, b) => a.number - b.number).map(o => h("li", {},
			h("div", { class: "transaction" }, h("strong", {}, `T${o.number}`), ` ${stepsOf(o.value).join("; ")}`),
			h("p", { class: "dependency" }, o.dependency && h("strong", {}, userText(o.dependency)), " ",
				userText(o.precedes ?? "")))));

/**
 * Return the picture of the cycle that the text of a @finding quotes, or nothing.
 * @param {import("./model.js").Run} run @param {Row} finding
 */
export const cycleOfFinding = ({ data }, finding) => {
	const quoted = data.anomaly.find(a => finding.text.includes(a.text.slice(0, 150)));

	return cyclePicture(data.witness.filter(o => o.anomaly === quoted?.id));
};
