// SPDX-License-Identifier: MIT
// Turns the state of the network into marks on the map, and into the text beside it that explains them.

import { h, userText } from "./dom.js";
import { plural, shortDuration } from "./format.js";
import { groups } from "./model.js";
import { pairKey } from "./network.js";
import { clipped, entry } from "./timeline-frame.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./layout.js").Place} Place
 * @typedef {ReturnType<typeof import("./network.js").networkAt>} Network
 *
 * @typedef {object} Tie a mark between two nodes
 * @property {Place} a
 * @property {Place} b
 * @property {"delay" | "changed" | "path" | "shaped" | "down" | "cut"} kind
 * @property {string} [text]
 * @property {boolean} [directed] it applies only from a to b
 *
 * @typedef {{ties: Tie[], rings: {place: Place, colors: string[], level: number}[]}} Marks
 */

/** Marks of one kind are drawn for all nodes up to these numbers, and otherwise only for the node pointed at. */
const DELAYS_MAX = 40, PATHS_MAX = 15, CUTS_MAX = 12, CUT_HOSTS_MAX = 40, POINTED_CUTS_MAX = 300;
const FAULTS_LISTED = 6, NAMES_LISTED = 6;

/** @param {number} side the rest of a partition, side 0, has no ring */
const sideColor = side => side ? `--c${[2, 3, 4, 5, 6, 8, 1][(side - 1) % 7]}` : "--raised";

/** @param {Tie[]} ties @param {number} limit @param {Place | null} pointed */
const few = (ties, limit, pointed) =>
	ties.length <= limit ? ties : ties.filter(({ a, b }) => a === pointed || b === pointed).slice(0, DELAYS_MAX);

/** @param {Network} network @param {Map<number, Place>} places @returns {Tie[]} */
const delayTies = ({ delays, configured }, places) => {
	/** @type {Tie[]} */
	const ties = [];

	for (const [key, there] of delays) {
		const [src, dst] = key.split(" ").map(Number), a = places.get(src), b = places.get(dst);
		const back = delays.get(pairKey(dst, src)) || 0;
		const changed = there !== configured.get(key) || back !== configured.get(pairKey(dst, src));

		if (!a || !b || src > dst || !(there || back || changed))
			continue;
		const [first, second] = (a.x <= b.x ? [there, back] : [back, there]).map(shortDuration);
		const linked = a.next.includes(b);

		ties.push({
			a, b, text: there === back ? first : `→ ${first}  ← ${second}`,
			kind: linked ? changed ? "changed" : "delay" : changed ? "shaped" : "path",
		});
	}
	return ties;
};

/**
 * Return one tie for all hosts that have the same delay to the same hub.
 * @param {Tie[]} spokes @returns {Tie[]}
 */
const representatives = spokes =>
	[...groups(spokes.map(tie => ({ tie, key: `${(tie.a.hub || tie.a).node.id} ${tie.text}` })), "key").values()]
		.map(same => ({ ...same[0].tie, text: `${same.length} × ${same[0].tie.text}` }));

/** @param {Network} network @param {Map<number, Place>} places @param {Place | null} pointed @returns {Tie[]} */
const cutTies = ({ divisions }, places, pointed) => {
	const hosts = [...new Set(divisions.flatMap(d => [...d.sides.keys()]))].flatMap(id => places.get(id) || []);
	/** @param {Place} a @param {Place} b */
	const blocked = (a, b) => divisions.some(d => d.blocks(a.node.id, b.node.id));
	/** @param {Place} a @param {Place[]} others @returns {Tie[]} */
	const from = (a, others) => others.filter(b => blocked(a, b) || blocked(b, a)).map(b =>
		({ kind: "cut", ...blocked(a, b) ? { a, b } : { a: b, b: a }, directed: blocked(a, b) !== blocked(b, a) }));

	if (pointed && hosts.includes(pointed))
		return from(pointed, hosts).slice(0, POINTED_CUTS_MAX);
	const all = hosts.length <= CUT_HOSTS_MAX ? hosts.flatMap((a, i) => from(a, hosts.slice(i + 1))) : [];

	return all.length <= CUTS_MAX ? all : [];
};

