/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/access/own_login.h"

#include "resource/state/login.h"

/* Each role that the setting can name covers an administrator. */
bool own_login_would_end(struct cli *cli, const char *second_factor)
{
	Hv__AccessSelfRequest query = HV__ACCESS_SELF_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__AccessTokenInfo *self;

	if (!client_uses_token() || role_named(second_factor) == NO_ROLE)
		return false;
	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_ACCESS_SELF, &query.base, &r) !=
	    HV_OK)
		return true;
	self = r->access_self;
	return *self->user && !self->second_factor &&
	       strcmp(self->source, login_source_name(SOURCE_PROVIDER)) != 0;
}
