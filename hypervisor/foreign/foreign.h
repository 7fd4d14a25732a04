/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * foreign.h - reads the definitions of other products into ForeignVm (proto/vmfiles.proto).
 *
 * The readers get UTF-8 text with LF line ends, and open no file. Errors end the program
 * (base/fail.h); `name` is the file's name in their messages.
 *
 * A reader marks each setting that it has understood, and at its end lists all others as dropped.
 */
#ifndef HV_HYPERVISOR_FOREIGN_FOREIGN_H
#define HV_HYPERVISOR_FOREIGN_FOREIGN_H

#include "base/fail.h"
#include "proto/foreign_vm.h"
#include "proto/message.h"

#define FOREIGN_TEXT_MAX (4 << 20) /* descriptors hold licences in many languages */
#define FOREIGN_USUAL_CLOCK "a clock in local time for Windows, and otherwise in UTC"

/* All append to ret->foreign. An empty `profile` is the descriptor's default. */
void ovf_read(const char *text, const char *name, const char *profile, Hv__VmPlan *ret);
void proxmox_read(const char *text, const char *name, Hv__VmPlan *ret);
/* Has the text a line that only a definition of Proxmox VE would have? */
bool proxmox_recognize(const char *text);
void vmx_read(const char *text, const char *name, Hv__VmPlan *ret);
bool vmx_recognize(const char *text);
/* Between text_decode() and text_normalize(): converts a .vmx from its `.encoding`. Other texts stay. */
void vmx_decode(char **data, size_t *len);

/* ---- ovf_vendors.c: a setting that VMware writes into both an OVF and a .vmx. False: it stays unused. */
bool vmware_read_setting(Hv__ForeignVm *vm, const char *key, const char *value);

/* ---- vmware_identity.c */
struct vmware_identity {
	const char *uuid;    /* uuid.bios; may be empty */
	const char *version; /* of the virtual hardware: "19" */
	bool has_old_smbios, has_other_serial;
};
/* Call it when the VM has its system and its other settings. */
void vmware_set_identity(Hv__ForeignVm *vm, const struct vmware_identity *of);

/* ---- foreign.c, for the readers */
Hv__ForeignVm *foreign_add_vm(Hv__VmPlan *plan);
Hv__ForeignDisk *foreign_add_disk(Hv__ForeignVm *vm);
Hv__ForeignNic *foreign_add_nic(Hv__ForeignVm *vm);
/* Sets a field to the text, cut and without control characters. */
void foreign_set(char **field, const char *text);
void foreign_set_notes(Hv__ForeignVm *vm, const char *text);
/* Takes any usual spelling. An address that no NIC may have is dropped. */
void foreign_set_mac(Hv__ForeignVm *vm, Hv__ForeignNic *nic, const char *text);
void foreign_drop(Hv__ForeignVm *vm, const char *fmt, ...) _printf_(2, 3);
/* Adds the name to the line "GROUP: NAME, NAME". */
void foreign_drop_in(Hv__ForeignVm *vm, const char *group, const char *name);
void foreign_drop_unknown(Hv__ForeignVm *vm, const char *setting, const char *value,
			  const char *instead);
void foreign_set_smbios(Hv__ForeignVm *vm, const char *key, const char *value);
/* Divides vm->vcpus. `cores` of a socket and `threads` of a core are the definition's words. */
void foreign_set_topology(Hv__ForeignVm *vm, const char *cores, const char *threads);
/* A device is appended to the boot order, unless it is there already. */
void foreign_boot_add(Hv__ForeignVm *vm, const char *key);
void foreign_boot_add_nic(Hv__ForeignVm *vm, size_t index);
/* QEMU's letters: c is `disk`, or else all disks; d is the CD drive, and n all NICs. */
void foreign_boot_add_kinds(Hv__ForeignVm *vm, const char *letters, const char *disk);
/* Puts the boot disk first, and adds the losses that all products have in common. */
void foreign_finish(Hv__ForeignVm *vm);
/* Is `word` in the list, in which `separators` stand between the words? Case does not count. */
bool foreign_has_word(const char *list, const char *separators, const char *word);
/* Turns "%20" into a space. Malloc'ed. */
char *foreign_unescape(const char *text);
/* Do both name the same file of a bundle? Folders and case do not count; `reference` may be a URL's path. */
bool foreign_same_file(const char *file, const char *reference);

/* ---- manifest.c: the lines of an OVF's manifest, "SHA256(FILE)= SUM", or those of sha256sum */
struct nettle_hash;
/*
 * The file's checksum in small letters, malloc'ed, and its kind. NULL: the file is not listed.
 * Empty: its line has no whole checksum.
 */
char *manifest_find(const char *manifest, const char *file, const struct nettle_hash **ret_hash);

#endif
