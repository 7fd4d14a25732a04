/* SPDX-License-Identifier: GPL-2.0-or-later */
/* images.h - the ISOs and disk images in storages (proto/image_name.h). */
#ifndef HV_HYPERVISOR_VM_FILES_IMAGES_H
#define HV_HYPERVISOR_VM_FILES_IMAGES_H

#include "proto/usage.pb-c.h"

#include <stdbool.h>

struct listing;
struct stat;
/* Images are files in a folder, or volumes. */
struct images_verbs {
	void (*list)(struct listing *l);
	bool (*is_same)(const Hv__KeptFile *kept, const char *path, const struct stat *st);
	void (*remove)(const Hv__ImageQuestion *question, const Hv__StoredImage *image);
};

/* ---- image_list.c. A storage that cannot be read costs only its own images. */
const struct images_verbs *images_verbs_at(const char *place);
/* Takes the question's storages. With a name: only that image, also if it is a VM's disk. */
Hv__ImageList *images_list(Hv__ImageQuestion *question);

/* ---- image_remove.c */
/* Fails if something needs the image, or if that cannot be told. */
Hv__StoredImage *images_remove(Hv__ImageQuestion *question);
void images_remove_file(const Hv__ImageQuestion *question, const Hv__StoredImage *image);
void images_remove_volume(const Hv__ImageQuestion *question, const Hv__StoredImage *image);

#endif
