/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * At each step qemu-img asks both volumes where the rest of them has data. librbd's answer takes time
 * with the size of that rest, so a large image would take days. Our own NBD server asks it only once.
 */
#include "storage/compare.h"

#include "base/fail.h"
#include "base/text.h"
#include "storage/folder/files.h"
#include "storage/progress.h"
#include "storage/qemu_img.h"
#include "storage/tracking.h"

#include <fcntl.h>
#include <unistd.h>

#define EXPORT "volume"
#define PROGRESS_POLL_MS 200

struct side {
	char *address;
	struct program *server; /* NULL: qemu-img opens the volume itself */
	int socket;
};

static void side_done(struct side *s)
{
	program_free(s->server);
	if (s->socket >= 0)
		close(s->socket);
	free(s->address);
}

/* The socket is unlinked once it listens, so a comparison that is killed leaves no folder. */
static struct side served_side(const char *name)
{
	char folder[] = "/tmp/hvcluster-compare-XXXXXX";
	_cleanup_free_ char *socket = NULL, *ready = NULL;
	struct side s = {0};

	if (!mkdtemp(folder))
		fail_errno("make", folder);
	socket = path_join(folder, "socket");
	ready = path_join(folder, "ready");
	s.server = volume_serve(name, EXPORT, socket, ready);
	program_await_file(s.server, ready);
	s.socket = open(socket, O_PATH | O_CLOEXEC);
	folder_clear(folder, DELETE_NO_DATA);
	rmdir(folder);
	if (program_wait(s.server, 0) || s.socket < 0)
		fail(HV_IO, "cannot read %s back: %s", name,
		     program_wait(s.server, 0) && program_error(s.server) ? program_error(s.server)
									  : "its server is gone");
	s.address =
	    hv_xasprintf("nbd+unix:///" EXPORT "?socket=/proc/%d/fd/%d", (int)getpid(), s.socket);
	return s;
}

static struct side side_of(const struct open_volume *o)
{
	if (volume_has(o->volume.name, CAN_TRACK))
		return served_side(o->volume.name);
	return (struct side){.address = hv_xstrdup(o->address), .socket = -1};
}

/* The kernel does not count what qemu-img reads from sockets, so the server tells of that progress. */
static void await_comparison(struct program *p, struct program *server)
{
	uint64_t served_us = 0;

	while (!program_wait(p, PROGRESS_POLL_MS)) {
		progress_pass_on(p);
		if (server && program_progress_us(server) != served_us) {
			served_us = program_progress_us(server);
			progress_advance();
		}
	}
}

void volume_check_same(const struct open_volume *original, struct volume copy)
{
	_cleanup_(volume_close) struct open_volume opened = volume_open(copy, false);
	_cleanup_(side_done) struct side a = side_of(original), b = side_of(&opened);
	_cleanup_program_ struct program *p =
	    qemu_img_compare(a.address, original->volume.format, b.address, copy.format);

	await_comparison(p, a.server);
	if (program_status(p) == QEMU_IMG_DIFFERENT)
		fail(HV_IO, "%s differs from its original %s: check both storages", copy.name,
		     original->volume.name);
	if (program_error(p))
		fail(HV_IO, "cannot read %s back: %s", copy.name, program_error(p));
}
