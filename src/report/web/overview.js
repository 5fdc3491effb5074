// SPDX-License-Identifier: MIT
// The small timeline with which the report of a failure opens: faults, outages, the witness and the nodes' roles.

import { h, put } from "./dom.js";
import { backdrop, faultPanel, labeledBars } from "./timeline-faults.js";
import { timeScale } from "./timeline-frame.js";
import { statePanels } from "./timeline-states.js";
import { panelElement } from "./timeline.js";

/** A taller panel of states would push the witness off the first screen. */
const STATES_HEIGHT_MAX = 200;

/** @param {import("./model.js").Run} run @param {number} width */
const overviewPanels = (run, width) => {
	const { course, outage, client, t_ns: end } = run.data;
	const witness = course.filter(entry => entry.source === "witness")
		.map(({ t_ns: t, node, text }) => ({ from: t, to: t, text: node ? `${node}: ${text}` : text }));
	const outages = outage
		.map(o => ({ from: o.t_ns, to: o.until_ns, text: client.find(c => c.id === o.client)?.name ?? "" }));
	const scale = timeScale(0, Math.max(end, 1, ...witness.map(w => w.to)), width), top = faultPanel(run, scale);
	const middle = labeledBars(scale, outages, "outage", "outages", top.height);
	const bottom = labeledBars(scale, witness.length ? witness : [{ from: end, to: end, text: "the check at the end" }],
		"wrong", "witness", middle.bottom + 2);
	const behind = backdrop(run, scale);
	const shapes = [...top.shapes, ...middle.shapes, ...bottom.shapes];

	return [{ ...top, kind: "events", height: bottom.bottom + 2, shapes },
		...statePanels(run, scale).filter(p => p.height <= STATES_HEIGHT_MAX).slice(0, 1)]
		.map(p => panelElement(p, width, behind(p.height)));
};

/** @param {import("./model.js").Run} run */
export const overview = run => {
	const element = h("div", { id: "overview", role: "img", "aria-label": "The faults and the witness in time" });
	const draw = () => element.clientWidth && put(element, ...overviewPanels(run, element.clientWidth));

	new ResizeObserver(() => requestAnimationFrame(draw)).observe(element);
	run.watch(draw, "course");
	return element;
};
