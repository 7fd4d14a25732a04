/* SPDX-License-Identifier: GPL-2.0-or-later */
/* labels.h - tags and notes on the command line. Failures are reported before they return. */
#ifndef HV_CLI_VM_LABELS_H
#define HV_CLI_VM_LABELS_H

#include "cli/cli.h"

/* The list (proto/tags.h) of all --tag options; "" without any. The caller frees. */
enum hv_rc labels_given_tags(struct cli *cli, char **ret);
/* The same for any words, of which "none" stands for no tag. */
enum hv_rc labels_read_tags(struct cli *cli, const char *const *words, size_t n, char **ret);
/* The same where the tags are kept in the cluster: at least one, and the cluster must know tags. */
enum hv_rc labels_selecting_tags(struct cli *cli, char **ret);
/* A VM's tags as a list. The caller frees. */
char *labels_tags_of(char *const *tags, size_t n);

/* The attributes of a new VM. Initialise with {0}. */
struct labels {
	Hv__KeyValue pairs[2], *list[2];
	size_t count;
};
void labels_done(struct labels *l);
#define _cleanup_labels_ _cleanup_(labels_done)
/*
 * Lends `add` the values of --tag and --notes, or else the `tags` and `notes` that the VM brings
 * along. These may be NULL, and what of them cannot be used is left out with a warning.
 */
enum hv_rc labels_for_new_vm(struct cli *cli, const char *tags, const char *notes, struct labels *l,
			     Hv__VmAdd *add);

void show_vm_labels(const struct out *o, const Hv__VmShowResponse *r);

#endif
