// SPDX-License-Identifier: MIT
// The timeline: faults, anomalies, clients, states and resources on one time axis, with a cursor and a selection.

import { witnessControls } from "./consistency.js";
import { h, put, section, svg, userText } from "./dom.js";
import { activeFaults } from "./faults.js";
import { moment } from "./format.js";
import { selectionDetails } from "./selection.js";
import { clientPanels } from "./timeline-clients.js";
import { stalenessPanels, witnessPanels } from "./timeline-consistency.js";
import { axisPanel, backdrop, faultPanel, marks } from "./timeline-faults.js";
import { clipped, swatch, timeScale } from "./timeline-frame.js";
import { timelineInput } from "./timeline-input.js";
import { resourcePanels } from "./timeline-resources.js";
import { statePanels } from "./timeline-states.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./timeline-frame.js").Panel} Panel
 * @typedef {import("./timeline-frame.js").Scale} Scale
 * @typedef {{from: number, to: number}} Period
 * @typedef {{t: number, panel: number, y?: number}} Cursor `y` is relative to the picture of the panel
 */

const HELP = "Drag across the timeline to see the output and the failed requests of that time. " +
	"The arrow keys move the cursor and, with Shift, select.";
const FAULTS_LISTED = 4;

/** @param {Panel} panel @param {number} width @param {(Element | false)[]} behind */
export const panelElement = ({ kind, title, legend, height, shapes }, width, behind) => h("div",
	{ class: `panel ${kind}` },
	title !== "" && h("div", { class: "key" }, h("h3", {}, userText(title)), ...legend),
	svg("svg", { width, height, "aria-hidden": "true" }, ...behind, ...shapes));

/** @param {Run} run @param {Scale} scale @param {Panel} panel @param {Cursor} cursor */
const tooltipContent = (run, scale, panel, { t, y }) => {
	const active = activeFaults(run, t, 2 * (scale.to - scale.from) / (scale.right - scale.left));

	return [
		h("b", {}, moment(t)),
		...active.slice(-FAULTS_LISTED).map(f => h("p", {}, swatch("--fault"), userText(clipped(f.text, 500)))),
		active.length > FAULTS_LISTED && h("p", {}, `and ${active.length - FAULTS_LISTED} more faults`),
		...marks(run).filter(m => m.from <= t && t <= m.to).slice(-FAULTS_LISTED)
			.map(m => h("p", {}, swatch("--soft"), userText(clipped(m.text, 500)))),
		panel.title !== "" && h("p", { class: "of" }, userText(clipped(panel.title, 400))),
		h("dl", {}, ...panel.read(t, y).flatMap(([name, value, color]) => [
			h("dt", {}, color && swatch(color), userText(clipped(name, 280))),
			h("dd", {}, userText(clipped(value, 400)))])),
	];
};

/** The panels, and the cursor, tooltip and selection that lie over them. */
export class Plot {
	/** @param {Run} run @param {() => void} changed called after the visible period has changed */
	constructor(run, changed) {
		this.run = run;
		this.changed = changed;
		this.stack = h("div", { class: "stack" });
		this.line = h("div", { class: "hairline", hidden: true });
		this.brush = h("div", { class: "brush", hidden: true });
		this.tooltip = h("div", { class: "tooltip", role: "status", hidden: true });
		this.element = h("div", {
			class: "plot", tabindex: 0, role: "application", "aria-label": "Timeline",
			"aria-describedby": "timeline-help",
		}, this.stack, this.brush, this.line, this.tooltip);
		/** @type {Panel[]} */
		this.panels = [];
		/** @type {Period | undefined} the visible period, unless it is the whole run */
		this.zoomed = undefined;
		/** @type {Period | undefined} a selection that is being dragged */
		this.dragged = undefined;
		/** @type {Cursor | undefined} */
		this.cursor = undefined;
		this.width = 0;
		this.scale = timeScale(0, 1, 0);
	}

	/** Return the end of the time axis. The final reads of a workload follow the end of the run. */
	end() {
		const { t_ns: end, witness, staleness } = this.run.data;

		return [...witness, ...staleness].reduce((last, row) => Math.max(last, row.until_ns ?? row.t_ns), end);
	}

