/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_backup/checkpoint.h"

#include "backup/repo/store.h"
#include "base/clock.h"
#include "base/file.h"
#include "hypervisor/vm_files/util.h"
#include "proto/message.h"
#include "storage/qemu_img.h"
#include "storage/small_file.h"
#include "storage/tracking.h"

#include <inttypes.h>
#include <nettle/base16.h>

#define SUFFIX "." CHECKPOINT_NAME
#define LOCK_WAIT_S 120 /* an NFS server keeps a dead host's locks for its lease of 90 s */
#define LOCK_POLL_US 100000

struct found {
	char identity[HV_NAME_MAX + 1]; /* "": the volume is missing */
	uint64_t length;		/* of a file, which only grows */
};

static bool is_file(struct volume v)
{
	return !volume_has(v.name, NEEDS_OPEN);
}

static char *name_of(struct volume v)
{
	return is_file(v) ? hv_xasprintf("%s" SUFFIX, v.name)
			  : small_file_of(v.name, CHECKPOINT_NAME);
}

/* Only an open() makes NFS ask its server for the length. */
static struct found find_file(const char *path)
{
	_cleanup_close_ int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct found f = {0};
	struct stat st;

	if (fd < 0 && errno == ENOENT)
		return f;
	if (fd < 0 || fstat(fd, &st) != 0)
		fail_errno("read", path);
	snprintf(f.identity, sizeof(f.identity), "%ju", (uintmax_t)st.st_ino);
	f.length = (uint64_t)st.st_size;
	return f;
}

static struct found find_image(const char *name)
{
	struct volume_facts facts = {0};
	enum hv_rc rc = volume_identify(name, &facts);
	struct found f = {0};

	if (rc != HV_OK && rc != HV_NOT_FOUND)
		fail(HV_IO, "%s", volume_error(name));
	memcpy(f.identity, facts.identity, sizeof(f.identity));
	return f;
}

static struct found find(struct volume v)
{
	return is_file(v) ? find_file(v.name) : find_image(v.name);
}

/*
 * "NEXT LENGTH SUM", and in a second line a salvage's report in hexadecimal. The sum covers all that, the
 * plan, the volume, and the disk's contents.
 */
static char *text_of(const Hv__VmPlan *plan, const Hv__BasisDisk *d, struct volume v,
		     struct found f, size_t next, const char *report)
{
	_cleanup_free_ char *facts =
	    hv_xasprintf("%zu %" PRIu64 " %s %s %s %s", next, f.length, f.identity, v.name,
			 plan->uuid, plan->files->backup->point);
	_cleanup_free_ char *hex = NULL;
	struct sha256_ctx sum;

	sha256_init(&sum);
	sha256_update(&sum, strlen(facts) + 1, (const uint8_t *)facts);
	sha256_update(&sum, d->segments.len, d->segments.data);
	sha256_update(&sum, strlen(report), (const uint8_t *)report);
	hex = sum_finish(&sum);
	return hv_xasprintf("%zu %" PRIu64 " %s\n%s", next, f.length, hex, report);
}

static char *report_text(const Hv__Salvage *report)
{
	ProtobufCBinaryData packed =
	    report ? message_pack(&report->base) : (ProtobufCBinaryData){0};
	char *hex = hv_xcalloc(2 * packed.len + 1, 1);

	base16_encode_update(hex, packed.len, packed.data);
	free(packed.data);
	return hex;
}

static Hv__Salvage *report_of(const char *hex)
{
	size_t len = strlen(hex);
	_cleanup_free_ uint8_t *packed = hv_xcalloc(len + 1, 1);
	struct base16_decode_ctx decoder;

	base16_decode_init(&decoder);
	return len && base16_decode_update(&decoder, &len, packed, len, hex)
		   ? hv__salvage__unpack(NULL, len, packed)
		   : NULL;
}

