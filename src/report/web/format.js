// SPDX-License-Identifier: MIT
// Number formatting that matches the command-line output.

/** @param {number} value formatted with four significant digits */
const four = value => value.toFixed(value < 9.9995 ? 3 : value < 99.995 ? 2 : 1);

/** @param {number | null | undefined} ns */
export const duration = ns => {
	if (ns === null || ns === undefined)
		return "–";
	if (!ns)
		return "0";
	const size = Math.abs(ns);

	return size < 1e6 ? `${(ns / 1e3).toFixed(1)} µs`
		: size < 1e9 ? `${(ns / 1e6).toFixed(1)} ms`
			: `${four(ns / 1e9)} s`;
};

/**
 * Format a duration with at most three digits, such as "10 ms" or "1.5 s".
 * @param {number} ns
 */
export const shortDuration = ns => {
	const [size, unit] = ns < 999.5e3 ? [1e3, "µs"] : ns < 999.5e6 ? [1e6, "ms"]
		: ns < 3600e9 ? [1e9, "s"] : ns < 172800e9 ? [3600e9, "h"] : [86400e9, "d"];

	return ns ? `${Number((ns / Number(size)).toPrecision(3))} ${unit}` : "0";
};

/**
 * Format a time of the run, to the millisecond.
 * @param {number} ns
 */
export const moment = ns => `${(ns / 1e9).toFixed(3)} s`;

/** @param {number} value @param {string} unit */
const scaled = (value, unit) => {
	const prefixes = ["", "k", "M", "G", "T"];
	let i = 0;

	for (; value >= 1000 && i < prefixes.length - 1; i++)
		value /= 1000;
	return `${Number(value.toPrecision(i ? 3 : 4))} ${prefixes[i]}${unit}`;
};

/** @param {number | null | undefined} value */
export const bytes = value => value === null || value === undefined ? "–" : scaled(value, "B");

/** @param {number | null | undefined} value */
export const bitRate = value => value === null || value === undefined ? "–" : scaled(value, "bit/s");

const WHOLE = new Intl.NumberFormat("en");

/** @param {number | null | undefined} value */
export const count = value => value === null || value === undefined ? "–" : WHOLE.format(value);

/** @param {number | null | undefined} fraction between 0 and 1 */
export const percent = fraction =>
	fraction === null || fraction === undefined ? "–" : `${Number((fraction * 100).toPrecision(3))} %`;

/** @param {number} n @param {string} one @param {string} [many] */
export const plural = (n, one, many = `${one}s`) => `${count(n)} ${n === 1 ? one : many}`;

/**
 * Typeset a sentence from the run's data: put a no-break space between a number and its unit, and write "us" as "µs".
 * @param {string} text
 */
export const sentence = text => text.replace(/(\d) (us|ms|s|%|k?B|MB)(?!\w)/g,
	(_, digit, unit) => `${digit}\u00a0${unit === "us" ? "µs" : unit}`);
