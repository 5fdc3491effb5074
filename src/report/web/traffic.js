// SPDX-License-Identifier: MIT
// The traffic matrix: how many bytes each node or group sent to each other, by service.

import { sum } from "./clients.js";
import { choice, h, put, section, svg, userText } from "./dom.js";
import { bytes, count, moment, percent, plural } from "./format.js";
import { groups } from "./model.js";
import { shortTable } from "./simple-table.js";
import { CHAR_WIDTH, clipped } from "./timeline-frame.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 * @typedef {{names: string[], senders: number, cells: Map<number, Row[]>}} Matrix a cell's key is row * n + column
 */

/** The matrix starts with groups if there are more nodes than this, in several groups. */
const NODES_MAX = 16;
const SHADES = 8, OTHER = "other";

/** @param {Row} row */
const serviceOf = ({ service, protocol, port }) => {
	const number = port === null ? protocol : `${protocol} ${port}`;

	return service ? `${service} (${number})` : number;
};

/**
 * Return the rows whose sampling intervals overlap a period, and the period that they cover.
 * @param {Row[]} rows @param {{from: number, to: number}} period
 */
const overlapping = (rows, period) => {
	const from = rows.reduce((t, row) => row.t_ns <= period.from ? Math.max(t, row.t_ns) : t, 0);
	const to = rows.reduce((t, row) => row.t_ns >= period.to ? Math.min(t, row.t_ns) : t, Infinity);

	return { rows: rows.filter(row => row.t_ns > from && row.t_ns <= to), from, to };
};

/**
 * The same for all rows of a run. Each machine of a distributed run has its own intervals.
 * @param {Run} run @param {{from: number, to: number}} [period]
 */
const during = (run, period) => {
	if (!period)
		return { rows: run.data.traffic, from: 0, to: Infinity };
	const placed = run.data.traffic.map(row => ({ row, machine: run.nodes.get(row.src)?.machine ?? null }));
	const parts = [...groups(placed, "machine").values()].map(own => overlapping(own.map(p => p.row), period));
	// A machine that sent nothing around the period would widen it.
	const used = parts.some(p => p.rows.length) ? parts.filter(p => p.rows.length) : parts;

	return {
		rows: used.flatMap(p => p.rows), from: Math.min(...used.map(p => p.from)), to: Math.max(...used.map(p => p.to)),
	};
};

/** @param {Run} run @param {Row[]} rows @param {boolean} byGroup @returns {Matrix} */
const matrixOf = (run, rows, byGroup) => {
	/** @param {number} id */
	const party = id => byGroup && (run.nodes.get(id) || {}).grp || run.name(id);
	const ids = [...new Set(rows.flatMap(row => [row.src, row.dst]))].filter(Boolean).sort((a, b) => a - b);
	const names = [...new Set(ids.map(party))], index = new Map(names.map((name, i) => [name, i]));
	const place = new Map(ids.map(id => [id, index.get(party(id)) || 0])), senders = names.length;

	if (rows.some(row => row.dst === null))
		names.push(OTHER);
	return {
		names, senders,
		cells: groups(rows.map(row =>
			({ row, key: (place.get(row.src) || 0) * names.length + (place.get(row.dst) ?? senders) })), "key"),
	};
};

/** @param {Row[]} cell @param {string} column */
const totalOf = (cell, column) => sum(cell.map(c => c.row), column);

/** @param {Matrix} matrix @param {number} room the available width */
const geometry = ({ names, senders }, room) => {
	const label = Math.min(Math.max(...names.map(name => name.length)) * CHAR_WIDTH, 100, room / 4);
	const left = Math.max(label + 10, 52), width = Math.min((room - left) / names.length, 100);
	const height = Math.min(width, 30, 640 / senders);
	const upright = label + 4 <= width;

	return { label, left, width, height, upright, top: upright ? 40 : label + 30 };
};

