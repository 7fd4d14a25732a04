/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/label.h"

#include "base/file.h"
#include "base/summed.h"

#include <string.h>

static const struct summed_kind kind = {"hvcluster-lun ", 1, true};
static const off_t copies[] = {LUN_DATA_AT, LUN_WITNESS_AT + LUN_WITNESS_BYTES};

Hv__LunLabel *lun_label_read(int fd)
{
	_Alignas(LUN_BLOCK) uint8_t block[LUN_BLOCK];
	Hv__LunLabel *label = NULL;
	int error = ENODATA;

	for (size_t i = 0; !label && i < ARRAY_SIZE(copies); i++) {
		ssize_t n = pread(fd, block, sizeof(block), copies[i]);

		if (n < 0)
			error = errno;
		else
			label = summed_unpack_padded(&kind, &hv__lun_label__descriptor,
						     (ProtobufCBinaryData){(size_t)n, block});
	}
	errno = error;
	return label;
}

bool lun_label_is_blank(int fd)
{
	static const uint8_t zeros[LUN_BLOCK];
	_Alignas(LUN_BLOCK) uint8_t block[LUN_BLOCK];

	for (size_t i = 0; i < ARRAY_SIZE(copies); i++)
		if (pread(fd, block, sizeof(block), copies[i]) != sizeof(block) ||
		    memcmp(block, zeros, sizeof(block)) != 0)
			return false;
	return true;
}

bool lun_label_write(int fd, const Hv__LunLabel *label)
{
	_Alignas(LUN_BLOCK) uint8_t block[LUN_BLOCK] = {0};
	size_t len;
	_cleanup_free_ void *packed = summed_pack(&kind, &label->base, &len);

	hv_assert(len <= sizeof(block));
	memcpy(block, packed, len);
	for (size_t i = 0; i < ARRAY_SIZE(copies); i++)
		if (pwrite(fd, block, sizeof(block), copies[i]) != sizeof(block) ||
		    fdatasync(fd) != 0)
			return false;
	return true;
}
