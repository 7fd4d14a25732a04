/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/volume_name.h"
#include "resource/state/storage_list.h"

static bool printable(const char *text)
{
	for (; *text; text++)
		if ((unsigned char)*text < ' ' || *text == 0x7f)
			return false;
	return true;
}

bool storage_path_valid(const char *path)
{
	return (path[0] == '/' || strncmp(path, HV_POOL, strlen(HV_POOL)) == 0) &&
	       strlen(path) <= HV_PATH_MAX && printable(path);
}

bool storage_place_valid(const char *place)
{
	return storage_path_valid(place) ||
	       (volume_name_is_whole(place) && strlen(place) <= HV_PATH_MAX && printable(place));
}

bool storage_paths_valid(char *const *paths, size_t count)
{
	if (count > HV_MAX_VM_STORAGE)
		return false;
	for (size_t i = 0; i < count; i++)
		if (!storage_place_valid(paths[i]) || (i && strcmp(paths[i - 1], paths[i]) >= 0))
			return false;
	return true;
}

bool storage_list_valid(Hv__StorageSeen *const *list, size_t count)
{
	if (count > HV_MAX_BAD_STORAGE)
		return false;
	for (size_t i = 0; i < count; i++)
		if (!storage_place_valid(list[i]->path) || strlen(list[i]->text) >= HV_TEXT_MAX ||
		    !printable(list[i]->text) ||
		    (i && strcmp(list[i - 1]->path, list[i]->path) >= 0))
			return false;
	return true;
}

bool storage_sights_valid(Hv__StorageSight *const *list, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (!storage_place_valid(list[i]->place) || strlen(list[i]->text) >= HV_TEXT_MAX ||
		    !printable(list[i]->text) || list[i]->used_percent > 100)
			return false;
	return true;
}

bool storage_faults_ascend(const struct node *n)
{
	for (size_t i = 1; i < n->n_bad_storage; i++)
		if (strcmp(n->bad_storage[i - 1].path, n->bad_storage[i].path) >= 0)
			return false;
	return true;
}

void storage_forget(struct node *n)
{
	for (size_t i = 0; i < n->n_bad_storage; i++) {
		free(n->bad_storage[i].path);
		free(n->bad_storage[i].text);
	}
	free(n->bad_storage);
	n->bad_storage = NULL;
	n->n_bad_storage = 0;
}

void storage_set(struct node *n, Hv__StorageSeen *const *list, size_t count)
{
	storage_forget(n);
	n->bad_storage = count ? hv_xcalloc(count, sizeof(*n->bad_storage)) : NULL;
	n->n_bad_storage = count;
	for (size_t i = 0; i < count; i++)
		n->bad_storage[i] =
		    (struct storage_fault){hv_xstrdup(list[i]->path), hv_xstrdup(list[i]->text),
					   list[i]->hangs, list[i]->lasts};
}

bool overlays_valid(Hv__Overlay *const *list, size_t count)
{
	if (count > HV_MAX_OVERLAYS)
		return false;
	for (size_t i = 0; i < count; i++)
		if (!storage_path_valid(list[i]->path) || !storage_path_valid(list[i]->lies_on) ||
		    strlen(list[i]->used_by) > HV_NAME_MAX)
			return false;
	return true;
}
