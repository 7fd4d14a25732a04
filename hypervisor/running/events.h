/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * events.h - libvirt's domain events, translated into our words and handed to the main loop.
 *
 * libvirt's default event loop runs in a thread of its own; it also answers and sends keepalive.
 * Lifecycle events tell a VM's new state (`known`). I/O errors, guest watchdogs and ended migration
 * jobs only say that the VM should be looked at. Defined, undefined and the like are ignored.
 * Events about the health of the guest come as `guest`, together with others or alone.
 */
#ifndef HV_HYPERVISOR_RUNNING_EVENTS_H
#define HV_HYPERVISOR_RUNNING_EVENTS_H

#include "hypervisor/job/mailbox.h"
#include "proto/ids.h"
#include "proto/log.pb-c.h"

#include <libvirt/libvirt.h>

enum guest_event {
	GUEST_EVENT_NONE,
	GUEST_EVENT_AGENT_HERE, /* its agent has opened its channel */
	/* The guest boots: by itself, by a device of its own, or reset by the cluster. */
	GUEST_EVENT_REBOOTED,
	GUEST_EVENT_WATCHDOG,	    /* the watchdog has fired, and QEMU did nothing */
	GUEST_EVENT_WATCHDOG_RESET, /* the watchdog has fired, and QEMU resets the guest */
	GUEST_EVENT_PANICKED,
};

struct domain_event {
	char uuid[HV_UUID_LEN + 1], name[256];
	bool known; /* observed and cause are known */
	Hv__Observed observed;
	Hv__Cause cause;
	bool arrived;	       /* the VM has arrived by migration */
	bool activating;       /* resumed for a moment by activate_disks() */
	bool look;	       /* the VM's state is not known: look at it */
	bool devices;	       /* its disks or interfaces may have changed */
	char failed_disk[256]; /* its guest has got an I/O error from it; "": none */
	enum guest_event guest;
	const char *what; /* a few words for the log, static */
};
typedef void (*events_fn)(const struct domain_event *ev, void *user);

/* Registers libvirt's event loop, before any connection is opened, and starts its thread. */
bool events_start(struct mailbox *m, events_fn fn, void *user);
/* To be called for each new connection. Events of a connection end with it. */
void events_register(virConnectPtr c);
/* Translates a lifecycle event; false: it means nothing. Pure. */
bool events_translate(int event, int detail, struct domain_event *ret);
/*
 * Translates the event of a guest's watchdog that fired with this action
 * (virDomainEventWatchdogAction). Pure.
 */
enum guest_event events_watchdog(int action);

/*
 * Every call to libvirt wakes the event thread twice, for nothing. Before a series of calls, from
 * any thread: the event thread sleeps once for EVENTS_COALESCE_MS.
 */
#define EVENTS_COALESCE_MS 5
void events_coalesce(void);

#endif
