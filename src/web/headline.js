// SPDX-License-Identifier: MIT
// What came of the run, in words.

import { h, put, shown, typed } from "./dom.js";
import { sentence } from "./format.js";

/**
 * A verdict can have many reasons: the first one stands in the sentence, the others below it.
 * @param {string} text @param {string} kind
 */
const reasons = (text, kind) => {
	const [first, ...more] = sentence(text).split("; ");

	return [h("p", { class: kind }, first),
		more.length > 0 && h("ul", { class: "note" }, ...more.map(reason => h("li", {}, reason)))];
};

/** @param {import("./model.js").Run} run */
export const headline = run => {
	const element = h("header", { id: "headline" });

	run.watch(() => {
		const { meta, headline: sentences = [], left_out: leftOut = [], live, lost } = run.data;
		const how = meta.backend === "sim" ? "simulated" : "measured";
		const { command } = run.data, failed = command.some(c => c.outcome !== "passed");
		// With commands, the first sentence is about them.
		const grade = failed ? "invalid" : command.length ? "valid" : meta.verdict;

		document.title = `${shown(meta.name)} – gossipnet`;
		put(element,
			h("p", { class: "kind" }, live ? h("span", { class: "live" }, "live") : how,
				meta.protocol !== "none" && meta.protocol && ` · ${meta.protocol}`, ` · seed ${meta.seed} · `,
				h("time", {}, String(meta.started_utc || "").replace("T", " ").replace("Z", " UTC"))),
			h("h1", {}, typed(meta.name)),
			...sentences.flatMap((s, i) => reasons(s, i ? "figure" : `verdict ${grade || ""}`)),
			lost && h("p", { class: "mistake", role: "alert" }, `No news since then: ${lost}`),
			...leftOut.map(s => h("p", { class: "note" }, s)));
	});
	return element;
};
