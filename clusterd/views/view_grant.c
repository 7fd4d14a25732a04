/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The grants, and those that give somebody his role on a VM. */
#include "base/text.h"
#include "clusterd/views/view_items.h"
#include "proto/message.h"
#include "resource/controller/access/admin_grant.h"
#include "resource/controller/calendar.h"
#include "resource/state/login.h"
#include "resource/state/login_user.h"
#include "resource/state/rights.h"

/* A tab sorts before any character of a name, so ids are in the order of grant_compare(). */
static char *id_of(const struct grant *g)
{
	return hv_xasprintf("%s\t%s\t%s", g->who, g->project, g->uuid);
}

static Hv__GrantInfo *grant_info(const struct cluster *c, const struct grant *g)
{
	const struct vm *vm = *g->uuid ? cluster_vm(c, g->uuid) : NULL;
	Hv__GrantInfo *info = MESSAGE_NEW(grant_info);

	info->id = id_of(g);
	info->who = view_str(g->who);
	info->role = view_str(role_name((enum role)g->role));
	info->scope = view_str(*g->uuid ? "vm" : *g->project ? "project" : "cluster");
	info->project = view_str(g->project);
	info->vm = view_str(vm ? vm->name : g->vm);
	info->uuid = view_str(g->uuid);
	info->removed = *g->uuid && !vm;
	return info;
}

static enum hv_rc check_who(const char *who, Hv__ControlResponse *r)
{
	return grantee_fault(who) ? view_fail(r, HV_BAD_INPUT, "hvcluster access grant list", "%s",
					      grantee_fault(who))
				  : HV_OK;
}

enum hv_rc view_grant_list(const struct view *v, const Hv__GrantListRequest *req,
			   Hv__ControlResponse *r)
{
	const struct projects *all = cluster_projects(v->c);
	struct view_budget budget = {.left = VIEW_BYTES};
	Hv__GrantListResponse *list;

	if (*req->who && check_who(req->who, r) != HV_OK)
		return HV_BAD_INPUT;
	r->body_case = HV__CONTROL_RESPONSE__BODY_GRANT_LIST;
	r->grant_list = list = MESSAGE_NEW(grant_list_response);
	for (size_t i = 0; i < all->n_grants && !list->more; i++) {
		const struct grant *g = &all->grants[i];
		_cleanup_free_ char *id = id_of(g);

		if (strcmp(id, req->after) > 0 && (!*req->who || strcmp(g->who, req->who) == 0))
			list->more =
			    !view_add(&budget, &list->grants, &list->n_grants, grant_info(v->c, g));
	}
	return HV_OK;
}

/* ---- access explain */

/* A login as the user, or a member of the group, would have it. It borrows all texts. */
static struct access_token login_of(const struct cluster *c, const Hv__AccessExplainRequest *req,
				    char **name, Hv__AccessExplainResponse *e)
{
	const struct login_who who = login_who_read(req->who);
	const struct access_token *latest = login_latest(cluster_api(c), who.source, *name);

	if (who.is_group)
		return (struct access_token){
		    .source = who.source, .user = (char *)"", .groups = name, .n_groups = 1};
	if (who.source == SOURCE_LOCAL)
		return (struct access_token){.source = who.source, .user = *name};
	if (latest && !req->n_groups)
		return *latest;
	if (!req->n_groups)
		e->remark = view_str("the user is not logged in, so his groups are not known: name "
				     "them with --group");
	return (struct access_token){
	    .source = who.source, .user = *name, .groups = req->groups, .n_groups = req->n_groups};
}

/* Why the grants are of no use, or NULL. */
static const char *why_locked_out(const struct view *v, const struct access_token *token)
{
	const struct login_user *user;

	if (!token->user)
		return access_token_expired(token, calendar_date_ms(v->c, v->now_us))
			   ? "the token has expired"
			   : NULL;
	user =
	    token->source == SOURCE_LOCAL ? login_user_find(cluster_api(v->c), token->user) : NULL;
	return user && user->disabled ? "the user is disabled" : NULL;
}

static void explain(const struct view *v, const struct access_token *token, const char *uuid,
		    Hv__AccessExplainResponse *e)
{
	const struct project *p = project_of_uuid(v->c, uuid);
	const char *locked_out = why_locked_out(v, token);
	struct view_budget budget = {.left = VIEW_BYTES / 3};
	_cleanup_rights_ struct rights rights = {0};

	rights_init(&rights, v->c, token);
	e->uuid = view_str(uuid);
	e->project = view_str(p ? p->name : "");
	e->role = view_str(role_name(rights_on_uuid(&rights, uuid)));
	e->cluster_role = view_str(role_name(rights.role));
	e->guest_admin = token->guest_admin;
	texts_set(&e->groups, &e->n_groups, token->groups, token->n_groups);
	for (size_t i = 0; i < rights.n_grants; i++)
		if (grant_covers(rights.grants[i], e->project, uuid))
			view_add(&budget, &e->grants, &e->n_grants,
				 grant_info(v->c, rights.grants[i]));
	if (rights_offer_template(&rights, cluster_vm(v->c, uuid)))
		message_set(&e->remark,
			    "a project that he owns lists this template, so he may clone it");
	if (locked_out) {
		message_set(&e->remark, locked_out);
		message_set(&e->role, role_name(NO_ROLE));
	}
}

enum hv_rc view_access_explain(const struct view *v, const Hv__AccessExplainRequest *req,
			       Hv__ControlResponse *r)
{
	const char *uuid = grant_find_uuid(v->c, req->vm);
	bool of_token = text_starts(req->who, "token:");
	struct access_token token;
	char *name;

	if (check_who(req->who, r) != HV_OK)
		return HV_BAD_INPUT;
	name = strchr(req->who, ':') + 1;
	if (hv__access_explain_request__get_packed_size(req) > VIEW_BYTES / 2)
		return view_fail(r, HV_TOO_LARGE, NULL, "these are too many groups");
	if (of_token && !cluster_access_token(v->c, name))
		return view_fail(r, HV_NOT_FOUND, "hvcluster access token list",
				 "there is no token " SUBJECT, name);
	if (!uuid)
		return view_fail(r, HV_NOT_FOUND, "hvcluster vm list",
				 "there is no VM " SUBJECT_CUT(64), req->vm);
	r->body_case = HV__CONTROL_RESPONSE__BODY_ACCESS_EXPLAIN;
	r->access_explain = MESSAGE_NEW(access_explain_response);
	r->access_explain->who = view_str(req->who);
	r->access_explain->vm = view_str(req->vm);
	token = of_token ? *cluster_access_token(v->c, name)
			 : login_of(v->c, req, &name, r->access_explain);
	explain(v, &token, uuid, r->access_explain);
	return HV_OK;
}
