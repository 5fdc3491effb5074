// SPDX-License-Identifier: MIT
// The clients of a run, and statistics over the histograms of their requests.

import { by, groups } from "./model.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./model.js").Row} Row
 *
 * @typedef {object} Lane a client in one node, or in all of its nodes if there are many
 * @property {number} id
 * @property {string} name
 * @property {Set<number>} clients the IDs of its rows in the table `client`
 * @property {number} interval the time between two requests of one node; 0 if unknown
 */

/** @param {Run} run @returns {Lane[]} */
export const lanes = run => {
	const namesakes = groups(run.data.client, "name");

	return [...groups(run.data.client, "lane")].map(([id, rows]) => {
		const [{ name, node, interval_ns: interval }] = rows;
		const where = rows.length > 1 ? ` in ${rows.length} nodes`
			: (namesakes.get(name) || []).length > 1 ? ` in ${run.name(node)}` : "";

		return { id, name: name + where, clients: new Set(rows.map(c => c.id)), interval: interval || 0 };
	});
};

/**
 * Return a function that names a client, with its node if it runs in several.
 * @param {Run} run @returns {(id: number) => string}
 */
export const clientNames = run => {
	const of = by(run.data.client, "id"), namesakes = groups(run.data.client, "name");

	return id => {
		const client = of.get(id);

		return !client ? `client ${id}`
			: (namesakes.get(client.name) || []).length > 1 ? `${client.name} in ${run.name(client.node)}`
				: client.name;
	};
};

/** @param {Row[]} rows @param {string} column @returns {number} */
export const sum = (rows, column) => rows.reduce((total, row) => total + (row[column] || 0), 0);

/**
 * Return the nearest-rank percentiles of rows of the table `latency`. They are null without rows.
 * @param {Row[]} rows
 */
export const percentiles = rows => {
	const sorted = [...rows].sort((a, b) => a.latency_ns - b.latency_ns), total = sum(rows, "requests");
	/** @param {number} percent @returns {number | null} */
	const at = percent => {
		let left = Math.ceil(total * percent / 100);
		const row = sorted.find(r => (left -= r.requests) <= 0);

		return row ? row.latency_ns : null;
	};

	return { ok: total, median: at(50), p99: at(99), max: at(100) };
};
