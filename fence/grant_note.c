/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/grant_note.h"

#include "base/file.h"

#include <string.h>

#define NAME "%s/refusers"
#define FIRST_ROUNDS 5 /* an echo takes three at most */

struct grant_note grant_note_of(const struct lease *l, const struct lease_orders *o)
{
	struct grant_note note = {0};
	size_t count = 0;

	for (size_t i = 0; i < o->n_hosts; i++) {
		const struct lease_heard *h =
		    lease_heard(&l->report, o, o->hosts[i].id, l->report.at_us);

		/* A new keeper has its predecessor's echoes, but not the grants that came with them. */
		if (h && l->number > FIRST_ROUNDS && l->peers[i].nonce &&
		    l->peers[i].granted_us < h->echoed_us)
			note.refusers[count++] = h->id;
	}
	return note;
}

void grant_note_write(const char *folder, struct grant_note note)
{
	static struct grant_note written;
	static bool has_written;
	_cleanup_free_ char *path = NULL;

	if (has_written && memcmp(&note, &written, sizeof(note)) == 0)
		return;
	path = hv_xasprintf(NAME, folder);
	written = note;
	has_written =
	    file_replace(path, &note, sizeof(note), &(struct file_options){.flags = FILE_VOLATILE});
}

struct grant_note grant_note_read(const char *folder)
{
	_cleanup_free_ char *path = hv_xasprintf(NAME, folder);
	struct grant_note note = {0};
	size_t len = 0;
	_cleanup_free_ char *data = file_load(path, sizeof(note), &len);

	if (data && len == sizeof(note))
		memcpy(&note, data, len);
	return note;
}
