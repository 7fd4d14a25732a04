/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * section.h - the statistics in `vm show` and `host show`. A host that does not answer costs
 * STATS_SECTION_WAIT_MS at most, and never makes the command fail.
 */
#ifndef HV_CLI_STATS_SECTION_H
#define HV_CLI_STATS_SECTION_H

#include "cli/cli.h"

#define STATS_SECTION_WAIT_MS 700

/* Of the VM on `node`, or of the node itself if `vm` is NULL. Nothing for a node "". */
void stats_section_show(struct cli *cli, const char *node, const char *vm);
/* Adds the keys "statistics" and "statistics_error" to `object`, and returns it. */
struct json_t *stats_section_json(struct cli *cli, const char *node, const char *vm,
				  struct json_t *object);

#endif
