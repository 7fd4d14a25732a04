/* SPDX-License-Identifier: GPL-2.0-or-later */
/* own_login.h - whether a command would end the login of its own remote caller. */
#ifndef HV_CLI_ACCESS_OWN_LOGIN_H
#define HV_CLI_ACCESS_OWN_LOGIN_H

#include "cli/cli.h"

/* For an administrator, if the setting second_factor gets this value. True also if clusterd does not tell. */
bool own_login_would_end(struct cli *cli, const char *second_factor);

#endif
