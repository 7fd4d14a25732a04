/* SPDX-License-Identifier: GPL-2.0-or-later */
/* media.h - CDs and floppies that a VM can start without. */
#ifndef HV_HYPERVISOR_DEFINITION_MEDIA_H
#define HV_HYPERVISOR_DEFINITION_MEDIA_H

#include "hypervisor/xml/tree.h"

/* Takes a <disk>. True for a drive with a medium that is not the only thing to boot from. */
bool medium_is_spare(xmlNodePtr disk);
void medium_eject(xmlNodePtr drive);
/* Has the file the name of a volume for cloud-init? Its folder tells whose it is. */
bool is_named_as_seed(const char *path);
/* `image` is "POOL/IMAGE". */
bool is_seed_image_of(const char *image, const char *uuid);

#endif
