/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/firmware.h"

#include "base/clock.h"
#include "base/summed.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

uint64_t firmware_now_s(void)
{
	return clock_us(CLOCK_REALTIME_COARSE) / HV_US_PER_S;
}

bool firmware_same(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	return a.len == b.len && (!a.len || memcmp(a.data, b.data, a.len) == 0);
}

static const struct summed_kind state_file = {"hvcluster-firmware ", 1, false};

static Hv__FirmwareState *unpack(ProtobufCBinaryData bytes)
{
	return summed_unpack(&state_file, &hv__firmware_state__descriptor, bytes);
}

bool firmware_state_is_sound(const char *place)
{
	ProtobufCBinaryData bytes = small_file_read(place, NULL);
	_cleanup_message_ Hv__FirmwareState *state = unpack(bytes);

	free(bytes.data);
	return state;
}

Hv__FirmwareState *firmware_state_load(const char *place, uint64_t *ret_version)
{
	ProtobufCBinaryData bytes = small_file_read(place, ret_version);
	_cleanup_free_ uint8_t *data = bytes.data;
	Hv__FirmwareState *state = unpack(bytes);

	if (data && !state)
		fail(HV_CORRUPT,
		     "%s is damaged, or of a later release: restore it, or delete it to go on "
		     "without the UEFI settings and TPM state in it",
		     place);
	return state;
}

bool firmware_state_store(const char *place, const Hv__FirmwareState *state, uint64_t version)
{
	size_t len;
	_cleanup_free_ uint8_t *data = summed_pack(&state_file, &state->base, &len);

	return small_file_write(place, data, len, version);
}

char *firmware_state_place(const char *path)
{
	return small_file_is_possible(path) ? hv_xstrdup(path) : kept_firmware_file(path);
}

Hv__FirmwareState *firmware_state_read(const char *path)
{
	_cleanup_free_ char *place = firmware_state_place(path), *spare = kept_firmware_file(path);
	Hv__FirmwareState *state = firmware_state_load(place, NULL);

	return !state && strcmp(place, spare) != 0 ? firmware_state_load(spare, NULL) : state;
}

void firmware_state_write(const char *path, const Hv__FirmwareState *state)
{
	_cleanup_free_ char *place = firmware_state_place(path);

	firmware_state_store(place, state, 0);
}

void firmware_state_delete(const char *path)
{
	_cleanup_free_ char *place = firmware_state_place(path);

	small_file_delete(place);
}

Hv__FirmwarePart *firmware_part(const Hv__FirmwareState *state, Hv__FirmwarePart__Kind kind)
{
	for (size_t i = 0; state && i < state->n_parts; i++)
		if (state->parts[i]->kind == kind)
			return state->parts[i];
	return NULL;
}

Hv__FirmwarePart *firmware_part_set(Hv__FirmwareState *state, Hv__FirmwarePart__Kind kind,
				    ProtobufCBinaryData data)
{
	Hv__FirmwarePart *part = firmware_part(state, kind);

	if (!part) {
		part = MESSAGE_NEW(firmware_part);
		MESSAGE_APPEND(state, parts, part);
	}
	part->kind = kind;
	free(part->data.data);
	part->data =
	    (ProtobufCBinaryData){data.len, data.len ? hv_xmemdup(data.data, data.len) : NULL};
	message_set(&part->origin, "");
	part->time_s = firmware_now_s();
	part->found = false;
	return part;
}