/* Returns the next segment. */
static size_t load(const Hv__VmPlan *plan, const Hv__BasisDisk *d, struct volume v,
		   struct found now, Hv__Salvage **ret_report)
{
	_cleanup_free_ char *name = name_of(v), *expected = NULL;
	_cleanup_free_ char *text = (char *)small_file_read(name, NULL).data;
	struct found then = now;
	size_t next;
	char *rest;

	if (!text || !strchr(text, '\n'))
		return 0;
	next = strtoull(text, &rest, 10);
	then.length = strtoull(rest, NULL, 10);
	rest = strchr(text, '\n') + 1;
	expected = text_of(plan, d, v, then, next, rest);
	if (strcmp(text, expected) != 0 || now.length < then.length)
		return 0;
	*ret_report = report_of(rest);
	return next;
}

static bool is_locked(const char *path)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	_cleanup_close_ int fd = file_open(path);

	return fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

/* Ceph needs no such wait: librbd takes over the lock of a dead writer. */
static bool take_over_file(const Hv__BackupRun *run, struct volume v)
{
	uint64_t end_us =
	    mono_us() + (run->patience_s ? run->patience_s : LOCK_WAIT_S) * HV_US_PER_S;
	_cleanup_free_ char *why = NULL;
	struct disk_image image;

	for (; is_locked(v.name); usleep(LOCK_POLL_US)) {
		if (mono_us() > end_us)
			return false;
		activity.beats++;
	}
	uncache_path(v.name);
	return qemu_img_info(v.name, v.format, &image, &why) != HV_IO;
}

struct checkpoint checkpoint_resume(const Hv__BackupRun *run, const Hv__BasisDisk *d,
				    struct volume v)
{
	const struct found f = find(v);
	_cleanup_message_ Hv__Salvage *report = NULL;
	size_t next = *f.identity ? load(run->plan, d, v, f, &report) : 0;

	if (next && !is_file(v))
		return (struct checkpoint){next, volume_used_bytes(v.name), steal_ptr(report)};
	if (next && take_over_file(run, v))
		return (struct checkpoint){next, f.length, steal_ptr(report)};
	if (*f.identity)
		volume_discard(v.name, DELETE_SCRATCH);
	if (is_file(v)) /* the next file may get the same inode */
		checkpoint_delete(v);
	return (struct checkpoint){0};
}

void checkpoint_begin(struct volume v)
{
	_cleanup_free_ char *name = name_of(v);

	if (is_file(v))
		small_file_write(name, "", 0, 0);
}

void checkpoint_save(const Hv__BackupRun *run, const Hv__BasisDisk *d, struct volume v, size_t next,
		     const Hv__Salvage *report)
{
	_cleanup_free_ char *name = name_of(v), *hex = report_text(report);
	_cleanup_free_ char *text = text_of(run->plan, d, v, find(v), next, hex);

	small_file_write(name, text, strlen(text), 0);
}

void checkpoint_delete(struct volume v)
{
	_cleanup_free_ char *name = name_of(v);

	if (is_file(v) && !file_exists(name))
		return;
	small_file_delete(name);
	if (is_file(v) && !sync_folder_of(name))
		fail_errno("delete", name);
}

bool checkpoint_exists(struct volume v)
{
	_cleanup_free_ char *name = name_of(v);
	_cleanup_free_ uint8_t *text = NULL;

	if (is_file(v))
		return find_file(name).length;
	text = small_file_read(name, NULL).data;
	return text != NULL;
}

void checkpoint_clear_others(const char *folder)
{
	_cleanup_closedir_ DIR *dir = opendir(folder);

	if (!dir)
		fail_errno("read", folder);
	for (const struct dirent *entry; (entry = readdir(dir));) {
		_cleanup_free_ char *path = path_join(folder, entry->d_name);
		_cleanup_free_ char *checkpoint = hv_xasprintf("%s" SUFFIX, path);

		if (*entry->d_name != '.' && !text_ends(path, SUFFIX) && !file_exists(checkpoint))
			file_delete(path, DELETE_SCRATCH);
	}
}
