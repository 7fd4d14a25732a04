/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/small_file.h"

#include "base/text.h"
#include "proto/volume_name.h"
#include "storage/verbs.h"

ProtobufCBinaryData small_file_read(const char *name, uint64_t *ret_version)
{
	return verbs_at(name)->get(name, ret_version);
}

bool small_file_exists(const char *name)
{
	return verbs_at(name)->has(name);
}

bool small_file_write(const char *name, const void *data, size_t len, uint64_t version)
{
	return verbs_at(name)->put(name, (ProtobufCBinaryData){len, (uint8_t *)data}, version);
}

void small_file_overwrite(const char *name, const char *text)
{
	verbs_at(name)->overwrite(name, text);
}

void small_file_mark(const char *name)
{
	verbs_at(name)->mark(name);
}

void small_file_check_writable(const char *name, const char *purpose)
{
	if (verbs_at(name)->check_writable)
		verbs_at(name)->check_writable(name, purpose);
}

bool small_files_are_apart(const char *a, const char *b)
{
	return verbs_at(a) != verbs_at(b) || verbs_at(a)->are_apart(a, b);
}

void small_file_await_change(const char *name, unsigned seconds)
{
	if (verbs_at(name)->await_change)
		verbs_at(name)->await_change(name, seconds);
}

void small_file_delete(const char *name)
{
	verbs_at(name)->drop(name);
}

bool small_file_is_possible(const char *name)
{
	return !verbs_at(name)->keeps_small_files || verbs_at(name)->keeps_small_files(name);
}

char *small_file_of(const char *volume, const char *name)
{
	_cleanup_free_ char *full = volume_name_of_stored(volume);

	return path_join(full, name);
}

bool small_file_is_of(const char *small_file, const char *volume)
{
	_cleanup_free_ char *all = small_file_of(volume, "");

	return storage_lies_in(small_file, all);
}
