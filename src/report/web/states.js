// SPDX-License-Identifier: MIT
// Derives the state of nodes, and the members' beliefs about them, from the rows that record changes.

import { hadEffect } from "./faults.js";
import { by } from "./model.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 */

/**
 * Return the state changes of all nodes: from the table `presence`, or from the actions for nodes that are not members.
 * @param {Run} run @returns {Row[]}
 */
export const presences = ({ data }) => {
	const names = by(data.node, "name"), present = new Set(data.presence.map(p => p.node));
	const after = new Map(data.verb.map(v => [v.name, v.state]));
	const acted = data.action.filter(a => after.get(a.what) && names.has(a.target) && hadEffect(a))
		.map(({ what, target, t_ns: t }) =>
			({ node: /** @type {Row} */ (names.get(target)).id, t_ns: t, state: after.get(what) }));

	return [...data.presence, ...acted.filter(a => !present.has(a.node))];
};

/**
 * Return the state of each node at time t: up, paused, killed, left or powered off.
 * Nodes that were always up are omitted.
 * @param {Row[]} changes @param {number} [t] default: the end of the run
 * @returns {Map<number, string>}
 */
export const presence = (changes, t = Infinity) =>
	new Map(changes.filter(p => p.t_ns <= t).map(p => [p.node, p.state]));

/**
 * Return the latest beliefs that are not "alive".
 * @param {Run} run @returns {Map<number, Map<number, string>>} by subject and observer
 */
export const doubts = run => {
	const of = new Map();

	for (const { observer, subject, state } of run.data.belief) {
		const about = of.get(subject) || new Map();

		of.set(subject, about);
		if (state === "alive")
			about.delete(observer);
		else
			about.set(observer, state);
	}
	return of;
};
