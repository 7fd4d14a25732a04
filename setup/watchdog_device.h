/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * watchdog_device.h - which watchdog this host has: the hardware's, else the kernel's softdog.
 *
 * softdog resets the host as long as the kernel still takes interrupts; a hung kernel stays.
 */
#ifndef HV_SETUP_WATCHDOG_DEVICE_H
#define HV_SETUP_WATCHDOG_DEVICE_H

#include "base/base.h"
#include "proto/rc.h"

#define WATCHDOG_DEFAULTS "/etc/default/hvcluster"

struct watchdog_device {
	char path[32];	   /* "/dev/watchdog0"; "": there is none */
	char identity[64]; /* "iTCO_wdt"; "": not known */
	bool software;
	bool alarm_only; /* it resets nothing, and is never chosen */
	bool load;	 /* softdog has to be loaded first */
	char
	    busy[64]; /* a hardware watchdog that somebody else feeds, and is therefore not taken */
};

/* Below `root` ("": this host). */
void watchdog_device_find(const char *root, struct watchdog_device *ret);
/* What `wanted` ("/dev/watchdog1", "id:iTCO_wdt") is. HV_NOT_FOUND: no watchdog has that name. */
enum hv_rc watchdog_device_look(const char *root, const char *wanted, struct watchdog_device *ret);
/* Loads softdog, now and at each boot: clusterd.service reads the file that this writes. */
enum hv_rc softdog_load(const char *root, char **ret_why);

/*
 * CLUSTERD_OPTIONS in /etc/default/hvcluster gets the option --watchdog, and keeps its others. A
 * watchdog that is there already stays. The caller frees; `text` may be "".
 */
char *watchdog_option_add(const char *text, const char *device);
/* The device that the file names; the caller frees. NULL: none. */
char *watchdog_option(const char *text);

#endif
