// SPDX-License-Identifier: MIT
// Draws the network map on a canvas: nodes, links and packets in flight, with zooming and panning.

import { drawRings, drawTies, writeTies } from "./canvas-marks.js";
import { label, labelText } from "./labels.js";

/**
 * @typedef {import("./layout.js").Place} Place
 * @typedef {{x: number, y: number, lost?: boolean}} Moving
 * @typedef {import("./labels.js").Label} Label
 */

const FONT = 12;
/** The links of a hub with more neighbors than this are not drawn to its hosts, because they would cover them. */
const SPOKES = 72;

/** @param {HTMLCanvasElement} canvas @param {Place[]} places */
export const picture = (canvas, places) => {
	const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
	const crowds = new Set(places.filter(p => p.next.length > SPOKES));
	let width = 0, height = 0, k = 1, left = 0, top = 0, fitted = 1;
	/** @type {Label[] | null} */
	let labels = null;

	/** @param {{x: number, y: number}} p @returns {[number, number]} */
	const toScreen = p => [left + p.x * k, top + p.y * k];
	/** @param {string} name */
	const color = name => name.startsWith("--") ? getComputedStyle(canvas).getPropertyValue(name).trim() : name;
	/** @param {Place} place */
	const radius = place => {
		const isLeaf = place.hub || !place.next.length;

		return Math.min(Math.max(k * (isLeaf ? 0.36 : 0.8), 1.1), isLeaf ? 9 : 11);
	};

	/** Zoom to fit the whole network, leaving room for labels. */
	const fit = () => {
		const xs = places.map(p => p.x), ys = places.map(p => p.y);
		const [x, y] = [xs, ys].map(all => all.reduce((m, v) => Math.min(m, v), Infinity));
		const [right, bottom] = [xs, ys].map(all => all.reduce((m, v) => Math.max(m, v), -Infinity));
		const sides = Math.min(70, width * 0.1);

		k = Math.min((width - 2 * sides) / (right - x || 1), (height - 56) / (bottom - y || 1), 90);
		fitted = k;
		left = (width - (x + right) * k) / 2;
		top = (height - (y + bottom) * k) / 2;
		labels = null;
	};

	const resize = () => {
		const scale = window.devicePixelRatio || 1, was = fitted === k;

		width = canvas.clientWidth;
		height = canvas.clientHeight;
		canvas.width = width * scale;
		canvas.height = height * scale;
		context.setTransform(scale, 0, 0, scale, 0, 0);
		if (was)
			fit();
		labels = null;
	};

	/** @param {Place} host @param {Place} hub */
	const hidden = (host, hub) => host.hub === hub && crowds.has(hub);

	const links = () => {
		context.beginPath();
		for (const place of places)
			for (const other of place.next)
				if (place.node.id < other.node.id && !hidden(place, other) && !hidden(other, place)) {
					context.moveTo(...toScreen(place));
					context.lineTo(...toScreen(other));
				}
		context.strokeStyle = color("--line");
		context.lineWidth = 1.5;
		context.stroke();
	};

	/** @param {(id: number) => string} of */
	const dots = of => {
		/** @type {Map<string, Place[]>} */
		const same = new Map();

		for (const place of places) {
			const c = of(place.node.id), group = same.get(c);

			if (group)
				group.push(place);
			else
				same.set(c, [place]);
		}
		context.strokeStyle = color("--soft");
		context.lineWidth = 1;
		for (const [c, group] of same) {
			context.beginPath();
			for (const place of group) {
				const [x, y] = toScreen(place), r = radius(place);

				if (place.node.kind === "host") {
					context.moveTo(x + r, y);
					context.arc(x, y, r, 0, 7);
				} else {
					context.rect(x - r, y - r, 2 * r, 2 * r);
				}
			}
			context.fillStyle = color(c);
			context.fill();
			if (k > 8)
				context.stroke();
		}
	};

	/** @param {Label[]} texts */
	const write = texts => {
		context.font = `${FONT}px system-ui, "Segoe UI", "Noto Sans", "DejaVu Sans", sans-serif`;
		context.fillStyle = color("--soft");
		context.textBaseline = "middle";
		context.strokeStyle = color("--paper");
		context.lineWidth = 4;
		context.lineJoin = "round";
		for (const { place, x, y, align } of texts) {
			context.textAlign = align;
			context.strokeText(labelText(place), x, y);
			context.fillText(labelText(place), x, y);
		}
	};

	/** @param {Place[]} route */
	const line = route => {
		context.beginPath();
		route.forEach((p, i) => i ? context.lineTo(...toScreen(p)) : context.moveTo(...toScreen(p)));
		context.strokeStyle = color("--c2");
		context.lineWidth = 2.5;
		context.stroke();
	};

	/** @param {Moving[]} moving */
	const movers = moving => {
		for (const p of moving) {
			const [x, y] = toScreen(p);

			context.fillStyle = color(p.lost ? "--c4" : "--c2");
			context.beginPath();
			context.arc(x, y, Math.min(Math.max(k * 0.2, 2), 5), 0, 7);
			context.fill();
		}
	};

	/**
	 * Draw a cross on each node that is not up.
	 * @param {Map<number, string>} states
	 */
	const crosses = states => {
		context.beginPath();
		for (const place of places)
			if (states.has(place.node.id) && states.get(place.node.id) !== "up") {
				const [x, y] = toScreen(place), r = radius(place) + 2;

				context.moveTo(x - r, y - r);
				context.lineTo(x + r, y + r);
				context.moveTo(x - r, y + r);
				context.lineTo(x + r, y - r);
			}
		context.strokeStyle = color("--ink");
		context.lineWidth = 2;
		context.stroke();
	};

	/** @param {Place} place */
	const ring = place => {
		const [x, y] = toScreen(place);

		context.beginPath();
		context.arc(x, y, radius(place) + 4, 0, 7);
		context.strokeStyle = color("--ink");
		context.lineWidth = 2;
		context.stroke();
	};

	return {
		resize,
		fit,
		/**
		 * @param {object} what
		 * @param {(id: number) => string} what.colors the color of each node
		 * @param {Map<number, string>} what.states nodes that are not "up" are crossed out
		 * @param {Moving[]} what.moving
		 * @param {Place[][]} what.paths
		 * @param {Place | null} what.pointed
		 * @param {import("./map-network.js").Marks} what.marks
		 */
		draw: ({ colors, states, moving, paths, pointed, marks }) => {
			const tools = { context, toScreen, radius, color };

			context.clearRect(0, 0, width, height);
			links();
			drawTies(tools, marks.ties);
			labels = labels || label(places, toScreen, radius, width, height);
			write(labels);
			writeTies(tools, marks.ties);
			paths.forEach(line);
			drawRings(tools, marks.rings);
			dots(colors);
			crosses(states);
			movers(moving);
			if (pointed) {
				const [x, y] = toScreen(pointed);

				ring(pointed);
				if (!labels.some(l => l.place === pointed))
					write([{ place: pointed, x, y: y - radius(pointed) - 14, align: "center" }]);
			}
		},
		/** @param {number} x @param {number} y @returns {Place | null} the node at this position */
		find: (x, y) => {
			/** @type {Place | null} */
			let best = null, nearest = 18 * 18;

			for (const place of places) {
				const [px, py] = toScreen(place), d = (px - x) ** 2 + (py - y) ** 2;

				if (d < nearest)
					[best, nearest] = [place, d];
			}
			return best;
		},
		/** @param {number} by @param {number} [x] the fixed point of the zoom @param {number} [y] */
		zoom: (by, x = width / 2, y = height / 2) => {
			const next = Math.min(Math.max(k * by, fitted / 2), Math.max(120, fitted));

			left = x - (x - left) * next / k;
			top = y - (y - top) * next / k;
			k = next;
			labels = null;
		},
		/** @param {number} x @param {number} y */
		move: (x, y) => {
			left += x;
			top += y;
			labels = null;
		},
	};
};
