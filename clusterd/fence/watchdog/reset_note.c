/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/fence/watchdog/reset_note.h"

#include "base/base.h"
#include "base/thread.h"
#include "proto/ids.h"

#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define END_WAIT_MS 300 /* the next clusterd has to feed the watchdog in time */
#define FILE_NAME "reset"

static const char *const words[] = {
    [HV__RESET_BY__RESET_WATCHDOG] = "watchdog", [HV__RESET_BY__RESET_SELF_FENCE] = "self-fence"};

struct reset_note {
	char *folder, *path, *boot_id;
	Hv__ResetBy found;
	char found_boot[HV_NAME_MAX + 1];
	_Atomic Hv__ResetBy expected;
	atomic_uint unwritten; /* changes; a thread runs while there are any */
};

static void read_note(struct reset_note *r)
{
	FILE *f = fopen(r->path, "re");
	char word[16];

	if (!f)
		return;
	if (fscanf(f, "%15s %63s", word, r->found_boot) == 2)
		for (size_t i = 1; i < ARRAY_SIZE(words); i++)
			if (strcmp(word, words[i]) == 0)
				r->found = (Hv__ResetBy)i;
	fclose(f);
}

struct reset_note *reset_note_new(const char *state_dir, const char *boot_id)
{
	struct reset_note *r = hv_xcalloc(1, sizeof(*r));

	r->folder = hv_xstrdup(state_dir);
	r->path = hv_xasprintf("%s/" FILE_NAME, state_dir);
	r->boot_id = hv_xstrdup(boot_id);
	read_note(r);
	if (strcmp(r->found_boot, boot_id) == 0) {
		r->expected = r->found;
		r->found = HV__RESET_BY__RESET_UNKNOWN;
	}
	return r;
}

Hv__ResetBy reset_note_found(const struct reset_note *r, const char **ret_boot_id)
{
	*ret_boot_id = r->found_boot;
	return r->found;
}

static void sync_and_close(int fd)
{
	if (fd < 0)
		return;
	fsync(fd);
	close(fd);
}

static void *write_note(void *user)
{
	struct reset_note *r = user;

	do {
		int fd = open(r->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
		Hv__ResetBy by = r->expected;

		if (fd >= 0 && by)
			dprintf(fd, "%s %s\n", words[by], r->boot_id);
		sync_and_close(fd);
		sync_and_close(open(r->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
	} while (--r->unwritten);
	return NULL;
}

void reset_note_expect(struct reset_note *r, Hv__ResetBy by)
{
	if (r->expected == by || r->expected == HV__RESET_BY__RESET_SELF_FENCE)
		return;
	r->expected = by;
	if (!r->unwritten++ && !thread_start(write_note, r))
		r->unwritten = 0;
}

void reset_note_free(struct reset_note *r)
{
	if (!r)
		return;
	for (int ms = 0; r->unwritten && ms < END_WAIT_MS; ms++)
		poll(NULL, 0, 1);
	if (r->unwritten)
		return; /* the thread still needs the note */
	free(r->folder);
	free(r->path);
	free(r->boot_id);
	free(r);
}
