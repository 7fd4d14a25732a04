/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disk witness on a storage's first LUN. It needs neither LVM nor lun-server, which needs a quorum. */
#include "storage/witness.h"

#include "base/file.h"
#include "proto/message.h"
#include "storage/lvm/label.h"
#include "storage/lvm/luns.h"

#include <string.h>

_Static_assert(WITNESS_BYTES <= LUN_WITNESS_BYTES && WITNESS_BLOCK == LUN_BLOCK, "the blocks fit");

static void check_label(int fd, const char *wwid, const char *storage)
{
	_cleanup_message_ Hv__LunLabel *label = lun_label_read(fd);

	if (!label && errno != ENODATA)
		fail_errno("read LUN", wwid);
	if (!label || label->unfinished || label->index || strcmp(label->storage, storage) != 0)
		fail(HV_REFUSED, "LUN %s does not have the label of storage '%s'", wwid, storage);
}

/* The device stays open, because udev would examine it after each close. */
void witness_on_lvm(const struct witness_place *p)
{
	_cleanup_free_ char *wwid = hv_xstrndup(p->source, strcspn(p->source, ",")), *why = NULL;
	_cleanup_free_ char *device = lun_device(wwid, &why);
	_cleanup_close_ int fd = -1;
	struct witness_io io;

	if (!device)
		fail(HV_NOT_FOUND, "%s", why);
	fd = open(device, O_RDWR | O_DIRECT | O_DSYNC | O_CLOEXEC);
	if (fd < 0)
		fail_errno("open", device);
	while (witness_io_next(&io)) {
		/* Each time: the array may have put another LUN behind this device. */
		check_label(fd, wwid, basename(p->place));
		witness_io_do(&io, fd, LUN_WITNESS_AT, device);
		witness_io_answer(&io);
	}
}
