/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * apparmor.h - does AppArmor let libvirtd run a program?
 *
 * Debian's profile for libvirtd lets it run what lies in /usr/bin, /usr/sbin, /usr/lib/libvirt and
 * /etc/libvirt/hooks. A link counts as what it leads to, and a script in hooks/ runs under the same
 * profile. A hook that libvirtd may not run refuses every start of a VM.
 */
#ifndef HV_HYPERVISOR_HOST_APPARMOR_H
#define HV_HYPERVISOR_HOST_APPARMOR_H

#include "proto/base.h"

/* Is libvirtd's profile loaded on this host, and enforced? */
bool apparmor_confines_libvirtd(const char *root);
/* Reads the profile's file and what the administrator has added in local/. */
bool apparmor_lets_libvirtd_run(const char *root, const char *path);

/*
 * The same for the text of a profile (apparmor.d(5)): its own rules count, not those of profiles
 * within it or of files that it includes. Pure.
 */
bool apparmor_may_run(const char *profile, const char *path);
/* Do the wildcards of a rule cover the path? Pure. */
bool apparmor_matches(const char *pattern, const char *path);

#endif
