/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * confirm.h - the question before a command destroys data: a DESTROYS row of command_rows.h.
 *
 * The question is put only to a person: input and error stream are terminals, and none of --json,
 * --yes and --dry-run is given. A script is not asked; the gravest commands refuse it without --yes.
 */
#ifndef HV_CLI_CONFIRM_H
#define HV_CLI_CONFIRM_H

#include "cli/cli.h"

/* Filled by the row's function. A command line that destroys nothing leaves it empty. */
struct loss {
	char *text;	  /* sentences, and a line for each file or snapshot */
	const char *word; /* has to be typed instead of "y"; may be NULL */
};
/* Adds a line. */
void loss_add(struct loss *loss, const char *fmt, ...) _printf_(2, 3);

/* Would this command line be asked? */
bool confirm_is_possible(const struct cli *cli);
/* HV_OK: the command may run. Anything else was reported. */
enum hv_rc confirm_loss(struct cli *cli);
/* For the gravest commands: refuses a script that would lose something and has not said --yes. */
enum hv_rc confirm_script(struct cli *cli);
/* The question itself, for a command that asks about its own plan. Frees the text. */
enum hv_rc confirm_ask(struct cli *cli, struct loss *loss);
/* Offers a further step, which `word` accepts. Declining is no error. Only if confirm_is_possible(). */
bool confirm_offer(struct cli *cli, const char *text, const char *word);
/* Asks as confirm_ask() does. Where nobody can be asked, it needs --yes. */
enum hv_rc confirm_or_refuse(struct cli *cli, struct loss *loss);

#endif
