// SPDX-License-Identifier: MIT
// Color schemes for the nodes of the network map: by arrival time, by belief, by state and by traffic.

import { h, userText } from "./dom.js";
import { count, duration, moment } from "./format.js";
import { stateAt, valueText } from "./roles.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./layout.js").Place} Place
 *
 * @typedef {object} Colors
 * @property {number} from start of the time range
 * @property {number} to
 * @property {{t: number, id: number}[]} changes the times at which nodes change color, ascending
 * @property {(t: number) => (id: number) => string} at a node's color at t: a custom property or a CSS color
 * @property {(id: number, t: number) => string} describe explains a node's color; follows the node's name
 * @property {(Node | string)[]} legend
 */

/** The viridis color map without its darkest colors. */
const RAMP = ["#414487", "#31678e", "#21908d", "#2fb47c", "#7ad151", "#d0e11c", "#fde725"];
const SHADES = 30;

/** @param {number} fraction */
const shade = fraction => {
	const at = Math.round(Math.min(Math.max(fraction, 0), 1) * SHADES) / SHADES * (RAMP.length - 1);
	const i = Math.min(Math.floor(at), RAMP.length - 2);
	/** @param {number} c the offset of the red, green or blue digits */
	const mix = c => {
		const [a, b] = [RAMP[i], RAMP[i + 1]].map(color => parseInt(color.slice(c, c + 2), 16));

		return Math.round(a + (b - a) * (at - i));
	};

	return `rgb(${mix(1)}, ${mix(3)}, ${mix(5)})`;
};

const STATES = { alive: "--alive", suspect: "--suspect", dead: "--dead", left: "--left" };

/** @param {string} color @param {string} text */
export const sample = (color, text) => {
	const dot = h("i", { class: "dot" });

	dot.style.background = color.startsWith("--") ? `var(${color})` : color;
	return h("span", {}, dot, text);
};

/** @param {string} low @param {string} high */
const scale = (low, high) => {
	const bar = h("i", { class: "ramp" });

	bar.style.background = `linear-gradient(90deg, ${RAMP.join(", ")})`;
	return h("span", {}, `${low} `, bar, ` ${high}`);
};

/**
 * Color nodes by the time at which they received the selected event.
 * @param {Run} run @returns {Colors}
 */
export const byTime = run => {
	const event = run.chosen(), arrivals = run.learned();
	const from = event ? event.t_ns : 0;
	const of = new Map(arrivals.map(a => [a.node, a]));
	const changes = arrivals.map(a => ({ t: a.t_ns, id: a.node })).sort((a, b) => a.t - b.t);
	const last = changes.length ? changes[changes.length - 1].t : run.data.t_ns;

	return {
		from, to: last, changes,
		at: t => id => {
			const arrival = of.get(id);

			return !arrival || arrival.t_ns > t ? "--raised" : shade((arrival.t_ns - from) / (last - from || 1));
		},
		describe: (id, t) => {
			const arrival = of.get(id);

			return !arrival ? "never received the event" : arrival.t_ns > t ? "has not received it yet"
				: arrival.t_ns === from ? "published it" : `received it after ${duration(arrival.t_ns - from)}${
					arrival.via ? `, from ${run.name(arrival.via)}` : ""}`;
		},
		legend: ["received after", scale("0", duration(last - from)), sample("--raised", "not received")],
	};
};

/**
 * Color members by their beliefs about one node, or by that node's beliefs about them.
 * @param {Run} run @param {number} id
 * @param {boolean} ofOthers show the beliefs that the node holds instead of those about it
 * @returns {Colors}
 */
export const byBelief = (run, id, ofOthers) => {
	const [one, other] = ofOthers ? ["observer", "subject"] : ["subject", "observer"];
	const changes = run.data.belief.filter(b => b[one] === id).sort((a, b) => a.t_ns - b.t_ns);
	const first = run.data.meta.join ? "unknown" : "alive";
	/** @param {number} t */
	const states = t => {
		const now = new Map();

		for (const change of changes) {
			if (change.t_ns > t)
				break;
			now.set(change[other], change);
		}
		return now;
	};
	/** @param {number} node */
	const isMember = node => (run.nodes.get(node) || { member: null }).member !== null;

	return {
		from: 0, to: run.data.t_ns, changes: changes.map(c => ({ t: c.t_ns, id: c[other] })),
		at: t => {
			const now = states(t);

			return node => node === id ? "--ink" : !isMember(node) ? "--raised"
				: STATES[/** @type {keyof STATES} */ (now.has(node) ? now.get(node).state : first)] || "--raised";
		},
		describe: (node, t) => {
			const change = states(t).get(node), state = change ? change.state : first;

			return node === id || !isMember(node) ? ""
				: `${ofOthers ? `is ${state} according to ${run.name(id)}` : `considers ${run.name(id)} ${state}`}${
					change ? ` since ${duration(change.t_ns)}` : ""}`;
		},
		legend: [h("span", {}, ofOthers ? "beliefs of " : "beliefs about ", userText(run.name(id))),
			...Object.entries(STATES).map(([state, color]) => sample(color, state))],
	};
};

/**
 * Color nodes by one of the states that they report.
 * @param {Run} run @param {import("./roles.js").History} history @returns {Colors}
 */
export const byState = (run, history) => ({
	from: 0, to: run.data.t_ns,
	changes: [...history.changes.values()].flat().map(c => ({ t: c.t_ns, id: c.node })).sort((a, b) => a.t - b.t),
	at: t => id => history.colors.get((stateAt(history, id, t) || {}).value) || "--paper",
	describe: (id, t) => {
		const change = stateAt(history, id, t);

		return change ? `${valueText(change).slice(0, 80)} since ${change.t_ns > 0 ? moment(change.t_ns) : "the start"}`
			: "";
	},
	legend: [...[...history.colors].slice(0, 8).map(([value, color]) => sample(color, value.slice(0, 30))),
		sample("--paper", "none or unknown")],
});

/**
 * Color nodes by the traffic that they sent and received.
 * @param {Run} run @returns {Colors}
 */
export const byLoad = run => {
	const stats = run.data.node_stat, gossip = !run.usesStreams() && stats.some(s => s.datagrams_sent > 0);
	// Unlike the counters, the samples include the hosts that only run a client. A node's last sample is its total.
	const samples = run.usesStreams() ? stats.map(s => ({ node: s.node, sent_bytes: s.bytes_sent || 0 }))
		: gossip ? [] : run.data.resource.filter(r => r.sent_bytes !== null);
	const load = new Map(samples.length ? samples.map(r => [r.node, r.sent_bytes])
		: stats.map(s => [s.node, (gossip ? s.datagrams_sent + s.datagrams_received : s.packets_sent) || 0]));
	const unit = gossip ? "datagrams, sent and received" : samples.length ? "bytes sent" : "packets sent";
	const most = Math.max(1, ...load.values());

	return {
		from: 0, to: run.data.t_ns, changes: [],
		at: () => id => load.has(id) ? shade(load.get(id) / most) : "--raised",
		describe: id => load.has(id) ? `${count(load.get(id))} ${unit}` : "",
		legend: [unit, scale("0", count(most))],
	};
};
