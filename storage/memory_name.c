/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/memory_name.h"

#include "proto/volume_name.h"

bool memory_name_matches(const char *name)
{
	return strstr(name, MEMORY_MARK) && strcmp(strrchr(name, '.'), ".save") == 0;
}

char *memory_name_beside(const char *image, const char *uuid, const char *file)
{
	_cleanup_free_ char *place = volume_name_place(image);

	return hv_xasprintf("%s/%s" MEMORY_MARK "%s", place, uuid, file);
}
