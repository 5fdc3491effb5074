// SPDX-License-Identifier: MIT
// The HTML report of a study: its Markdown report, with interactive charts instead of the images.

import { timeAxis } from "./axis.js";
import { chart } from "./chart.js";
import { choice, h, put } from "./dom.js";
import { count, duration, plural } from "./format.js";
import { intervals } from "./intervals.js";
import { markdown } from "./markdown.js";
import { by, groups, records } from "./model.js";

/**
 * @typedef {import("./model.js").Row} Row
 * @typedef {import("./chart.js").Curve} Curve
 * @typedef {import("./axis.js").Axis} Axis
 */

/**
 * The growth laws: each function gives the x of the model a + b x for N nodes.
 * @type {Record<string, (n: number) => number>}
 */
const LAWS = {
	"log N": n => Math.log(n),
	"sqrt(log N)": n => Math.sqrt(Math.log(n)),
	"log log N": n => Math.log(Math.log(n)),
	"log3 N + log2 ln N": n => Math.log(n) / Math.log(3) + Math.log2(Math.log(n)),
};
const SIZES_MAX = 8, STEPS = 60;

/**
 * Drop censored rows. If some runs ended before they had a value, the mean of the others is biased low.
 * @param {Row[]} rows
 */
const uncensored = rows => rows.filter(r => !r.censored);

/** @param {string} title @param {number[]} values @returns {Axis} an axis over the base-10 logarithms of the values */
const logAxis = (title, values) => {
	const from = Math.log10(Math.min(...values)), to = Math.log10(Math.max(...values));
	const digits = to - from < 1.99 ? [1, 2, 5] : [1], at = [];
	/** @param {number} x */
	const tick = x => count(Number((10 ** x).toPrecision(3)));

	for (let power = Math.floor(from); power <= to; power++)
		at.push(...digits.map(digit => power + Math.log10(digit)));
	return { title, from: from - 0.05, to: to + 0.05, at, tick, exact: x => `${title} = ${tick(x)}` };
};

/** @param {string} title @param {number} to @returns {Axis} */
const upTo = (title, to) => ({ title, from: 0, to: to * 1.05 || 1 });

/** @param {Row[]} rows of one series and quantile @returns {Pick<Curve, "points" | "band" | "dots">} */
const measured = rows => ({
	dots: true,
	points: rows.map(r => [Math.log10(r.n), r.rounds]),
	band: rows.map(r => [Math.log10(r.n), r.rounds - (r.rounds_se || 0), r.rounds + (r.rounds_se || 0)]),
});

/**
 * Chart the spread time against the number of nodes for all series.
 * @param {Row} data
 */
const growth = data => {
	const all = uncensored(records(data.growth)), picture = chart();
	/** @param {string} quantile */
	const draw = quantile => {
		const rows = all.filter(r => r.quantile === Number(quantile)), of = groups(rows, "series");

		picture.draw({
			title: `T${quantile} of all series against N`,
			x: logAxis("N", all.map(r => r.n)),
			y: upTo(`T${quantile}, rounds`, Math.max(...rows.map(r => r.rounds))),
			curves: records(data.series).map(s => ({ name: s.name, ...measured(of.get(s.id) || []) })),
		});
	};
	const { element, offer } = choice("Time until", draw);

	offer([50, 90, 99, 100].map(percent => [percent, `${percent} % are informed`]), 100);
	draw("100");
	return all.length ? h("div", {}, element, picture.element) : null;
};

/**
 * Return a curve of the best-fitting growth law for each quantile.
 * @param {Row} data
 * @param {number} series
 * @param {number[]} sizes
 */
const laws = (data, series, sizes) => records(data.fit).filter(f => f.series === series && LAWS[f.law]).map(f => {
	const from = Math.log10(Math.min(...sizes)), to = Math.log10(Math.max(...sizes));
	/** @type {Curve} */
	const curve = { name: f.law, quiet: true, points: [] };

	for (let i = 0; i <= STEPS; i++) {
		const x = from + (to - from) * i / STEPS;

		curve.points.push([x, f.a + f.b * LAWS[f.law](10 ** x)]);
	}
	return curve;
});

/**
 * Plot the fitted exponent lambda for ranges of N, which shows whether the growth law changes with N.
 * @param {Row} data
 * @param {number} series
 */
const windows = (data, series) => {
	const of = groups(records(data.window).filter(w => w.series === series), "quantile"), content = h("div");
	const names = new Map([[0, "log log N"], [0.5, "sqrt(log N)"], [1, "log N"]]);
	const axis = {
		title: "lambda", from: -1.5, to: 2.5,
		tick: (/** @type {number} */ value) => names.get(value) || String(value),
	};
	/** @param {string} quantile */
	const draw = quantile => put(content, intervals(axis, (of.get(Number(quantile)) || []).map(w => ({
		name: `N = ${count(w.n_low)} to ${count(w.n_high)}`, value: w.lambda, low: w.low, high: w.high,
		text: `${w.lambda.toFixed(2)} (${w.low.toFixed(2)} to ${w.high.toFixed(2)})`,
	})), 1));
	const { element, offer } = choice("Lambda of", draw), last = Math.max(...of.keys());

	if (!of.size)
		return null;
	offer([...of.keys()].map(quantile => [quantile, `T${quantile}`]), last);
	draw(String(last));
	return h("div", {}, element, content);
};

/**
 * Chart one series: its spread times against N, and its coverage curves for several N.
 * @param {Row} data
 * @param {number} series
 */
