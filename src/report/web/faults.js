// SPDX-License-Identifier: MIT
// The faults of a run as intervals, from the table `fault` or, in results without it, from the actions.

import { memoized } from "./model.js";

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

/** @type {Record<string, string[]>} the faults that each action ends */
const ENDS = {
	heal: ["partition", "cut"], restart: ["kill", "leave"], resume: ["pause"], up: ["down"], reset: ["set"],
	"power-on": ["power-off"],
};
const INSTANT = ["drop-next", "reset-connections", "signal"];
const EVENTS = ["publish", "unpublished"];

/** @param {import("./model.js").Row} action for example, pausing a stopped node has no effect */
export const hadEffect = ({ detail }) => !String(detail || "").startsWith("no effect");

/** @param {string[]} targets */
const abbreviate = targets => targets.length > 3 ? `${targets.slice(0, 2).join(", ")} and ${targets.length - 2} more`
	: targets.join(", ");

/** @param {Found[]} found @param {import("./model.js").Row} action */
const end = (found, { t_ns: at, what, target }) => {
	const over = found.filter(f => ENDS[what].includes(f.what) && f.open.has(target || ""));

	for (const fault of what === "heal" ? over : over.slice(-1)) {
		fault.open.delete(target || "");
		if (!fault.open.size)
			fault.to = at;
	}
};

/** @type {(actions: import("./model.js").Row[]) => Fault[]} a fault that was never cleared lasts until Infinity */
const fromActions = memoized(actions => {
	/** @type {Found[]} */
	const found = [];

	for (const action of actions.filter(a => !EVENTS.includes(a.what) && hadEffect(a))) {
		const { t_ns: at, what, target, detail } = action, last = found[found.length - 1];

		if (ENDS[what])
			end(found, action);
		else if (last && last.from === at && last.what === what && target) {
			last.targets.push(target);
			last.open.add(target);
		} else {
			found.push({
				from: at, to: INSTANT.includes(what) ? undefined : Infinity, what, detail: detail || "",
				open: new Set([target || ""]),
				targets: [target || String(detail || "").replace(/[[\]]+/g, " ").trim()],
			});
		}
	}
	return found.map(fault => ({ ...fault, text: `${fault.what} ${abbreviate(fault.targets)}` }));
});

/** @type {typeof fromActions} */
const fromRows = memoized(rows => rows.map(({ id, t_ns: from, until_ns: until, what, title }) =>
	({ id, from, to: until === from ? undefined : until ?? Infinity, what, text: title })));

/** @param {import("./model.js").Run} run @returns {Fault[]} sorted by their start */
export const faults = ({ data: { fault, action, t_ns: now } }) => (fault.length ? fromRows(fault) : fromActions(action))
	.map(f => f.to === Infinity ? { ...f, to: Math.max(now, f.from) } : f);

/**
 * Return the faults that are in effect at time t.
 * @param {import("./model.js").Run} run @param {number} t
 * @param {number} [slack] include the faults, also instantaneous ones, that are this close to t
 */
export const activeFaults = (run, t, slack = 0) => faults(run).filter(({ from, to = from }) =>
	from - slack <= t && (t < to + slack || to > from && to >= run.data.t_ns));
