/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_files.h - the parts of the program vm-files (main.c). Returned texts are malloc'ed. */
#ifndef HV_HYPERVISOR_VM_FILES_VM_FILES_H
#define HV_HYPERVISOR_VM_FILES_VM_FILES_H

#include "hypervisor/vm_files/firmware.h"
#include "proto/compat.pb-c.h"
#include "proto/new_files.h"
#include "proto/remains.pb-c.h"
#include "proto/seed.pb-c.h"
#include "proto/usage.pb-c.h"

/* ---- xml.c. A node may be NULL. */
xmlDocPtr xml_read(const char *xml);	     /* with pool_disks_resolved() */
xmlDocPtr xml_read_foreign(const char *xml); /* of another site, whose pools are not this host's */
char *xml_text(xmlDocPtr doc);
/* The definition with its changes (changes.h), which may be "". */
char *xml_joined(const char *xml, const char *changes);
/* The text in an element, owned by the node. */
const char *xml_content(xmlNodePtr n);
/* The path of the firmware's variables; "" if the XML names none. */
const char *xml_nvram(xmlDocPtr doc);

/*
 * A portable definition names the VM's own files without a folder, and has nothing that libvirt
 * generates for one run. create.c and portable.c make one and list its files; plan.c places it.
 */
xmlDocPtr create_definition(const Hv__VmSpec *spec, Hv__VmFiles *files);
/* Refuses a --disk of `disk_bytes` that is smaller than its image. */
void create_check_size(const char *image, uint64_t image_bytes, uint64_t disk_bytes);
/* An export also takes shared disks along, and ejects media. */
xmlDocPtr portable_make(const char *xml, bool for_export, Hv__VmFiles *files);
/* Its two halves, for a restore: a disk gets a file of the VM; the rest is done, for a copy with `detach`. */
void portable_set_source(xmlNodePtr disk, const char *name, const char *format);
void portable_finish(xmlDocPtr doc, const char *xml, bool detach, Hv__VmFiles *files);
/* Drops the logs, sockets and ports that the original has. */
void portable_detach(xmlDocPtr doc);
/* Drops what only this site's hosts understand. */
void portable_drop_host(xmlDocPtr doc);
/* Lists the files that an archive's definition names. */
void portable_list(xmlDocPtr doc, Hv__VmFiles *files);
Hv__VmPlan *plan_make(const Hv__VmSpec *spec);
/* The same in two steps, between which the caller makes a portable definition and lists its files. */
Hv__VmPlan *plan_new(const Hv__VmSpec *spec);
void plan_place(Hv__VmPlan *plan, xmlDocPtr doc, const Hv__VmSpec *spec);
/* The name, and a new UUID and MAC addresses where `spec` has none. */
void plan_give_identity(xmlDocPtr doc, const Hv__VmSpec *spec);
char *plan_nvram_path(const char *folder, bool in_pool);
/* `network`: "br0" or "network:default". */
void plan_connect(xmlNodePtr interface, const char *network);

/* ---- clone.c */
/* The portable definition of a clone, with the size and the seed that `spec` asks for. */
xmlDocPtr clone_definition(const Hv__VmSpec *spec, Hv__VmFiles *files);
/* For a thin clone whose folder is chosen (hypervisor/definition/bases.h). */
void clone_note_bases(xmlDocPtr doc, const char *template_xml);

/* ---- untrusted.c */
/* Refuses a portable definition that gives the guest files, devices or sockets of the host. */
void untrusted_check_xml(xmlDocPtr doc, const char *advice);
/* Calls `found` for each such element instead. */
void untrusted_find(xmlDocPtr doc, void (*found)(void *user, xmlNodePtr n), void *user);

/* ---- folder.c: a folder that belongs to one VM, as a marker file with its UUID says */
/* Discards the files of an earlier attempt. */
void folder_begin(const char *folder, const char *uuid);
bool folder_belongs_to(const char *folder, const char *uuid);
/* Adds or removes the marker of a folder that has the bases of other VMs. */
void folder_mark(const char *folder, const char *uuid, bool owned);
bool folder_is_empty(const char *folder);
/* Do the names of all its files begin with `prefix`? */
bool folder_has_only(const char *folder, const char *prefix);
/* Another VM's folder is left alone. */
void folder_discard(const char *folder, const char *uuid, enum deletion reason);
/* Removes the folder if it is this VM's, and empty. */
void folder_tidy(const char *folder, const char *uuid);
void folder_drop_file(const char *path, const char *uuid, enum deletion reason);
/* Tries to delete the copy of the firmware state, and a VM's folder that held nothing else. */
void folder_drop_firmware(const char *copy);
/* The files of a copy's keeper (hypervisor/vm_replica/keep.h) begin with the UUID and this. */
#define REPLICA_SUFFIX ".replica"
#define REPLICA_TORN ".torn"
void folder_delete_replica_files(const char *folder, const char *uuid);

/* ---- work_folder.c: the folder of a new VM whose files go to a pool */
#define WORK_FOLDERS "/var/lib/hvcluster/work" /* their parent, unless another is named */
void work_folder_begin(const char *folder, const char *uuid);

