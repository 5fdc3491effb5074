// SPDX-License-Identifier: MIT
// A small static table without sorting or virtual scrolling.

import { h, put } from "./dom.js";
import { count } from "./format.js";

/** @typedef {import("./dom.js").Child} Child */

/** @param {Child[]} heads @param {Child[][]} rows */
const grid = (heads, rows) => h("table", {},
	h("thead", {}, h("tr", {}, ...heads.map(head => h("th", { scope: "col" }, head)))),
	h("tbody", {}, ...rows.map(([first, ...rest]) => h("tr", {},
		h("th", { scope: "row" }, first), ...rest.map(cell => h("td", {}, cell))))));

/**
 * @param {Child[]} heads
 * @param {Child[][]} rows the first cell of each row is its header
 */
export const simpleTable = (heads, rows) => h("div", { class: "plain", tabindex: 0 }, grid(heads, rows));

/**
 * A simple table that shows only its first rows until the user asks for all. It is hidden while it has none.
 * @param {Child[]} firstHeads @param {number} limit @param {string} [title]
 */
export const shortTable = (firstHeads, limit, title) => {
	const content = simpleTable([], []);
	let heads = firstHeads, expanded = false;
	/** @type {Child[][]} */
	let rows = [];
	const more = h("button", {
		type: "button", class: "open", click: () => {
			expanded = !expanded;
			draw(rows);
		},
	});
	const element = h("div", { class: "short", hidden: true }, title && h("h3", {}, title), content, more);

	/** @param {Child[][]} next @param {Child[]} nextHeads */
	const draw = (next, nextHeads = heads) => {
		[rows, heads] = [next, nextHeads];
		element.hidden = !rows.length;
		more.hidden = rows.length <= limit;
		put(more, expanded ? "Show fewer rows" : `Show all ${count(rows.length)} rows`);
		const table = grid(heads, expanded ? rows : rows.slice(0, limit));

		// A run in progress redraws often. An unchanged table keeps its elements, and with them the focus.
		if (table.textContent !== content.textContent)
			put(content, table);
	};

	return { element, draw };
};
