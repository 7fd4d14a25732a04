/* SPDX-License-Identifier: GPL-2.0-or-later */
/* effects.h - prints the effects of a change (proto/effect_list.h), and keeps them for --json. */
#ifndef HV_CLI_OUTPUT_EFFECTS_H
#define HV_CLI_OUTPUT_EFFECTS_H

#include "cli/cli.h"

/* Of a dry run: all of them, on the output. `all` may be NULL, here and below. */
void effects_show(struct cli *cli, const Hv__Effects *all);
/* Of a real command: a few lines of notices. */
void effects_warn(struct cli *cli, const Hv__Effects *all);
/* Only the notices of those that warn. */
void effects_give_notices(struct cli *cli, const Hv__Effects *all);
/* Says that the effects of these steps of a plan are not computed. */
void effects_lack(struct cli *cli, const char *steps);
/* Adds them to the keys of the next document, and prints nothing. */
void effects_keep(struct cli *cli, const Hv__Effects *all);
/* The same for those in the document of an inner command (access/caller.h). */
void effects_take(struct cli *cli, const struct json_t *document);
/* Extends the key `warning` of an answer, where scripts have found such sentences before. */
void effects_extend_warning(const Hv__Effects *all, struct json_t *object);
/* A command that is sent for each of several VMs (vm/bulk.h). */
struct effects_batch {
	bool (*has)(const void *user, const char *vm);
	const void *user;
	bool json;     /* the user's option, which capture.h hides */
	bool declined; /* a person has said no */
};
/* NULL ends it. */
void effects_batch_set(struct effects_batch *batch);
/* Drops what the batch asks of its other VMs anyway. */
void effects_drop_batched(const struct cli *cli, Hv__Effects *all);

bool effects_can_confirm(struct cli *cli);
/* Asks a person whether the command may have these effects. HV_OK: it may. */
enum hv_rc effects_confirm(struct cli *cli, const Hv__Effects *all);

#endif
