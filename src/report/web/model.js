// SPDX-License-Identifier: MIT
// The data model of a run; gossipnet-view(7) specifies the data. Each row becomes an object keyed by column name.

/**
 * @typedef {Record<string, any>} Row
 * @typedef {{columns: string[], rows: any[][]}} Table
 * @typedef {object} Rest the fields that are not tables
 * @property {Row} meta
 * @property {boolean} live
 * @property {number} t_ns
 * @property {string} next
 * @property {string[]} [headline]
 * @property {number} [alarms] how many sentences of the headline are alarms
 * @property {string[]} [left_out]
 * @property {Row[]} [paths]
 * @property {Row[]} [cdf]
 * @property {string} [topology]
 * @property {number} [wait_ms]
 * @property {number} [latency_bucket_ns] the widest bucket of all responses
 * @property {number} [failure_bucket_ns]
 * @property {string} [lost] the error of the last failed request
 *
 * @typedef {Record<typeof TABLES[number], Row[]> & Rest} Data
 */

/** A response appends rows to these tables, and replaces all other fields. */
const GROWING = /** @type {const} */ (["arrival", "forgotten", "action", "belief", "presence", "output", "packet",
	"fault_node", "latency", "failure", "state", "resource", "traffic"]);
const TABLES = /** @type {const} */ ([...GROWING, "node", "link", "parameter", "event", "spread", "coverage",
	"detection", "false_alarm", "fidelity", "node_stat", "link_stat", "command", "fault", "client", "outage", "impact",
	"candidate", "agreement", "leadership", "durability", "lost_write", "output_total", "delay", "link_down",
	"container", "message_kind", "message_node", "machine", "machine_stat", "tunnel", "verb",
	"consistency", "anomaly", "witness", "staleness", "mark", "finding", "course", "course_note"]);

/** @param {any} part */
const isTable = part => part && Array.isArray(part.columns) && Array.isArray(part.rows);

/** @param {Table} table @returns {Row[]} */
export const records = ({ columns, rows }) => rows.map(row => {
	/** @type {Row} */
	const record = {};

	for (let i = 0; i < columns.length; i++)
		record[columns[i]] = row[i];
	return record;
});

/** @param {Row[]} rows @param {string} key @returns {Map<any, Row>} */
export const by = (rows, key) => new Map(rows.map(row => [row[key], row]));

/** @param {Row[]} rows @param {string} key @returns {Map<any, Row[]>} */
export const groups = (rows, key) => {
	const map = new Map();

	for (const row of rows) {
		const group = map.get(row[key]);

		if (group)
			group.push(row);
		else
			map.set(row[key], [row]);
	}
	return map;
};

/**
 * Cache a function of a table. An update replaces the array of a table that has changed.
 * @template T
 * @param {(rows: Row[]) => T} compute @returns {(rows: Row[]) => T}
 */
export const memoized = compute => {
	const known = new WeakMap();

	return rows => known.get(rows) || known.set(rows, compute(rows)).get(rows);
};

/** The data of a run and what the user has selected. Sections of the report subscribe to changes with watch(). */
export class Run {
	/** @param {Row} data */
	constructor(data) {
		/** @type {Data} */
		this.data = Object.create(null);
		/** @type {{draw: () => void, parts: (keyof Data)[], seen: any[]}[]} */
		this.watchers = [];
		/** @type {number | undefined} */
		this.event = undefined;
		this.userSelected = false;
		/** @type {{from: number, to: number, at: number} | undefined} a period, and the time that the map shows */
		this.selection = undefined;
		/** @type {Row | undefined} a copy of the chosen anomaly; choosing it again is a change too */
		this.witnessChoice = undefined;
		/** @type {Set<number> | undefined} the nodes that the timeline shows, unless it shows all */
		this.shown = undefined;
		/** @type {Map<number, Row>} */
		this.nodes = new Map();
		/** @type {Map<number, Row>} */
		this.machines = new Map();
		/** @type {Map<number, Row[]>} */
		this.arrivals = new Map();
		for (const name of TABLES)
			this.data[name] = [];
		this.update(data);
	}

	/** @param {Row} response the initial data or an incremental update */
	update(response) {
		const data = /** @type {Row} */ (this.data), growing = /** @type {readonly string[]} */ (GROWING);

		for (const [name, part] of Object.entries(response))
			if (!isTable(part))
				data[name] = name.endsWith("_bucket_ns") ? Math.max(data[name] || 0, part) : part;
			else if (!growing.includes(name))
				data[name] = records(part);
			else if (part.rows.length)
				data[name] = data[name].concat(records(part));
		this.nodes = by(this.data.node, "id");
		this.machines = by(this.data.machine, "id");
		this.joinSpread();
		this.arrivals = groups(this.data.arrival, "event");
		if (!this.userSelected)
			this.event = this.data.live ? this.newest() : this.slowest();
		this.changed();
	}