/** @param {Matrix} matrix @param {ReturnType<typeof geometry>} g */
const matrixShapes = ({ names, senders, cells }, { label, left, top, width, height, upright }) => {
	const gap = height > 6 ? 1 : 0, n = names.length;
	const all = [...cells].map(([key, cell]) =>
		({ x: left + key % n * width, y: top + Math.floor(key / n) * height, size: totalOf(cell, "bytes") }));
	const most = all.reduce((m, c) => Math.max(m, c.size), 1);
	// The square root keeps small flows visible beside large ones.
	const shades = groups(all.map(c => ({ ...c, shade: Math.ceil(Math.sqrt(c.size / most) * SHADES) })), "shade");
	/** @param {string} name @param {number} x */
	const heading = (name, x) => svg("text", upright ? { x, y: top - 6, "text-anchor": "middle" }
		: { transform: `translate(${x + 4} ${top - 6}) rotate(-90)` }, clipped(name, label + 1));

	return [
		svg("text", { x: left, y: 12 }, "to →"),
		svg("text", { x: left - 6, y: top - 10, "text-anchor": "end" }, "from ↓"),
		svg("rect", { class: "empty", x: left, y: top, width: n * width - gap, height: senders * height - gap }),
		...[...shades].map(([shade, own]) => svg("path", {
			"fill-opacity": 0.08 + (height > 16 ? 0.5 : 0.9) * shade / SHADES,
			d: own.map(c => `M${c.x.toFixed(1)} ${c.y.toFixed(1)}h${width - gap}v${height - gap}h${gap - width}z`)
				.join(""),
		})),
		...names.map((name, i) => i % Math.ceil(14 / width) === 0 && heading(name, left + (i + 0.5) * width)),
		...names.slice(0, senders).map((name, i) => i % Math.ceil(14 / height) === 0 &&
			svg("text", { x: left - 6, y: top + (i + 0.5) * height + 4, "text-anchor": "end" },
				clipped(name, label + 1))),
		...width < 54 ? [] : all.map(c => svg("text", {
			x: c.x + width / 2, y: c.y + height / 2 + 4, "text-anchor": "middle", class: "ink",
		}, bytes(c.size))),
	];
};

/** Create the picture of a matrix, and the text that explains the cell under the pointer or the keyboard's cursor. */
const matrixPicture = () => {
	const picture = svg("svg", { role: "img", tabindex: 0, "aria-label": "Bytes sent between nodes" });
	const reading = h("p", { class: "reading", "aria-live": "polite" }), frame = svg("rect", { class: "pointed" });
	const element = h("div", { class: "matrix" }, picture, reading);
	/** @type {Matrix} */
	let matrix = { names: [], senders: 0, cells: new Map() };
	let g = geometry(matrix, 0), row = -1, column = -1, room = 0;

	/** @param {number} r @param {number} c */
	const point = (r, c) => {
		const { names, senders, cells } = matrix, inside = r >= 0 && r < senders && c >= 0 && c < names.length;
		const cell = cells.get(r * names.length + c) || [];

		[row, column] = inside ? [r, c] : [-1, -1];
		for (const [name, value] of Object.entries({
			x: g.left + c * g.width, y: g.top + r * g.height, width: inside ? g.width : 0, height: g.height,
		}))
			frame.setAttribute(name, String(value));
		put(reading, ...inside ? [userText(names[r]), " → ", c < senders ? userText(names[c]) : "broadcast or unknown",
			`: ${bytes(totalOf(cell, "bytes"))} in ${plural(totalOf(cell, "packets"), "packet")}`]
			: ["Stronger colors mean more bytes. Point at a cell, or use the arrow keys."]);
	};

	const draw = (next = matrix) => {
		[matrix, room] = [next, element.clientWidth];
		if (!room || !matrix.senders)
			return put(picture);
		g = geometry(matrix, room);
		picture.setAttribute("width", String(g.left + matrix.names.length * g.width));
		picture.setAttribute("height", String(g.top + matrix.senders * g.height + 6));
		put(picture, ...matrixShapes(matrix, g), frame);
		return point(row, column);
	};

	picture.addEventListener("pointermove", event => {
		const { left, top } = picture.getBoundingClientRect();

		point(Math.floor((event.clientY - top - g.top) / g.height),
			Math.floor((event.clientX - left - g.left) / g.width));
	});
	picture.addEventListener("keydown", event => {
		const by = { ArrowLeft: [0, -1], ArrowRight: [0, 1], ArrowUp: [-1, 0], ArrowDown: [1, 0] }[event.key];

		if (!by)
			return;
		event.preventDefault();
		point(Math.min(Math.max(row + by[0], 0), matrix.senders - 1),
			Math.min(Math.max(column + by[1], 0), matrix.names.length - 1));
	});
	new ResizeObserver(() => element.clientWidth !== room && requestAnimationFrame(() => draw())).observe(element);
	return { element, draw };
};

