/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host.h - hypervisord's moments at which any kind of storage may have work (host_verbs.h). */
#ifndef HV_HYPERVISOR_STORAGE_HOST_H
#define HV_HYPERVISOR_STORAGE_HOST_H

#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/storage/host_verbs.h"

/* Before the first thread. */
void host_storage_init(const char *run_dir);
/* Main loop: the cluster's storages with their keys, and its hosts as the storages see them. */
void host_configure(const Hv__HvStorages *storages);
void host_set_paths(const Hv__HvPaths *wanted);
struct path_count host_count_paths(enum storage_kind kind, const char *place);
void host_set_hosts(const Hv__RbdHostsList *hosts);
/* As storage_keeps_files(), by a whole name. Any thread. */
bool host_keeps_files(const char *name);
/* For each new connection that carries events; then in the main loop; and there for each event. */
void host_listen(virConnectPtr events);
void host_libvirt_up(struct conn *c);
void host_vm_changed(const char *uuid);

/* ---- The rest is not for the main loop. */

/* With the key, for a program's input. The caller frees. NULL: there is none. */
Hv__RbdImage *host_way_to_storage(const char *place);
Hv__RbdImage *host_way_to_disk(virConnectPtr v, xmlNodePtr disk);
/* Appends the ways to the disks of a definition, which may be "". */
void host_ways_add(virConnectPtr v, const char *xml, Hv__RbdImage ***ways, size_t *count);
void host_ways_clear(Hv__RbdImage ***ways, size_t *count);

/*
 * For each XML that libvirt opens disks by: makes the volumes in it ready for QEMU's next minute, and
 * names them as QEMU needs it. live_xml.h translates back. False: see `o`; its job has failed.
 */
bool host_open_disks(struct opening *o, xmlNodePtr top);
bool host_open_xml(struct opening *o, char **xml);
void opening_done(struct opening *o);

/*
 * Makes the volumes ready for a START whose VM is absent, and so runs nowhere. Uses job.state.
 * False: return *ret_step, because the job waits or has failed.
 */
bool host_prepare_start(struct job *j, virConnectPtr v, enum job_step *ret_step);
/* A warning of storage that is not ready, although the VM can start. Malloc'ed, or NULL. */
char *host_start_warning(const struct job *j);
/* After each resume, and so after an arrival: the source may have died before it released the volumes. */
void host_resumed(virDomainPtr d);
/* Does this QEMU release its volumes only if it ends by itself? Does not ask libvirt. */
bool host_must_close(pid_t qemu);
/* Deletes what the storages keep for a replica that has ended. Blocks; a failure is logged. */
void host_tidy_replica(const char *xml, const char *uuid);

/* After a job's last step: gives back the volumes, and the rights to write, that QEMU no longer needs. */
void host_job_ended(const struct job *j, struct conn *c);
/* Before a merge, a copy or a resize. False: the job has failed. */
bool host_prepare_writes(struct job *j, const struct coming_writes *w);
/* After QEMU has written a header of this disk ("vda"): lets it name a file. False: see libvirt's error. */
bool host_name_bases(virDomainPtr d, const char *disk);
/* For a disk that has run out of space. DISK_ROOM_UNTOLD: the free space of its folder decides. */
enum disk_room host_disk_room(virDomainPtr d, const char *disk);
/* Resumes a guest that was faster than its volumes' growth. The cluster does not during a task. */
void host_resume_grown(virDomainPtr d);
/* Before each call of a migration. True: the target must open the disks first, with OPEN_ARRIVAL. */
bool host_prepare_departure(const struct job *j, virDomainPtr d);
/* Why that migration must be given up; malloc'ed, or NULL. Does not block. */
char *host_departure_obstacle(const char *uuid);

#endif
