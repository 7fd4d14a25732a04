/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The login provider, and the logins that have not expired. */
#include "base/text.h"
#include "clusterd/views/view_items.h"
#include "proto/message.h"
#include "resource/controller/calendar.h"
#include "resource/state/api.h"
#include "resource/state/project.h"

static Hv__LoginProvider *provider_of(const struct login_provider *from, bool with_secret)
{
	Hv__LoginProvider *p = MESSAGE_NEW(login_provider);

	if (!from->issuer)
		return p;
	p->issuer = hv_xstrdup(from->issuer);
	p->client_id = hv_xstrdup(from->client_id);
	p->client_secret = hv_xstrdup(with_secret ? from->client_secret : "");
	p->ca = hv_xstrdup(from->ca);
	p->user_claim = hv_xstrdup(from->user_claim);
	p->groups_claim = hv_xstrdup(from->groups_claim);
	p->scopes = hv_xstrdup(from->scopes);
	p->valid_s = from->valid_s;
	p->title = hv_xstrdup(from->title);
	return p;
}

enum hv_rc view_access_provider(const struct view *v, const Hv__AccessProviderRequest *req,
				Hv__ControlResponse *r)
{
	const struct projects *projects = cluster_projects(v->c);
	const struct api *api = cluster_api(v->c);
	uint64_t date_ms = calendar_date_ms(v->c, v->now_us);
	bool with_secret = req && req->with_secret;

	if (with_secret && (v->role != ADMIN || v->token))
		return view_fail(r, HV_NOT_PERMITTED, NULL,
				 "only root on a host may read the client's secret");
	r->body_case = HV__CONTROL_RESPONSE__BODY_ACCESS_PROVIDER;
	r->access_provider = MESSAGE_NEW(access_provider_response);
	r->access_provider->provider = provider_of(&api->provider, with_secret);
	r->access_provider->generation = api->provider.generation;
	for (size_t i = 0; i < api->n_logins; i++)
		r->access_provider->logins += !access_token_expired(&api->logins[i], date_ms);
	for (size_t i = 0; i < projects->n_grants; i++)
		r->access_provider->grants += !text_starts(projects->grants[i].who, "token:");
	return HV_OK;
}

static Hv__AccessLoginInfo *login_info(const struct access_token *login)
{
	Hv__AccessLoginInfo *info = MESSAGE_NEW(access_login_info);

	info->id = hv_xstrdup(login->name);
	info->user = hv_xstrdup(login->user);
	texts_set(&info->groups, &info->n_groups, login->groups, login->n_groups);
	info->created_wall_ms = login->created_ms;
	info->expires_wall_ms = login->expires_ms;
	return info;
}

enum hv_rc view_access_login_list(const struct view *v, const Hv__AccessLoginListRequest *req,
				  Hv__ControlResponse *r)
{
	Hv__AccessLoginListResponse *list = MESSAGE_NEW(access_login_list_response);
	struct view_budget budget = {.left = VIEW_BYTES};
	const struct api *api = cluster_api(v->c);
	uint64_t date_ms = calendar_date_ms(v->c, v->now_us);

	r->body_case = HV__CONTROL_RESPONSE__BODY_ACCESS_LOGIN_LIST;
	r->access_login_list = list;
	for (size_t i = 0; i < api->n_logins && !list->more; i++)
		if (strcmp(api->logins[i].name, req ? req->after : "") > 0 &&
		    !access_token_expired(&api->logins[i], date_ms))
			list->more = !view_add(&budget, &list->logins, &list->n_logins,
					       login_info(&api->logins[i]));
	return HV_OK;
}
