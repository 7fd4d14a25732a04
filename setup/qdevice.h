/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qdevice.h - corosync-qdevice on this host: its certificate database and its service.
 *
 * corosync-qnetd signs one certificate for a whole cluster, so all hosts have the same NSS database.
 * Members hand it on through the join server, like corosync's key. Paths are below `root`.
 */
#ifndef HV_SETUP_QDEVICE_H
#define HV_SETUP_QDEVICE_H

#include "base/base.h"
#include "proto/join.pb-c.h"
#include "proto/rc.h"

#define QDEVICE_DB "/etc/corosync/qdevice/net/nssdb"
#define QDEVICE_UNIT "corosync-qdevice.service"
#define QDEVICE_INSTALL "apt-get install corosync-qdevice"

bool qdevice_installed(const char *root);
/* Does corosync.conf have a device with votes? Otherwise the client cannot run. */
bool qdevice_wanted(const char *root);

/* NULL: this host has no database. */
Hv__QdeviceDb *qdevice_db_read(const char *root);
void qdevice_db_freep(Hv__QdeviceDb **db);
#define _cleanup_qdevice_db_ _cleanup_(qdevice_db_freep)
enum hv_rc qdevice_db_write(const char *root, const Hv__QdeviceDb *db, char **ret_why);
void qdevice_db_delete(const char *root);

/* The client starts whenever corosync does: at boot, and after a crash of corosync. */
enum hv_rc qdevice_enable(char **ret_why);
/* Restarts the client unless it has the witness's vote, and waits for that vote. */
enum hv_rc qdevice_start(char **ret_why);
/* Stops and disables the client. */
enum hv_rc qdevice_stop(const char *root, char **ret_why);

#endif