/**
 * Return a function that gives the marks for the node that the user points at.
 * @param {Network} network @param {Map<number, Place>} places @returns {(pointed: Place | null) => Marks}
 */
export const networkMarks = (network, places) => {
	/** @param {number} src @param {number} dst @param {Tie["kind"]} kind @param {string} text @returns {Tie[]} */
	const tie = (src, dst, kind, text) => {
		const a = places.get(src), b = places.get(dst);

		return a && b ? [{ a, b, kind, text }] : [];
	};
	const isDown = new Set(network.down.flatMap(d => [pairKey(d.src, d.dst), pairKey(d.dst, d.src)]));
	const delays = delayTies(network, places).filter(({ a, b }) => !isDown.has(pairKey(a.node.id, b.node.id)));
	/** @param {Tie["kind"]} kind */
	const of = kind => delays.filter(t => t.kind === kind);
	const spokes = of("delay").filter(t => t.a.hub || t.b.hub);
	/** @type {[ties: Tie[], limit: number][]} */
	const limited = [[of("path"), PATHS_MAX], [of("shaped"), PATHS_MAX], [of("changed"), DELAYS_MAX],
		[spokes, PATHS_MAX], [spokes.length > PATHS_MAX ? representatives(spokes) : [], PATHS_MAX],
		[of("delay").filter(t => !t.a.hub && !t.b.hub), DELAYS_MAX]];
	const faulty = [...network.down.flatMap(d => tie(d.src, d.dst, "down", isDown.size > 2 * PATHS_MAX ? "" : "down")),
		...network.shaped.filter(({ nodes: [a, b] }) => !network.delays.has(pairKey(a, b)))
			.flatMap(({ nodes: [a, b], text }) => tie(a, b, "shaped", clipped(text.replace(/^.*?: /, ""), 200)))];
	const rings = network.divisions.slice(-2).flatMap(({ sides }, level) => [...sides].flatMap(([id, own]) => {
		const place = places.get(id);

		return place && own[0] ? [{ place, level, colors: own.map(sideColor) }] : [];
	}));

	return pointed => ({
		rings,
		ties: [...cutTies(network, places, pointed), ...limited.flatMap(([ties, limit]) => few(ties, limit, pointed)),
			...faulty],
	});
};

/** @param {Run} run @param {import("./network.js").Division} division */
const sideEntries = (run, { sides }) => {
	const rows = [...sides].flatMap(([node, own]) => own.map(side => ({ node, side })));

	return [...groups(rows, "side")].sort((a, b) => (a[0] || Infinity) - (b[0] || Infinity)).slice(0, 8)
		.map(([side, own]) => {
			const names = own.length > NAMES_LISTED ? plural(own.length, "host")
				: own.map(r => run.name(r.node)).join(", ");

			return entry(sideColor(side), side ? names : `the rest: ${names}`, "ring");
		});
};

/**
 * Describe the faults that are in effect.
 * @param {Run} run @param {Network} network
 */
export const networkText = (run, { faults, divisions }) => [
	...faults.slice(-FAULTS_LISTED).map(fault => {
		const division = divisions.find(d => d.fault === fault);

		return h("li", {}, h("b", {}, userText(clipped(fault.text, 600))),
			...division ? sideEntries(run, division) : []);
	}),
	faults.length > FAULTS_LISTED && h("li", {}, `and ${plural(faults.length - FAULTS_LISTED, "more fault")}`),
	divisions.length > 0 && h("li", {}, entry("--error", "no packets pass", "dashed"),
		h("span", {}, "An arrow marks a cut in one direction. Point at a host to see only its cuts.")),
];
