/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_backup/checkpoint.h"

#include "backup/repo/store.h"
#include "base/file.h"
#include "hypervisor/vm_files/util.h"
#include "proto/message.h"
#include "storage/resume.h"
#include "storage/small_file.h"

#include <inttypes.h>
#include <nettle/base16.h>

#define SUFFIX "." CHECKPOINT_NAME
#define LOCK_WAIT_S 120 /* an NFS server keeps a dead host's locks for its lease of 90 s */

static char *name_of(struct volume v)
{
	return volume_resume_verbs(v.name)->note_name(v.name, CHECKPOINT_NAME);
}

static struct volume_stamp find(struct volume v)
{
	return volume_resume_verbs(v.name)->stamp(v.name);
}

/*
 * "NEXT LENGTH SUM", and in a second line a salvage's report in hexadecimal. The sum covers all that, the
 * plan, the volume, and the disk's contents.
 */
static char *text_of(const Hv__VmPlan *plan, const Hv__BasisDisk *d, struct volume v,
		     struct volume_stamp f, size_t next, const char *report)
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
		   struct volume_stamp now, Hv__Salvage **ret_report)
{
	_cleanup_free_ char *name = name_of(v), *expected = NULL;
	_cleanup_free_ char *text = (char *)small_file_read(name, NULL).data;
	struct volume_stamp then = now;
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

static void beat(void)
{
	activity.beats++;
}

struct checkpoint checkpoint_resume(const Hv__BackupRun *run, const Hv__BasisDisk *d,
				    struct volume v)
{
	const struct resume_verbs *kind = volume_resume_verbs(v.name);
	const struct volume_stamp f = find(v);
	_cleanup_free_ char *name = name_of(v);
	_cleanup_message_ Hv__Salvage *report = NULL;
	size_t next = *f.identity ? load(run->plan, d, v, f, &report) : 0;

	if (next && kind->take_over(v, run->patience_s ? run->patience_s : LOCK_WAIT_S, beat))
		return (struct checkpoint){next, kind->used_bytes(v.name, &f), steal_ptr(report)};
	if (*f.identity)
		volume_discard(v.name, DELETE_SCRATCH);
	kind->note_outdate(name);
	return (struct checkpoint){0};
}

void checkpoint_begin(struct volume v)
{
	_cleanup_free_ char *name = name_of(v);

	volume_resume_verbs(v.name)->note_begin(name);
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

	volume_resume_verbs(v.name)->note_delete(name);
}

bool checkpoint_exists(struct volume v)
{
	_cleanup_free_ char *name = name_of(v);

	return volume_resume_verbs(v.name)->note_has_text(name);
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