	/** @param {number | null} id @returns {string | undefined} */
	machineName(id) {
		return this.machines.get(id ?? 0)?.name;
	}

	/** Copy the columns of the table `spread` into the rows of the events. */
	joinSpread() {
		const spread = by(this.data.spread, "event");
		const unknown = {
			nodes: this.data.meta.counted, informed: 0, t50_ns: null, t90_ns: null, t99_ns: null, t100_ns: null,
		};

		for (const event of this.data.event)
			Object.assign(event, spread.get(event.id) || unknown);
	}

	/** Return the ID of the slowest or an incomplete event, which is selected by default in a finished run. */
	slowest() {
		const events = this.data.event;
		/** @param {Row} e */
		const slow = e => e.t100_ns === null ? Infinity : e.t100_ns;

		return events.length ? events.reduce((a, b) => slow(b) > slow(a) ? b : a).id : undefined;
	}

	/** Return the ID of the newest event, which is selected by default in a live run. */
	newest() {
		return this.data.event.reduce((newest, { id }) => Math.max(newest, id), 0) || undefined;
	}

	/** @param {number} event */
	choose(event) {
		this.userSelected = true;
		this.event = event;
		this.changed();
	}

	/** @param {number} id of an anomaly */
	chooseWitness(id) {
		this.witnessChoice = { ...this.data.anomaly.find(a => a.id === id) };
		this.changed();
	}

	/** @returns {Row | undefined} the anomaly whose witness the timeline shows; at first, the stalest read */
	witness() {
		const { anomaly } = this.data;

		// The IDs change while a run is in progress.
		return anomaly.find(a => ["history", "kind", "text"].every(key => a[key] === this.witnessChoice?.[key])) ||
			anomaly.find(a => a.place === 1);
	}

	hasSeveralHistories() {
		return groups(this.data.consistency, "history").size > 1;
	}

	/** @param {Run["selection"]} period */
	select(period) {
		this.selection = period;
		this.changed();
	}

	/**
	 * Limit the timeline to some nodes. A word selects the node with that name, or else all whose names contain it.
	 * @param {string} text
	 */
	filter(text) {
		const { node } = this.data, words = text.split(/[\s,]+/).filter(Boolean);

		this.shown = !words.length ? undefined : new Set(words.flatMap(word =>
			node.find(n => n.name === word) || node.filter(n => n.name.includes(word))).map(n => n.id));
		this.changed();
	}

	/** @param {number} node */
	isShown(node) {
		return !this.shown || this.shown.has(node);
	}

	/** Test whether the run observed a service through clients or states. */
	isService() {
		return this.data.client.length + this.data.state.length > 0;
	}

	/** Test whether the members communicated over streams. */
	usesStreams() {
		return Boolean(this.data.meta.message_kinds);
	}

	/**
	 * @param {() => void} draw called immediately and after each change
	 * @param {(keyof Data)[]} parts the fields to watch; default: all fields and the selections
	 */
	watch(draw, ...parts) {
		this.watchers.push({ draw, parts, seen: parts.map(name => this.data[name]) });
		draw();
	}

	changed() {
		for (const watcher of this.watchers) {
			const now = watcher.parts.map(name => this.data[name]);

			if (!now.length || now.some((part, i) => part !== watcher.seen[i])) {
				watcher.seen = now;
				watcher.draw();
			}
		}
	}

	/** Test whether the data describe individual nodes. With `log: coverage`, they list only the events' origins. */
	knowsNodes() {
		const { node, arrival, belief, meta } = this.data;

		return node.length > 0 && (node.length >= meta.nodes || arrival.length + belief.length > 0);
	}

	/** @param {number} id */
	name(id) {
		const node = this.nodes.get(id);

		return node ? node.name : `node ${id}`;
	}

	/** @param {Row} event */
	label(event) {
		return event.label ? event.label : `event ${event.id}`;
	}

	/** Return the selected event, or undefined if the run has no events. */
	chosen() {
		return this.data.event.find(e => e.id === this.event);
	}

	/**
	 * Return the first arrival of an event at each node.
	 * @param {number | undefined} event default: the selected event
	 */
	learned(event = this.event) {
		return this.arrivals.get(event || 0) || [];
	}

	/** @param {Row} link one direction of a link */
	linkName(link) {
		return `${this.name(link.src)} → ${this.name(link.dst)}`;
	}
}
