/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The rounds of a VM that runs nowhere. Its disks are read once, without a lock and without a new bitmap.
 * After the cluster's confirmation each round is a point without data.
 */
#include "hypervisor/vm_replica/send.h"

#include "proto/clock.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

/* Opening makes an NFS client ask the server. */
static struct stat status_of(const struct send_disk *d)
{
	const char *path = device_source(d->node);
	int fd = file_open(path);
	struct stat st;

	if (fstat(fd, &st) != 0)
		fail_errno("read", path);
	close(fd);
	return st;
}

/* The cluster knows nothing of qemu-img, and this host may hear late of a start on another one. */
static void need_unchanged(const struct send_disk *d, const struct stat *then)
{
	struct stat now = status_of(d);

	if (now.st_ino != then->st_ino || now.st_size != then->st_size ||
	    now.st_mtim.tv_sec != then->st_mtim.tv_sec ||
	    now.st_mtim.tv_nsec != then->st_mtim.tv_nsec)
		fail(HV_TRY_AGAIN,
		     "disk %s of the stopped VM has been written to, and is read again", d->name);
}

static void open_disk(struct sender *s, struct send_disk *d, struct server *server,
		      const char *bitmap)
{
	_cleanup_free_ char *folder = path_join(s->run->run_dir, "replica");
	_cleanup_free_ char *name = hv_xasprintf("%s-%zu", s->duty->uuid, (size_t)(d - s->disks));
	bool trusted = source_has_bitmap(d->node, bitmap, d->layer);

	server_start_reading(server, folder, name, d->node, trusted ? bitmap : NULL);
	d->from = &server->nbd;
	disk_fit(s, d, d->from->bytes, trusted);
	if (trusted)
		disk_take_changes(d, server->socket, bitmap);
	disk_search_cut(s, d);
}

static void read_disks(struct sender *s, const char *bitmap)
{
	struct server servers[FILES_MAX];
	bool whole;

	round_begin(s);
	for (size_t i = 0; i < s->count; i++)
		open_disk(s, &s->disks[i], &servers[i], bitmap);
	round_announce(s);
	round_mark_ahead(s, bitmap);
	do {
		whole = blocks_send(s, mono_us() + LIVE_JOB_MS * HV_US_PER_MS);
		if (!whole)
			round_mark(s, bitmap, NULL);
	} while (!whole);
	for (size_t i = 0; i < s->count; i++) {
		s->disks[i].from = NULL;
		server_stop(&servers[i], false);
	}
	round_mark(s, bitmap, NULL);
	/* A confirmation of what a former sender has read is withdrawn after that report. */
	while (s->send.confirmed)
		line_wait(s, UINT64_MAX);
	s->seen.read = true;
	duty_report(s);
}

void send_stopped(struct sender *s, const char *bitmap)
{
	struct stat then[FILES_MAX] = {0};

	for (size_t i = 0; i < s->count; i++)
		then[i] = status_of(&s->disks[i]);
	read_disks(s, bitmap);
	while (!s->seen.last_round) {
		Hv__RoundPoint *point;

		while (!s->send.confirmed)
			line_wait(s, UINT64_MAX);
		round_begin(s);
		point = point_make(s);
		point->stopped = true;
		point->last_round = s->send.last_round;
		for (size_t i = 0; i < s->count; i++)
			need_unchanged(&s->disks[i], &then[i]);
		round_mark(s, bitmap, point);
		if (!s->seen.last_round)
			round_await_next(s, UINT64_MAX);
	}
	/* The keeper is about to close the copy. */
	line_retire(s);
}
