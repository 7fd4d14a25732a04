/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The sources of logins, and the logins that have not expired. */
#include "base/text.h"
#include "clusterd/views/view_items.h"
#include "proto/message.h"
#include "resource/controller/calendar.h"
#include "resource/state/api.h"
#include "resource/state/login.h"
#include "resource/state/login_directory.h"
#include "resource/state/login_factor.h"
#include "resource/state/login_user.h"
#include "resource/state/rights.h"

static bool is_usable(const struct view *v, const struct access_token *login)
{
	return !access_token_expired(login, calendar_date_ms(v->c, v->now_us)) &&
	       !login_lacks_factor(v->c, login);
}

static uint32_t count_logins(const struct view *v, enum login_source source)
{
	const struct api *api = cluster_api(v->c);
	uint32_t count = 0;

	for (size_t i = 0; i < api->n_logins; i++)
		count += api->logins[i].source == source && is_usable(v, &api->logins[i]);
	return count;
}

static uint32_t count_grants(const struct view *v, enum login_source source)
{
	const struct projects *projects = cluster_projects(v->c);
	uint32_t count = 0;

	for (size_t i = 0; i < projects->n_grants; i++) {
		const struct login_who who = login_who_read(projects->grants[i].who);

		count += who.name && who.source == source;
	}
	return count;
}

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
	const struct api *api = cluster_api(v->c);
	bool with_secret = req && req->with_secret;

	if (with_secret && (v->role != ADMIN || v->token))
		return view_fail(r, HV_NOT_PERMITTED, NULL,
				 "only root on a host may read the client's secret");
	r->body_case = HV__CONTROL_RESPONSE__BODY_ACCESS_PROVIDER;
	r->access_provider = MESSAGE_NEW(access_provider_response);
	r->access_provider->provider = provider_of(&api->provider, with_secret);
	r->access_provider->generation = api->provider.generation;
	r->access_provider->logins = count_logins(v, SOURCE_PROVIDER);
	r->access_provider->grants = count_grants(v, SOURCE_PROVIDER);
	return HV_OK;
}

enum hv_rc view_access_directory(const struct view *v, const Hv__AccessDirectoryRequest *req,
				 Hv__ControlResponse *r)
{
	r->body_case = HV__CONTROL_RESPONSE__BODY_ACCESS_DIRECTORY;
	r->access_directory = MESSAGE_NEW(access_directory_response);
	r->access_directory->directory =
	    login_directory_message(&cluster_api(v->c)->directory, false);
	r->access_directory->logins = count_logins(v, SOURCE_LDAP);
	r->access_directory->grants = count_grants(v, SOURCE_LDAP);
	return HV_OK;
}

enum hv_rc view_access_credentials(const struct view *v, const Hv__AccessCredentialsRequest *req,
				   Hv__ControlResponse *r)
{
	Hv__AccessCredentialsResponse *to = MESSAGE_NEW(access_credentials_response);
	const struct api *api = cluster_api(v->c);
	const struct access_token user =
	    req && req->found
		? login_draft(SOURCE_LDAP, req->found)
		: (struct access_token){.source = SOURCE_LOCAL, .user = req ? req->name : NULL};
	const struct login_user *u = login_account(api, &user);

	r->body_case = HV__CONTROL_RESPONSE__BODY_ACCESS_CREDENTIALS;
	r->access_credentials = to;
	to->has_users = api->n_users > 0;
	to->date_ms = calendar_date_ms(v->c, v->now_us);
	to->factor_required = login_needs_factor(v->c, &user);
	if (u) {
		to->setup_hash = hv_xstrdup(u->setup_hash);
		to->user = login_user_message(u);
		to->user_generation = u->generation;
	}
	if (api->directory.base) {
		to->directory = login_directory_message(&api->directory, true);
		to->directory_generation = api->directory.generation;
	}
	return HV_OK;
}

