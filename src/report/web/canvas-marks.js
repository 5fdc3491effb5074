// SPDX-License-Identifier: MIT
// Draws delays, cuts and the sides of partitions on the canvas of the network map.

/**
 * @typedef {import("./layout.js").Place} Place
 * @typedef {import("./map-network.js").Tie} Tie
 *
 * @typedef {object} Canvas
 * @property {CanvasRenderingContext2D} context
 * @property {(place: Place) => [number, number]} toScreen
 * @property {(place: Place) => number} radius
 * @property {(name: string) => string} color resolves a custom property
 */

/** @type {Record<Tie["kind"], {stroke?: string, width?: number, dash?: number[], ink: string, bend?: number}>} */
const STYLES = {
	delay: { ink: "--soft" },
	changed: { stroke: "--fault", width: 3, ink: "--bad" },
	path: { stroke: "--line", width: 1, ink: "--soft" },
	shaped: { stroke: "--fault", width: 2, dash: [2, 4], ink: "--bad", bend: -0.15 },
	down: { stroke: "--error", width: 3, dash: [5, 5], ink: "--error" },
	// A curve does not pass for a link, and does not cover one.
	cut: { stroke: "--error", width: 1.25, dash: [5, 4], ink: "--error", bend: 0.12 },
};

/**
 * Return the ends of a tie and the control point of its curve.
 * @param {Canvas} canvas @param {Tie} tie
 */
const curve = ({ toScreen }, { a, b, kind }) => {
	const [ax, ay] = toScreen(a), [bx, by] = toScreen(b), bend = STYLES[kind].bend || 0;

	return { ax, ay, bx, by, cx: (ax + bx) / 2 + (by - ay) * bend, cy: (ay + by) / 2 - (bx - ax) * bend };
};

/** @param {Canvas} canvas @param {Tie} tie */
const arrowhead = (canvas, tie) => {
	const { context } = canvas, { bx, by, cx, cy } = curve(canvas, tie), gap = canvas.radius(tie.b) + 7;

	context.save();
	context.translate(bx, by);
	context.rotate(Math.atan2(cy - by, cx - bx));
	context.fillStyle = context.strokeStyle;
	context.fill(new Path2D(`M${gap} 0l13 -5.5v11z`));
	context.restore();
};

/**
 * Draw the lines of ties, which belong below the nodes.
 * @param {Canvas} canvas @param {Tie[]} ties
 */
export const drawTies = (canvas, ties) => {
	const { context, color } = canvas;

	for (const tie of ties) {
		const { stroke, width = 1, dash = [] } = STYLES[tie.kind], { ax, ay, bx, by, cx, cy } = curve(canvas, tie);

		if (!stroke)
			continue;
		context.strokeStyle = color(stroke);
		context.lineWidth = width;
		context.setLineDash(dash);
		context.stroke(new Path2D(`M${ax} ${ay}Q${cx} ${cy} ${bx} ${by}`));
		if (tie.directed)
			arrowhead(canvas, tie);
	}
	context.setLineDash([]);
};

/**
 * Write the texts of ties in the current font.
 * @param {Canvas} canvas @param {Tie[]} ties
 */
export const writeTies = (canvas, ties) => {
	const { context, color } = canvas;

	context.textAlign = "center";
	context.strokeStyle = color("--paper");
	context.lineWidth = 5;
	for (const tie of ties) {
		const { ax, ay, bx, by, cx, cy } = curve(canvas, tie);
		// The diagonals of a mesh cross in their middles, so their texts stand beside the middle.
		const s = tie.kind === "path" ? 0.38 : 0.5, mix = (/** @type {number[]} */ [p, c, q]) =>
			(1 - s) ** 2 * p + 2 * s * (1 - s) * c + s ** 2 * q;

		if (!tie.text || tie.kind === "delay" && Math.hypot(bx - ax, by - ay) < 40)
			continue;
		context.fillStyle = color(STYLES[tie.kind].ink);
		context.strokeText(tie.text, mix([ax, cx, bx]), mix([ay, cy, by]));
		context.fillText(tie.text, mix([ax, cx, bx]), mix([ay, cy, by]));
	}
};

/**
 * Draw a ring around each host, with one arc for each side that it is on.
 * @param {Canvas} canvas @param {import("./map-network.js").Marks["rings"]} rings
 */
export const drawRings = ({ context, toScreen, radius, color }, rings) => {
	const resolved = new Map([...new Set(rings.flatMap(ring => ring.colors))].map(name => [name, color(name)]));

	for (const { place, colors, level } of rings) {
		const width = Math.min(Math.max(radius(place) * 0.4, 1), 3.5), arc = 2 * Math.PI / colors.length;

		context.lineWidth = width;
		colors.forEach((name, i) => {
			context.beginPath();
			context.arc(...toScreen(place), radius(place) + (level + 0.9) * width * 1.2, (i + 0.5) * arc,
				(i + 1.5) * arc);
			context.strokeStyle = resolved.get(name) || "";
			context.stroke();
		});
	}
};
