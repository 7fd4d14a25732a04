/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage_server.h - does this host serve storage to others? Reads no storage, so it cannot hang. */
#ifndef HV_CLUSTERD_MAINTENANCE_STORAGE_SERVER_H
#define HV_CLUSTERD_MAINTENANCE_STORAGE_SERVER_H

/*
 * The first server that is found, such as "an NFS export" (static); NULL: none. Whether VMs use it
 * cannot be told from here.
 */
const char *storage_server_find(void);

#endif
