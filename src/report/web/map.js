// SPDX-License-Identifier: MIT
// The interactive network map. A time slider replays event arrivals, beliefs, states, faults and packets in flight.

import { picture } from "./canvas.js";
import { byBelief, byLoad, byState, byTime, sample } from "./colors.js";
import { choice, h, put, section, userText } from "./dom.js";
import { eventChoice } from "./event-choice.js";
import { flights } from "./in-flight.js";
import { plural } from "./format.js";
import { layout } from "./layout.js";
import { networkMarks, networkText } from "./map-network.js";
import { networkAt, networkChanges } from "./network.js";
import { nodeChoice } from "./node-choice.js";
import { player } from "./player.js";
import { histories } from "./roles.js";
import { presence, presences } from "./states.js";
import { bisect } from "./bisect.js";
import { along, routes } from "./routes.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./layout.js").Place} Place
 */

/** The number of recent changes listed beside the map. */
const LATEST = 8;
/** A pointer that moves more pixels than this drags instead of clicking. */
const CLICK = 6;

/**
 * Return the nodes through which the selected event reached a node, starting at its origin.
 * @param {Run} run @param {number} node
 */
const chain = (run, node) => {
	const from = new Map(run.learned().map(a => [a.node, a.via]));
	const nodes = [node];

	for (let at = from.get(node); at && !nodes.includes(at); at = from.get(at))
		nodes.unshift(at);
	return nodes;
};

/**
 * Return the nearest node in the direction (x, y), for keyboard navigation.
 * @param {Place[]} places @param {Place} at @param {number} x @param {number} y
 */
const neighbor = (places, at, x, y) => {
	/** @param {Place} p */
	const far = p => {
		const dx = p.x - at.x, dy = p.y - at.y, ahead = dx * x + dy * y;

		return ahead <= 1e-6 ? Infinity : ahead + 3 * Math.abs(dx * y - dy * x);
	};
	const next = places.reduce((a, b) => far(b) < far(a) ? b : a, at);

	return far(next) === Infinity ? at : next;
};

/**
 * Return the color schemes for which the run has data, the most informative first.
 * @param {Run} run @returns {[mode: string, text: string][]}
 */
const modesOf = ({ data: { belief, event, node_stat: stats, state } }) => /** @type {[string, string, boolean][]} */ ([
	["time", "arrival time of the event", event.length > 0],
	["subject", "beliefs about a node", belief.length > 0],
	["observer", "beliefs of a node", belief.length > 0],
	...[...histories(state).keys()].map(name => [`state ${name}`, name === "state" ? name : `state: ${name}`, true]),
	["load", "traffic", stats.length > 0],
]).filter(([, , available]) => available).map(([mode, text]) => [mode, text]);

/** @param {Run} run @param {string} mode @param {number} node the subject or observer of beliefs */
const colorsOf = (run, mode, node) => {
	const history = mode.startsWith("state ") && histories(run.data.state).get(mode.slice("state ".length));

	return history ? byState(run, history) : mode === "time" ? byTime(run) : mode === "load" ? byLoad(run)
		: byBelief(run, node, mode === "observer");
};

