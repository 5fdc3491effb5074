// SPDX-License-Identifier: MIT
// The header of a run's report: its name, verdict and main results.

import { cycleOfFinding } from "./cycle.js";
import { h, put, sanitize, userText } from "./dom.js";
import { sentence } from "./format.js";
import { overview } from "./overview.js";

/**
 * The banner that opens a report whose measurements are suspect or invalid. A verdict can have several reasons.
 * The first stays in the sentence, and the others form a list below it.
 * @param {string} text @param {boolean} invalid
 */
export const doubt = (text, invalid) => {
	const [first, ...more] = sentence(text).split("; ");

	return h("div", { class: `doubt ${invalid ? "invalid" : "suspect"}` }, h("p", { class: "verdict" }, first),
		more.length > 0 && h("ul", {}, ...more.map(reason => h("li", {}, reason))));
};

/**
 * Return the classes of the first sentence below the title. It is green only if nothing is wrong with the run.
 * @param {import("./model.js").Run["data"]} data @param {boolean} doubted
 */
const leadClasses = ({ meta, command, live, client, state, alarms }, doubted) => {
	const partial = !live && ["failure", "interrupt", "killed"].includes(meta.ended_by);

	if (alarms)
		return "verdict invalid";
	// For a service, the sentence states its outages, which are a result and not a defect of the run.
	if (client.length + state.length)
		return partial ? "verdict invalid" : "verdict";
	// If the run has commands, the sentence is about them.
	if (command.some(c => c.outcome !== "passed") || partial && !command.length)
		return "verdict invalid";
	if (doubted)
		return "figure";
	return !partial && (command.length || meta.verdict) ? "verdict valid" : "verdict";
};

/**
 * Return the sentence that says what carried the links of a live run.
 * @param {import("./model.js").Run["data"]["meta"]} meta
 */
const shaperNote = ({ shaper, where, shaper_reason: reason, time }) =>
	`Shaper: ${shaper === "user" ? "userspace" : "netem"}. Kernel: ${where === "guest" ? "guest" : "host"}.` +
	(reason ? ` Reason: ${sanitize(reason)}.` : "") +
	(time ? " Time is virtual: computation and disks take no time, and the date is the same in every run." : "");

/**
 * The failure that opens a report. If timing cannot explain it, the verdict is a note instead of a banner.
 * @param {import("./model.js").Row} finding @param {HTMLElement | false} banner @param {string} verdict
 * @param {(HTMLElement | false)[]} pictures
 */
const lead = ({ text, repeats, proof }, banner, verdict, pictures) => h("div", { id: "finding" },
	h("p", { class: "verdict invalid" }, text), ...pictures,
	repeats && h("p", {}, `Reproducibility: ${repeats}.`),
	banner && proof ? h("p", { class: "note" }, sentence(verdict)) : banner);

/** @param {import("./model.js").Run} run */
export const headline = run => {
	const element = h("header", { id: "headline" }), picture = overview(run), others = h("details");

	run.watch(() => {
		const { meta, headline: sentences = [], left_out: leftOut = [], live, lost, alarms = 0 } = run.data;
		const how = meta.backend === "sim" ? "simulated" : meta.time ? "measured in virtual time" : "measured";
		const doubted = meta.verdict === "suspect" || meta.verdict === "invalid";
		const [finding] = run.data.finding, banner = doubted && doubt(sentences[0], meta.verdict === "invalid");
		const facts = [
			...sentences.slice(doubted ? 1 : 0).map((s, i) => !(finding && s.startsWith(finding.text)) && h("p", {
				class: i || finding ? `figure${i < alarms ? " error" : ""}` : leadClasses(run.data, doubted),
			}, sentence(s))),
			meta.shaper && h("p", { class: "note", id: "shaper" }, shaperNote(meta)),
		];

		if (finding)
			put(others, h("summary", {}, "Other results of this run"), ...facts, h("p", {}, finding.timing));
		document.title = `${sanitize(meta.name)} – gossipnet`;
		put(element,
			!finding && banner,
			h("p", { class: "kind" }, live ? h("span", { class: "live" }, "live") : how,
				meta.protocol !== "none" && meta.protocol && ` · ${meta.protocol}`, ` · seed ${meta.seed} · `,
				h("time", {}, String(meta.started_utc || "").replace("T", " ").replace("Z", " UTC"))),
			h("h1", {}, userText(meta.name)),
			...finding ? [lead(finding, banner, sentences[0], [cycleOfFinding(run, finding), picture]), others] : facts,
			lost && h("p", { class: "error", role: "alert" }, `Updates have stopped: ${lost}`),
			...leftOut.map(s => h("p", { class: "note" }, s)));
	});
	return element;
};
