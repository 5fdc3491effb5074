// SPDX-License-Identifier: MIT
// What people can do to a running network: set, fault and publish, as on the command line.

import { h, put, section, typed } from "./dom.js";
import { duration } from "./format.js";
import { act } from "./live.js";

/** @type {[command: string, example: string, help: string][]} examples name nodes, links and groups of the network */
const ACTS = [
	["publish", "NODE news", "Have a node publish an event"],
	["set", "LINK delay=50ms loss=5%", "Give a link other values"],
	["fault partition", "NODE,NODE for=5s", "Let nothing pass between groups of nodes"],
	["fault heal", "", "End all partitions"],
	["fault pause", "NODE for=2s", "Stop nodes' processes"],
	["fault resume", "NODE", "Let them go on"],
	["fault kill", "NODE NODE for=3s", "End nodes' processes at once"],
	["fault leave", "NODE", "Tell nodes to say goodbye and end"],
	["fault restart", "NODE", "Start nodes again: they know nothing"],
	["fault down", "LINK for=2s", "Cut a link"],
	["fault up", "LINK", "Let it work again"],
	["fault flap", "LINK every=1s down_for=200ms repeat=5", "Cut a link again and again"],
	["fault churn", "GROUP every=1s down_for=5s", "Kill one after another, and restart it"],
	["fault drop-next", "3 NODE", "Let nodes ignore their next datagrams"],
	["fault cpu", "10% NODE", "Limit nodes' share of a processor"],
	["fault memory", "64m NODE", "Limit their memory"],
];

/** Where what came of it is said, and a way to do it. */
const outcome = () => {
	const said = h("output", { class: "outcome" });

	/** @param {string[]} words */
	const carryOut = async words => {
		put(said, "…");
		said.classList.remove("mistake");
		try {
			const { t_ns: t } = await act(words);

			put(said, typed(words.join(" ")), `: done at ${duration(t)} of the run`);
		} catch (error) {
			said.classList.add("mistake");
			put(said, error instanceof Error ? error.message : String(error));
		}
	};

	return { said, carryOut };
};

/**
 * The words of a command and of what was typed behind it; an event's text is one.
 * @param {string} command @param {string} text
 */
const words = (command, text) => {
	const typedWords = text.trim().split(/\s+/).filter(Boolean);

	return command === "publish" ? [command, typedWords[0] || "", text.trim().replace(/^\S+\s*/, "")]
		: [...command.split(" "), ...typedWords];
};

/** @param {string} word as a shell takes it for one */
const quoted = word => /^[\w%+,./:=@-]+$/.test(word) ? word : `'${word.replace(/'/g, "'\\''")}'`;

/**
 * @param {string} text an example
 * @param {import("./model.js").Run} run
 */
const withNames = (text, run) => {
	const hosts = run.data.node.filter(n => n.kind === "host"), [link] = run.data.link;
	let used = 0;

	return text.replace(/NODE/g, () => hosts.length ? hosts[used++ % hosts.length].name : "")
		.replace("LINK", link ? `${run.name(link.src)}-${run.name(link.dst)}` : "")
		.replace("GROUP", hosts.length ? hosts[0].grp : "");
};

/** @param {import("./model.js").Run} run */
export const actions = run => {
	const { said, carryOut } = outcome();
	const text = h("input", { type: "text", "aria-label": "Where, and how", autocomplete: "off", spellcheck: "false" });
	const possible = ACTS.filter(([name, example]) =>
		run.data.meta.protocol !== "none" || name === "fault partition" || !/NODE|GROUP/.test(example));
	/** @type {HTMLSelectElement} */
	const what = h("select", { "aria-label": "What to do", change: () => offer() },
		...possible.map(([command, , help]) => h("option", { value: command }, help)));
	const command = h("code");
	const form = h("form", {
		class: "controls", submit: event => {
			event.preventDefault();
			carryOut(words(what.value, text.value));
		},
	}, what, text, h("button", { type: "submit", class: "main" }, "Do it"));
	const element = section("act", "Do something to it", form,
		h("p", { class: "note" }, "The same in a terminal: ", command), said);

	/** An example of what was chosen, with names of this network. */
	const offer = () => {
		const [, example] = ACTS.find(([name]) => name === what.value) || ACTS[0];

		text.value = withNames(example, run);
		text.disabled = !example;
		show();
	};
	const show = () => {
		const [name, ...rest] = words(what.value, text.value);

		put(command, ["gossipnet", name, run.data.meta.name, ...rest].map(quoted).join(" "));
	};

	text.addEventListener("input", show);
	offer();
	run.watch(() => {
		element.hidden = !run.data.live;
	});
	return element;
};

/**
 * Buttons for one node.
 * @param {import("./model.js").Run} run @param {import("./model.js").Row} node
 */
export const nodeActions = (run, node) => {
	const { said, carryOut } = outcome();
	const buttons = [["Pause", "pause"], ["Resume", "resume"], ["Kill", "kill"], ["Restart", "restart"]];

	return run.data.live && node.kind === "host" && run.data.meta.protocol !== "none" ? h("div", { class: "controls" },
		...buttons.map(([text, verb]) =>
			h("button", { type: "button", click: () => carryOut(["fault", verb, node.name]) }, text)),
		said) : null;
};