/* ---- seed.c: cloud-init's NoCloud volume. An existing one is a path or "POOL/IMAGE": device_source(). */
bool seed_belongs_to(const char *path, const char *uuid);
void seed_write(const char *path, const Hv__VmPlan *plan, const char *user_data);
/* Copies a seed with the plan's instance id and host name. The paths may be the same. */
void seed_renew(const char *from, const char *to, const Hv__VmPlan *plan);
/* Of an existing VM. The replacement may be repeated. */
Hv__Seed *seed_read(const Hv__SeedJob *job);
void seed_replace(const Hv__SeedJob *job);

/* ---- export.c and import.c. doc/internals/formats.md describes the format. */
#define EXPORT_FORMAT 2
#define EXPORT_MANIFEST "hvcluster-vm.json"
#define EXPORT_XML "domain.xml"
#define EXPORT_SUMS "SHA256SUMS"
void export_vm(const Hv__VmPlan *plan);
char *import_definition(const char *archive);
/* Sets the plan's tags and notes. */
void import_labels(const char *archive, Hv__VmPlan *plan);
void import_files(const Hv__VmPlan *plan);
/* Was the archive written by the export that has this id? */
bool import_has_id(const char *archive, const char *id);

/* ---- foreign_vm.c: a VM of VMware, VirtualBox or Proxmox VE */
/* Fills in only VmPlan.foreign, or for a folder VmPlan.definitions; for an export neither. */
Hv__VmPlan *foreign_survey(const Hv__VmSpec *spec);
/* As create_definition(), with the disks, NICs and labels of spec->foreign. */
xmlDocPtr foreign_definition(const Hv__VmSpec *spec, Hv__VmPlan *plan);
/* Is files->archive an OVA or OVF, and no export? */
bool foreign_has_bundle(const Hv__VmFiles *files);
/* False: the file is made as for any new VM. Opens `b`, which begins as {0}, if it is needed. */
struct bundle;
bool foreign_make(struct bundle *b, const Hv__VmFiles *files, const Hv__NewFile *file,
		  const char *path);

/* ---- datastore.c */
/* Fills in VmPlan.definitions, with paths below the folder. Fails if it has none. */
void datastore_list(const char *folder, Hv__VmPlan *plan);

/* ---- carry.c: local files in a migration. Without its number the first two only check. */
/* Describes the files, reads the small ones, and leaves out those that do not exist. */
void carry_files_offer(Hv__Carry *carry);
void carry_files_receive(Hv__Carry *carry);
void carry_files_drop(Hv__Carry *carry);
void carry_files_drop_latest(const char *state_dir, const char *uuid);
/* After the last write to a copy whose disks an arriving VM has under a second name. */
void carry_files_refresh_links(const char *state_dir, const char *uuid);
/* Before a failover gives the copy's disks the VM's paths, where a late drop would delete them. */
void carry_files_unlink_copy(const char *state_dir, const char *uuid);

/* ---- need.c */
/* Fails if something else needs one of the files, or if that cannot be told. */
void need_check(const Hv__NeedQuestion *question);

/* ---- usage.c */
Hv__Usage *usage_measure(const Hv__UsageQuestion *question);

/* ---- leave.c: the definition of a VM that leaves the cluster without its disks */
/* Beside the disks, or in `folder` if that is not empty. */
char *leave_path(const Hv__VmPlan *plan, const char *folder);
/* Prints the path, after a "=" if it replaces an earlier file, else after a "+". */
void leave_definition(const Hv__VmPlan *plan);
void leave_undo(const Hv__VmPlan *plan);

/* ---- remains.c */
Hv__Remains *remains_find(const Hv__RemainsQuery *q);

/* ---- replace.c: a restore in place */
/* The VM is stopped. Fails unless this host has the new files; changes only the new folder. */
void replace_ready(const Hv__VmPlan *plan);
/* Deletes the last of the old files, and its folder if that is the VM's and empty then. */
void replace_drop(const Hv__VmPlan *plan);

/* ---- make.c, delete.c */
void make_folder(const Hv__VmPlan *plan);
/* Fails on a host that does not see one of the new folders. */
void make_check_shared(const Hv__VmPlan *plan);
/*
 * Between these two the plan's files are written to its folder, whether they stay there or go to a pool. A
 * disk with an `image` may also be made there directly (volumes.h).
 */
void make_begin(const Hv__VmPlan *plan);
void make_finish(const Hv__VmPlan *plan);
void make_files(const Hv__VmPlan *plan);
/* Only the plan's first file, which becomes a further disk of a VM. */
void make_added_disk(const Hv__VmPlan *plan);
/* Do some of the new files end up in the shared copy of the firmware's state? */
bool files_have_firmware_copy(const Hv__VmFiles *files);
/* Is that file in a new folder, or that object named after a new image? */
bool files_lie_beside(const Hv__VmFiles *files, const char *path);
void delete_check(const Hv__VmPlan *plan);
/* Lists those of the files that go to the trash first, also if they are there already. */
struct Hv__TrashJob;
void delete_list(struct Hv__TrashJob *job);
void delete_files(const Hv__VmPlan *plan);

#endif
