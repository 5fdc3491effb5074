// SPDX-License-Identifier: MIT
// What the panels of the timeline share: the time scale, value axes, labels and paths.

import { ticks } from "./axis.js";
import { h, sanitize, svg } from "./dom.js";

/**
 * @typedef {import("./dom.js").Child} Child
 *
 * @typedef {object} Scale maps the visible period to pixels
 * @property {number} from
 * @property {number} to
 * @property {number} left the labels of a panel are left of this position
 * @property {number} right
 * @property {(t: number) => number} x clamps to the visible period
 *
 * @typedef {[name: string, value: string, color?: string]} Reading one line of the tooltip
 *
 * @typedef {object} Panel
 * @property {string} kind its CSS class
 * @property {string} title
 * @property {Child[]} legend
 * @property {number} height
 * @property {(Element | false)[]} shapes
 * @property {(t: number, y?: number) => Reading[]} read explains the panel at a time and, optionally, a height
 */

export const CHAR_WIDTH = 6.9;

/** @param {number} from @param {number} to @param {number} width @returns {Scale} */
export const timeScale = (from, to, width) => {
	const left = width < 600 ? 68 : 96, right = Math.max(width - 8, left + 1);

	return {
		from, to, left, right,
		x: t => left + Math.min(Math.max((t - from) / (to - from), 0), 1) * (right - left),
	};
};

/** @param {Scale} scale @param {number} from @param {number} to */
export const isVisible = (scale, from, to) => to >= scale.from && from <= scale.to;

/**
 * Shorten a text to fit a width in pixels.
 * @param {string} text @param {number} width
 */
export const clipped = (text, width) => {
	const characters = [...sanitize(text)], room = Math.floor(width / CHAR_WIDTH);

	return characters.length <= room ? characters.join("") : `${characters.slice(0, Math.max(room - 1, 0)).join("")}…`;
};

/**
 * Label a row or a tick in the left margin.
 * @param {Scale} scale @param {number} y @param {string} text
 */
export const margin = (scale, y, text) =>
	svg("text", { x: scale.left - 6, y: y + 4, "text-anchor": "end", class: "margin" }, clipped(text, scale.left - 4));

/**
 * Return the path of a bar, which is at least 1.5 pixels wide.
 * @param {Scale} scale @param {number} from @param {number} to @param {number} y @param {number} height
 */
export const bar = (scale, from, to, y, height) => {
	const x = scale.x(from), width = Math.max(scale.x(to) - x, 1.5).toFixed(1);

	return `M${x.toFixed(1)} ${y.toFixed(1)}h${width}v${height.toFixed(1)}h-${width}z`;
};

/** @param {string} kind a CSS class @param {string[]} parts @param {string} [color] a custom property */
export const path = (kind, parts, color) => {
	const element = svg("path", { class: kind, d: parts.join("") });

	if (color)
		element.style.color = `var(${color})`;
	return element;
};

/** @param {string} color a custom property @param {string} [kind] */
export const swatch = (color, kind) => {
	const element = h("i", { class: `swatch ${kind || ""}` });

	element.style.color = `var(${color})`;
	return element;
};

/**
 * An entry of a legend.
 * @param {string} color @param {string} text @param {string} [kind]
 */
export const entry = (color, text, kind) => h("span", {}, swatch(color, kind), h("bdi", {}, clipped(text, 280)));

/**
 * Draw a row of periods. Each has its text behind it, if that does not run into the next period.
 * @param {Scale} scale @param {number} y
 * @param {{from: number, to: number, text: string, kind: string}[]} periods sorted by their start
 */
export const periodRow = (scale, y, periods) => {
	const shown = periods.filter(p => isVisible(scale, p.from, p.to));
	const labels = shown.map((p, i) => {
		const width = p.text.length * CHAR_WIDTH + 6, end = scale.x(p.to) + 1;
		const next = i + 1 < shown.length ? scale.x(shown[i + 1].from) : scale.right;

		if (end + width <= next)
			return svg("text", { x: end + 4, y: y + 11, class: "ink" }, p.text);
		return end - scale.x(p.from) >= width &&
			svg("text", { x: scale.x(p.from) + 4, y: y + 11, class: "ink" }, p.text);
	});

	return [...[...new Set(shown.map(p => p.kind))].map(kind =>
		path(kind, shown.filter(p => p.kind === kind).map(p => bar(scale, p.from, p.to, y, 14)))), ...labels];
};

/**
 * Create a vertical axis with grid lines. It is linear from zero, or logarithmic if `low` is given.
 * @param {Scale} scale @param {number} height @param {(value: number) => string} format
 * @param {number} high @param {number} [low]
 */
export const valueAxis = (scale, height, format, high, low) => {
	const top = 7, bottom = height - 7;
	let values = ticks({ title: "", from: 0, to: high || 1 }, 3);

	if (low) {
		const first = Math.floor(Math.log10(low)), decades = Math.ceil(Math.log10(high)) - first;

		values = Array.from({ length: decades + 1 }, (_, i) => 10 ** (first + i));
	} else if (values[values.length - 1] < high) {
		values.push(values[values.length - 1] + values[1]);
	}
	const warp = low ? Math.log10 : Number, [from, to] = [values[0], values[values.length - 1]].map(v => warp(v));
	/** @param {number} value */
	const y = value => bottom - (warp(Math.max(value, values[0])) - from) / (to - from) * (bottom - top);

	return {
		y,
		shapes: [path("grid", values.map(v => `M${scale.left} ${y(v).toFixed(1)}H${scale.right}`)),
			...values.filter((_, i) => values.length < 7 || i % 2 === 0).map(v => margin(scale, y(v), format(v)))],
	};
};

/**
 * Return the SVG path through points in pixels.
 * @param {number[][]} points
 */
export const through = points => `M${points.map(([x, y]) => `${x.toFixed(1)} ${y.toFixed(1)}`).join("L")}h0`;
