/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_condition.h - the conditions (proto/condition_list.h) that hosts have reported.
 *
 * PURE. The brain never looks into the table, which differs between releases. The beginning and the
 * end of a condition are one event and one alert each. An absent host keeps its conditions, so a
 * restart raises none again.
 */
#ifndef HV_RESOURCE_CONTROLLER_ALERTS_NODE_CONDITION_H
#define HV_RESOURCE_CONTROLLER_ALERTS_NODE_CONDITION_H

#include "resource/state/cluster.h"

bool node_conditions_valid(const Hv__Conditions *ev);
void node_conditions_reported(struct cluster *c, hv_node_id node, const Hv__Conditions *ev);
/* The message borrows the node's texts. */
Hv__Condition node_condition_at(const struct node *n, size_t i);
bool condition_is_error(const Hv__Condition *it);
bool node_has_condition(const struct node *n, const char *code);

#endif
