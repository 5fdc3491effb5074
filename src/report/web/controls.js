// SPDX-License-Identifier: MIT
// Controls for a running network: the commands set, fault and publish of the command line.

import { h, put, section, userText } from "./dom.js";
import { duration } from "./format.js";
import { act } from "./live.js";

/**
 * Return the commands that apply to a run. Most faults on nodes need a process, and some need a program.
 * @param {import("./model.js").Run} run @returns {string[][]} each command with an example and its help
 */
const commands = run => {
	const { protocol } = run.data.meta;
	/** @type {Record<string, boolean>} */
	const has = {
		process: protocol !== "none", program: protocol === "programs" || protocol !== "none" && run.isService(),
	};

	return [
		...has.process ? [["publish", "n1 news", "Publish an event"]] : [],
		["set", "n1-lan delay=50ms loss=5%", "Change link parameters"],
		...run.data.verb.filter(v => v.summary && (!v.needs || has[v.needs])).map(({ name, example, summary }) =>
			[`fault ${name}`, example, summary[0].toUpperCase() + summary.slice(1).split(";")[0]]),
	];
};

/** Return a function that executes a command, and the element that displays its result. */
const outcome = () => {
	const status = h("output", { class: "outcome" });

	/** @param {string[]} words */
	const execute = async words => {
		put(status, "…");
		status.classList.remove("error");
		try {
			const { t_ns: t, chosen, nothing_done: futile, no_effect: partly } = await act(words);
			const verdict = futile ? "nothing done" : words[1] === "roll" ? "begun" : "done";

			put(status, userText(words.join(" ")), `: ${verdict} at ${duration(t)} of the run`,
				chosen ? userText(`; chosen: ${chosen}`) : "",
				futile || partly ? userText(`; no effect on ${futile ?? partly}`) : "");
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
 * @param {string} text an example, in which n1-lan is a link, n1 and n2 are hosts and n is their group
 * @param {import("./model.js").Run} run
 */
const withNames = (text, run) => {
	const hosts = run.data.node.filter(n => n.kind === "host"), [link] = run.data.link;

	return text.replace(/\bn(\d?)(-lan)?\b/g, (_, number, isLink) => {
		if (isLink)
			return link ? `${run.name(link.src)}-${run.name(link.dst)}` : "";
		return !hosts.length ? "" : number ? hosts[(number - 1) % hosts.length].name : hosts[0].grp;
	});
};

/** @param {import("./model.js").Run} run */
export const actions = run => {
	const { status, execute } = outcome();
	const text = h("input", { type: "text", "aria-label": "Arguments", autocomplete: "off", spellcheck: "false" });
	const possible = commands(run);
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
		const [, example] = possible.find(([name]) => name === what.value) || possible[0];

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
