/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/pack.h"

#include "base/clock.h"
#include "hypervisor/vm_files/util.h"
#include "proto/ids.h"
#include "storage/copy.h"

#include <locale.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#define BLOCK (1 << 20)

static uint8_t chunk[BLOCK];
static uint64_t search_ends_ms; /* 0: never */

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

static _noreturn_ void fail_to_read(const struct pack *p, const char *why)
{
	fail(HV_CORRUPT, "%s is damaged or incomplete (%s): copy it again", p->path,
	     why ? why : "unreadable");
}

static void check_read(const struct pack *p, ssize_t result)
{
	if (result < 0)
		fail_to_read(p, archive_error_string(p->archive));
}

static void begin_reading(struct pack *p, const char *path)
{
	*p = (struct pack){.archive = archive_read_new(), .path = path, .fd = file_open(path)};
}

/* Debian's libarchive has these built in. It would start a program for others. */
static void allow_compression(struct pack *p)
{
	archive_read_support_filter_gzip(p->archive);
	archive_read_support_filter_bzip2(p->archive);
	archive_read_support_filter_xz(p->archive);
	archive_read_support_filter_zstd(p->archive);
	archive_read_support_filter_lz4(p->archive);
}

/* libarchive converts names to the locale's encoding, and warns where it cannot. */
static int read_header(struct pack *p)
{
	locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL), before = uselocale(utf8);
	int result = archive_read_next_header(p->archive, &p->entry);

	uselocale(before);
	if (utf8)
		freelocale(utf8);
	if (result != ARCHIVE_OK && result != ARCHIVE_WARN)
		p->entry = NULL;
	return p->entry ? ARCHIVE_OK : result;
}

bool pack_open(struct pack *p, const char *path, int format)
{
	begin_reading(p, path);
	archive_read_support_format_by_code(p->archive, format);
	return archive_read_open_fd(p->archive, p->fd, BLOCK) == ARCHIVE_OK;
}

/* A file that begins with zeros, as disks do, would pass for an archive without members. */
bool pack_open_archive(struct pack *p, const char *path)
{
	struct pack file;

	begin_reading(p, path);
	allow_compression(p);
	archive_read_support_format_tar(p->archive);
	archive_read_support_format_zip(p->archive);
	p->peeked = archive_read_open_fd(p->archive, p->fd, BLOCK) == ARCHIVE_OK &&
		    read_header(p) == ARCHIVE_OK;
	if (p->peeked)
		return true;
	/* Fails if the cause is that not even the beginning can be decompressed. */
	pack_open_file(&file, path, true);
	pack_read(&file, chunk, 512);
	pack_close(&file);
	return false;
}

void pack_open_file(struct pack *p, const char *path, bool decompress)
{
	begin_reading(p, path);
	if (decompress)
		allow_compression(p);
	archive_read_support_format_raw(p->archive);
	archive_read_support_format_empty(p->archive);
	check_read(p, archive_read_open_fd(p->archive, p->fd, BLOCK));
	check_read(p, read_header(p));
	/* libarchive ignores gzip's checksum, and a disk image has none of its own. */
	if (archive_filter_count(p->archive) == 2 &&
	    archive_filter_code(p->archive, 0) == ARCHIVE_FILTER_GZIP) {
		lseek(p->fd, 0, SEEK_SET);
		p->gzip = gzdopen(p->fd, "rb");
		hv_assert(p->gzip);
	}
}

void pack_limit_search(uint32_t ms)
{
	search_ends_ms = mono_ms() + ms;
}

static void skip_in_time(struct pack *p)
{
	while (pack_read(p, chunk, sizeof(chunk)))
		if (mono_ms() > search_ends_ms)
			fail(HV_TIMEOUT,
			     "%s has its definition behind large compressed files: decompress it "
			     "first",
			     p->path);
}

const char *pack_next(struct pack *p)
{
	if (!p->peeked && search_ends_ms && pack_is_compressed(p))
		skip_in_time(p);
	if (!p->peeked)
		check_read(p, read_header(p));
	p->peeked = false;
	return p->entry ? archive_entry_pathname(p->entry) ?: "?" : NULL;
}

const char *pack_next_file(struct pack *p)
{
	for (const char *path; (path = pack_next(p));) {
		const char *name = basename(path);

		if (archive_entry_filetype(p->entry) != AE_IFDIR && strncmp(name, "._", 2) != 0 &&
		    strcmp(name, ".DS_Store") != 0)
			return name;
	}
	return NULL;
}

