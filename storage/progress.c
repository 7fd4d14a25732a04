/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/progress.h"

#include "base/fail.h"
#include "base/progress_mark.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

static size_t part_index, part_count = 1, piece_index, piece_count = 1;

void progress_part(size_t index, size_t count)
{
	part_index = index;
	part_count = count;
}

void progress_halve(void)
{
	progress_part(2 * part_index, 2 * part_count);
}

void progress_next_half(void)
{
	if (part_index + 1 < part_count)
		part_index++;
}

void progress_piece(size_t index, size_t count)
{
	piece_index = index;
	piece_count = count;
}

static unsigned shown;

void progress_mute(void)
{
	shown = UINT_MAX;
}

void progress_unmute(void)
{
	shown = 0;
}

void progress_advance(void)
{
	if (shown != UINT_MAX)
		progress_mark();
}

void progress(uint64_t done, uint64_t total)
{
	static uint64_t former;
	uint64_t of_part =
	    (piece_index * 100 + (done < total ? done * 100 / total : 100)) / piece_count;
	unsigned percent = (unsigned)((part_index * 100 + of_part) / part_count);

	if (done != former)
		progress_advance();
	former = done;
	if (percent > shown) {
		shown = percent;
		dprintf(STDOUT_FILENO, "(%u/100%%)\r", percent);
	}
}

void progress_pass_on(struct program *p)
{
	static uint64_t passed_us;
	uint64_t at_us = program_progress_us(p);

	if (at_us != passed_us)
		progress_advance();
	passed_us = at_us;
	progress(program_permille(p), 1000);
}

static struct {
	void (*call)(void *user);
	void *user;
} on_beat;

void progress_on_beat(void (*beat)(void *user), void *user)
{
	on_beat.call = beat;
	on_beat.user = user;
}

void progress_beat(void)
{
	if (on_beat.call)
		on_beat.call(on_beat.user);
}

void await_program(struct program *p)
{
	while (!program_wait(p, 200))
		progress_pass_on(p);
}

void finish_program(struct program *p, const char *path)
{
	await_program(p);
	if (program_error(p))
		fail(HV_IO, "cannot make %s: %s", path, program_error(p));
	program_free(p);
}
