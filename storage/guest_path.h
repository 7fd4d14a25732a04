/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guest_path.h - the path by which a running QEMU has a file: on a shared LUN a device, else the file. */
#ifndef HV_STORAGE_GUEST_PATH_H
#define HV_STORAGE_GUEST_PATH_H

#include "base/base.h"

/* Malloc'ed. */
char *guest_path_of(const char *file);
bool guest_path_differs(const char *file);
/* By so much the file's date may go back when its guest's host dies. */
unsigned guest_date_lag_s(const char *file);
/* In place, for a path or a message from libvirt, QEMU or an image's header. Returns `text`, also NULL. */
char *guest_paths_to_files(char *text);
/* The same for XML that libvirt has written, whose sources also get type='file'. */
char *guest_xml_to_files(char *xml);
/* A file or device of the storage, as it lies in its copy (LUN_COPY). Malloc'ed. NULL: it is not of that storage. */
char *path_in_lun_copy(const char *storage, const char *original);

/* Does a write beside this file wait for a lock of the cluster, which a failover must not do? */
bool guest_folder_has_lock(const char *file);
/* Calls `work` with the file: in a thread of its own if it would wait for that lock, else at once. */
void guest_folder_write(char *file, void *(*work)(void *file));

#endif
