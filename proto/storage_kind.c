/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/storage_kind.h"

#include "base/text.h"
#include "proto/image_name.h"
#include "proto/volume_name.h"

static const struct {
	const char *name, *title, *prefix;
	unsigned abilities;
} rows[] = {
#define X(NAME, ...) {__VA_ARGS__},
    STORAGE_KINDS(X)
#undef X
};

const char *storage_kind_name(enum storage_kind kind)
{
	return kind < STORAGE_KIND_COUNT ? rows[kind].name : "?";
}

const char *storage_kind_title(enum storage_kind kind)
{
	return kind < STORAGE_KIND_COUNT ? rows[kind].title : "an unknown storage";
}

enum storage_kind storage_kind_find(const char *name)
{
	enum storage_kind kind = STORAGE_KIND_FOLDER;

	while (kind < STORAGE_KIND_COUNT && strcmp(rows[kind].name, name) != 0)
		kind++;
	return kind;
}

enum storage_kind storage_kind_at(const char *place)
{
	for (enum storage_kind kind = STORAGE_KIND_FOLDER; kind < STORAGE_KIND_COUNT; kind++)
		if (*rows[kind].prefix && text_starts(place, rows[kind].prefix))
			return kind;
	return STORAGE_KIND_FOLDER;
}

bool storage_kind_has(enum storage_kind kind, unsigned abilities)
{
	return kind < STORAGE_KIND_COUNT && (rows[kind].abilities & abilities) == abilities;
}

bool storage_at_has(const char *place, unsigned abilities)
{
	return storage_kind_has(storage_kind_at(place), abilities);
}

bool storage_kind_takes_volumes(enum storage_kind kind, bool is_added)
{
	return storage_kind_has(kind, CAN_MAKE) && (is_added || !storage_kind_has(kind, NEEDS_KEY));
}

/* ---- names */

static const char *prefix_of(const char *name)
{
	return storage_at_has(name, NEEDS_OPEN) ? rows[storage_kind_at(name)].prefix : "";
}

bool volume_name_is_whole(const char *name)
{
	return *name == '/' || *prefix_of(name);
}

char *volume_name_folder(const char *name)
{
	return *prefix_of(name) ? NULL : path_parent(name);
}

char *volume_name_without_snapshot(const char *name)
{
	return hv_xstrndup(name, strcspn(name, storage_at_has(name, CAN_SNAPSHOT) ? "@" : ""));
}

const char *volume_name_bare(const char *name)
{
	return name + strlen(prefix_of(name));
}

char *volume_name_place(const char *name)
{
	char *place = volume_name_of_stored(name);

	place[strcspn(place, "/")] = '\0';
	return place;
}

char *volume_name_of_stored(const char *stored)
{
	return hv_xasprintf("%s%s", volume_name_is_whole(stored) ? "" : HV_RBD, stored);
}

char *image_path_in(const char *place, const char *name)
{
	return hv_xasprintf("%s/%s%s", place, *prefix_of(place) ? RBD_STORED_IMAGE : "", name);
}
