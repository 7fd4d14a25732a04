/* SPDX-License-Identifier: GPL-2.0-or-later */
/* write_check.h - asks this host whether another VM needs the files that a VM is about to write to. */
#ifndef HV_CLI_VM_WRITE_CHECK_H
#define HV_CLI_VM_WRITE_CHECK_H

#include "cli/cli.h"

/* A guest may have written an image's header to its raw disk, which must not keep a known VM out. */
enum added_vm { ADDED_NEW, ADDED_AGAIN, ADDED_RUNNING };
/*
 * A refusal is reported. A host that cannot tell refuses too, but only warns with --force, or if
 * the VM runs already.
 */
enum hv_rc write_check_add(struct cli *cli, const Hv__VmAdd *add, enum added_vm what);
/*
 * A VM of the cluster must be able to come back, so a host that cannot tell only warns.
 * *ret_late (may be NULL): it did not answer in time.
 */
enum hv_rc write_check_start(struct cli *cli, const char *vm, bool *ret_late);
/*
 * Names an image that lies on a stopped VM's disk, is newer, and belongs to no VM. Malloc'ed. NULL: none
 * was found. Nothing is reported.
 */
char *write_check_newer_image(struct cli *cli, const char *vm);
/* Such an image was found. Does it also forbid reading the disks? See need_question_of_reader(). */
bool write_check_image_forbids(struct cli *cli, const char *vm);
void write_check_warn_of_image(struct cli *cli, const char *vm, const char *found);
/*
 * Before a command that would pass a stopped VM's disks on as its present state: refuses or warns if
 * there is such an image. `done` is the command's word: "cloned".
 */
enum hv_rc write_check_latest(struct cli *cli, const char *vm, const char *done);
/* As before a start, before the other site's rounds write to a VM's disks. */
enum hv_rc write_check_copy(struct cli *cli, const char *vm);
/* The words of dry runs, which run no step of the task that refuses it. */
#define THIN_CLONE_NEEDS "VM %s is a thin clone of %s, and needs its disks"
#define THIN_CLONE_HINT "delete the thin clones first"
/* Before a template becomes a VM or is deleted: asks all hosts. Any other VM passes. */
enum hv_rc write_check_template(struct cli *cli, const char *vm);
/* As before a start, for the files that `vm overlay` names. */
enum hv_rc write_check_overlay(struct cli *cli, const Hv__VmOverlay *overlay);

#endif
