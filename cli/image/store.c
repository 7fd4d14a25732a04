/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command writes the file itself, so a storage that hangs holds up no daemon. */
#include "cli/image/store.h"

#include "base/clock.h"
#include "base/size.h"
#include "cli/dry_run.h"
#include "cli/file.h"
#include "cli/image/lookup.h"
#include "cli/image/source.h"
#include "cli/image/upload.h"
#include "cli/output/new_file.h"
#include "cli/output/notice.h"
#include "cli/output/progress.h"
#include "cli/query.h"
#include "cli/storage/storages.h"
#include "proto/image_name.h"
#include "storage/room.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHUNK_BYTES IMAGE_HEAD_BYTES
#define SYNC_BYTES (64 * HV_MIB) /* the guests' own writes wait behind no more than these */
#define REPORT_BYTES HV_MIB	 /* the page sends more only after a report */
#define REPORT_MS 250

struct copy;
/* An image is written into a folder, or uploaded into a pool. */
struct writer {
	enum hv_rc (*open)(struct copy *c, const char *path);
	enum hv_rc (*measure)(struct copy *c, struct space *ret);
	enum hv_rc (*write)(struct copy *c, size_t len);
	enum hv_rc (*finish)(struct copy *c);
	/* These may be NULL. */
	enum hv_rc (*check_name)(struct cli *cli, const char *name);
	char *(*warning)(struct cli *cli, const char *folder, const char *path);
};

struct copy {
	struct cli *cli;
	const struct writer *writer;
	const struct new_image *image;
	struct source source;
	struct new_file made;
	struct upload upload; /* in place of `made` */
	struct progress progress;
	gnutls_hash_hd_t sha256, other; /* `other`: for a checksum of another algorithm, or NULL */
	uint64_t bytes, total;		/* total 0: not known */
	uint64_t reported, reported_ms, unsynced, room;
	uint8_t *head, *chunk;
};

static void copy_done(struct copy *c)
{
	progress_end(&c->progress);
	source_done(&c->source);
	new_file_done(&c->made);
	upload_done(&c->upload);
	if (c->sha256)
		gnutls_hash_deinit(c->sha256, NULL);
	if (c->other)
		gnutls_hash_deinit(c->other, NULL);
	free(c->head);
	free(c->chunk);
}

/* Takes `cause`. */
static enum hv_rc refuse(struct copy *c, enum hv_rc rc, const char *hint, char *cause)
{
	progress_clear(&c->progress);
	cli_fail(c->cli, rc, hint, "%s was not added: %s", c->image->name, cause);
	free(cause);
	return rc;
}

static enum hv_rc fail_to_upload(struct copy *c)
{
	return refuse(c, HV_IO, "hvcluster storage list", hv_xstrdup(c->upload.error));
}

static enum hv_rc fail_to_write(struct copy *c)
{
	if (errno == EEXIST)
		return refuse(c, HV_EXISTS, "another name",
			      hv_xstrdup("a file of that name exists already"));
	return refuse(c, HV_IO, "hvcluster storage list",
		      hv_xasprintf("cannot write to %s: %s", c->image->folder, strerror(errno)));
}

/* Measures the room, and refuses if `bytes` more do not fit. */
static enum hv_rc need_room(struct copy *c, uint64_t bytes)
{
	struct space space = {0};
	enum hv_rc rc = c->writer->measure(c, &space);

	if (rc != HV_OK)
		return rc;
	c->room = room_left(space);
	if (bytes <= c->room)
		return HV_OK;
	return refuse(
	    c, HV_IO, "free some space, or choose another storage",
	    hv_xasprintf("there is no room for %s%s in %s, where %s stay free for the VMs",
			 c->bytes ? "more than " : "", HV_SIZE_TEXT(c->bytes ? c->bytes : bytes),
			 c->image->folder,
			 HV_SIZE_TEXT(room_reserve(space, bytes, ROOM_ORDINARY))));
}

