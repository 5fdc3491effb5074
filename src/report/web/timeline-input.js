// SPDX-License-Identifier: MIT
// The pointer and the keyboard on the timeline: they move the cursor, select a period and zoom.

/** @typedef {import("./timeline.js").Plot} Plot */

/** A pointer that moves fewer pixels than this clicks. An arrow key moves by 1/STEPS of the visible period. */
const CLICK = 4, STEPS = 100;

/** @param {number} a @param {number} b */
const between = (a, b) => ({ from: Math.min(a, b), to: Math.max(a, b) });

/**
 * Select a short period around a time.
 * @param {Plot} plot @param {number} t
 */
const selectAround = (plot, t) => {
	const { run, scale } = plot, step = (scale.to - scale.from) / STEPS;

	run.select({ from: Math.max(t - step, 0), to: Math.min(t + step, plot.end()), at: t });
};

/** @param {Plot} plot @param {number} t the time that stays in place @param {number} factor */
const zoomAround = (plot, t, factor) =>
	plot.zoom(t - (t - plot.scale.from) / factor, t + (plot.scale.to - t) / factor);

/** @param {Plot} plot @param {MouseEvent} event @returns {import("./timeline.js").Cursor} */
const cursorAt = (plot, { clientX, clientY }) => {
	const { from, to, left, right } = plot.scale, x = clientX - plot.element.getBoundingClientRect().left;
	const below = plot.panels.findIndex((_, i) => plot.picture(i).bottom >= clientY);
	const panel = below < 0 ? plot.panels.length - 1 : below;

	return {
		t: from + Math.min(Math.max((x - left) / (right - left), 0), 1) * (to - from),
		panel, y: clientY - plot.picture(panel).top,
	};
};

/** @param {Plot} plot */
const listenToPointer = plot => {
	const { element } = plot;
	/** @type {{t: number, x: number} | undefined} */
	let pressed;
	const release = () => {
		pressed = plot.dragged = undefined;
		plot.drawSelection();
	};

	element.addEventListener("pointerdown", event => {
		if (event.button)
			return;
		pressed = { t: cursorAt(plot, event).t, x: event.clientX };
		element.setPointerCapture(event.pointerId);
	});
	element.addEventListener("pointermove", event => {
		const cursor = cursorAt(plot, event);

		if (pressed && (plot.dragged || Math.abs(event.clientX - pressed.x) >= CLICK))
			plot.dragged = between(pressed.t, cursor.t);
		plot.drawSelection();
		plot.point(cursor);
	});
	element.addEventListener("pointerup", () => {
		if (plot.dragged)
			plot.run.select({ ...plot.dragged, at: (plot.dragged.from + plot.dragged.to) / 2 });
		else if (pressed)
			selectAround(plot, pressed.t);
		release();
	});
	element.addEventListener("pointercancel", release);
	element.addEventListener("pointerleave", () => plot.point(undefined));
	element.addEventListener("wheel", event => {
		if (!event.ctrlKey && !event.metaKey)
			return;
		event.preventDefault();
		zoomAround(plot, cursorAt(plot, event).t, Math.exp(-event.deltaY / 200));
	}, { passive: false });
};

/** @param {Plot} plot */
const listenToKeys = plot => {
	/** @type {number | undefined} the time at which Shift began a selection */
	let anchor;

	/** @param {number} steps @param {boolean} selects */
	const move = (steps, selects) => {
		const { from, to } = plot.scale, { t: before, panel } = plot.cursor || { t: from, panel: 1 };
		const t = Math.min(Math.max(before + steps * (to - from) / STEPS, 0), plot.end());
		const pan = Math.min(t - from, 0) + Math.max(t - to, 0);

		if (pan)
			plot.zoom(from + pan, to + pan);
		plot.point({ t, panel });
		anchor = !selects ? undefined : anchor === undefined ? before : anchor;
		if (anchor !== undefined)
			plot.run.select({ ...between(anchor, t), at: t });
	};

	/** @param {number} by */
	const changePanel = by => {
		const { t, panel } = plot.cursor || { t: plot.scale.from, panel: 0 };
		const next = Math.min(Math.max(panel + by, 0), plot.panels.length - 2);

		plot.stack.children[next].scrollIntoView({ block: "nearest" });
		plot.point({ t, panel: next });
	};

	const now = () => plot.cursor ? plot.cursor.t : (plot.scale.from + plot.scale.to) / 2;
	/** @type {Record<string, (shift: boolean) => void>} */
	const keys = {
		ArrowLeft: shift => move(-1, shift), ArrowRight: shift => move(1, shift),
		PageUp: shift => move(-10, shift), PageDown: shift => move(10, shift),
		Home: shift => move(-Infinity, shift), End: shift => move(Infinity, shift),
		ArrowUp: () => changePanel(-1), ArrowDown: () => changePanel(1),
		"+": () => zoomAround(plot, now(), 2), "-": () => zoomAround(plot, now(), 0.5), 0: () => plot.zoom(0, Infinity),
		Enter: () => selectAround(plot, now()),
		Escape: () => {
			anchor = undefined;
			plot.run.select(undefined);
		},
	};

	plot.element.addEventListener("keydown", event => {
		if (!keys[event.key] || event.ctrlKey || event.metaKey || event.altKey)
			return;
		event.preventDefault();
		keys[event.key](event.shiftKey);
	});
	plot.element.addEventListener("blur", () => plot.point(undefined));
};

/** @param {Plot} plot */
export const timelineInput = plot => {
	listenToPointer(plot);
	listenToKeys(plot);
};
