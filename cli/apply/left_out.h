/* SPDX-License-Identifier: GPL-2.0-or-later */
/* left_out.h - names what stays although the file lacks it, in one notice for each cause. */
#ifndef HV_CLI_APPLY_LEFT_OUT_H
#define HV_CLI_APPLY_LEFT_OUT_H

#include "cli/apply/kind.h"

enum left_out {
	LEFT_UNPRUNED,
	LEFT_UNLISTED, /* its whole section or list is missing, or has no value */
	LEFT_SPARED,
	LEFT_NOT_DEFAULT,
	LEFT_OTHER_CLUSTER,
	LEFT_OUT_CAUSES,
};

/* Notes the object of `plan`, or a part of it such as "disk vdb". */
void left_out_object(struct plan *plan, enum left_out cause);
void left_out_part(struct plan *plan, enum left_out cause, const char *fmt, ...) _printf_(3, 4);
/* Notes the objects of plan->kind, whose section the file lacks. A failure is reported. */
enum hv_rc left_out_section(struct plan *plan);
/* Does the key stand in the file without a value, as after its last item was deleted? */
bool left_empty(const json_t *want, const char *key);
void left_out_tell(const struct plan *plan);

#endif
