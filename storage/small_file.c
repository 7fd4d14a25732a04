/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/small_file.h"

#include "hypervisor/vm_files/firmware.h"

ProtobufCBinaryData small_file_read(const char *name, uint64_t *ret_version)
{
	_cleanup_free_ char *why = NULL;
	ProtobufCBinaryData bytes;

	if (!rbd_in_pool(name))
		return firmware_file_read(name);
	if (rbd_object_read(name, &bytes, ret_version, &why) != HV_OK)
		fail(HV_IO, "%s", why);
	return bytes;
}

bool small_file_exists(const char *name)
{
	_cleanup_free_ uint8_t *data = rbd_in_pool(name) ? small_file_read(name, NULL).data : NULL;

	return rbd_in_pool(name) ? data != NULL : file_exists(name);
}

bool small_file_write(const char *name, const void *data, size_t len, uint64_t version)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = HV_OK;

	if (rbd_in_pool(name))
		rc = rbd_object_write(name, (ProtobufCBinaryData){len, (uint8_t *)data}, version,
				      &why);
	else
		file_put(name, data, len, NULL);
	if (rc != HV_OK && !(rc == HV_TRY_AGAIN && version))
		fail(HV_IO, "%s", why);
	return rc == HV_OK;
}

void small_file_delete(const char *name)
{
	_cleanup_free_ char *why = NULL;

	if (!rbd_in_pool(name))
		file_delete(name);
	else if (rbd_object_delete(name, &why) != HV_OK)
		fail(HV_IO, "%s", why);
}
