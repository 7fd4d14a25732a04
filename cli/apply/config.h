/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * config.h - the cluster's configuration as one document, for `export` and `apply`.
 *
 *   cluster --kind.fetch--> present objects --------------------------> export
 *                                  |
 *   file --yaml_read--> wish.h --> compare.h --> plan.h: commands ----> apply
 *
 * Both commands and the schema take the keys of an object from the table of its kind (kind.h).
 */
#ifndef HV_CLI_APPLY_CONFIG_H
#define HV_CLI_APPLY_CONFIG_H

#define CONFIG_FORMAT 1

struct json_t;

/*
 * The JSON Schema (2020-12) of one object of a kind such as "vms"; for "settings" that of the whole
 * map. NULL: there is no such kind. The caller frees.
 */
struct json_t *config_schema(const char *kind);

#endif