/** @param {Row[]} rows @returns {{name: string, rows: Row[], size: number}[]} the largest first */
const servicesOf = rows => [...groups(rows.map(row => ({ ...row, name: serviceOf(row) })), "name")]
	.map(([name, own]) => ({ name, rows: own, size: sum(own, "bytes") })).sort((a, b) => b.size - a.size);

/** @param {Run} run */
export const traffic = run => {
	const chosen = { unit: "", service: "", period: "run" };
	/** @param {string} label @param {keyof typeof chosen} key */
	const setting = (label, key) => choice(label, value => {
		chosen[key] = value;
		draw();
	});
	const unit = setting("Between", "unit"), service = setting("Service", "service");
	const period = setting("Period", "period");
	const picture = matrixPicture(), list = shortTable(["Service", "Bytes", "Share", "Packets"], 8);
	const note = h("p", { class: "note" });
	const element = section("traffic", "Traffic", h("div", { class: "controls" }, unit.element, service.element,
		period.element), note, h("div", { class: "beside" }, picture.element, list.element));
	/** @type {unknown[]} */
	let drawn = [];

	const draw = () => {
		const selection = chosen.period === "run" ? undefined : run.selection;
		const { rows, from, to } = during(run, selection);
		const services = servicesOf(rows), one = services.find(s => s.name === chosen.service);
		const total = sum(rows, "bytes");
		const senders = [...new Set(run.data.traffic.map(row => row.src))];
		const grouped = new Set(senders.map(id => (run.nodes.get(id) || {}).grp)).size;
		const by = chosen.unit || (senders.length > NODES_MAX && grouped > 2 ? "groups" : "nodes");
		const wanted = one ? one.rows : rows;
		const merged = by === "nodes" ? sum(wanted.filter(row => row.of_groups), "bytes") : 0;

		unit.offer([["nodes", "nodes"], ["groups", "groups"]], by);
		service.offer([["", "all"], ...services.slice(0, 100)
			.map(s => /** @type {[string, string]} */ ([s.name, s.name]))],
			one ? one.name : "");
		put(note, selection && `Sampled from ${moment(from)} to ${moment(Math.min(to, run.data.t_ns))}. `,
			merged > 0 && `The smallest flows, ${bytes(merged)} in all, appear only between groups.`);
		picture.draw(matrixOf(run, wanted.filter(row => by === "groups" || !row.of_groups), by === "groups"));
		list.draw(services.map(s => [userText(s.name), bytes(s.size), percent(s.size / total),
			count(sum(s.rows, "packets"))]));
	};

	run.watch(() => {
		const now = [run.data.traffic, chosen.period !== "run" && run.selection];

		element.hidden = !run.data.traffic.length;
		period.element.hidden = !run.selection;
		period.offer([["run", "whole run"], ["selection", "selected on the timeline"]], chosen.period);
		if (!element.hidden && now.some((part, i) => part !== drawn[i]))
			draw();
		drawn = now;
	});
	return element;
};