static void report(struct copy *c)
{
	_cleanup_free_ char *title = NULL;
	Hv__OpInfo op = HV__OP_INFO__INIT;

	c->reported = c->bytes;
	c->reported_ms = mono_ms();
	if (c->cli->options.progress) {
		fprintf(c->cli->out.file,
			"{\"progress\":{\"bytes\":%" PRIu64 ",\"total_bytes\":%" PRIu64 "}}\n",
			c->bytes, c->total);
		fflush(c->cli->out.file);
		return;
	}
	title = c->total ? hv_xasprintf("image %s", c->image->name)
			 : hv_xasprintf("image %s: %s", c->image->name, HV_SIZE_TEXT(c->bytes));
	op.permille = c->total ? (uint32_t)(c->bytes / (c->total / 1000 + 1)) : 0;
	progress_show(&c->progress, title, &op, c->reported_ms);
}

static enum hv_rc begin(struct copy *c)
{
	const struct new_image *image = c->image;
	_cleanup_free_ char *path = image_path_in(image->folder, image->name);
	enum hv_rc rc = source_open(c->cli, image->source, &c->source);

	if (rc != HV_OK)
		return rc;
	if (gnutls_hash_init(&c->sha256, GNUTLS_DIG_SHA256) != 0 ||
	    (*image->checksum.hex && image->checksum.algorithm != GNUTLS_DIG_SHA256 &&
	     gnutls_hash_init(&c->other, image->checksum.algorithm) != 0))
		return refuse(c, HV_FAILED, "a checksum of SHA-256",
			      hv_xstrdup("this host does not allow that kind of checksum"));
	rc = c->writer->open(c, path);
	if (rc != HV_OK)
		return rc;
	c->total = image->bytes ? image->bytes : c->source.bytes;
	return need_room(c, c->total > c->source.holes ? c->total - c->source.holes : 0);
}

static bool is_zero(const struct copy *c, size_t len)
{
	return !c->chunk[0] && memcmp(c->chunk, c->chunk + 1, len - 1) == 0;
}

static enum hv_rc upload_chunk(struct copy *c, size_t len)
{
	c->unsynced += is_zero(c, len) ? 0 : len;
	if (c->unsynced > c->room)
		return need_room(c, c->unsynced);
	return upload_write(&c->upload, c->chunk, (uint32_t)len) ? HV_OK : fail_to_upload(c);
}

/* Zeros become holes, so a raw disk takes no more room than its data. */
static enum hv_rc write_chunk(struct copy *c, size_t len)
{
	int fd = fileno(c->made.file);

	if (is_zero(c, len))
		return HV_OK;
	if (c->unsynced >= SYNC_BYTES || c->unsynced + len > c->room) {
		enum hv_rc rc = fdatasync(fd) == 0 ? need_room(c, len) : fail_to_write(c);

		if (rc != HV_OK)
			return rc;
		posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
		c->unsynced = 0;
	}
	c->unsynced += len;
	errno = ENOSPC; /* the cause of a short write */
	return pwrite(fd, c->chunk, len, (off_t)c->bytes) == (ssize_t)len ? HV_OK
									  : fail_to_write(c);
}

static enum hv_rc copy_all(struct copy *c)
{
	enum hv_rc rc = HV_OK;
	size_t len;

	report(c);
	while (rc == HV_OK && (len = fread(c->chunk, 1, CHUNK_BYTES, c->source.file))) {
		if (!c->bytes)
			memcpy(c->head, c->chunk, len);
		gnutls_hash(c->sha256, c->chunk, len);
		if (c->other)
			gnutls_hash(c->other, c->chunk, len);
		rc = c->writer->write(c, len);
		c->bytes += len;
		if (rc == HV_OK && c->image->bytes && c->bytes > c->image->bytes)
			rc = refuse(c, HV_BAD_INPUT, NULL,
				    hv_xstrdup("it is larger than --size says"));
		if (rc == HV_OK &&
		    (mono_ms() - c->reported_ms >= REPORT_MS ||
		     (c->cli->options.progress && c->bytes - c->reported >= REPORT_BYTES)))
			report(c);
	}
	progress_clear(&c->progress);
	return rc == HV_OK ? source_finish(c->cli, &c->source) : rc;
}

