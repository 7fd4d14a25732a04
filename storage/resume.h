/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * resume.h - going on with a new volume whose writer has died. Errors end the program.
 *
 * The writer keeps a *note* of its progress in a small file (small_file.h) beside the volume.
 */
#ifndef HV_STORAGE_RESUME_H
#define HV_STORAGE_RESUME_H

#include "storage/volume.h"

struct volume_stamp {
	char identity[HV_NAME_MAX + 1]; /* "": the volume is missing */
	uint64_t length;		/* only grows; 0: the kind has none */
};

/* All members are set. */
struct resume_verbs {
	struct volume_stamp (*stamp)(const char *name);
	/* False: the former writer still has the volume, or has left it unreadable. Calls `beat` while it waits. */
	bool (*take_over)(struct volume v, uint64_t patience_s, void (*beat)(void));
	uint64_t (*used_bytes)(const char *name, const struct volume_stamp *stamp);

	/* Malloc'ed. */
	char *(*note_name)(const char *name, const char *word);
	/* Before the volume is made: marks it as unfinished, if it may be local to a host. */
	void (*note_begin)(const char *note);
	bool (*note_has_text)(const char *note);
	/* The volume was discarded: makes sure that the note does not fit the next one's stamp. */
	void (*note_outdate)(const char *note);
	/* Durable. */
	void (*note_delete)(const char *note);
};
const struct resume_verbs *volume_resume_verbs(const char *name);

#endif
