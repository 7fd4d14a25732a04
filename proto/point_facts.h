/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * point_facts.h - what a point records among its VM's attributes, although `vm set` has no such keys.
 * A recovery needs it for a VM that is newer than the stored configuration. None before 0.19.0.
 */
#ifndef HV_PROTO_POINT_FACTS_H
#define HV_PROTO_POINT_FACTS_H

#define POINT_STARTED "meant_to_run" /* "on" or "off"; the others are missing unless they apply */
#define POINT_TEMPLATE "template_id"
#define POINT_PROJECT "in_project"
#define POINT_SITE "replicated_with"
/* As in a VmRecord, when the backup began. None before level 20. */
#define POINT_CLUSTER "cluster_id"
#define POINT_INDEX "log_index"
/* With a disk's target: its file's date then, in seconds. A file with an earlier one lacks writes that the point has. */
#define POINT_WRITTEN "written_"

#endif
