// SPDX-License-Identifier: MIT
// Places node labels on the network map without overlap. Switches and routers take precedence over hosts.

import { sanitize } from "./dom.js";

/**
 * @typedef {import("./layout.js").Place} Place
 * @typedef {{place: Place, x: number, y: number, align: CanvasTextAlign}} Label
 * @typedef {[left: number, top: number, right: number, bottom: number]} Box
 */

const CHAR_WIDTH = 6.7, LABELS_MAX = 300;

/** @param {Place} place */
export const labelText = ({ node: { name, region, kind } }) =>
	sanitize(region && kind === "host" ? `${name} (${region})` : name);

/**
 * Return the candidate positions of a label, best first. The best one faces away from the node's hub.
 * @param {Place} place @param {number} x @param {number} y @param {number} r
 * @returns {[number, number, CanvasTextAlign][]}
 */
const around = ({ x: at, hub }, x, y, r) => {
	/** @type {[number, number, CanvasTextAlign][]} */
	const sides = [[x + r, y, "left"], [x - r, y, "right"]];

	return [...hub && at < hub.x ? sides.reverse() : sides, [x, y + r + 7, "center"], [x, y - r - 7, "center"]];
};

/**
 * @param {Place[]} places
 * @param {(place: Place) => [number, number]} toScreen returns the position in pixels
 * @param {(place: Place) => number} radius
 * @param {number} width @param {number} height
 */
export const label = (places, toScreen, radius, width, height) => {
	const all = places.filter(p => {
		const [x, y] = toScreen(p);

		return x > -20 && x < width + 20 && y > -20 && y < height + 20;
	});
	const named = (all.length > LABELS_MAX ? all.filter(p => !p.hub && p.next.length) : all)
		.sort((a, b) => Number(!!a.hub) - Number(!!b.hub)).slice(0, LABELS_MAX);
	/** @type {Box[]} */
	const taken = named.map(p => {
		const [x, y] = toScreen(p), r = radius(p);

		return [x - r, y - r, x + r, y + r];
	});
	/** @param {Box} box */
	const isFree = box => box[0] >= 0 && box[2] <= width && box[1] >= 0 && box[3] <= height &&
		!taken.some(t => t[0] < box[2] && t[2] > box[0] && t[1] < box[3] && t[3] > box[1]);

	return named.flatMap(place => {
		const w = labelText(place).length * CHAR_WIDTH;

		for (const [x, y, align] of around(place, ...toScreen(place), radius(place) * 1.4 + 4)) {
			const left = align === "left" ? x : align === "right" ? x - w : x - w / 2;
			/** @type {Box} */
			const box = [left, y - 8, left + w, y + 8];

			if (isFree(box)) {
				taken.push(box);
				return [/** @type {Label} */ ({ place, x, y, align })];
			}
		}
		return [];
	});
};
