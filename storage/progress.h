/* SPDX-License-Identifier: GPL-2.0-or-later */
/* progress.h - a helper program prints its progress, as storage/program.h reads it. */
#ifndef HV_STORAGE_PROGRESS_H
#define HV_STORAGE_PROGRESS_H

#include "storage/program.h"

/* The work has `count` parts of equal weight, and part `index` begins. */
void progress_part(size_t index, size_t count);
/* Splits the present part in two, of which the first begins. */
void progress_halve(void);
void progress_next_half(void);
/* The present part has `count` pieces, and piece `index` begins. */
void progress_piece(size_t index, size_t count);
void progress(uint64_t done, uint64_t total);
/* The same with a child's progress. */
void progress_pass_on(struct program *p);
/* For a program whose output is a stream of frames. */
void progress_mute(void);
/* For its forked child, which has an output of its own. */
void progress_unmute(void);
/* Tells of progress that has no percentage. */
void progress_advance(void);
/* `beat` is called every few seconds while this program waits for a storage that has its own time limit. */
void progress_on_beat(void (*beat)(void *user), void *user);
void progress_beat(void);
#define PROGRESS_BEAT_MS 3000
/* Waits for qemu-img, and passes its progress on. */
void await_program(struct program *p);
/* Waits for qemu-img, which must succeed in writing `path`. Frees `p`. */
void finish_program(struct program *p, const char *path);

#endif
