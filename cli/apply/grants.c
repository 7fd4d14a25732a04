/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The section `grants`: an object for each token, user or group, with all its roles. A grant on a
 * removed VM has no name to go by, and is neither exported nor pruned.
 */
#include "base/text.h"
#include "cli/apply/identity.h"
#include "cli/apply/kind.h"
#include "cli/apply/left_out.h"
#include "cli/apply/references.h"
#include "cli/output/notice.h"
#include "cli/parse/values.h"

/* clang-format off */
static const struct config_field fields[] = {
	{"projects", OPT_GRANT_PROJECT, SHAPE_MAP, .form = "viewer|operator|owner", .names = "projects", .help = "the role on each project"},
	{"vms", OPT_GRANT_VMS, SHAPE_MAP, .form = "viewer|operator|owner", .names = "vms", .help = "the role on each single VM"},
	{"cluster", OPT_GRANT_CLUSTER, .form = "viewer|operator|administrator", .help = "the role on the whole cluster"},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(grant_fields, fields)

static void put_grant(const Hv__GrantInfo *g, json_t *object)
{
	if (value_is(g->scope, "cluster"))
		json_object_set_new(object, "cluster", json_text(g->role));
	else if (value_is(g->scope, "project"))
		json_object_set_new(map_at(object, "projects"), g->project, json_text(g->role));
	else
		json_object_set_new(map_at(object, "vms"), g->vm, json_text(g->role));
}

static enum hv_rc fetch_grants(struct present *p, const char *name, json_t *into)
{
	Hv__GrantListRequest query = HV__GRANT_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = PRESENT_ASK(p, GRANT_LIST, &query, &r);

	for (size_t i = 0; rc == HV_OK && i < r->grant_list->n_grants; i++) {
		const Hv__GrantInfo *g = r->grant_list->grants[i];

		if (!g->removed)
			put_grant(g, map_at(into, g->who));
	}
	return rc;
}

/* The role "" is none. `on` names the project or VM, and is NULL for the cluster. */
static void plan_role(struct plan *plan, const struct config_field *f, const char *on,
		      const char *wanted, const char *now)
{
	struct step *step;

	if (value_is(wanted, now))
		return;
	if (*wanted ? plan->other_cluster && !(on && identity_is_new(plan, kind_find(f->names), on))
		    : !plan->cli->options.prune) {
		left_out_part(plan, *wanted ? LEFT_OTHER_CLUSTER : LEFT_UNPRUNED, "role on %s",
			      on ? on : "the cluster");
		return;
	}
	/* The caller may be an administrator by this very grant, and needs it until the end. */
	plan->phase = value_is(now, "administrator") ? PHASE_DEMOTIONS : PHASE_GRANTS;
	if (*wanted) {
		step = step_add(plan, *now ? ACTION_CHANGE : ACTION_ADD, "access grant add",
				plan->name);
		step_word(step, "%s", wanted);
	} else {
		step = step_add(plan, ACTION_REMOVE, "access grant remove", plan->name);
		step_loses(step, "%s is no longer %s of %s.", plan->name, now,
			   on ? on : "the cluster");
	}
	step_option(step, f->option, on);
}

static json_t *keys_of_both(json_t *one, json_t *other)
{
	json_auto_t *both = json_object();

	json_object_update(both, one);
	json_object_update(both, other);
	return sorted_keys(both);
}

/* The steps run when VMs have their new names. */
static void follow_renames(const struct plan *plan, json_t *vms)
{
	const char *former;
	json_t *name;

	json_object_foreach(plan->renamed, former, name)
	{
		if (json_object_set(vms, json_string_value(name), json_object_get(vms, former)) ==
		    0)
			json_object_del(vms, former);
	}
}

static void plan_grantee(struct plan *plan, const json_t *want, const json_t *have)
{
	follow_renames(plan, json_object_get(have, "vms"));
	references_note(plan, want, have);
	EACH_FIELD (f, fields) {
		json_t *wanted = json_object_get(want, f->name),
		       *now = json_object_get(have, f->name);
		json_auto_t *names = keys_of_both(wanted, now);
		const char *on;

		if (f->shape == SHAPE_ONE)
			plan_role(plan, f, NULL, text_at(want, f->name), text_at(have, f->name));
		for (size_t i = 0; (on = text_in(names, i)); i++)
			plan_role(plan, f, on, text_at(wanted, on), text_at(now, on));
	}
}

static bool lacks_token(const Hv__AccessTokenListResponse *list, const char *who)
{
	const char *name = text_after(who, "token:");

	for (size_t i = 0; name && i < list->n_tokens; i++)
		if (value_is(name, list->tokens[i]->name))
			return false;
	return name != NULL;
}

static bool lacks_user(const Hv__ControlResponse *users, const char *who)
{
	const char *name = text_after(who, "local:");

	for (size_t i = 0; name && users && i < users->access_user_list->n_users; i++)
		if (strcmp(name, users->access_user_list->users[i]->name) == 0)
			return false;
	return name != NULL;
}

static enum hv_rc plan_grants(struct plan *plan, json_t *section)
{
	Hv__AccessTokenListRequest query = HV__ACCESS_TOKEN_LIST_REQUEST__INIT;
	Hv__AccessUserListRequest of_users = HV__ACCESS_USER_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *tokens = NULL, *users = NULL;
	json_auto_t *present = json_object(), *names = NULL;
	enum hv_rc rc = fetch_grants(plan->present, NULL, present);

	if (rc == HV_OK)
		rc = PRESENT_ASK(plan->present, ACCESS_TOKEN_LIST, &query, &tokens);
	names = keys_of_both(section, plan_has_whole_sections(plan) ? present : NULL);
	for (size_t i = 0; rc == HV_OK && (plan->name = text_in(names, i)); i++) {
		if (!users && text_starts(plan->name, "local:"))
			rc = PRESENT_ASK(plan->present, ACCESS_USER_LIST, &of_users, &users);
		if (rc != HV_OK)
			break;
		if (lacks_user(users, plan->name))
			cli_notice(plan->cli, NOTICE_NOT_APPLIED,
				   "%s gets no grants, because there is no such user; add it "
				   "with " QUOTED_CMD(
				       "hvcluster access user add NAME") ", and apply again",
				   plan->name);
		else if (lacks_token(tokens->access_token_list, plan->name))
			cli_notice(
			    plan->cli, NOTICE_NOT_APPLIED,
			    "%s gets no grants, because there is no such token; make it "
			    "with " QUOTED_CMD(
				"hvcluster access token add NAME --role none") ", and apply again",
			    plan->name);
		else
			plan_grantee(plan, json_object_get(section, plan->name),
				     json_object_get(present, plan->name));
	}
	return rc;
}

const struct kind kind_grants = {
    .name = "grants",
    .noun = "grantee",
    .help = "The roles of a token, user or group, as in 'hvcluster access grant add'.",
    .fields = grant_fields,
    .fetch = fetch_grants,
    .plan = plan_grants};
