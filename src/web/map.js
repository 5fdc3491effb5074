// SPDX-License-Identifier: MIT
// The network, with a time that people move: who knew, who took whom for dead, what was on its way.

import { picture } from "./canvas.js";
import { byBelief, byLoad, byTime, sample } from "./colours.js";
import { choice, h, put, section, typed } from "./dom.js";
import { eventChoice } from "./events.js";
import { flights } from "./flights.js";
import { plural } from "./format.js";
import { layout } from "./layout.js";
import { nodeChoice } from "./node-choice.js";
import { player } from "./player.js";
import { presence, presences } from "./states.js";
import { until } from "./until.js";
import { along, ways } from "./ways.js";

/**
 * @typedef {import("./model.js").Run} Run
 * @typedef {import("./layout.js").Place} Place
 */

/** Changes that are listed. */
const LATEST = 8;
/** Pixels that a pointer may move while it clicks. */
const CLICK = 6;

/**
 * The way that the news took to a node, from its origin.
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
 * The next node in a direction.
 * @param {Place[]} places @param {Place} at @param {number} x @param {number} y
 */
const neighbour = (places, at, x, y) => {
	/** @param {Place} p */
	const far = p => {
		const dx = p.x - at.x, dy = p.y - at.y, ahead = dx * x + dy * y;

		return ahead <= 1e-6 ? Infinity : ahead + 3 * Math.abs(dx * y - dy * x);
	};
	const next = places.reduce((a, b) => far(b) < far(a) ? b : a, at);

	return far(next) === Infinity ? at : next;
};

/** @param {Run} run @param {(node: number) => void} open */
export const map = (run, open) => {
	const canvas = h("canvas", { tabindex: 0, role: "img" });
	const reading = h("p", { class: "reading", "aria-live": "polite" });
	const legend = h("p", { class: "key" }), latest = h("ol", { class: "latest" });
	/** @type {Place[]} */
	let places = [];
	/** @type {Map<number, Place>} */
	let of = new Map();
	let way = ways(places), view = picture(canvas, places), colours = byTime(run), moving = flights(run);
	let absences = presences(run);
	/** @type {Place | null} */
	let pointed = null;
	let mode = "", dragged = 0;
	const time = player(() => draw());
	const what = choice("Colours", value => {
		mode = value;
		change();
	});
	const about = nodeChoice("Node", run, () => change());
	const events = eventChoice(run);

	/**
	 * The way between two nodes by their ids.
	 * @param {number} from @param {number} to
	 */
	const between = (from, to) => {
		const a = of.get(from), b = of.get(to);

		return a && b ? [way(a, b)] : [];
	};

	const draw = () => {
		const t = time.now(), states = presence(absences, t);
		const told = pointed && mode === "time" ? chain(run, pointed.node.id) : [];

		view.draw({
			colours: colours.at(t), states, pointed,
			moving: moving(t).flatMap(({ from, to, share, lost }) =>
				between(from, to).map(w => ({ ...along(w, share), lost }))),
			paths: told.slice(1).flatMap((id, i) => between(told[i], id)),
		});
		/** @param {number} id @param {number} at */
		const say = (id, at) => [typed(run.name(id)), ` ${colours.say(id, at)}`];
		const state = pointed && states.get(pointed.node.id);

		put(reading, ...pointed ? [...say(pointed.node.id, t), state && `, ${state}`]
			: ["Point at a node, or use the arrow keys; Enter tells all about it."]);
		const changed = until(colours.changes, t, c => c.t);

		put(latest, ...colours.changes.slice(Math.max(0, changed - LATEST), changed).reverse()
			.map(c => h("li", {}, ...say(c.id, c.t))));
	};

	/** Other colours, or other data. */
	const change = () => {
		const { belief, event, node_stat: stats, packet } = run.data;
		/** @type {[string, string, boolean][]} */
		const modes = [
			["time", "when they learned of it", event.length > 0],
			["subject", "what others think of a node", belief.length > 0],
			["observer", "what a node thinks of others", belief.length > 0],
			["load", "how much they sent and received", stats.length > 0],
		];
		const offered = modes.filter(([, , there]) => there);

		mode = mode || (offered[0] || modes[0])[0];
		what.offer(offered.map(([value, text]) => [value, text]), mode);
		what.element.hidden = !offered.length;
		about.element.hidden = mode !== "subject" && mode !== "observer";
		colours = mode === "time" ? byTime(run) : mode === "load" ? byLoad(run)
			: byBelief(run, about.chosen(), mode === "observer");
		moving = flights(run);
		absences = presences(run);
		put(legend, ...offered.length ? colours.legend : [],
			...packet.length ? [sample("--c2", "packet"), sample("--c4", "lost")]
			: event.length ? [sample("--c2", "the news, on its way")] : []);
		const moves = colours.changes.length + packet.length + event.length > 0 || absences.some(a => a.state !== "up");

		time.element.classList.toggle("still", !moves);
		time.range(colours.from, colours.to, colours.changes.map(c => c.t));
	};

	/** @param {number} x @param {number} y */
	const towards = (x, y) => {
		pointed = neighbour(places, pointed || places[0], x, y);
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

	time.element.append(button("−", "Smaller", "-"), button("+", "Larger", "+"), button("⤢", "All of it", "0"));
	const element = section("map", "The network", h("div", { class: "stage" }, canvas,
		h("div", { class: "aside" }, events, what.element, about.element, legend, reading, latest), time.element));

	run.watch(() => {
		const { node: nodes, link: links } = run.data;

		element.hidden = !run.knowsNodes();
		if (nodes.length !== places.length) {
			places = layout(nodes, links);
			of = new Map(places.map(p => [p.node.id, p]));
			way = ways(places);
			view = picture(canvas, places);
			view.resize();
			canvas.setAttribute("aria-label",
				`Map of ${plural(nodes.length, "node")} and ${plural(links.length / 2, "link")}`);
		}
		change();
	});
	return element;
};
