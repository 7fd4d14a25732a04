/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * base_copies.h - the bases that this host has only for the sake of the images that lie on them.
 *
 * A thin clone has brought such a copy along, or its template has left it behind. Each has an entry in the
 * state directory, which is written before the file gets its name. A *sweep* deletes only a file that
 * still matches its entry, so never an original, nor a copy that somebody has written to.
 */
#ifndef HV_HYPERVISOR_VM_FILES_BASE_COPIES_H
#define HV_HYPERVISOR_VM_FILES_BASE_COPIES_H

#include "base/base.h"
#include "proto/vmfiles.pb-c.h"

/* Keeps sweeps away until the program ends. */
void base_copies_hold(const char *state_dir);
/* `present` is the name that the file has now. */
void base_copies_add(const char *state_dir, const char *path, const char *present);
bool base_copies_have(const char *state_dir, const char *path);
void base_copies_forget(const char *state_dir, const char *path);
/* Brings the next sweep forward. */
void base_copies_touch(const char *state_dir);
/* Deletes the copies that no VM keeps and no image lies on. Fails if something cannot be read. */
void base_copies_sweep(const Hv__BaseSweep *sweep);

#endif