const seriesCharts = (data, series) => {
	const rows = uncensored(records(data.growth)).filter(r => r.series === series), sizes = rows.map(r => r.n);
	const curves = records(data.coverage).filter(c => c.series === series);
	const some = curves.filter((_, i) => i % Math.ceil(curves.length / SIZES_MAX) === 0);
	const times = chart(), spread = chart();

	times.draw({
		title: "T50, T90, T99 and T100 against N, and the laws that fit best",
		x: logAxis("N", sizes),
		y: upTo("time, rounds", Math.max(...rows.map(r => r.rounds))),
		curves: [...laws(data, series, sizes), ...[...groups(rows, "quantile")].map(([quantile, of]) =>
			({ name: `T${quantile}`, ...measured(of) }))],
	});
	spread.draw({
		title: "Informed nodes over time",
		x: { title: "time since publication, rounds", from: 0, to: Math.max(1, ...some.map(c => c.rounds)) },
		y: { title: "informed nodes, %", from: 0, to: 100 },
		curves: some.map(c => ({
			name: `N = ${count(c.n)}`,
			points: c.percent.map((/** @type {number} */ y, /** @type {number} */ i) =>
				[c.rounds * i / (c.percent.length - 1), y]),
		})),
	});
	return h("div", {}, h("div", { class: "pair" }, rows.length ? times.element : null, spread.element),
		windows(data, series));
};

/** @param {Row} quantity @returns {(value: number) => string} */
const formatter = quantity => quantity.is_time ? duration : value => count(Number(value.toPrecision(4)));

/**
 * Plot the points of a categorical parameter, each with its confidence interval.
 * @param {Row} figure
 * @param {Row} quantity
 * @param {Row[]} rows
 */
const categorical = (figure, quantity, rows) => {
	const format = formatter(quantity), to = Math.max(...rows.map(r => r.high === null ? r.mean : r.high)) * 1.05 || 1;
	const axis = quantity.is_time ? timeAxis(quantity.title, 0, to) : { title: quantity.title, from: 0, to };

	return intervals(axis, rows.map(r => ({
		name: [figure.words[r.x], figure.lines.length > 1 && figure.lines[r.line]].filter(Boolean).join(", "),
		value: r.mean, low: r.censored ? r.mean : r.low, high: r.high, bad: r.censored > 0,
		text: r.censored ? `at least ${format(r.mean)}`
			: r.low === null ? format(r.mean) : `${format(r.mean)} (${format(r.low)} to ${format(r.high)})`,
	})));
};

/**
 * Plot the points of a numeric parameter as curves.
 * @param {Row} figure
 * @param {Row} quantity
 * @param {Row[]} rows
 */
const numeric = (figure, quantity, rows) => {
	const picture = chart(), format = formatter(quantity);
	const to = Math.max(...rows.map(r => r.high === null ? r.mean : r.high));
	/** @param {Row} r */
	const x = r => figure.logarithmic ? Math.log10(r.x) : r.x;
	const values = rows.map(r => r.x), of = groups(uncensored(rows), "line"), bounds = rows.filter(r => r.censored);

	picture.draw({
		title: `${quantity.title} against ${figure.title}`,
		x: figure.logarithmic ? logAxis(figure.title, values)
			: {
				title: figure.title, from: Math.min(...values), to: Math.max(...values),
				whole: values.every(Number.isInteger),
			},
		y: quantity.is_time ? timeAxis(quantity.title, 0, to * 1.05) : { ...upTo(quantity.title, to), exact: format },
		curves: [...figure.lines.map((/** @type {string} */ name, /** @type {number} */ i) => {
			const own = (of.get(i) || []).sort((a, b) => a.x - b.x);

			return {
				name: name || quantity.title, dots: true, points: own.map(r => [x(r), r.mean]),
				band: own.filter(r => r.low !== null).map(r => [x(r), r.low, r.high]),
			};
		}), ...[...groups(bounds, "line")].map(([line, own]) => ({
			name: `${figure.lines[line] || quantity.title}, at least`, dots: true,
			points: own.sort((a, b) => a.x - b.x).map(r => [x(r), r.mean]),
		}))].filter(curve => curve.points.length || !bounds.length),
	});
	return picture.element;
};

/**
 * Plot the estimates of all points of the study for a selectable quantity.
 * @param {Row} data
 * @param {Row} figure
 */
const estimates = (data, figure) => {
	const places = by(records(figure.place), "point"), quantities = by(records(data.quantity), "key");
	const all = groups(records(data.estimate).filter(e => places.has(e.point)), "quantity");
	const content = h("div"), keys = [...quantities.keys()].filter(key => all.has(key));
	/** @param {string} key */
	const draw = key => {
		const rows = (all.get(key) || []).map(e => ({ ...e, ...places.get(e.point) }));
		const drawn = rows.map(r => r.censored ? { ...r, mean: r.at_least } : r).filter(r => r.mean !== null);
		const left = rows.length - drawn.length;

		put(content, drawn.length && (figure.words ? categorical : numeric)(figure, quantities.get(key) || {}, drawn),
			left > 0 && h("p", { class: "note" },
				`Not drawn: ${plural(left, "point")} with runs that ended before they had a value.`));
	};
	const { element, offer } = choice("Quantity", draw);
	const first = keys.includes("T100") ? "T100" : keys[0];

	if (!first)
		return null;
	offer(keys.map(key => [key, (quantities.get(key) || {}).title]), first);
	draw(first);
	return h("div", {}, element, content);
};

/** @param {Row} data */
export const studyPage = data => markdown(data.report, file => {
	if (!(file.startsWith("estimates") ? data.figures : data.growth))
		return file.startsWith("series") ? null : h("p", { class: "note" }, "The study is too large to chart.");
	const figure = (data.figures || []).find((/** @type {Row} */ f) => f.file === file);
	const [, series] = /^series-(\d+)\.svg$/.exec(file) || [];

	return figure ? estimates(data, figure) : series ? seriesCharts(data, Number(series)) : growth(data);
});