	draw() {
		const { run } = this, { from, to } = this.zoomed || { from: 0, to: Math.max(this.end(), 1) };

		this.width = this.element.clientWidth;
		if (!this.width)
			return;
		const scale = this.scale = timeScale(from, to, this.width), behind = backdrop(run, scale);
		const wrong = [...witnessPanels(run, scale), ...stalenessPanels(run, scale)];
		const clients = clientPanels(run, scale), states = statePanels(run, scale);

		// The roles of the nodes explain wrong data, so they stay close to it.
		this.panels = [faultPanel(run, scale),
			...wrong.length ? [...wrong, ...states, ...clients] : [...clients, ...states],
			...resourcePanels(run, scale), axisPanel(scale)];
		put(this.stack, ...this.panels.map(p => panelElement(p, this.width, p.title ? behind(p.height) : [])));
		this.drawSelection();
		this.point(this.cursor);
	}

	drawSelection() {
		const period = this.dragged || this.run.selection, { scale } = this;

		this.brush.hidden = !period || period.to < scale.from || period.from > scale.to;
		if (period) {
			this.brush.style.left = `${scale.x(period.from)}px`;
			this.brush.style.width = `${scale.x(period.to) - scale.x(period.from)}px`;
		}
	}

	/** @param {number} panel */
	picture(panel) {
		return /** @type {Element} */ (this.stack.children[panel].lastElementChild).getBoundingClientRect();
	}

	/**
	 * Move or hide the cursor.
	 * @param {Cursor | undefined} cursor
	 */
	point(cursor) {
		const { scale, tooltip, line } = this;

		this.cursor = cursor && {
			...cursor, t: Math.min(Math.max(cursor.t, scale.from), scale.to),
			panel: Math.min(Math.max(cursor.panel, 0), this.panels.length - 2),
		};
		line.hidden = tooltip.hidden = !cursor;
		if (!this.cursor)
			return;
		const { t, panel, y = 0 } = this.cursor, x = scale.x(t);

		put(tooltip, ...tooltipContent(this.run, scale, this.panels[panel], this.cursor));
		const top = Math.min(this.picture(panel).top + y + 14, innerHeight - tooltip.offsetHeight - 8);
		const fits = x + 14 + tooltip.offsetWidth <= this.width;

		line.style.left = `${x}px`;
		tooltip.style.left = `${fits ? x + 14 : Math.max(x - 14 - tooltip.offsetWidth, 0)}px`;
		tooltip.style.top = `${Math.max(top - this.element.getBoundingClientRect().top, 0)}px`;
	}

	/**
	 * Show a period, moved into the run if necessary.
	 * @param {number} from @param {number} to
	 */
	zoom(from, to) {
		const end = this.end(), length = Math.max(to - from, 1e7);
		const begin = Math.max(Math.min(from, end - length), 0);

		this.zoomed = length < end ? { from: begin, to: begin + length } : undefined;
		this.draw();
		this.changed();
	}
}

/** @param {Run} run */
export const timeline = run => {
	const plot = new Plot(run, () => update());
	const zoomIn = h("button", {
		type: "button", click: () => {
			const { from, to } = run.selection || plot.scale;

			plot.zoom(from - (to - from) / 10, to + (to - from) / 10);
		},
	}, "Zoom to selection");
	const zoomOut = h("button", { type: "button", click: () => plot.zoom(0, Infinity) }, "Show whole run");
	/** @type {HTMLInputElement} */
	const filter = h("input", {
		type: "search", placeholder: "Filter nodes by name", "aria-label": "Filter nodes by name", spellcheck: "false",
		input: () => {
			run.filter(filter.value);
			plot.draw();
		},
	});
	const element = section("timeline", "Timeline", h("p", { class: "note", id: "timeline-help" }, HELP),
		h("div", { class: "controls" }, filter, zoomIn, zoomOut), witnessControls(plot), plot.element,
		selectionDetails(run));
	const update = () => {
		zoomIn.disabled = !run.selection;
		zoomOut.disabled = !plot.zoomed;
		plot.drawSelection();
	};

	timelineInput(plot);
	new ResizeObserver(() => plot.element.clientWidth !== plot.width && requestAnimationFrame(() => plot.draw()))
		.observe(plot.element);
	run.watch(() => {
		element.hidden = !run.isService() && ![run.data.resource, run.data.output, run.data.mark].some(t => t.length);
		plot.draw();
	}, "t_ns", "fault", "mark", "latency", "failure", "outage", "state", "resource", "witness");
	run.watch(update);
	return element;
};