static struct checksum sum_of(gnutls_hash_hd_t hash, gnutls_digest_algorithm_t algorithm)
{
	struct checksum sum = {.algorithm = algorithm};
	uint8_t digest[CHECKSUM_DIGITS_MAX / 2];

	gnutls_hash_output(hash, digest);
	for (size_t i = 0; i < gnutls_hash_get_len(algorithm); i++)
		snprintf(sum.hex + 2 * i, 3, "%02x", digest[i]);
	return sum;
}

static enum hv_rc check(struct copy *c, const struct checksum *sha256)
{
	const struct checksum *wanted = &c->image->checksum;
	const struct checksum found = c->other ? sum_of(c->other, wanted->algorithm) : *sha256;
	char *cause;

	if (c->bytes < c->image->bytes)
		return refuse(c, HV_IO, "the same command again",
			      hv_xasprintf("it has ended after %" PRIu64 " of %" PRIu64 " bytes",
					   c->bytes, c->image->bytes));
	if (*wanted->hex && strcmp(wanted->hex, found.hex) != 0)
		return refuse(c, HV_BAD_INPUT, "check that the checksum is that of this very file",
			      hv_xasprintf("its %s is %s, not %s%s",
					   gnutls_digest_get_name(found.algorithm), found.hex,
					   wanted->hex,
					   image_is_web_page(c->head) ? "; it is a web page" : ""));
	cause = image_check_head(c->image->name, c->head, c->bytes, *wanted->hex);
	return cause ? refuse(c, HV_BAD_INPUT, NULL, cause) : HV_OK;
}

/* QEMU reads an ISO on every host at once. A disk image may have a machine's secrets. */
static enum hv_rc publish(struct copy *c)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/%s", c->image->folder, c->image->name);
	int fd = fileno(c->made.file);

	if (strcmp(image_kind_of(c->image->name), "iso") == 0)
		fchmod(fd, 0644);
	if (ftruncate(fd, (off_t)c->bytes) != 0 || !new_file_finish(&c->made, path, false))
		return fail_to_write(c);
	return HV_OK;
}

static enum hv_rc open_file(struct copy *c, const char *path)
{
	return new_file_open(&c->made, c->image->folder) ? HV_OK : fail_to_write(c);
}

static enum hv_rc measure_folder(struct copy *c, struct space *ret)
{
	return path_space(c->image->folder, ret) ? HV_OK : fail_to_write(c);
}

/* Each host may have a folder of this name, so only the new file shows whether it is shared. */
static char *warning_of_unshared(struct cli *cli, const char *folder, const char *path)
{
	_cleanup_replies_ struct host_replies hosts = {0};
	_cleanup_free_ char *names = NULL;

	cli_file_ask(cli, path, &hosts);
	for (const struct host_reply *h = hosts.at; h < hosts.at + hosts.count; h++)
		if (cli_file_is_missing(h->body) &&
		    !cli_storage_excludes(cli, folder, h->node, NULL)) {
			_cleanup_free_ char *before = names;

			names = hv_xasprintf("%s%s%s", before ? before : "", before ? ", " : "",
					     h->node);
		}
	return names ? hv_xasprintf("%s is not seen on %s, so VMs cannot use it there", path, names)
		     : NULL;
}

static enum hv_rc check_for_pool(struct cli *cli, const char *name)
{
	if (strcmp(image_kind_of(name), "archive") == 0)
		return cli_fail(cli, HV_REFUSED, "hvcluster vm import FILE",
				"an archive cannot be kept on Ceph");
	if (strpbrk(name, "@:"))
		return cli_fail(cli, HV_BAD_INPUT, OPT("--name NAME"),
				"the name of an image on Ceph cannot contain '@' or ':'");
	return HV_OK;
}

static enum hv_rc open_upload(struct copy *c, const char *path)
{
	return upload_begin(&c->upload, path) ? HV_OK : fail_to_upload(c);
}

