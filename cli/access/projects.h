/* SPDX-License-Identifier: GPL-2.0-or-later */
/* projects.h - the project of a new VM. Failures are reported before they return. */
#ifndef HV_CLI_ACCESS_PROJECTS_H
#define HV_CLI_ACCESS_PROJECTS_H

#include "cli/cli.h"

/* HV_OK: the answer's list has that project alone. */
enum hv_rc project_ask(struct cli *cli, const char *name, Hv__ControlResponse **ret);
/* The same with `unenforced_vms`, for which clusterd reads the XML of all its VMs. */
enum hv_rc project_ask_with_limits(struct cli *cli, const char *name, Hv__ControlResponse **ret);

/* Owns the defaults that project_choose() has put into the options. Initialise with {0}. */
struct project_choice {
	struct options *options;
	Hv__ControlResponse *response;
	const Hv__ProjectInfo *project; /* NULL: none */
	bool sets_project, sets_storage;
};
void project_choice_done(struct project_choice *choice);
#define _cleanup_choice_ _cleanup_(project_choice_done)

/* Does the caller make and change VMs as an owner, and not as an administrator? */
bool project_binds_caller(const struct cli *cli);
/* Gives --project and --storage their defaults. `original` names the VM that is copied, or is NULL. */
enum hv_rc project_choose(struct cli *cli, const char *original, struct project_choice *ret);
/* Moves a default --storage to the project's first that `fits`; NULL: a folder. False: none does. */
bool project_prefer_storage(struct cli *cli, const struct project_choice *choice,
			    bool (*fits)(const char *place, const void *user), const void *user);
/* The only backup target that the VM's project allows the caller (malloc'ed); or NULL. */
char *project_only_target(struct cli *cli, const char *vm);
/* Sets add->project. */
enum hv_rc project_for_new_vm(struct cli *cli, Hv__VmAdd *add);
/* The disks of `vm`, or else those in `xml` on `node` ("": this host). A failure is a warning. The caller frees. */
Hv__DiskTotal *project_measure(struct cli *cli, const char *vm, const char *xml, const char *node);

#endif
