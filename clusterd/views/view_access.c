/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The access tokens, without their hashes. */
#include "base/text.h"
#include "clusterd/views/views.h"
#include "proto/message.h"
#include "resource/controller/calendar.h"
#include "resource/state/api.h"
#include "resource/state/login.h"
#include "resource/state/login_factor.h"
#include "resource/state/login_user.h"
#include "resource/state/rights.h"

static Hv__AccessTokenInfo *token_info(const struct view *v, const struct access_token *token)
{
	Hv__AccessTokenInfo *info = MESSAGE_NEW(access_token_info);
	const struct login_user *own = login_account(cluster_api(v->c), token);
	_cleanup_rights_ struct rights rights = {0};
	uint64_t date_ms = calendar_date_ms(v->c, v->now_us);

	rights_init(&rights, v->c, token);
	info->name = hv_xstrdup(token->name);
	info->role = hv_xstrdup(role_name(rights.role));
	info->granted = hv_xstrdup(rights.best == NO_ROLE ? "" : role_name(rights.best));
	info->user = hv_xstrdup(token->user ? token->user : "");
	texts_set(&info->groups, &info->n_groups, token->groups, token->n_groups);
	info->source = hv_xstrdup(token->user ? login_source_name(token->source) : "");
	info->second_factor = own && own->second_factor;
	info->recovery_codes = own ? login_user_recovery_codes(own) : 0;
	info->factor_required = login_needs_factor(v->c, token);
	info->guest_admin = token->guest_admin;
	info->created_wall_ms = token->created_ms;
	info->expires_wall_ms = token->expires_ms;
	info->expired = access_token_expired(token, date_ms);
	info->expiring = !token->user && access_token_expiring(token, date_ms);
	info->valid_s = (uint32_t)(access_token_lifetime_ms(token) / 1000);
	info->grace_wall_ms = token->grace_ms > date_ms ? token->grace_ms : 0;
	info->redfish_list = token->redfish_list;
	info->created_by = hv_xstrdup(token->created_by);
	return info;
}

enum hv_rc view_access_token_list(const struct view *v, const Hv__AccessTokenListRequest *req,
				  Hv__ControlResponse *r)
{
	const struct api *api = cluster_api(v->c);

	r->body_case = HV__CONTROL_RESPONSE__BODY_ACCESS_TOKEN_LIST;
	r->access_token_list = MESSAGE_NEW(access_token_list_response);
	for (size_t i = 0; i < api->n_tokens; i++)
		MESSAGE_APPEND(r->access_token_list, tokens, token_info(v, &api->tokens[i]));
	return HV_OK;
}

enum hv_rc view_access_self(const struct view *v, const Hv__AccessSelfRequest *req,
			    Hv__ControlResponse *r)
{
	if (!v->token)
		return view_fail(r, HV_BAD_TOKEN, NULL, "the request has no access token");
	r->body_case = HV__CONTROL_RESPONSE__BODY_ACCESS_SELF;
	r->access_self = token_info(v, v->token);
	return HV_OK;
}
