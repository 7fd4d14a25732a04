/* SPDX-License-Identifier: GPL-2.0-or-later */
/* iscsi.h - this host's iSCSI sessions, through open-iscsi. Any thread; a call may take a minute. */
#ifndef HV_STORAGE_LVM_ISCSI_H
#define HV_STORAGE_LVM_ISCSI_H

#include "proto/portal.h"

struct iscsi_session {
	unsigned long number;
	char *portal, *target;
	bool is_up; /* else open-iscsi is logging in again, or has given up */
};

struct iscsi_sessions {
	struct iscsi_session *at;
	size_t count;
};
/* From sysfs. */
struct iscsi_sessions iscsi_sessions(void);
void iscsi_sessions_done(struct iscsi_sessions *all);
#define _cleanup_sessions_ _cleanup_(iscsi_sessions_done)
bool iscsi_has_other_secret(const struct iscsi_session *s, const Hv__ArrayAdd *array);
/* Malloc'ed; "" if there is none. */
char *iscsi_portal_of(unsigned long session);
char *iscsi_initiator(void);

/* Begins as {0}. The first failure stays. */
struct iscsi_failure {
	const char *state; /* as in PortalState; NULL: there was none */
	char why[HV_TEXT_MAX];
};
/* Returns false. */
bool iscsi_fail(struct iscsi_failure *f, const char *state, const char *fmt, ...) _printf_(3, 4);

/* Replaces the `targets` of `found` with those of the array that this portal serves. */
bool iscsi_discover(const Hv__ArrayAdd *array, const char *portal, Hv__ArrayAdd *found,
		    struct iscsi_failure *f);
/* The parser of iscsi_discover(). Changes `lines`, each of which is "PORTAL,GROUP TARGET". */
bool iscsi_read_targets(char *lines, const Hv__ArrayAdd *array, const char *portal,
			Hv__ArrayAdd *found, struct iscsi_failure *f);
/* Makes or changes open-iscsi's record. It is not for the boot, which would wait for the portal. */
bool iscsi_record(const Hv__ArrayAdd *array, const char *portal, const char *target,
		  struct iscsi_failure *f);
bool iscsi_login(const char *portal, const char *target, struct iscsi_failure *f);
bool iscsi_logout(const struct iscsi_session *s, struct iscsi_failure *f);
/* Looks for new LUNs. */
void iscsi_rescan(const struct iscsi_session *s);
/* Both take the secret out of the portal's records. */
void iscsi_forget_discovery(const char *portal);
void iscsi_forget_target(const char *portal, const char *target);
/* Repeats the logins of the boot, which open-iscsi gives up after two minutes. May take that long. */
void iscsi_repeat_boot(void);

#endif