/* An upload is measured once, and `unsynced` only grows. Its receiver keeps the reserve. */
static enum hv_rc measure_pool(struct copy *c, struct space *ret)
{
	*ret = (struct space){.bytes = c->image->pool_free, .free_bytes = c->image->pool_free};
	return HV_OK;
}

static enum hv_rc finish_upload(struct copy *c)
{
	return upload_finish(&c->upload) ? HV_OK : fail_to_upload(c);
}

static const struct writer *writer_at(const char *place)
{
	static const struct writer folder = {.open = open_file,
					     .measure = measure_folder,
					     .write = write_chunk,
					     .finish = publish,
					     .warning = warning_of_unshared};
	static const struct writer pool = {.open = open_upload,
					   .measure = measure_pool,
					   .write = upload_chunk,
					   .finish = finish_upload,
					   .check_name = check_for_pool};

	return storage_at_has(place, NEEDS_OPEN) ? &pool : &folder;
}

enum hv_rc image_store_check(struct cli *cli, const char *folder, const char *name)
{
	const struct writer *w = writer_at(folder);

	return w->check_name ? w->check_name(cli, name) : HV_OK;
}

char *image_store_warning(struct cli *cli, const char *folder, const char *path)
{
	const struct writer *w = writer_at(folder);

	return w->warning ? w->warning(cli, folder, path) : NULL;
}

static enum hv_rc open_nothing(struct copy *c, const char *path)
{
	return HV_OK;
}

static enum hv_rc drop_chunk(struct copy *c, size_t len)
{
	return HV_OK;
}

/* Only a checksum needs all bytes. */
static enum hv_rc check_file(struct copy *c)
{
	struct checksum sha256;
	enum hv_rc rc;
	char *cause;

	if (!*c->image->checksum.hex && !c->image->bytes) {
		c->bytes = fread(c->head, 1, CHUNK_BYTES, c->source.file);
		cause = image_check_head(c->image->name, c->head, c->total ? c->total : c->bytes,
					 false);
		return cause ? refuse(c, HV_BAD_INPUT, NULL, cause) : HV_OK;
	}
	rc = copy_all(c);
	if (rc != HV_OK)
		return rc;
	sha256 = sum_of(c->sha256, GNUTLS_DIG_SHA256);
	return check(c, &sha256);
}

enum hv_rc image_store_try(struct cli *cli, struct new_image *image)
{
	const struct writer reader = {.open = open_nothing,
				      .measure = writer_at(image->folder)->measure,
				      .write = drop_chunk};
	_cleanup_(copy_done) struct copy c = {.cli = cli,
					      .writer = &reader,
					      .image = image,
					      .head = hv_xcalloc(IMAGE_HEAD_BYTES, 1),
					      .chunk = hv_xcalloc(CHUNK_BYTES, 1)};
	enum hv_rc rc;

	progress_begin(&c.progress, &cli->err, cli->options.json, mono_ms());
	if (image_is_url(image->source) || strcmp(image->source, "-") == 0) {
		cli_notice(cli, NOTICE_NOT_CHECKED,
			   "the image was not fetched, so its content was not checked");
		return need_room(&c, image->bytes);
	}
	rc = begin(&c);
	return rc == HV_OK ? check_file(&c) : rc;
}

enum hv_rc image_store(struct cli *cli, struct new_image *image, struct checksum *ret_sha256)
{
	_cleanup_(copy_done) struct copy c = {.cli = cli,
					      .writer = writer_at(image->folder),
					      .image = image,
					      .head = hv_xcalloc(IMAGE_HEAD_BYTES, 1),
					      .chunk = hv_xcalloc(CHUNK_BYTES, 1)};
	enum hv_rc rc = dry_run_before_write();

	progress_begin(&c.progress, &cli->err, cli->options.json, mono_ms());
	if (rc == HV_OK)
		rc = begin(&c);
	if (rc == HV_OK)
		rc = copy_all(&c);
	if (rc != HV_OK)
		return rc;
	*ret_sha256 = sum_of(c.sha256, GNUTLS_DIG_SHA256);
	rc = check(&c, ret_sha256);
	image->bytes = c.bytes;
	return rc == HV_OK ? c.writer->finish(&c) : rc;
}
