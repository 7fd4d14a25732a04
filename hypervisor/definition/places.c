/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/places.h"

#include "proto/volume_name.h"

#include <stdio.h>

static void cut_last_part(char *path)
{
	char *slash = strrchr(path, '/');

	slash[slash == path] = '\0';
}

char *kept_place(const struct kept *k)
{
	char *place;

	if (k->volume)
		return volume_name_place(k->volume);
	if (*k->pool)
		return hv_xasprintf(HV_POOL "%s", k->pool);
	if (*k->path != '/')
		return NULL;
	place = hv_xstrdup(k->path);
	storage_place_tidy(place);
	if (k->device)
		return place;
	cut_last_part(place);
	/* The parent stands for a VM's own folder, or hosts would probe a folder for each VM. */
	if (storage_is_vm_folder(place))
		cut_last_part(place);
	return place;
}

static bool is_printable(const char *text)
{
	for (; *text; text++)
		if ((unsigned char)*text < ' ' || *text == 0x7f)
			return false;
	return true;
}

/* NULL, or why the place is left out. */
static const char *add_place(struct domain_info *info, const char *place, bool for_media)
{
	uint32_t above;
	size_t i = 0;

	if (strlen(place) > HV_PATH_MAX || !is_printable(place))
		return "its path is too long, or has control characters";
	while (i < info->n_storage && strcmp(info->storage[i], place) < 0)
		i++;
	if (i < info->n_storage && strcmp(info->storage[i], place) == 0)
		return NULL;
	if (info->n_storage == HV_MAX_VM_STORAGE)
		return "the VM has files in too many folders and devices";
	memmove(info->storage + i + 1, info->storage + i,
		(info->n_storage++ - i) * sizeof(info->storage[0]));
	memcpy(info->storage[i], place, strlen(place) + 1);
	above = info->media_places >> i << i;
	info->media_places = (info->media_places - above) | above << 1 | (for_media ? 1U << i : 0);
	return NULL;
}

static void note(const struct kept *k, struct domain_info *info)
{
	_cleanup_free_ char *place = kept_place(k);
	const char *why = place ? add_place(info, place, k->spare) : NULL;

	if (!why || *info->unwatched)
		return;
	snprintf(info->unwatched, sizeof(info->unwatched),
		 "%.280s is not watched, so the VM may be placed on a host that lacks it: %s "
		 "(at most %d, of %d bytes each)",
		 place, why, HV_MAX_VM_STORAGE, HV_PATH_MAX);
	hv_text_flatten(info->unwatched);
}

void places_note(xmlDocPtr doc, struct domain_info *info)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read_doc(doc, &kept);
	/* Firmware comes with the host's packages, and a log is made where it is missing. */
	for (size_t i = 0; i < kept.count; i++)
		if (!kept.at[i].optional && kept.at[i].kind != KEPT_BOOT_FILE &&
		    kept.at[i].kind != KEPT_LOG)
			note(&kept.at[i], info);
	/* Last, so that a place that is needed anyway does not count as one of media. */
	for (size_t i = 0; i < kept.count; i++)
		if (kept.at[i].spare && kept.at[i].kind == KEPT_MEDIUM)
			note(&kept.at[i], info);
	info->media_places |= MEDIA_PLACES_KNOWN;
}
