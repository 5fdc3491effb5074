// SPDX-License-Identifier: MIT
// Latency breakdown: the hops by which the selected event reached the last node and the median node.

import { ticks, timeAxis } from "./axis.js";
import { h, put, section, userText } from "./dom.js";
import { eventChoice } from "./event-choice.js";
import { duration, sentence } from "./format.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 */

const PARTS = /** @type {const} */ ([
	["wait_ns", "wait", "waiting for the sender's next round"],
	["queue_ns", "queue", "queuing and transmission"],
	["delay_ns", "delay", "link delay"],
]);
const STREAM_PARTS = /** @type {const} */ ([
	["wait_ns", "wait", "validation or waiting for a request"],
	["sender_queue_ns", "queue", "in the sender's queue"],
	["transfer_ns", "transfer", "in transfer, including the link delay"],
]);
/** A path with more hops than this gets a scroll bar. */
const HOPS = 11;
const NAMES_MAX = 10;
const TITLES = { last: "To the last node", median: "To the median node" };

/** @param {number} fraction */
const percent = fraction => `${(fraction * 100).toFixed(3)}%`;

/** @param {Run} run @param {Row} hop @param {number} start ns since publication @param {number} total */
const bar = (run, hop, start, total) => {
	const link = hop.link && run.data.link.find(l => l.id === hop.link);
	const track = h("div", { class: "track" });
	const kinds = "transfer_ns" in hop ? STREAM_PARTS : PARTS;
	let at = start;

	for (const [key, name, title] of kinds) {
		const part = h("i", { class: name, title: `${title}: ${duration(hop[key])}` });

		part.style.left = percent(at / total);
		part.style.width = percent(hop[key] / total);
		at += hop[key];
		track.append(part);
	}
	// A protocol may defer its sends by a nanosecond, which is not worth naming.
	const least = kinds === PARTS ? 0 : 1;
	const parts = [...kinds].filter(([key]) => hop[key] > least || key === "sender_queue_ns")
		.map(([key, name]) => `${duration(hop[key])} ${name}`);

	return h("li", {},
		h("div", { class: "hop" },
			h("b", {}, hop.from ? userText(run.name(hop.from)) : "?", " → ", userText(run.name(hop.to))),
			h("span", {}, parts.join(" + ")),
			link && h("span", {}, "slowest link: ", userText(run.linkName(link)))),
		track,
		hop.why && h("p", { class: "why" }, userText(sentence(hop.why))));
};

/** @param {Row} path its senders are unknown if programs reported the arrivals */
const isKnown = path => path.hops.some((/** @type {Row} */ hop) => hop.from);

/** @param {Run} run @param {Row} path @param {number} total */
const drawPath = (run, path, total) => {
	const long = path.hops.length > HOPS;
	let at = 0;
	const bars = path.hops.map((/** @type {Row} */ hop) => {
		const start = at;

		at += hop.wait_ns + hop.queue_ns + hop.delay_ns;
		return bar(run, hop, start, total);
	});

	return h("div", { class: "path" },
		h("h3", {}, TITLES[/** @type {keyof TITLES} */ (path.which)]),
		h("p", {}, userText(sentence(path.say))),
		isKnown(path) && h("ol", { tabindex: long ? 0 : null, "aria-label": "Hops" }, ...bars));
};

/** @param {number} total */
const scale = total => {
	const axis = timeAxis("time since publication", 0, total);

	return h("div", { class: "scale", "aria-hidden": "true" }, ...ticks(axis, 6).map(t => {
		const tick = h("span", {}, /** @type {(t: number) => string} */ (axis.tick)(t));

		tick.style.left = percent(t / total);
		return tick;
	}), h("em", {}, axis.title));
};

/**
 * List the members that have not received the selected event.
 * @param {Run} run
 */
const uninformed = run => {
	const informed = new Set(run.learned().map(a => a.node));
	const others = run.data.node.filter(n => n.member !== null && n.counted !== 0 && !informed.has(n.id));
	const names = others.slice(0, NAMES_MAX).map(n => n.name).join(", ");
	const more = others.length > NAMES_MAX ? ` and ${others.length - NAMES_MAX} more` : "";

	return others.length > 0 && h("p", { class: "why" },
		run.data.live ? "Not yet received by: " : "Never received by: ", userText(names), more);
};

/** @param {Run} run */
export const paths = run => {
	const content = h("div");
	const legend = h("p", { class: "key" },
		...[...run.usesStreams() ? STREAM_PARTS : PARTS].map(([, name, title]) =>
			h("span", {}, h("i", { class: `dot ${name}` }), title)));
	const element = section("paths", "Latency breakdown",
		h("div", { class: "controls" }, eventChoice(run), legend), content);

	run.watch(() => {
		const all = run.data.paths || [], of = all.filter(p => p.event === run.event);
		const total = Math.max(1, ...of.map(p => p.t_ns));

		element.hidden = !all.length;
		legend.hidden = !of.some(isKnown);
		put(content, ...of.length
			? [uninformed(run), ...of.map(p => drawPath(run, p, total)), !legend.hidden && scale(total)]
			: [h("p", { class: "note" }, "The report does not include the paths of this event.")]);
	});
	return element;
};
