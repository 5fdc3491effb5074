// SPDX-License-Identifier: MIT
// The faults of a run as intervals, from the table `fault` or, in results without it, from the actions.

import { by, memoized } from "./model.js";

/**
 * @typedef {object} Fault
 * @property {number} from
 * @property {number} [to] omitted for an instantaneous fault
 * @property {string} text
 * @property {string} what the action that started it
 * @property {number} [id] its row in the table `fault`
 * @property {string} [detail] of its action, if it has no such row
 *
 * @typedef {Omit<Fault, "text"> & {targets: string[], open: Set<string>}} Found
 */

const EVENTS = ["publish", "unpublished"];

/** @param {import("./model.js").Row} action for example, pausing a stopped node has no effect */
export const hadEffect = ({ outcome }) => outcome !== "no effect";

/** @param {string[]} targets */
const abbreviate = targets => targets.length > 3 ? `${targets.slice(0, 2).join(", ")} and ${targets.length - 2} more`
	: targets.join(", ");

/** @param {Found[]} found the faults that the action can end @param {import("./model.js").Row} action */
const end = (found, { t_ns: at, what, target }) => {
	const over = found.filter(f => f.open.has(target || ""));

	for (const fault of what === "heal" ? over : over.slice(-1)) {
		fault.open.delete(target || "");
		if (!fault.open.size)
			fault.to = at;
	}
};

/**
 * @param {import("./model.js").Row[]} actions @param {import("./model.js").Row[]} table the table `verb`
 * @returns {Fault[]} a fault that was never cleared lasts until Infinity
 */
const replay = (actions, table) => {
	const verbs = by(table, "name"), inverses = by(table, "inverse");
	/** @type {Found[]} */
	const found = [];

	for (const action of actions.filter(a => !EVENTS.includes(a.what) && hadEffect(a))) {
		const { t_ns: at, what, target, detail } = action, last = found[found.length - 1];

		if (inverses.has(what))
			end(found.filter(f => verbs.get(f.what)?.inverse === what || what === "heal" && f.what === "cut"), action);
		else if (last && last.from === at && last.what === what && target) {
			last.targets.push(target);
			last.open.add(target);
		} else {
			found.push({
				from: at, to: verbs.get(what)?.lasts === false ? undefined : Infinity, what, detail: detail || "",
				open: new Set([target || ""]),
				targets: [target || String(detail || "").replace(/[[\]]+/g, " ").trim()],
			});
		}
	}
	return found.map(fault => ({ ...fault, text: `${fault.what} ${abbreviate(fault.targets)}` }));
};

const fromActions = memoized(verbs => memoized(actions => replay(actions, verbs)));

/** @type {(rows: import("./model.js").Row[]) => Fault[]} */
const fromRows = memoized(rows => rows.map(({ id, t_ns: from, until_ns: until, what, title }) =>
	({ id, from, to: until === from ? undefined : until ?? Infinity, what, text: title })));

/** @param {import("./model.js").Run} run @returns {Fault[]} sorted by their start */
export const faults = ({ data: { fault, action, verb, t_ns: now } }) =>
	(fault.length ? fromRows(fault) : fromActions(verb)(action))
		.map(f => f.to === Infinity ? { ...f, to: Math.max(now, f.from) } : f);

/**
 * Return the faults that are in effect at time t.
 * @param {import("./model.js").Run} run @param {number} t
 * @param {number} [slack] include the faults, also instantaneous ones, that are this close to t
 */
export const activeFaults = (run, t, slack = 0) => faults(run).filter(({ from, to = from }) =>
	from - slack <= t && (t < to + slack || to > from && to >= run.data.t_ns));
