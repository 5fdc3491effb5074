// SPDX-License-Identifier: MIT
// The time control of the network map: a slider, buttons that step between changes, and playback.

import { h, put } from "./dom.js";
import { duration } from "./format.js";

const STEPS = 10000;
/** The duration of a complete playback in ms; 0 means real time. */
const SPEEDS = { slow: 30000, normal: 10000, fast: 3000, "real time": 0 };

/** @param {() => void} moved */
export const player = moved => {
	let from = 0, to = 1, now = 1, before = 0;
	/** @type {number[]} */
	let changes = [];
	let playing = false;

	const play = h("button", { type: "button", class: "play", click: () => playing ? stop() : start() }, "Play");
	/** @type {HTMLInputElement} */
	const slider = h("input", {
		type: "range", min: 0, max: STEPS, "aria-label": "Time",
		input: () => set(from + Number(slider.value) / STEPS * (to - from)),
	});
	const speed = h("select", {}, ...Object.keys(SPEEDS).map(name => h("option", {}, name)));
	const clock = h("output", { class: "clock" });
	const element = h("div", { class: "player" },
		play,
		h("button", { type: "button", "aria-label": "Previous change", click: () => step(-1) }, "‹"),
		h("button", { type: "button", "aria-label": "Next change", click: () => step(1) }, "›"),
		slider, clock, h("label", { class: "choice" }, "Speed ", speed));

	speed.value = "normal";

	/** @param {number} t */
	const set = t => {
		now = Math.min(Math.max(t, from), to);
		slider.value = String(Math.round((now - from) / (to - from || 1) * STEPS));
		slider.setAttribute("aria-valuetext", duration(now - from));
		put(clock, duration(now - from));
		moved();
	};

	const stop = () => {
		playing = false;
		put(play, "Play");
	};

	/** @param {number} time */
	const frame = time => {
		const whole = SPEEDS[/** @type {keyof SPEEDS} */ (speed.value)] || (to - from) / 1e6;

		if (!playing)
			return;
		set(now + (time - before) / whole * (to - from));
		before = time;
		if (now >= to)
			stop();
		else
			requestAnimationFrame(frame);
	};

	const start = () => {
		playing = true;
		put(play, "Pause");
		if (now >= to)
			set(from);
		before = performance.now();
		requestAnimationFrame(frame);
	};

	/** @param {number} by */
	const step = by => {
		stop();
		const next = by > 0 ? changes.find(t => t > now) : changes.filter(t => t < now).pop();

		set(next === undefined ? by > 0 ? to : from : next);
	};

	return {
		element,
		now: () => now,
		/** @param {number} t */
		seek: t => {
			stop();
			set(t);
		},
		/**
		 * Set the time range. If the slider is at the end, it stays at the end.
		 * @param {number} begin @param {number} end @param {number[]} at the times of changes, ascending
		 */
		range: (begin, end, at) => {
			const last = now >= to || begin !== from;

			[from, to, changes] = [begin, Math.max(end, begin + 1), at];
			set(last ? to : now);
		},
	};
};
