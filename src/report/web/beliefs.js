// SPDX-License-Identifier: MIT
// A chart of the number of membership beliefs other than "alive" over time.

import { timeAxis } from "./axis.js";
import { chart } from "./chart.js";
import { section } from "./dom.js";
import { faults } from "./faults.js";

/** @param {import("./model.js").Run} run */
export const beliefs = run => {
	const picture = chart();
	const element = section("beliefs", "Failure detection", picture.element);

	/** @param {string} state @returns {[number, number][]} */
	const countOverTime = state => {
		const held = new Set();
		/** @type {[number, number][]} */
		const points = [[0, 0]];

		for (const { observer, subject, t_ns: t, state: now } of run.data.belief) {
			const pair = `${observer} ${subject}`, before = held.size;

			if (now === state)
				held.add(pair);
			else
				held.delete(pair);
			if (held.size !== before)
				points.push([t, held.size]);
		}
		return points;
	};

	run.watch(() => {
		element.hidden = !run.data.belief.some(b => b.state !== "alive");
		if (element.hidden)
			return;
		const curves = ["dead", "suspect", "left"].map(state => ({
			name: state === "suspect" ? "suspected" : state === "dead" ? "declared dead" : "left",
			color: `--${state}`, steps: true, points: countOverTime(state),
		})).filter(c => c.points.length > 1);

		picture.draw({
			title: "Beliefs of members about other members over time",
			x: timeAxis("run time", 0, run.data.t_ns),
			y: {
				title: "beliefs", from: 0, whole: true,
				to: curves.reduce((m, c) => c.points.reduce((n, [, y]) => Math.max(n, y), m), 1),
			},
			curves,
			marks: faults(run),
		});
	}, "belief", "action", "t_ns");
	return element;
};
