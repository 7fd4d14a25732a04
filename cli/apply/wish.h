/* SPDX-License-Identifier: GPL-2.0-or-later */
/* wish.h - checks a document, and makes wanted objects of it (kind.h). */
#ifndef HV_CLI_APPLY_WISH_H
#define HV_CLI_APPLY_WISH_H

#include "cli/cli.h"
#include "cli/apply/yaml_read.h"

/*
 * *ret has `cluster` and the sections that the document has, with canonical values and the contents
 * of secrets. A key without a value counts as left out. The first fault is reported with its line.
 */
enum hv_rc wish_read(struct cli *cli, const char *file, const struct yaml_tree *tree, json_t **ret);

#endif
