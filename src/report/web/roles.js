// SPDX-License-Identifier: MIT
// The states that nodes report through the key `state`, such as their role, and the colors of their values.

import { bisect } from "./bisect.js";
import { groups, memoized } from "./model.js";

/**
 * @typedef {import("./model.js").Row} Row
 *
 * @typedef {object} History one named state over time
 * @property {Map<number, Row[]>} changes for each node, sorted by time
 * @property {Map<string, string>} colors a custom property for each value
 */

/** Common roles have the same color in every report. Followers recede, so that the leader stands out. */
const ROLES = new Map([
	["leader", "--leader"], ["master", "--leader"], ["primary", "--leader"], ["candidate", "--state2"],
	["follower", "--follower"], ["replica", "--follower"], ["slave", "--follower"], ["secondary", "--follower"],
]);
const COLORS = [1, 3, 4, 5, 6, 2].map(i => `--state${i}`);

/**
 * Assign colors in the order of first appearance, so that they stay the same during a run.
 * @param {Row[]} rows
 */
const colorsOf = rows => {
	const values = [...new Set(rows.map(row => row.value))].filter(value => value !== null);
	let next = 0;

	return new Map(values.map(value =>
		[value, ROLES.get(String(value).toLowerCase()) || COLORS[next++ % COLORS.length]]));
};

/** Return the history of each state, by its name, from the table `state`. */
export const histories = memoized(rows => new Map([...groups([...rows].sort((a, b) => a.t_ns - b.t_ns), "name")]
	.map(([name, own]) => [name, /** @type {History} */ ({
		changes: new Map([...groups(own, "node")].sort((a, b) => a[0] - b[0])), colors: colorsOf(own),
	})])));

/**
 * Return the last change of a node up to time t.
 * @param {History} history @param {number} node @param {number} t @returns {Row | undefined}
 */
export const stateAt = (history, node, t) => {
	const changes = history.changes.get(node) || [];

	return changes[bisect(changes, t, c => c.t_ns) - 1];
};

/** @param {Row | undefined} change @returns {string} its value, or why it has none */
export const valueText = ({ value, reason } = {}) => value ?? (reason ? `unknown (${reason})` : "unknown");
