/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * setup.h - faults in this host's own configuration, for an administrator.
 *
 * Looked at by a worker, without libvirt, every SETUP_EVERY_MS and after each new connection to
 * libvirtd. Told when it has changed:
 *
 *   hook         Is qemu-hook among libvirt's hooks, and was libvirtd started after it came? It
 *                looks for hooks when it starts. Does AppArmor let libvirtd run it? Without the
 *                hook nobody refuses a copy started by hand.
 *   certificate  What pki_fault() says, or that it ends within PKI_EXPIRES_SOON_S.
 *   listener     libvirtd takes no connections by TLS, though it answers and has its certificates.
 *   at           Where the other hosts reach this one (addresses.h), and by which UUID libvirt
 *                knows it.
 *   unknown_names  Nodes of corosync.conf whose names lead nowhere from here.
 *   disk_lock    lock_manager in qemu.conf: "none", "lockd", "sanlock". With one: does it listen,
 *                was qemu.conf changed after libvirtd was started, do locks on block devices reach
 *                other hosts (file_lockspace_dir)?
 *
 * The cluster's setting disk_lock says which lock manager is wanted: here it is only read which one
 * is used. A restarted virtlockd has lost the locks of running VMs, which no file shows.
 */
#ifndef HV_HYPERVISOR_HOST_SETUP_H
#define HV_HYPERVISOR_HOST_SETUP_H

#include "hypervisor/migration/addresses.h"
#include "hypervisor/compat/host_cpu.h"
#include "hypervisor/job/pool.h"
#include "hypervisor/running/firmware_watch.h"
#include "proto/ids.h"

#include <qb/qbloop.h>

#define SETUP_EVERY_MS 15000

struct setup_seen {
	char hook[HV_TEXT_MAX], certificate[HV_TEXT_MAX], listener[HV_TEXT_MAX];
	char disk_lock[16], disk_lock_text[HV_TEXT_MAX];
	struct addresses at;
	char addresses[HV_OPTION_MAX];
	bool has_tls12_file; /* channels.h */
	char host_uuid[HV_UUID_LEN + 1], unknown_names[HV_TEXT_MAX];
	uint32_t codes; /* of the sentences (proto/code_list.h), without CODE_KNOWN */
	/* setup_look() leaves these empty: */
	struct host_cpu cpu; /* from libvirt */
	struct firmware_uncopied uncopied;
	char lacking_networks[HV_TEXT_MAX];
	uint32_t lacking_at; /* as in HostSetup */
};
struct setup_place {
	const char *root; /* "": this host */
	const char *net;  /* /proc/net */
	const char *hook; /* path of qemu-hook, for the commands that are suggested */
	const char *host; /* the node's name, for which the certificates are */
	bool (*known)(const char *name); /* addresses_known() */
	uint64_t now_s;			 /* CLOCK_REALTIME */
	/* libvirtd has not answered yet, so it and the lock manager may still be opening their sockets. */
	bool starting;
};
/* May block on a disk. */
void setup_look(const struct setup_place *place, struct setup_seen *ret);

struct setup;
/* `changed` is called from the main loop, first after the first look. Borrows all arguments. */
struct setup *setup_new(qb_loop_t *loop, struct pool *pool,
			void (*changed)(const struct setup_seen *seen, void *user), void *user);
/* Reads the host's CPU, and looks again. Call after each new connection to libvirt. */
void setup_libvirt_up(struct setup *s, struct conn *conn);
void setup_libvirt_down(struct setup *s);
/* For firmware_watch_init(). */
void setup_take_uncopied(const struct firmware_uncopied *uncopied, void *setup);
/* For networks_init(). */
void setup_take_networks(const char *cut_off, const char *lacking, void *setup);

#endif
