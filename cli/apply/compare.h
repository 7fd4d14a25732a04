/* SPDX-License-Identifier: GPL-2.0-or-later */
/* compare.h - finds the steps that make the present objects as wanted (kind.h). */
#ifndef HV_CLI_APPLY_COMPARE_H
#define HV_CLI_APPLY_COMPARE_H

#include "cli/apply/kind.h"

/* Plans all sections of plan->wish, and sorts the steps. Changes nothing. A refusal is reported. */
enum hv_rc compare_all(struct plan *plan);
/* Plans the object plan->name of plan->kind. `have` is NULL if it is new. */
enum hv_rc compare_object(struct plan *plan, json_t *want, json_t *have);
/* The wanted keys that differ, as a new object. */
json_t *compare_keys(const struct config_field *fields, const json_t *want, const json_t *have);
/* Refuses if a key of `changed` has the flag. `part` begins the key's name: "" or "disk vda: ". */
enum hv_rc compare_refuse_fixed(struct plan *plan, const struct config_field *fields,
				const json_t *changed, const json_t *have, const char *part);
/* Leaves an object alone that is marked as .foreign, with a notice. */
bool compare_skips(struct plan *plan, const json_t *have);

#endif
