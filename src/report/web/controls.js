// SPDX-License-Identifier: MIT
// Controls for a running network: the commands set, fault and publish of the command line.

import { h, put, section, userText } from "./dom.js";
import { duration } from "./format.js";
import { act } from "./live.js";

/** @type {[command: string, example: string, help: string][]} NODE, LINK and GROUP become real names */
const COMMANDS = [
	["publish", "NODE news", "Publish an event"],
	["set", "LINK delay=50ms loss=5%", "Change link parameters"],
	["fault partition", "NODE,NODE for=5s", "Partition the network"],
	["fault cut", "NODE NODE one_way=true for=5s", "Cut two sets of nodes from each other"],
	["fault heal", "", "Heal all partitions and cuts"],
	["fault pause", "NODE for=2s", "Pause nodes"],
	["fault resume", "NODE", "Resume paused nodes"],
	["fault kill", "NODE NODE for=3s", "Kill nodes"],
	["fault leave", "NODE", "Make nodes leave gracefully"],
	["fault restart", "NODE", "Restart nodes with empty state"],
	["fault power-off", "NODE for=3s", "Cut the power of nodes"],
	["fault power-on", "NODE", "Restore the power of nodes"],
	["fault reset-connections", "NODE", "Reset the TCP connections of nodes"],
	["fault signal", "HUP NODE", "Send a signal to the programs of nodes"],
	["fault down", "LINK for=2s", "Take a link down"],
	["fault up", "LINK", "Bring a link up"],
	["fault flap", "LINK every=1s down_for=200ms repeat=5", "Flap a link"],
	["fault churn", "GROUP every=1s down_for=5s", "Kill and restart nodes in turn (churn)"],
	["fault drop-next", "3 NODE", "Drop the next datagrams at nodes"],
	["fault cpu", "10% NODE", "Limit the CPU of nodes"],
	["fault memory", "64m NODE", "Limit the memory of nodes"],
	["fault clock", "+5s NODE drift=10% for=5s", "Step the clock of nodes, or let it drift"],
	["fault disk", "full NODE for=5s", "Make the disk of nodes full or slow"],
];

/** Return a function that executes a command, and the element that displays its result. */
const outcome = () => {
	const status = h("output", { class: "outcome" });

	/** @param {string[]} words */
	const execute = async words => {
		put(status, "…");
		status.classList.remove("error");
		try {
			const { t_ns: t, chosen } = await act(words);

			put(status, userText(words.join(" ")), `: done at ${duration(t)} of the run`,
				chosen ? userText(`; chosen: ${chosen}`) : "");
		} catch (error) {
			status.classList.add("error");
			put(status, error instanceof Error ? error.message : String(error));
		}
	};

	return { status, execute };
};

/**
 * Split a command and the user's input into arguments. The text of an event is one argument.
 * @param {string} command @param {string} text
 */
const words = (command, text) => {
	const typedWords = text.trim().split(/\s+/).filter(Boolean);

	return command === "publish" ? [command, typedWords[0] || "", text.trim().replace(/^\S+\s*/, "")]
		: [...command.split(" "), ...typedWords];
};

/** @param {string} word an argument to quote for a shell */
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

/**
 * Test whether a command applies to a run. Most faults on nodes need a process, and some need a program.
 * @param {import("./model.js").Run} run @param {string} name @param {string} example
 */
const isPossible = (run, name, example) => {
	const { protocol } = run.data.meta;

	if (/^fault (signal|clock|disk)$/.test(name))
		return protocol === "programs" || protocol !== "none" && run.isService();
	return protocol !== "none" || /^fault (partition|cut)$/.test(name) || !/NODE|GROUP/.test(example);
};

/** @param {import("./model.js").Run} run */
export const actions = run => {
	const { status, execute } = outcome();
	const text = h("input", { type: "text", "aria-label": "Arguments", autocomplete: "off", spellcheck: "false" });
	const possible = COMMANDS.filter(([name, example]) => isPossible(run, name, example));
	/** @type {HTMLSelectElement} */
	const what = h("select", { "aria-label": "Action", change: () => offer() },
		...possible.map(([command, , help]) => h("option", { value: command }, help)));
	const command = h("code");
	const form = h("form", {
		class: "controls", submit: event => {
			event.preventDefault();
			execute(words(what.value, text.value));
		},
	}, what, text, h("button", { type: "submit", class: "main" }, "Apply"));
	const element = section("act", "Control the network", form,
		h("p", { class: "note" }, "Equivalent command: ", command), status);

	/** Fill in an example of the selected command, with names from this network. */
	const offer = () => {
		const [, example] = COMMANDS.find(([name]) => name === what.value) || COMMANDS[0];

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
 * Return the buttons that inject faults into one node.
 * @param {import("./model.js").Run} run @param {import("./model.js").Row} node
 */
export const nodeActions = (run, node) => {
	const { status, execute } = outcome();
	const buttons = [["Pause", "pause"], ["Resume", "resume"], ["Kill", "kill"], ["Restart", "restart"]];

	return run.data.live && node.kind === "host" && run.data.meta.protocol !== "none" ? h("div", { class: "controls" },
		...buttons.map(([text, verb]) =>
			h("button", { type: "button", click: () => execute(["fault", verb, node.name]) }, text)),
		status) : null;
};
