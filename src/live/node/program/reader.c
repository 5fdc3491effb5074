/* SPDX-License-Identifier: MIT */
/* The part of the program supervisor that reads the program's output, and passes each line to the parts that
 * store or search it. */
#include <fcntl.h>
#include <sys/mman.h>

#include "live/node/program/supervisor.h"
#include "live/node/program/maelstrom.h"
#include "live/node/program/state_watcher.h"
#include "live/node/triggers.h"

enum {
	FILE_LINES = 2,	     /* index of the line buffer for "informed.file" */
	PIPE_READS_MAX = 16, /* enough to empty the largest pipe */
};

static void handle_line(const struct gn_line_buffer *l, const struct gn_buffered_line *line)
{
	struct gn_supervisor *s = l->context;
	const bool from_file = l == &s->lines[FILE_LINES], is_new = line->state != GN_LINE_PIECE;
	const enum gn_stream stream = l == s->lines ? GN_STREAM_STDOUT : GN_STREAM_STDERR;
	const struct gn_pattern_subject subject = { line->text, line->n, line->continued,
						    line->state != GN_LINE_COMPLETE };

	if (is_new && (s->informed || (s->program->informed && !s->maelstrom)))
		gn_supervisor_find_events(s, line, &subject,
					  s->informed && from_file == (s->program->informed_file != NULL));
	if (from_file)
		return;
	if (line->state != GN_LINE_UNFINISHED) {
		/* The line is saved first, because it may fire a trigger that kills this process. */
		gn_program_output_add(&s->output, stream, line->text, line->n, line->t);
		gn_state_watchers_match_line(s, &subject, line->t);
	}
	if (is_new && s->probing && s->ready && gn_pattern_find(s->ready, &subject))
		gn_supervisor_notify_ready(s);
	if (line->state == GN_LINE_UNFINISHED)
		return;
	gn_triggers_count_line(&subject, line->t);
	if (s->maelstrom && stream == GN_STREAM_STDOUT && !line->continued)
		gn_maelstrom_handle_line(s->maelstrom, line->text, line->n);
}

/* Read once from the pipe for stdout (@i is 0) or stderr (1). The supervisor keeps the write ends open, so
 * the pipes never end. Return: whether there was any data. */
static bool read_output(struct gn_supervisor *s, ptrdiff_t i)
{
	char data[64 * 1024];
	const ssize_t n = read(s->inputs[i].fd, data, sizeof(data));

	if (n > 0)
		gn_line_buffer_add(&s->lines[i], data, (size_t)n);
	return n > 0;
}

static void on_output(struct gn_descriptor *d)
{
	struct gn_supervisor *s = d->context;

	read_output(s, d - s->inputs);
}

void gn_supervisor_flush_output(struct gn_supervisor *s)
{
	if (s->program->informed_file)
		gn_follower_flush(&s->file);
	for (int i = 0; i < 2; i++) {
		/* Bound the loop, because another process may still be writing. */
		for (int reads = 0; reads < PIPE_READS_MAX && read_output(s, i); reads++)
			;
		gn_line_buffer_finish(&s->lines[i]);
	}
}

/* ---- setup ---- */

static int open_pipes(struct gn_supervisor *s, struct gn_err *err)
{
	const size_t size = (FILE_LINES + 1) * sizeof(*s->lines);

	s->lines = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (s->lines == MAP_FAILED)
		gn_out_of_memory();
	/* Short lines touch only a few pages, but a transparent huge page would cost 2 MiB in every node. */
	madvise(s->lines, size, MADV_NOHUGEPAGE);
	for (int i = 0; i <= FILE_LINES; i++) {
		s->lines[i].take = handle_line;
		s->lines[i].context = s;
	}
	for (int i = 0; i < 2; i++) {
		int ends[2];

		if (pipe2(ends, O_CLOEXEC) < 0)
			return gn_fail(err, -errno, "cannot create a pipe for the program's output: %m");
		fcntl(ends[0], F_SETFL, O_NONBLOCK);
		s->ends[i] = ends[1];
		if (gn_supervisor_watch(s, &s->inputs[i], ends[0], on_output) < 0)
			return gn_fail(err, -ENOMEM,
				       "cannot add the program's output pipe to the event loop");
	}
	return 0;
}

int gn_supervisor_open_output(struct gn_supervisor *s, struct gn_err *err)
{
	int r = open_pipes(s, err);

	if (r == 0 && s->program->informed && *s->program->informed)
		r = gn_pattern_new(s->program->informed, &s->informed, err);
	if (r == 0 && s->program->ready.output)
		r = gn_pattern_new(s->program->ready.output, &s->ready, err);
	if (r == 0 && s->program->informed_file)
		r = gn_follower_open(&s->file, s->program->informed_file, &s->loop, &s->lines[FILE_LINES],
				     err);
	return r ?: gn_supervisor_open_events(s, err);
}