bool pack_skip_to(struct pack *p, const char *name)
{
	for (const char *found; (found = pack_next_file(p));)
		if (strcmp(found, name) == 0 && pack_is_plain(p))
			return true;
	return false;
}

bool pack_is_plain(const struct pack *p)
{
	return archive_entry_filetype(p->entry) == AE_IFREG && !archive_entry_hardlink(p->entry) &&
	       !archive_entry_sparse_count(p->entry);
}

bool pack_is_compressed(const struct pack *p)
{
	return archive_filter_code(p->archive, 0) != ARCHIVE_FILTER_NONE;
}

uint64_t pack_position(const struct pack *p)
{
	bool is_tar = (archive_format(p->archive) & ARCHIVE_FORMAT_BASE_MASK) == ARCHIVE_FORMAT_TAR;

	return is_tar && !pack_is_compressed(p) ? (uint64_t)archive_filter_bytes(p->archive, 0) : 0;
}

static size_t read_gzip(struct pack *p, void *data, size_t len)
{
	int n, error;

	/* Else zlib reports no error if the former read was full, and used up a file that is cut off. */
	gzclearerr(p->gzip);
	n = gzread(p->gzip, data, (unsigned)len);
	gzerror(p->gzip, &error);
	if (error != Z_OK)
		fail_to_read(p, error == Z_BUF_ERROR ? "it ends early" : zError(error));
	return (size_t)n;
}

size_t pack_read(struct pack *p, void *data, size_t len)
{
	ssize_t n;

	if (p->gzip)
		return read_gzip(p, data, len);
	n = p->entry ? archive_read_data(p->archive, data, len) : 0;
	check_read(p, n);
	return (size_t)n;
}

char *pack_read_all(struct pack *p, size_t max, size_t *ret_len)
{
	char *data = hv_xcalloc(max + 2, 1);

	*ret_len = pack_read(p, data, max + 1);
	return data;
}

char *pack_read_text(struct pack *p)
{
	size_t len;
	char *text = pack_read_all(p, HV_XML_MAX, &len);

	if (len > HV_XML_MAX || strlen(text) != len)
		fail(HV_BAD_INPUT, "%s in %s is not a text of at most %d bytes",
		     archive_entry_pathname(p->entry), p->path, HV_XML_MAX);
	return text;
}

/* A compressed file does not tell its content's size. */
static void show_progress(const struct pack *p, uint64_t done)
{
	struct stat st;

	if (archive_entry_size(p->entry) > 0)
		progress(done, (uint64_t)archive_entry_size(p->entry));
	else if (fstat(p->fd, &st) == 0)
		progress((uint64_t)lseek(p->fd, 0, SEEK_CUR), (uint64_t)st.st_size);
}

/* Zeros become holes: a raw disk of 500 GiB may be nearly empty. */
static void write_sparse(int fd, const char *path, const uint8_t *data, size_t len,
			 uint64_t *credit)
{
	if (*data || memcmp(data, data + 1, len - 1) != 0) {
		room_take(path, len, credit);
		file_write(fd, path, data, len);
	} else if (lseek(fd, (off_t)len, SEEK_CUR) < 0) {
		fail_errno("write", path);
	}
}

char *pack_append(struct pack *p, int fd, const char *to, const struct nettle_hash *hash)
{
	_cleanup_free_ void *context = hash ? hv_xcalloc(1, hash->context_size) : NULL;
	uint64_t done = 0, credit = 0;

	if (hash)
		hash->init(context);
	for (size_t n; (n = pack_read(p, chunk, sizeof(chunk)));) {
		if (hash)
			hash->update(context, n, chunk);
		if (to)
			write_sparse(fd, to, chunk, n, &credit);
		done += n;
		show_progress(p, done);
	}
	if (to && ftruncate(fd, lseek(fd, 0, SEEK_CUR)) != 0)
		fail_errno("write", to);
	return hash ? hash_finish(hash, context) : NULL;
}

char *pack_extract(struct pack *p, const char *to, const struct nettle_hash *hash)
{
	int fd = to ? file_create(to) : -1;
	char *sum = pack_append(p, fd, to, hash);

	if (to)
		file_finish(fd, to);
	return sum;
}

void pack_close(struct pack *p)
{
	archive_read_free(p->archive);
	if (p->gzip)
		gzclose(p->gzip);
	else
		close(p->fd);
}
