/* SPDX-License-Identifier: GPL-2.0-or-later */
/* secrets.h - the password, the secret key and the writer of a new backup target. */
#ifndef HV_CLI_BACKUPS_SECRETS_H
#define HV_CLI_BACKUPS_SECRETS_H

#include "cli/cli.h"

#define UNFIT_FOR_RESTIC                                                                           \
	"restic could not open the backups with this password file: it has only spaces, or an "    \
	"encoding that restic does not read"

/* Each text is NULL, or is overwritten and freed by target_secrets_done(). */
struct target_secrets {
	char *password, *secret_key;
	char *untrimmed; /* the password as releases up to 0.17.0 read it, if that differs */
	bool unfit;	 /* restic reads no such password from the file, so no new target gets it */
};
void target_secrets_done(struct target_secrets *s);

/* Reads what --password-file and --secret-key-file name. A failure is reported. */
enum hv_rc target_secrets_read(struct cli *cli, struct target_secrets *ret);
/* 140 random bits, as seven groups of four letters and digits that cannot be mixed up. */
char *target_password_new(void);
/* Also puts it into cli->json_extra. False: the output has failed. */
bool target_password_show(struct cli *cli, const char *heading, const char *password);
/* 32 random hexadecimal digits. The caller frees. */
char *target_writer_new(void);

#endif
