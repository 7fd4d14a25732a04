/* SPDX-License-Identifier: GPL-2.0-or-later */
/* import.h - the parts of `vm import` for a VM of another product. */
#ifndef HV_CLI_VM_IMPORT_H
#define HV_CLI_VM_IMPORT_H

#include "cli/vm/new_vm.h"
#include "proto/foreign_vm.h"
#include "proto/image_name.h"

#include <jansson.h>

struct import {
	struct cli *cli;
	const Hv__VmPlan *survey;
	Hv__ForeignVm *vm; /* of the survey; the options are worked into it */
	Hv__VmSpec *spec;
	json_t *needs;	  /* the options without which the VM cannot be made: [{option, text}] */
	json_t *warnings; /* of a dry run, for people */
	const json_t *earlier;		     /* see import_run() */
	bool left_out[FOREIGN_DEVICES_MAX];  /* for each disk */
	char *networks[FOREIGN_DEVICES_MAX]; /* for each NIC; "none" leaves it out; NULL: open */
};

void import_need(struct import *im, const char *option, const char *fmt, ...) _printf_(3, 4);
void import_drop(struct import *im, const char *fmt, ...) _printf_(2, 3);

/* `earlier`: the definitions that a folder's dry run would have imported by now, by UUID; may be NULL. */
enum hv_rc import_run(struct cli *cli, const json_t *earlier);

/* ---- import_identity.c */
/* Before the options change the MAC addresses. Carries out --new-identity. */
void import_read_identity(struct import *im);
/* Finds out whether the cluster has the VM already. Gives it another UUID if a different VM has its own. */
enum hv_rc import_compare_identity(struct import *im);

/* ---- import_devices.c: choose from the definition and the options. Failures are reported. */
enum hv_rc import_choose_disks(struct import *im);
enum hv_rc import_choose_nics(struct import *im);
enum hv_rc import_choose_boot_order(struct import *im);
const char *import_nic_model(const struct import *im, const Hv__ForeignNic *nic);
/* Gives the spec the devices that stay. */
void import_give_devices(struct import *im);
/* A former network as --map-net names it. Malloc'ed. */
char *import_network_key(const char *network, const char *vlan);

/* ---- import_instant.c. Failures are reported. */
/* Sets spec->instant. */
enum hv_rc import_read_instant(struct cli *cli, Hv__VmSpec *spec);
enum hv_rc import_choose_word(struct import *im);
/* Refuses, but with --force, if the originals will not fit where the cluster is to move them. */
enum hv_rc import_check_room(struct import *im, const Hv__VmPlan *plan);
/* Does the sign in vm->in_use forbid this import? */
bool import_is_in_use(const struct import *im);
/* After new_vm_complete(): chooses the target of the move. */
enum hv_rc import_place_overlays(struct import *im);
/* Fills in the report's "originals", and warns of disks that are copied instead. */
void import_list_originals(struct import *im, const Hv__VmPlan *plan);
void import_tell_way_back(const struct import *im);

/* ---- import_folder.c: `surveyed` has the definitions in the folder. */
enum hv_rc import_folder(struct cli *cli, const char *folder, const struct host_replies *surveyed);

/* ---- import_report.c */
/* The keys "definition", "dropped", "needs", "warnings" and "originals" of --json. */
json_t *import_report(const struct import *im);
void import_show(const struct out *o, const json_t *report);

#endif
