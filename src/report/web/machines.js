// SPDX-License-Identifier: MIT
// The machines of a distributed run with their load, and the tunnels between them.

import { h, put, section, userText } from "./dom.js";
import { bytes, count, duration, percent } from "./format.js";
import { by } from "./model.js";
import { table } from "./table.js";

/** @type {import("./table.js").Column[]} */
const MACHINES = [
	{ title: "Machine", of: r => r.name },
	{ title: "Nodes", of: r => r.nodes, show: count },
	{ title: "Cores", of: r => r.cores, show: count },
	{ title: "Memory", of: r => r.memory_bytes, show: bytes },
	{ title: "CPU: run", of: r => r.cpu_own, show: percent, help: "Share of all its cores that the run used" },
	{ title: "CPU: others", of: r => r.cpu_others, show: percent, help: "Share that other processes used" },
	{ title: "Saturated", of: r => r.cpu_saturated, show: percent, help: "Share of the run without an idle CPU" },
	{
		title: "Clock error", of: r => r.clock_error_ns, show: duration,
		help: "A time that was taken on this machine may be wrong by this much",
	},
	...["Forged", "Replayed", "Truncated"].map(title => ({
		title, of: (/** @type {import("./model.js").Row} */ r) => r[`datagrams_${title.toLowerCase()}`] || null,
		show: count, help: "Datagrams that the machine rejected",
	})),
	{ title: "Kernel", of: r => r.kernel },
];

/** @type {import("./table.js").Column[]} */
const TUNNELS = [
	{ title: "From", of: r => r.from },
	{ title: "To", of: r => r.to },
	{ title: "Transit", of: r => r.transit_ns, show: duration, help: "Real one-way delay, measured before the run" },
	{
		title: "Allowed", of: r => r.allowed_ns, show: duration,
		help: "The longest transit that the delays of the links can absorb",
	},
	{ title: "Datagram size", of: r => r.datagram_bytes, show: size => `${size} B`, help: "The largest UDP payload" },
	{ title: "Frames", of: r => r.frames, show: count },
	{ title: "Lost", of: r => r.lost, show: count, help: "Frames that the real network lost" },
	{ title: "Late", of: r => r.late, show: count, help: "Frames whose transit the emulated delay could not absorb" },
	{ title: "by at most", of: r => r.lateness_max_ns || null, show: duration },
];

/** @param {import("./model.js").Run} run */
export const machines = run => {
	const list = table("machine", MACHINES), tunnels = table("tunnel", TUNNELS), notes = h("div");
	const between = h("div", {}, h("h3", {}, "Tunnels"), tunnels.element);
	const element = section("machines", "Machines", notes, list.element, between);

	run.watch(() => {
		const { meta, live, machine, machine_stat: stats, tunnel } = run.data, measures = by(stats, "machine");

		element.hidden = !machine.length;
		between.hidden = !tunnel.length;
		put(notes, meta.failure === "machine" && h("p", { class: "error" }, userText(meta.failure_reason)),
			tunnel.some(t => t.frames === null) && h("p", { class: "note" }, live
				? "The load and the frames are reported at the end of the run."
				: "The frames are unknown, because not all machines reported their counters."));
		list.draw(machine.map(m => ({ ...measures.get(m.id), ...m })));
		tunnels.draw(tunnel.map(t => ({ ...t, from: run.machineName(t.src), to: run.machineName(t.dst) })));
	}, "machine", "machine_stat", "tunnel");
	return element;
};
