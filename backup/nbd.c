/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/nbd.h"

#include "backup/repo/store.h"
#include "base/fail.h"

#include <errno.h>
#include <libnbd.h>
#include <string.h>
#include <unistd.h>

#define STATUS_MAX (1U << 30) /* asked for at a time */
#define ZEROS_MAX (1U << 30)  /* written at a time */
#define STATE_DIRTY 1

static _noreturn_ void fail_nbd(struct nbd_handle *h, const char *verb, const char *name)
{
	int error = nbd_get_errno();
	_cleanup_free_ char *why = hv_xstrdup(error ? strerror(error) : "the server has gone");
	bool gone = error == ESHUTDOWN || (h && !nbd_aio_is_ready(h));

	fail(gone ? HV_TRY_AGAIN : HV_IO, "cannot %s disk %s: %s", verb, name, why);
}

static struct nbd_handle *connect_to(const char *socket, const char *name, const char *context)
{
	struct nbd_handle *h = nbd_create();

	/* Each read fills its buffer or fails, so libnbd need not clear it first. */
	if (!h || nbd_set_export_name(h, name) != 0 || nbd_add_meta_context(h, context) != 0 ||
	    nbd_set_pread_initialize(h, false) != 0 || nbd_connect_unix(h, socket) != 0)
		fail_nbd(h, "open", name);
	return h;
}

void nbd_open(struct nbd *n, const char *socket, const char *name)
{
	int64_t bytes;

	*n = (struct nbd){.name = name, .raw = -1};
	for (size_t i = 0; i < NBD_LINKS; i++)
		n->links[i] = connect_to(socket, name, LIBNBD_CONTEXT_BASE_ALLOCATION);
	bytes = nbd_get_size(n->links[0]);
	if (bytes < 0)
		fail_nbd(n->links[0], "open", name);
	n->bytes = (uint64_t)bytes;
}

void nbd_sync(struct nbd *n)
{
	for (size_t i = 0; i < NBD_LINKS; i++)
		if (nbd_flush(n->links[i], 0) != 0)
			fail_nbd(n->links[i], "write", n->name);
}

void nbd_end(struct nbd *n, bool written)
{
	if (written)
		nbd_sync(n);
	for (size_t i = 0; i < NBD_LINKS; i++) {
		nbd_shutdown(n->links[i], 0);
		nbd_close(steal_ptr(n->links[i]));
	}
	if (n->raw >= 0)
		close(n->raw);
}

void *nbd_buffer(size_t len)
{
	return memset(bytes_for_direct_io(len), 0, len);
}

void nbd_read(struct nbd *n, size_t link, void *ret, size_t len, uint64_t offset)
{
	/* The server takes what is not aligned, and tells the cause of an error. */
	if ((n->raw < 0 || pread(n->raw, ret, len, (off_t)offset) != (ssize_t)len) &&
	    nbd_pread(n->links[link], ret, len, offset, 0) != 0)
		fail_nbd(n->links[link], "read", n->name);
	activity.beats++;
}

bool nbd_try_read(struct nbd *n, size_t link, void *ret, size_t len, uint64_t offset)
{
	bool read = nbd_pread(n->links[link], ret, len, offset, 0) == 0;

	if (!read && nbd_get_errno() != EIO)
		fail_nbd(n->links[link], "read", n->name);
	activity.beats++;
	return read;
}

void nbd_write(struct nbd *n, size_t link, const void *data, size_t len, uint64_t offset)
{
	if (nbd_pwrite(n->links[link], data, len, offset, 0) != 0)
		fail_nbd(n->links[link], "write", n->name);
	activity.beats++;
}

void nbd_write_zeros(struct nbd *n, size_t link, uint64_t len, uint64_t offset)
{
	for (uint64_t done = 0; done < len; done += ZEROS_MAX, activity.beats++)
		if (nbd_zero(n->links[link], len - done < ZEROS_MAX ? len - done : ZEROS_MAX,
			     offset + done, 0) != 0)
			fail_nbd(n->links[link], "write", n->name);
}

/* ---- extents */

struct scan {
	uint64_t begin, at, end;
	uint32_t chunk_bytes, mask, wanted;
	uint8_t *bits;
};

static int take_extents(void *user, const char *context, uint64_t offset, uint32_t *entries,
			size_t count, int *error)
{
	struct scan *s = user;

	for (size_t i = 0; i + 1 < count && s->at < s->end; i += 2) {
		uint64_t end = entries[i] < s->end - s->at ? s->at + entries[i] : s->end;

		if ((entries[i + 1] & s->mask) == s->wanted)
			for (uint64_t chunk = (s->at - s->begin) / s->chunk_bytes;
			     s->begin + chunk * s->chunk_bytes < end; chunk++)
				bit_put(s->bits, chunk, true);
		s->at = end;
	}
	return 0;
}

static void scan(struct nbd_handle *h, const char *name, struct scan s)
{
	for (s.at = s.begin; s.at < s.end; activity.beats++) {
		uint64_t from = s.at, len = s.end - s.at < STATUS_MAX ? s.end - s.at : STATUS_MAX;

		if (nbd_block_status(
			h, len, from,
			(nbd_extent_callback){.callback = take_extents, .user_data = &s}, 0) != 0 ||
		    s.at == from)
			fail_nbd(h, "map", name);
	}
}

void nbd_find_data(struct nbd *n, size_t link, uint64_t offset, uint64_t len, uint32_t chunk_bytes,
		   uint8_t *bits)
{
	scan(n->links[link], n->name,
	     (struct scan){offset, 0, offset + len, chunk_bytes, LIBNBD_STATE_ZERO, 0, bits});
}

void nbd_find_allocated(struct nbd *n, size_t link, uint64_t offset, uint64_t len,
			uint32_t chunk_bytes, uint8_t *bits)
{
	scan(n->links[link], n->name,
	     (struct scan){offset, 0, offset + len, chunk_bytes, LIBNBD_STATE_HOLE, 0, bits});
}

void nbd_find_changes(const struct nbd *n, const char *socket, const char *bitmap,
		      uint32_t chunk_bytes, uint8_t *bits)
{
	_cleanup_free_ char *context = hv_xasprintf("qemu:dirty-bitmap:%s", bitmap);
	struct nbd_handle *h = connect_to(socket, n->name, context);

	scan(h, n->name,
	     (struct scan){0, 0, n->bytes, chunk_bytes, STATE_DIRTY, STATE_DIRTY, bits});
	nbd_shutdown(h, 0);
	nbd_close(h);
}
