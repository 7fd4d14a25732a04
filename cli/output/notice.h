/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * notice.h - a command's warnings and notes. Each goes to the error stream at once, and with --json
 * also into the key `notices` of the document (document.h).
 */
#ifndef HV_CLI_OUTPUT_NOTICE_H
#define HV_CLI_OUTPUT_NOTICE_H

#include "cli/cli.h"
#include "cli/output/notice_list.h"

enum notice {
#define X(name, code, level, meaning) NOTICE_##name,
	NOTICE_LIST(X)
#undef X
};

/* `fmt` may be worded (proto/wording.h). A SEE_CMD() becomes the advice. */
void cli_notice(struct cli *cli, enum notice notice, const char *fmt, ...) _printf_(3, 4);
/* Gives the latest notice a command as its advice (advice.h). Only names may be put into it. */
void cli_advise(struct cli *cli, const char *fmt, ...) _printf_(2, 3);
/* Gives the notices in the document of an inner command (caller.h) as the command's own. */
void cli_take_notices(struct cli *cli, const struct json_t *document);
const char *notice_code(enum notice notice);

#endif
