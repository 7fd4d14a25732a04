/* SPDX-License-Identifier: GPL-2.0-or-later */
/* prepare_login.h - the commands about logins, before they are proposed (command.h). */
#ifndef HV_CLUSTERD_REQUESTS_PREPARE_LOGIN_H
#define HV_CLUSTERD_REQUESTS_PREPARE_LOGIN_H

#include "clusterd/requests/command.h"

/* These keep out of the log what an older host would ignore. The second one also warns. */
enum hv_rc prepare_login_add(const struct cluster *c, const Hv__AccessLoginAdd *add,
			     struct command_plan *plan);
enum hv_rc prepare_directory_set(const struct cluster *c, const Hv__AccessDirectorySet *set,
				 struct command_plan *plan);
/* For any command: warns of logins that end, of needed setup codes, and of passwords that are then enough. */
void warn_of_factors(const struct cluster *c, const Hv__Command *cmd, struct command_plan *plan);
/* Says what this value of the setting second_factor ends, whom it keeps out, and what it spares. */
void warn_of_second_factor(const struct cluster *c, const char *value, struct command_plan *plan);

#endif
