/* SPDX-License-Identifier: GPL-2.0-or-later */
/* import.h - the parts of `vm import` for a VM of another product. */
#ifndef HV_CLI_VM_IMPORT_H
#define HV_CLI_VM_IMPORT_H

#include "cli/vm/new_vm.h"
#include "proto/foreign_vm.h"

#include <jansson.h>

struct import {
	struct cli *cli;
	const Hv__VmPlan *survey;
	Hv__ForeignVm *vm; /* of the survey; the options are worked into it */
	Hv__VmSpec *spec;
	json_t *needs;	  /* the options without which the VM cannot be made: [{option, text}] */
	json_t *warnings; /* of a dry run, for people */
	bool left_out[FOREIGN_DEVICES_MAX];  /* for each disk */
	char *networks[FOREIGN_DEVICES_MAX]; /* for each NIC; "none" leaves it out; NULL: open */
};

void import_need(struct import *im, const char *option, const char *fmt, ...) _printf_(3, 4);
void import_drop(struct import *im, const char *fmt, ...) _printf_(2, 3);

/* ---- import_devices.c: choose from the definition and the options. Failures are reported. */
enum hv_rc import_choose_disks(struct import *im);
enum hv_rc import_choose_nics(struct import *im);
enum hv_rc import_choose_boot_order(struct import *im);
const char *import_nic_model(const struct import *im, const Hv__ForeignNic *nic);
/* Gives the spec the devices that stay. */
void import_give_devices(struct import *im);

/* ---- import_report.c */
/* The keys "definition", "dropped", "needs" and "warnings" of --json. */
json_t *import_report(const struct import *im);
void import_show(const struct out *o, const json_t *report);

#endif
