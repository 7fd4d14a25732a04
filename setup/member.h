/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * member.h - makes this host a member of a cluster: files, libvirt, services.
 *
 * Each step looks first and does what is missing. So the same command goes on after a crash, and
 * does nothing where all is as it shall be.
 */
#ifndef HV_SETUP_MEMBER_H
#define HV_SETUP_MEMBER_H

#include "proto/ids.h"
#include "proto/rc.h"
#include "setup/watchdog_device.h"

#define MEMBER_LINKS 2 /* that `init` and `join` set up */

struct member {
	const char *root; /* the files are below it; "": this host */
	char cluster[HV_NAME_MAX + 1];
	char name[HV_NAME_MAX + 1];
	char address[MEMBER_LINKS][HV_NAME_MAX + 1]; /* by link; the second may be "" */
	struct watchdog_device watchdog;
	char *corosync_conf; /* the file's text */
	uint32_t version;    /* its config_version */
};
void member_done(struct member *m);
bool member_has_watchdog(const struct member *m);

struct member_step {
	const char *what; /* "corosync's key" */
	enum hv_rc (*run)(const struct member *m, char **ret_why);
};

/* The first host: corosync.conf for a cluster of one, with the next version if the file that is there
 * says something else. */
void member_first_conf(struct member *m);
/* In this order. The list ends with a NULL. */
extern const struct member_step member_first_steps[];

/* ---- the steps */
enum hv_rc member_make_authkey(const struct member *m, char **ret_why);
enum hv_rc member_make_certificate(const struct member *m, char **ret_why);
/* What was there before stays beside it as corosync.conf.orig. */
enum hv_rc member_write_corosync_conf(const struct member *m, char **ret_why);
/* Restarts corosync unless it runs with that file. */
enum hv_rc member_run_corosync(const struct member *m, char **ret_why);
/* The hook, and the port for encrypted live migrations. VMs go on running. */
enum hv_rc member_set_libvirt(const struct member *m, char **ret_why);
enum hv_rc member_set_watchdog(const struct member *m, char **ret_why);
enum hv_rc member_run_clusterd(const struct member *m, char **ret_why);

#endif
