/* SPDX-License-Identifier: GPL-2.0-or-later */
/* present.h - asks the cluster for its present objects (kind.h). Failures are reported. */
#ifndef HV_CLI_APPLY_PRESENT_H
#define HV_CLI_APPLY_PRESENT_H

#include "cli/apply/field.h"
#include "cli/snapshot.h"
#include "resource/state/level.h"

struct present {
	struct cli *cli;
	bool admin;
	bool changes; /* for `apply`, which must not go by a stale answer */
	char *node;   /* that has answered */
	bool stale;
	json_t *storages;	  /* present_storage() */
	json_t *usage;		  /* the disks of all VMs, if there are many */
	bool lacks_sizes;	  /* a disk's size was not found: further VMs get the short wait */
	struct snapshot snapshot; /* present_state() */
};
void present_init(struct present *p, struct cli *cli, bool changes);
void present_done(struct present *p);
#define _cleanup_present_ _cleanup_(present_done)

/* As cli_ask_list(). `body` is a name such as STORAGE_LIST. */
#define PRESENT_ASK(p, body, query, ret)                                                           \
	present_ask(p, HV__CONTROL_REQUEST__BODY_##body, &(query)->base, ret)
enum hv_rc present_ask(struct present *p, int body, ProtobufCMessage *query,
		       Hv__ControlResponse **ret);
/* Is the gate open? A clusterd of an earlier release does not know the requests behind it. */
enum hv_rc present_has(struct present *p, enum gate gate, bool *ret);
/* For one object, without pages. If there is none, *ret stays NULL, and that is no failure. */
enum hv_rc present_look(struct present *p, int body, ProtobufCMessage *query,
			Hv__ControlResponse **ret);

enum hv_rc present_cluster_name(struct present *p, json_t **ret);
/* These ask once, and *ret is borrowed. */
enum hv_rc present_storage(struct present *p, const char *name,
			   const json_t **ret); /* NULL: none */
/* The whole state: only that has the secrets. For administrators. */
enum hv_rc present_state(struct present *p, const struct cluster **ret);
/* Prints the document of --json, and frees it. */
void present_show(struct present *p, json_t *object);

#endif