static Hv__AccessUserInfo *user_info(const struct cluster *c, const struct login_user *u)
{
	Hv__AccessUserInfo *info = MESSAGE_NEW(access_user_info);
	_cleanup_rights_ struct rights rights = {0};

	rights_init(&rights, c, &(struct access_token){.source = SOURCE_LOCAL, .user = u->name});
	info->name = hv_xstrdup(u->name);
	info->note = hv_xstrdup(u->note);
	info->disabled = u->disabled;
	info->second_factor = u->second_factor;
	info->recovery_codes = login_user_recovery_codes(u);
	info->valid_s = u->valid_s;
	info->grants = (uint32_t)rights.n_grants;
	info->role = hv_xstrdup(role_name(rights.role));
	info->created_wall_ms = u->created_ms;
	info->login_wall_ms = u->login_ms;
	return info;
}

enum hv_rc view_access_user_list(const struct view *v, const Hv__AccessUserListRequest *req,
				 Hv__ControlResponse *r)
{
	Hv__AccessUserListResponse *list = MESSAGE_NEW(access_user_list_response);
	struct view_budget budget = {.left = VIEW_BYTES};
	const struct api *api = cluster_api(v->c);

	r->body_case = HV__CONTROL_RESPONSE__BODY_ACCESS_USER_LIST;
	r->access_user_list = list;
	for (size_t i = 0; i < api->n_users && !list->more; i++)
		if (strcmp(api->users[i].name, req ? req->after : "") > 0)
			list->more = !view_add(&budget, &list->users, &list->n_users,
					       user_info(v->c, &api->users[i]));
	return HV_OK;
}

static Hv__AccessFactorInfo *factor_info(const struct view *v, enum login_source source,
					 const struct login_user *u)
{
	Hv__AccessFactorInfo *info = MESSAGE_NEW(access_factor_info);

	info->who = login_user_who(source, source == SOURCE_LOCAL ? u->name : u->note);
	info->id = hv_xstrdup(source == SOURCE_LOCAL ? info->who : u->name);
	info->second_factor = u->second_factor;
	info->recovery_codes = login_user_recovery_codes(u);
	info->by_setup_code = u->by_setup_code;
	if (u->setup_expires_ms > calendar_date_ms(v->c, v->now_us))
		info->code_expires_wall_ms = u->setup_expires_ms;
	return info;
}

/* The ids ascend, because hexadecimal digits come before "local:". */
enum hv_rc view_access_factor_list(const struct view *v, const Hv__AccessFactorListRequest *req,
				   Hv__ControlResponse *r)
{
	Hv__AccessFactorListResponse *list = MESSAGE_NEW(access_factor_list_response);
	struct view_budget budget = {.left = VIEW_BYTES};
	const struct api *api = cluster_api(v->c);

	r->body_case = HV__CONTROL_RESPONSE__BODY_ACCESS_FACTOR_LIST;
	r->access_factor_list = list;
	list->required = hv_xstrdup(cluster_setting(v->c, FACTOR_SETTING));
	for (size_t i = 0; i < api->n_entries + api->n_users && !list->more; i++) {
		_cleanup_message_ Hv__AccessFactorInfo *info =
		    i < api->n_entries
			? factor_info(v, SOURCE_LDAP, &api->entries[i])
			: factor_info(v, SOURCE_LOCAL, &api->users[i - api->n_entries]);

		if (strcmp(info->id, req ? req->after : "") > 0)
			list->more =
			    !view_add(&budget, &list->users, &list->n_users, steal_ptr(info));
	}
	return HV_OK;
}

static Hv__AccessLoginInfo *login_info(const struct access_token *login)
{
	Hv__AccessLoginInfo *info = MESSAGE_NEW(access_login_info);

	info->id = hv_xstrdup(login->name);
	info->user = hv_xstrdup(login->user);
	info->source = hv_xstrdup(login_source_name(login->source));
	info->who = login_user_who(login->source, login->user);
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

	r->body_case = HV__CONTROL_RESPONSE__BODY_ACCESS_LOGIN_LIST;
	r->access_login_list = list;
	for (size_t i = 0; i < api->n_logins && !list->more; i++)
		if (strcmp(api->logins[i].name, req ? req->after : "") > 0 &&
		    is_usable(v, &api->logins[i]))
			list->more = !view_add(&budget, &list->logins, &list->n_logins,
					       login_info(&api->logins[i]));
	return HV_OK;
}
