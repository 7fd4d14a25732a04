/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * admission.h - the brain's part of the setting `survive`.
 *
 * PURE. Judging a command takes forecasts, which are too slow for a step. So clusterd judges before
 * it proposes (resource/forecast/survive.h), and writes the index of the judged state into the
 * command. Two hosts may each judge a command against the same spare room: the brain takes the first
 * and turns the second back, which its clusterd then judges again.
 */
#ifndef HV_RESOURCE_CONTROLLER_ADMISSION_H
#define HV_RESOURCE_CONTROLLER_ADMISSION_H

#include "resource/controller/answer.h"

/* May the command take room that `survive` keeps, or change how much is kept? */
bool admission_concerns(const struct cluster *c, const Hv__Command *cmd);
/* The same, and the cluster's level has the setting. */
bool admission_applies(const struct cluster *c, const Hv__Command *cmd);
/* Does the task make a VM, or change its definition? */
bool admission_task_may_grow(const Hv__VmTask *task);
/* The VM that the command starts, changes or moves; NULL: none. */
const char *admission_subject(const Hv__Command *cmd);
/* Has a command that `survive` concerns been accepted since entry `judged_at`? False for 0, which is "not judged". */
bool admission_outdated(const struct cluster *c, uint64_t judged_at);
/* After such a command was accepted. */
void admission_note(struct cluster *c);
bool admission_is_setting(const Hv__Command *cmd);
/* The number that a `set survive` asks for; 0 if the value is empty or not valid. */
uint32_t admission_asked(const Hv__SettingSet *set);
/* Does it turn `survive_zone` on? That asks for one host, too. */
bool admission_asks_for_zones(const Hv__SettingSet *set);
/* Refuses a `survive` that would leave no host. */
struct answer admission_check_setting(const struct cluster *c, const Hv__SettingSet *set);

#endif
