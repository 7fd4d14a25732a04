/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The UUID and serial number that a guest of VMware has seen. Licences and inventories know a machine by them.
 *
 * VMware puts the bytes of uuid.bios into SMBIOS as they are, and QEMU reverses those of a UUID's first three
 * fields. Linux reverses them back from SMBIOS 2.6 on, which VMware offers from hardware version 13 (its
 * KB 53609). Windows always does.
 */
#include "hypervisor/foreign/foreign.h"

#include "base/text.h"
#include "proto/guest_identity.h"

#define FIRST_REVERSED_VERSION 13

static void give_serial(Hv__ForeignVm *vm, const char *d)
{
	_cleanup_buffer_ struct buffer serial = {0};

	for (size_t i = 0; i < vm->n_smbios; i++)
		if (text_starts(vm->smbios[i], "serial="))
			return;
	for (size_t i = 0; i < UUID_DIGITS; i += 2)
		buffer_printf(&serial, "%s%.2s",
			      !i		     ? VMWARE_SERIAL
			      : i == UUID_DIGITS / 2 ? "-"
						     : " ",
			      d + i);
	foreign_set_smbios(vm, "serial", serial.data);
}

void vmware_set_identity(Hv__ForeignVm *vm, const struct vmware_identity *of)
{
	char d[UUID_DIGITS + 1], uuid[HV_UUID_LEN + 1], reversed[HV_UUID_LEN + 1];
	int64_t version;
	bool reverses = strcmp(vm->os, "windows") == 0 ||
			(!of->has_old_smbios &&
			 hv_parse_number(of->version, FIRST_REVERSED_VERSION, INT32_MAX, &version));

	if (!identity_read_digits(of->uuid, d) || !d[strspn(d, "0")]) {
		if (*of->uuid)
			foreign_drop_unknown(vm, "uuid.bios", of->uuid, "a new UUID");
		return;
	}
	snprintf(uuid, sizeof(uuid), "%.8s-%.4s-%.4s-%.4s-%.12s", d, d + 8, d + 12, d + 16, d + 20);
	identity_swap_uuid(uuid, reversed);
	message_set(&vm->uuid, reverses ? reversed : uuid);
	if (of->has_other_serial)
		foreign_drop(
		    vm, "the serial number, which VMware has shortened or taken from its host");
	else
		give_serial(vm, d);
}
