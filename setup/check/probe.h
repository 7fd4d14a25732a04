/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * probe.h - single measurements on this host. Each may hang, and has the form that parallel_start()
 * takes: the message to fill, and an argument.
 */
#ifndef HV_SETUP_CHECK_PROBE_H
#define HV_SETUP_CHECK_PROBE_H

#include "proto/check.pb-c.h"
#include "proto/message.h"

void probe_system(void *system_facts, const void *unused);
void probe_corosync(void *corosync_facts, const void *plan);
/* Sends in the round OWN, and finds in the round PEERS what has arrived. */
void probe_tunnel(void *tunnel_facts, const void *check_plan);
/* `path`, and `sample` if one is to be looked for, are filled in by the caller. */
void probe_storage(void *storage_facts, const void *plan);

void probe_name(void *name_facts, const void *name);
/* For the following, `address` and `port` are filled in by the caller. */
void probe_ping(void *ping_facts, const void *unused);
void probe_port(void *port_facts, const void *unused);
/* A port at which nothing listens now: a refusal shows that packets pass. */
void probe_idle_port(void *port_facts, const void *unused);
/* Connects as the libvirtd of a migration's source does. */
void probe_libvirt_tls(void *port_facts, const void *unused);

#endif
