/* SPDX-License-Identifier: GPL-2.0-or-later */
/* effects.h - prints the effects of a change (proto/effect_list.h), and keeps them for --json. */
#ifndef HV_CLI_OUTPUT_EFFECTS_H
#define HV_CLI_OUTPUT_EFFECTS_H

#include "cli/cli.h"

/* Of a dry run: all of them, on the output. `all` may be NULL, here and below. */
void effects_show(struct cli *cli, const Hv__Effects *all);
/* Of a real command: a few lines of notices. */
void effects_warn(struct cli *cli, const Hv__Effects *all);
/* Adds them to the keys of the next document, and prints nothing. */
void effects_keep(struct cli *cli, const Hv__Effects *all);
/* Extends the key `warning` of an answer, where scripts have found such sentences before. */
void effects_extend_warning(const Hv__Effects *all, struct json_t *object);
/* Asks a person whether the command may have these effects. HV_OK: it may. */
enum hv_rc effects_confirm(struct cli *cli, const Hv__Effects *all);

#endif
