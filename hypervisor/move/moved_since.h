/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * moved_since.h - a snapshot's definition never changes, so it may name files that have moved since.
 * The snapshot tree has the disks' new names. These functions take the rest from the present definition.
 */
#ifndef HV_HYPERVISOR_MOVE_MOVED_SINCE_H
#define HV_HYPERVISOR_MOVE_MOVED_SINCE_H

#include "hypervisor/xml/tree.h"
#include "proto/snapshot.pb-c.h"

/* The seed and the NVRAM. Call both while `then` has its own disks. */
void moved_since_follow(xmlDocPtr then, xmlDocPtr present, const char *definition_file);
/* Drops the note of a template (bases.h) from the disks of a revert that a move has made independent. */
void moved_since_drop_bases(xmlDocPtr then, xmlDocPtr present, const Hv__SnapshotTask *d);
/* Gives the definition in a snapshot's memory the NVRAM file of `defined`. */
void moved_since_take_nvram(xmlDocPtr saved, xmlDocPtr defined);

#endif
