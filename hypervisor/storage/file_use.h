/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * file_use.h - how a VM's start uses a path, as `storage-probe --faults` is told: any of these letters,
 * and last USE_AS with "USER:GROUP" if the definition names QEMU's user. "": it only has to exist.
 */
#ifndef HV_HYPERVISOR_STORAGE_FILE_USE_H
#define HV_HYPERVISOR_STORAGE_FILE_USE_H

#define USE_QEMU "q"  /* QEMU opens it, and has no rights but its user's */
#define USE_WRITE "w" /* it is written to */
#define USE_IMAGE "i" /* it may be a qcow2 image with an external data file */
#define USE_QCOW2 "h" /* it must have the header of a qcow2 image */
#define USE_CHAIN "c" /* the bases that its header names are opened too, at any depth */
#define USE_OWNER "o" /* the definition forbids libvirt to change its owner */
#define USE_STAMP "@" /* it is an original, and must have the "BYTES:WRITTEN_NS" that follow */
#define USE_AS "="
/* Alone, before the VM's UUID: a replica's file will take the path. It may be missing, but no other guest may have it open. */
#define USE_VACANT "v" USE_AS
/*
 * Before the letters, and after the codes of the answer: a number for what the former probe has seen of the file, or 0.
 * The header of a file that is provably unchanged is then not read again.
 */
#define USE_SEEN "#"

#endif
