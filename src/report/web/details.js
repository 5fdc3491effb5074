// SPDX-License-Identifier: MIT
// A dialog with the details of one node.

import { h, put, userText } from "./dom.js";
import { bytes, count, duration } from "./format.js";
import { doubts, presence, presences } from "./states.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 * @typedef {import("./dom.js").Child} Child
 */

/** @param {string} title @param {Child[]} content */
const part = (title, ...content) => content.some(Boolean) ? [h("h3", {}, title), ...content] : [];

/** @param {string} key @param {number} value */
const formatCounter = (key, value) =>
	(key.endsWith("_ns") ? duration : key.includes("bytes") ? bytes : count)(value);

/** @param {[string, Child][]} rows */
const list = rows => rows.length
	? h("dl", {}, ...rows.flatMap(([key, value]) => [h("dt", {}, userText(key)), h("dd", {}, value)])) : null;

/** @param {Run} run @param {number} id @returns {[string, Child][]} */
const learned = (run, id) => run.data.event.map(event => {
	const arrival = run.learned(event.id).find(a => a.node === id);

	return [run.label(event), !arrival ? run.data.live ? "not yet" : "never" : arrival.via
		? h("span", {}, `after ${duration(arrival.t_ns - event.t_ns)}, from `, userText(run.name(arrival.via)))
		: arrival.hop === 0 ? "published it" : `after ${duration(arrival.t_ns - event.t_ns)}`];
});

/** @param {Run} run @param {number} id @returns {[string, Child][]} */
const beliefsAbout = (run, id) =>
	[...doubts(run).get(id) || []].map(([observer, state]) => [run.name(observer), state]);

/** These columns of node_stat are not listed as counters, because the title and the state show them. */
const STATES = ["node", "alive", "paused"];

/** @param {Run} run @param {Row} node @returns {Child[]} */
const facts = (run, { id, kind, region, ip, member, machine }) => {
	const { node_stat: stats, output } = run.data;
	const counters = Object.entries(stats.find(s => s.node === id) || {})
		.filter(([key, value]) => !STATES.includes(key) && value !== null);
	const lines = output.filter(o => o.node === id).slice(-20).map(o => o.line).join("\n");
	const container = run.data.container.find(c => c.node === id);
	const state = presence(presences(run)).get(id);

	return [
		h("p", { class: "kind" }, [kind, region, ip, state].filter(Boolean).join(" · "),
			...machine ? [" · on machine ", userText(run.machineName(machine))] : []),
		...part("Container", container && list([["image", userText(container.image)],
			["image ID", userText(container.image_id.slice(7, 19))], ["command", userText(container.command)]])),
		...part("Events", member !== null && list(learned(run, id))),
		...part("Members that do not consider it alive", list(beliefsAbout(run, id))),
		...part("Latest program output", lines && h("pre", {}, lines)),
		...part("Counters", list(counters.map(([key, value]) =>
			[key.replace(/_ns$/, "").replace(/_/g, " "), formatCounter(key, value)]))),
	];
};

/** @param {Run} run @param {(node: Row) => Element | null} actions returns the node's controls in a live run */
export const details = (run, actions) => {
	const head = h("div"), content = h("div");
	/** @type {HTMLDialogElement} */
	const dialog = h("dialog", {
		"aria-label": "Node", click: event => event.target === dialog && dialog.close(),
	}, head, content);
	/** @type {Row} */
	let node = {};
	const draw = () => dialog.open && put(content, ...facts(run, node));

	/** @param {number} id */
	const open = id => {
		node = run.nodes.get(id) || {};
		put(head,
			h("button", { type: "button", class: "close", "aria-label": "Close", click: () => dialog.close() }, "×"),
			h("h2", {}, userText(node.name)), actions(node));
		dialog.showModal();
		draw();
	};

	run.watch(draw);
	return { element: dialog, open };
};
