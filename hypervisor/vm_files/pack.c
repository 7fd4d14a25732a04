/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/pack.h"

#include "hypervisor/vm_files/util.h"
#include "proto/ids.h"

#include <string.h>
#include <unistd.h>

#define BLOCK (1 << 20)

static void check_write(const struct pack *p, ssize_t result)
{
	if (result < 0)
		fail(HV_IO, "cannot write %s: %s", p->path,
		     archive_errno(p->archive) > 0 ? strerror(archive_errno(p->archive))
						   : archive_error_string(p->archive));
}

struct pack pack_create(const char *path, const char *format, const char *options)
{
	struct pack p = {.archive = archive_write_new(), .path = path, .fd = file_create(path)};

	check_write(&p, archive_write_set_format_by_name(p.archive, format));
	check_write(&p, archive_write_set_options(p.archive, options));
	archive_write_set_bytes_per_block(p.archive, BLOCK);
	archive_write_set_bytes_in_last_block(p.archive, 512);
	check_write(&p, archive_write_open_fd(p.archive, p.fd));
	return p;
}

void pack_begin_member(struct pack *p, const char *name, uint64_t size)
{
	struct archive_entry *entry = archive_entry_new();
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	archive_entry_set_pathname(entry, name);
	archive_entry_set_mode(entry, AE_IFREG | 0600);
	archive_entry_set_size(entry, (int64_t)size);
	archive_entry_set_mtime(entry, now.tv_sec, 0);
	check_write(p, archive_write_header(p->archive, entry));
	archive_entry_free(entry);
}

void pack_write(struct pack *p, const void *data, size_t len)
{
	check_write(p, archive_write_data(p->archive, data, len));
}

void pack_write_text(struct pack *p, const char *name, const char *text)
{
	pack_begin_member(p, name, strlen(text));
	pack_write(p, text, strlen(text));
}

void pack_finish(struct pack *p)
{
	check_write(p, archive_write_close(p->archive));
	archive_write_free(p->archive);
	file_finish(p->fd, p->path);
}

static void check_read(const struct pack *p, ssize_t result)
{
	const char *why = archive_error_string(p->archive);

	if (result < 0)
		fail(HV_CORRUPT, "%s is damaged or incomplete (%s): copy it again", p->path,
		     why ? why : "unreadable");
}

bool pack_open(struct pack *p, const char *path, int format)
{
	*p = (struct pack){.archive = archive_read_new(), .path = path, .fd = file_open(path)};
	archive_read_support_format_by_code(p->archive, format);
	return archive_read_open_fd(p->archive, p->fd, BLOCK) == ARCHIVE_OK;
}

const char *pack_next(struct pack *p)
{
	int result = archive_read_next_header(p->archive, &p->entry);

	check_read(p, result);
	return result == ARCHIVE_EOF ? NULL : archive_entry_pathname(p->entry);
}

size_t pack_read(struct pack *p, void *data, size_t len)
{
	ssize_t n = archive_read_data(p->archive, data, len);

	check_read(p, n);
	return (size_t)n;
}

char *pack_read_text(struct pack *p)
{
	char *text = hv_xcalloc(HV_XML_MAX + 2, 1);
	size_t len = pack_read(p, text, HV_XML_MAX + 1);

	if (len > HV_XML_MAX || strlen(text) != len)
		fail(HV_BAD_INPUT, "%s in %s is not a text of at most %d bytes",
		     archive_entry_pathname(p->entry), p->path, HV_XML_MAX);
	return text;
}

void pack_close(struct pack *p)
{
	archive_read_free(p->archive);
	close(p->fd);
}
