/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs of a shared LUN in hypervisord. */
#include "storage/lvm/host/lun_host.h"
#include "storage/lvm/host/path_watch.h"
#include "storage/lvm/host/portal_watch.h"
#include "storage/lvm/host/server_watch.h"

static const struct guest_verbs guests = {
    .listen = lun_listen,
    .libvirt_up = lun_libvirt_up,
    .vm_changed = lun_vm_changed,
    .job_ended = lun_job_ended,
    .prepare_writes = lun_prepare_writes,
    .name_bases = lun_name_bases,
    .disk_room = lun_disk_room,
    .prepare_departure = lun_prepare_departure,
    .departure_obstacle = lun_departure_obstacle,
};

static void set_paths(const Hv__HvPaths *wanted)
{
	portal_watch_configure(wanted);
	path_watch_configure(wanted);
}

const struct host_verbs lun_host_verbs = {.configure = server_watch_configure,
					  .set_paths = set_paths,
					  .count_paths = path_watch_count,
					  .guests = &guests,
					  .open_disks = lun_open_disks};