/** @param {Run} run @param {(node: number) => void} open */
export const map = (run, open) => {
	const canvas = h("canvas", { tabindex: 0, role: "img" });
	const reading = h("p", { class: "reading", "aria-live": "polite" });
	const legend = h("p", { class: "key" }), latest = h("ol", { class: "latest" });
	const active = h("ul", { class: "active", "aria-label": "Faults in effect" });
	/** @type {Place[]} */
	let places = [];
	/** @type {Map<number, Place>} */
	let of = new Map();
	let route = routes(places), view = picture(canvas, places), colors = byTime(run), moving = flights(run);
	let outages = presences(run);
	/** @type {Place | null} */
	let pointed = null;
	let mode = "", chosenMode = "", dragged = 0;
	/** @type {Run["selection"]} the selection that the map last moved to */
	let followed;
	let faulted = networkChanges(run), marks = networkMarks(networkAt(run, 0), of);
	/** The number of changes of the network that `marks` reflects. */
	let marked = -1;
	const time = player(() => draw());
	const what = choice("Colors", value => {
		chosenMode = value;
		change();
	});
	const about = nodeChoice("Node", run, () => change());
	const events = eventChoice(run);

	/**
	 * Return the route between two node IDs as a list of zero or one routes.
	 * @param {number} from @param {number} to
	 */
	const between = (from, to) => {
		const a = of.get(from), b = of.get(to);

		return a && b ? [route(a, b)] : [];
	};

	const draw = () => {
		const t = time.now(), states = presence(outages, t);
		const senders = pointed && mode === "time" ? chain(run, pointed.node.id) : [];

		if (marked !== bisect(faulted, t, Number)) {
			const network = networkAt(run, t);

			[marked, marks] = [bisect(faulted, t, Number), networkMarks(network, of)];
			put(active, ...networkText(run, network));
		}
		view.draw({
			colors: colors.at(t), states, pointed, marks: marks(pointed),
			moving: moving(t).flatMap(({ from, to, fraction, lost }) =>
				between(from, to).map(w => ({ ...along(w, fraction), lost }))),
			paths: senders.slice(1).flatMap((id, i) => between(senders[i], id)),
		});
		/** @param {number} id @param {number} at */
		const describe = (id, at) => [userText(run.name(id)), ` ${colors.describe(id, at)}`];
		const state = pointed && states.get(pointed.node.id);

		put(reading, ...pointed ? [...describe(pointed.node.id, t), state && `, ${state}`]
			: ["Point at a node, or use the arrow keys. Press Enter for its details."]);
		const changed = bisect(colors.changes, t, c => c.t);

		put(latest, ...colors.changes.slice(Math.max(0, changed - LATEST), changed).reverse()
			.map(c => h("li", {}, ...describe(c.id, c.t))));
	};

	/** Update the map after the color scheme or the data have changed. */
	const change = () => {
		const { event, packet } = run.data, offered = modesOf(run);

		// A run in progress gains color schemes, so the default follows the data until the user chooses one.
		mode = chosenMode || (offered[0] || ["load"])[0];
		what.offer(offered, mode);
		what.element.hidden = !offered.length;
		about.element.hidden = mode !== "subject" && mode !== "observer";
		colors = colorsOf(run, mode, about.chosen());
		[faulted, marked] = [networkChanges(run), -1];
		moving = flights(run);
		outages = presences(run);
		put(legend, ...offered.length ? colors.legend : [],
			...packet.length ? [sample("--c2", "packet"), sample("--c4", "lost")]
			: event.length ? [sample("--c2", "event in flight")] : []);
		const moves = colors.changes.length + packet.length + event.length + faulted.length > 0 ||
			outages.some(a => a.state !== "up");

		time.element.classList.toggle("still", !moves);
		time.range(colors.from, colors.to, [...colors.changes.map(c => c.t), ...faulted].sort((a, b) => a - b));
	};

	/** Show the time that was selected on the timeline. An event's colors cover only the time of its spread. */
	const follow = () => {
		const { selection } = run;

		if (selection && selection !== followed) {
			if (mode === "time" && (selection.at < colors.from || selection.at > colors.to)) {
				chosenMode = (modesOf(run)[1] || ["load"])[0];
				change();
			}
			time.seek(selection.at);
		}
		followed = selection;
	};

	/** @param {number} x @param {number} y */
	const towards = (x, y) => {
		pointed = neighbor(places, pointed || places[0], x, y);
	};

	/** @type {Record<string, () => void>} */
	const keys = {
		ArrowLeft: () => towards(-1, 0), ArrowRight: () => towards(1, 0),
		ArrowUp: () => towards(0, -1), ArrowDown: () => towards(0, 1),
		"+": () => view.zoom(1.4), "-": () => view.zoom(1 / 1.4), 0: () => view.fit(),
		Enter: () => pointed && open(pointed.node.id), Escape: () => { pointed = null; },
	};

	/** @param {string} text @param {string} label @param {string} key */
	const button = (text, label, key) => h("button", {
		type: "button", class: "zoom", "aria-label": label, title: label,
		click: () => {
			keys[key]();
			draw();
		},
	}, text);

	canvas.addEventListener("keydown", event => {
		if (!keys[event.key] || event.ctrlKey || event.metaKey)
			return;
		event.preventDefault();
		keys[event.key]();
		draw();
	});
	canvas.addEventListener("wheel", event => {
		if (!event.ctrlKey && !event.metaKey)
			return;
		event.preventDefault();
		view.zoom(Math.exp(-event.deltaY / 200), event.offsetX, event.offsetY);
		draw();
	}, { passive: false });
	canvas.addEventListener("pointermove", event => {
		if (event.buttons) {
			view.move(event.movementX, event.movementY);
			dragged += Math.abs(event.movementX) + Math.abs(event.movementY);
		} else {
			dragged = 0;
			pointed = view.find(event.offsetX, event.offsetY);
		}
		draw();
	});
	canvas.addEventListener("pointerleave", () => {
		pointed = null;
		draw();
	});
	canvas.addEventListener("click", event => {
		const place = view.find(event.offsetX, event.offsetY);

		if (place && dragged < CLICK)
			open(place.node.id);
		dragged = 0;
	});
	new ResizeObserver(() => {
		view.resize();
		draw();
	}).observe(canvas);
	matchMedia("(prefers-color-scheme: dark)").addEventListener("change", draw);

	time.element.append(button("−", "Zoom out", "-"), button("+", "Zoom in", "+"), button("⤢", "Fit all", "0"));
	const element = section("map", "Network map", h("div", { class: "stage" }, canvas,
		h("div", { class: "aside" }, events, what.element, about.element, legend, active, reading, latest),
		time.element));

	run.watch(() => {
		const { node: nodes, link: links } = run.data;

		element.hidden = !run.knowsNodes();
		if (nodes.length !== places.length) {
			places = layout(nodes, links);
			of = new Map(places.map(p => [p.node.id, p]));
			route = routes(places);
			view = picture(canvas, places);
			view.resize();
			canvas.setAttribute("aria-label",
				`Map of ${plural(nodes.length, "node")} and ${plural(links.length / 2, "link")}`);
		}
		change();
		follow();
	});
	return element;
};
