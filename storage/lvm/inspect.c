/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lun-inspect DEVICE - prints a packed SeenLun with a LUN's label or obstacle. It may hang with the LUN. */
#include "base/file.h"
#include "base/text.h"
#include "proto/message.h"
#include "storage/lvm/label.h"
#include "storage/lvm/luns.h"

static void inspect(const char *device, Hv__SeenLun *ret)
{
	_cleanup_close_ int fd = open(device, O_RDONLY | O_DIRECT | O_CLOEXEC);
	_cleanup_message_ Hv__LunLabel *label = fd < 0 ? NULL : lun_label_read(fd);

	if (!label && errno != ENODATA) {
		ret->error = hv_xasprintf("it cannot be read: %s", strerror(errno));
	} else if (label && hv_name_valid(label->storage)) {
		ret->storage = hv_xstrdup(label->storage);
		ret->group = hv_xstrdup(label->group);
		ret->index = label->index;
		ret->unfinished = label->unfinished;
	} else {
		ret->obstacle = lun_obstacle(device);
	}
}

int main(int argc, char **argv)
{
	_cleanup_message_ Hv__SeenLun *lun = MESSAGE_NEW(seen_lun);
	ProtobufCBinaryData packed;
	bool written;

	if (argc != 2) {
		fputs("usage: lun-inspect DEVICE\n", stderr);
		return 2;
	}
	inspect(argv[1], lun);
	packed = message_pack(&lun->base);
	written = fd_write_all(STDOUT_FILENO, packed.data, packed.len);
	free(packed.data);
	return !written;
}
