/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/image.h"

#include "storage/guest_path.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* The start of the qcow2 header (QEMU, docs/interop/qcow2.txt); numbers are big-endian. */
struct qcow2_header {
	char magic[4];
	uint32_t version;
	uint64_t base_offset;
	uint32_t base_len, cluster_bits;
	uint64_t size;
	uint32_t crypt, l1_count;
	uint64_t l1_offset;
};
/* Version 3 goes on with these; extensions of the header begin at `header_len`. */
#define FEATURES_AT 72
#define HEADER_LEN_AT 100
#define EXTENSION_DATA_FILE 0x44415441
#define EXTENSION_BASE_FORMAT 0xe2792aca
#define EXTENSIONS_MAX 32
#define BASE_MAX (IMAGE_BASE_SIZE - 1)
#define CLUSTER_MAX (2U << 20) /* the name of the base is in the first cluster */
#define L1_MAX (32U << 20)     /* bytes; QEMU's own limit */

/* ---- files */

struct identity identity_of(const struct stat *st)
{
	if (S_ISBLK(st->st_mode))
		return (struct identity){.device = true, .dev = st->st_rdev};
	return (struct identity){.dev = st->st_dev, .ino = st->st_ino};
}

int identity_compare(const struct identity *a, const struct identity *b)
{
	if (a->device != b->device)
		return a->device - b->device;
	if (a->dev != b->dev)
		return a->dev < b->dev ? -1 : 1;
	return a->ino < b->ino ? -1 : a->ino > b->ino;
}

int image_open(const char *path, const struct stat *st)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC), error;

	if (fd >= 0 || errno != EACCES || geteuid() != 0 || seteuid(st->st_uid) != 0)
		return fd;
	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	error = errno;
	if (seteuid(0) != 0)
		abort(); /* the rest would run as another user */
	errno = error;
	return fd;
}

/* ---- qcow2 */

bool image_size(int fd, uint64_t *ret_bytes)
{
	struct qcow2_header h;

	if (pread(fd, &h, sizeof(h), 0) != sizeof(h) || memcmp(h.magic, "QFI\xfb", 4) != 0 ||
	    be64toh(h.size) > INT64_MAX)
		return false;
	*ret_bytes = be64toh(h.size);
	return true;
}

bool image_lacks_header(int fd)
{
	struct qcow2_header h;
	const ssize_t len = pread(fd, &h, sizeof(h), 0);

	return len >= 0 && (len != sizeof(h) || memcmp(h.magic, "QFI\xfb", 4) != 0);
}

bool image_is_marked(int fd, enum image_mark mark)
{
	struct qcow2_header h;
	uint64_t features;

	return pread(fd, &h, sizeof(h), 0) == sizeof(h) && memcmp(h.magic, "QFI\xfb", 4) == 0 &&
	       be32toh(h.version) >= 3 &&
	       pread(fd, &features, sizeof(features), FEATURES_AT) == sizeof(features) &&
	       (be64toh(features) & mark);
}

/* An overlay without data has an empty first table. */
bool image_has_data(int fd)
{
	uint64_t entries[512], at, left;
	struct qcow2_header h;

	if (pread(fd, &h, sizeof(h), 0) != sizeof(h))
		return true;
	at = be64toh(h.l1_offset);
	left = (uint64_t)be32toh(h.l1_count) * 8;
	if (left > L1_MAX)
		return true;
	while (left) {
		size_t len = left < sizeof(entries) ? left : sizeof(entries);

		if (pread(fd, entries, len, (off_t)at) != (ssize_t)len)
			return true;
		for (size_t i = 0; i < len / 8; i++)
			if (entries[i])
				return true;
		at += len;
		left -= len;
	}
	return false;
}

/* libvirt may write the base as "json:{...,"filename":"PATH"...}", or with "file:" before it. */
static char *base_path(const char *text, const char *overlay)
{
	static const char key[] = "\"filename\":";
	const char *slash = strrchr(overlay, '/');

	if (strncmp(text, "json:", 5) == 0) {
		text = strstr(text, key);
		text = text ? strchr(text + sizeof(key) - 1, '"') : NULL;
		return text ? hv_xstrndup(text + 1, strcspn(text + 1, "\"")) : NULL;
	}
	if (strncmp(text, "file:", 5) == 0)
		text += 5;
	if (text[0] == '/' || !slash)
		return hv_xstrdup(text);
	return hv_xasprintf("%.*s/%s", (int)(slash - overlay), overlay, text);
}

bool image_base_name(int fd, char name[IMAGE_BASE_SIZE])
{
	struct qcow2_header h;
	uint64_t at;
	uint32_t len;

	if (pread(fd, &h, sizeof(h), 0) != sizeof(h) || memcmp(h.magic, "QFI\xfb", 4) != 0)
		return false;
	at = be64toh(h.base_offset);
	len = be32toh(h.base_len);
	return at && at <= CLUSTER_MAX && len && len <= BASE_MAX &&
	       pread(fd, name, len, (off_t)at) == (ssize_t)len;
}

char *image_base(int fd, const char *path)
{
	char name[BASE_MAX + 1] = "";

	errno = 0;
	return image_base_name(fd, name) ? base_path(guest_paths_to_files(name), path) : NULL;
}

/* QEMU takes all before a colon for a protocol, unless a slash comes first. */
bool image_base_is_remote(int fd)
{
	char name[BASE_MAX + 1] = "";
	_cleanup_free_ char *file = NULL;

	if (!image_base_name(fd, name) || strncmp(name, "file:", 5) == 0)
		return false;
	file = base_path(name, "");
	return !file || file[strcspn(file, ":/")] == ':';
}

/* `text` is filled with zeros, and has room for `most` bytes and one more. */
static bool extension(int fd, uint32_t wanted, char *text, size_t most)
{
	struct qcow2_header h;
	uint64_t at = FEATURES_AT; /* the end of the header in version 2 */
	uint32_t word[2];

	if (pread(fd, &h, sizeof(h), 0) != sizeof(h) || memcmp(h.magic, "QFI\xfb", 4) != 0)
		return false;
	if (be32toh(h.version) >= 3 && pread(fd, word, 4, HEADER_LEN_AT) == 4)
		at = be32toh(word[0]);
	for (int i = 0; i < EXTENSIONS_MAX && pread(fd, word, 8, (off_t)at) == 8 && word[0]; i++) {
		uint64_t len = be32toh(word[1]);

		at += 8;
		if (be32toh(word[0]) == wanted && len && len <= most)
			return pread(fd, text, len, (off_t)at) == (ssize_t)len;
		at += (len + 7) / 8 * 8;
	}
	return false;
}

void image_base_format(int fd, char ret[IMAGE_FORMAT_SIZE])
{
	memset(ret, 0, IMAGE_FORMAT_SIZE);
	extension(fd, EXTENSION_BASE_FORMAT, ret, IMAGE_FORMAT_SIZE - 1);
}

bool image_has_subclusters(int fd)
{
	return image_is_marked(fd, IMAGE_SUBCLUSTERS);
}

char *image_data_file(int fd, const char *path)
{
	char name[BASE_MAX + 1] = "";

	if (!image_is_marked(fd, IMAGE_DATA_FILE) ||
	    !extension(fd, EXTENSION_DATA_FILE, name, BASE_MAX))
		return NULL;
	return base_path(name, path);
}
