/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs of storage/resume.h for images of Ceph. */
#include "storage/verbs.h"

#include "base/fail.h"
#include "storage/small_file.h"

static struct volume_stamp stamp_of(const char *name)
{
	struct volume_facts facts = {0};
	enum hv_rc rc = volume_identify(name, &facts);
	struct volume_stamp f = {0};

	if (rc != HV_OK && rc != HV_NOT_FOUND)
		fail(HV_IO, "%s", volume_error(name));
	memcpy(f.identity, facts.identity, sizeof(f.identity));
	return f;
}

/* librbd takes over the lock of a dead writer. */
static bool take_over(struct volume v, uint64_t patience_s, void (*beat)(void))
{
	return true;
}

static uint64_t used_bytes(const char *name, const struct volume_stamp *stamp)
{
	return volume_used_bytes(name);
}

static void leave_note(const char *note)
{
}

const struct resume_verbs rbd_resume = {
    .stamp = stamp_of,
    .take_over = take_over,
    .used_bytes = used_bytes,
    .note_name = small_file_of,
    .note_begin = leave_note,
    .note_has_text = small_file_exists,
    .note_outdate = leave_note, /* the next image has another identity */
    .note_delete = small_file_delete,
};
