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
#define HEAD_BYTES 2048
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

/* The start of a file. One read of it answers most questions, and each read may cross the network. */
struct head {
	int fd;
	ssize_t len; /* -1: the read has failed */
	bool is_qcow2;
	union {
		struct qcow2_header h;
		uint8_t bytes[HEAD_BYTES];
	};
};

static struct head head_of(int fd)
{
	struct head head = {.fd = fd};

	head.len = pread(fd, head.bytes, sizeof(head.bytes), 0);
	head.is_qcow2 =
	    head.len >= (ssize_t)sizeof(head.h) && memcmp(head.h.magic, "QFI\xfb", 4) == 0;
	return head;
}

/* Of a qcow2 image. */
static bool head_get(const struct head *head, void *ret, size_t len, uint64_t at)
{
	if (at + len > (uint64_t)head->len)
		return pread(head->fd, ret, len, (off_t)at) == (ssize_t)len;
	memcpy(ret, head->bytes + at, len);
	return true;
}

bool image_size(int fd, uint64_t *ret_bytes)
{
	const struct head head = head_of(fd);

	if (!head.is_qcow2 || be64toh(head.h.size) > INT64_MAX)
		return false;
	*ret_bytes = be64toh(head.h.size);
	return true;
}

static bool is_marked(const struct head *head, enum image_mark mark)
{
	uint64_t features;

	return head->is_qcow2 && be32toh(head->h.version) >= 3 &&
	       head_get(head, &features, sizeof(features), FEATURES_AT) &&
	       (be64toh(features) & mark);
}

bool image_is_marked(int fd, enum image_mark mark)
{
	const struct head head = head_of(fd);

	return is_marked(&head, mark);
}

bool image_has_subclusters(int fd)
{
	return image_is_marked(fd, IMAGE_SUBCLUSTERS);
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

static bool base_name(const struct head *head, char name[IMAGE_BASE_SIZE])
{
	const uint64_t at = be64toh(head->h.base_offset);
	const uint32_t len = be32toh(head->h.base_len);

	return head->is_qcow2 && at && at <= CLUSTER_MAX && len && len <= BASE_MAX &&
	       head_get(head, name, len, at);
}

bool image_base_name(int fd, char name[IMAGE_BASE_SIZE])
{
	const struct head head = head_of(fd);

	return base_name(&head, name);
}

char *image_base(int fd, const char *path)
{
	char name[BASE_MAX + 1] = "";

	errno = 0;
	return image_base_name(fd, name) ? base_path(guest_paths_to_files(name), path) : NULL;
}

/* QEMU takes all before a colon for a protocol, unless a slash comes first. */
static bool is_remote(const char *name)
{
	_cleanup_free_ char *file = NULL;

	if (strncmp(name, "file:", 5) == 0)
		return false;
	file = base_path(name, "");
	return !file || file[strcspn(file, ":/")] == ':';
}

bool image_base_is_remote(int fd)
{
	char name[BASE_MAX + 1] = "";

	return image_base_name(fd, name) && is_remote(name);
}

/* `text` is filled with zeros, and has room for `most` bytes and one more. */
static bool extension(const struct head *head, uint32_t wanted, char *text, size_t most)
{
	uint64_t at = FEATURES_AT; /* the end of the header in version 2 */
	uint32_t word[2];

	if (!head->is_qcow2)
		return false;
	if (be32toh(head->h.version) >= 3 && head_get(head, word, 4, HEADER_LEN_AT))
		at = be32toh(word[0]);
	for (int i = 0; i < EXTENSIONS_MAX && head_get(head, word, 8, at) && word[0]; i++) {
		uint64_t len = be32toh(word[1]);

		at += 8;
		if (be32toh(word[0]) == wanted && len && len <= most)
			return head_get(head, text, len, at);
		at += (len + 7) / 8 * 8;
	}
	return false;
}

void image_base_format(int fd, char ret[IMAGE_FORMAT_SIZE])
{
	const struct head head = head_of(fd);

	memset(ret, 0, IMAGE_FORMAT_SIZE);
	extension(&head, EXTENSION_BASE_FORMAT, ret, IMAGE_FORMAT_SIZE - 1);
}

static char *data_file(const struct head *head, const char *path)
{
	char name[BASE_MAX + 1] = "";

	if (!is_marked(head, IMAGE_DATA_FILE) ||
	    !extension(head, EXTENSION_DATA_FILE, name, BASE_MAX))
		return NULL;
	return base_path(name, path);
}

char *image_data_file(int fd, const char *path)
{
	const struct head head = head_of(fd);

	return data_file(&head, path);
}

struct image_links image_links_of(int fd, const char *path)
{
	const struct head head = head_of(fd);
	struct image_links links = {.data_file = data_file(&head, path),
				    .was_read = head.len >= 0,
				    .no_header = head.len >= 0 && !head.is_qcow2,
				    .corrupt = is_marked(&head, IMAGE_CORRUPT)};
	char name[BASE_MAX + 1] = "";

	if (base_name(&head, name) && !is_remote(name))
		links.base = base_path(guest_paths_to_files(name), path);
	extension(&head, EXTENSION_BASE_FORMAT, links.base_format, IMAGE_FORMAT_SIZE - 1);
	return links;
}

void image_links_done(struct image_links *links)
{
	free(links->base);
	free(links->data_file);
}
