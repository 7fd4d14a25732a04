/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness-io KIND PLACE SOURCE NAME LOCK - the I/O of the disk witness, which may hang (witness.h). */
#include "base/file.h"
#include "proto/storage_kind.h"
#include "storage/witness.h"

#include <stdio.h>
#include <sys/file.h>

static void (*const media[STORAGE_KIND_COUNT + 1])(const struct witness_place *p) = {
    [STORAGE_KIND_FOLDER] = witness_on_folder,
    [STORAGE_KIND_NFS] = witness_on_folder,
    [STORAGE_KIND_RBD] = witness_on_rbd,
    [STORAGE_KIND_LVM] = witness_on_lvm,
};

void fail_exit(enum hv_rc rc, const char *text)
{
	dprintf(STDERR_FILENO, "%s\n", text);
	_exit((int)rc);
}

int main(int argc, char **argv)
{
	enum storage_kind kind = argc == 6 ? storage_kind_find(argv[1]) : STORAGE_KIND_COUNT;
	_cleanup_close_ int lock = -1;

	if (!media[kind])
		fail(HV_USAGE,
		     "witness-io is a helper of clusterd: see 'hvcluster help quorum disk'");
	/* One write in flight: a killed predecessor holds the lock while it hangs in the kernel. */
	lock = open(argv[5], O_RDWR | O_CREAT, 0600);
	if (lock < 0 || flock(lock, LOCK_EX) < 0)
		fail_errno("lock", argv[5]);
	media[kind](&(struct witness_place){argv[2], argv[3], argv[4]});
	return HV_OK;
}
