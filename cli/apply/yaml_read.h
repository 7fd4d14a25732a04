/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * yaml_read.h - reads YAML or JSON as people save it.
 *
 * Each scalar stays a string, or is null: only the key's type says what `no` or `010` means.
 * Aliases and merge keys are resolved, and several documents become one.
 */
#ifndef HV_CLI_APPLY_YAML_READ_H
#define HV_CLI_APPLY_YAML_READ_H

#include "base/base.h"

#include <jansson.h>

#define YAML_BYTES_MAX (128U << 20) /* 10,000 VMs with their XML take about half */
#define YAML_DEPTH_MAX 32

struct yaml_tree {
	json_t *root;  /* a map, which may be empty */
	json_t *lines; /* for yaml_line() */
};
void yaml_tree_done(struct yaml_tree *tree);
#define _cleanup_yaml_ _cleanup_(yaml_tree_done)

/* NULL, or malloc'ed: "line 3: ...", which quotes no value. `ret` needs yaml_tree_done() in any case. */
char *yaml_read(const char *data, size_t len, struct yaml_tree *ret);
/* The line of a key in one of the tree's maps. 0: not known. */
size_t yaml_line(const struct yaml_tree *tree, const json_t *map, const char *key);

#endif
