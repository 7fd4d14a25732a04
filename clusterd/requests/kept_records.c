/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/kept_records.h"

#include "base/file.h"

#include <sys/mman.h>

#define SLACK_BYTES (1 << 20)

struct kept_records {
	int fd, former_fd; /* a relay may be about to open the former file */
	uint64_t bytes, outdated_bytes;
	bool current;
};

struct kept_records *kept_records_new(void)
{
	struct kept_records *r = hv_xcalloc(1, sizeof(*r));

	r->fd = r->former_fd = -1;
	return r;
}

void kept_records_free(struct kept_records *r)
{
	if (!r)
		return;
	closep(&r->fd);
	closep(&r->former_fd);
	free(r);
}

bool kept_records_begin(struct kept_records *r)
{
	int fd = r->current ? -1 : memfd_create("kept", MFD_CLOEXEC);

	if (fd < 0)
		return false;
	closep(&r->former_fd);
	*r = (struct kept_records){.fd = fd, .former_fd = r->fd, .current = true};
	return true;
}

void kept_records_add(struct kept_records *r, ProtobufCBinaryData record, size_t outdated_bytes)
{
	r->bytes += record.len;
	r->outdated_bytes += outdated_bytes;
	r->current = r->current && r->outdated_bytes < r->bytes / 2 + SLACK_BYTES &&
		     fd_write_all(r->fd, record.data, record.len);
}

char *kept_records_path(const struct kept_records *r, uint64_t *ret_bytes)
{
	*ret_bytes = r->bytes;
	return r->current ? hv_xasprintf("/proc/%d/fd/%d", getpid(), r->fd) : NULL;
}
