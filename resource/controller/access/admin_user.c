/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The cluster's own users. admin_factor.c has their second factors. */
#include "base/text.h"
#include "proto/role.h"
#include "resource/controller/admin.h"
#include "resource/controller/access/admin_grant.h"
#include "resource/controller/access/admin_login.h"
#include "resource/state/journal.h"
#include "resource/state/login.h"
#include "resource/state/login_user.h"
#include "resource/state/state_fields.h"

#define LIST_HINT "hvcluster access user list"
#define ADD_HINT "hvcluster help access user add"
#define SET_HINT "hvcluster help access user set"

static struct login_user *find(struct cluster *c, const char *name)
{
	return (struct login_user *)login_user_find(&c->api, name);
}

void users_renew_digest(struct api *api)
{
	api->users_digest = 0;
	for (size_t i = 0; i < api->n_users; i++)
		api->users_digest += record_hash(1, &record_login_user, &api->users[i]);
	for (size_t i = 0; i < api->n_entries; i++)
		api->users_digest += record_hash(1, &record_login_user, &api->entries[i]);
}

struct answer answer_no_user(const char *name)
{
	return answer_no(HV_NOT_FOUND, LIST_HINT, "there is no user " SUBJECT,
			 hv_name_valid(name) ? name : "?");
}

static void tell(struct cluster *c, const char *actor, const struct login_user *u, const char *from,
		 const char *to)
{
	journal_why(c, SEV_NOTICE, "access user", u->name, from, to, WHY(ADMIN, .subject = actor));
}

/* ---- changes */

static bool fields_valid(char *const *fields, size_t n, bool by_user)
{
	static char *const known[] = {"password", "second_factor", "note", "valid", "disabled"};

	for (size_t i = 0; i < n; i++)
		if (!texts_have(known, by_user ? 2 : ARRAY_SIZE(known), fields[i]))
			return false;
	return true;
}

/* Also refuses the logins in progress, which were checked against the former generation. */
static void end_logins_of(struct cluster *c, struct login_user *u)
{
	logins_end(c, SOURCE_LOCAL, u->name);
	u->generation = c->index;
	u->wrong_codes = 0;
}

static void change_password(struct cluster *c, const char *actor, struct login_user *u,
			    const Hv__LoginUser *to)
{
	tell(c, actor, u, "former password", "new password");
	text_set(&u->password_hash, to->password_hash);
	end_logins_of(c, u);
}

static void change(struct cluster *c, const char *actor, struct login_user *u,
		   const Hv__LoginUser *to, char *const *fields, size_t n)
{
	if (texts_have(fields, n, "password"))
		change_password(c, actor, u, to);
	if (texts_have(fields, n, "second_factor"))
		factor_change(c, actor, (struct account){u, SOURCE_LOCAL}, to, false);
	if (texts_have(fields, n, "disabled") && u->disabled != !!to->disabled) {
		u->disabled = to->disabled;
		tell(c, actor, u, u->disabled ? "enabled" : "disabled",
		     u->disabled ? "disabled" : "enabled");
		end_logins_of(c, u);
	}
	if (texts_have(fields, n, "note"))
		text_set(&u->note, to->note);
	if (texts_have(fields, n, "valid"))
		u->valid_s = to->valid_s ? to->valid_s : LOGIN_VALID_DEFAULT_S;
}

/* ---- the administrators' commands */

static size_t grant_count(const Hv__AccessUserAdd *cmd)
{
	return cmd->n_vms ? cmd->n_vms : *cmd->role || *cmd->project;
}

static Hv__GrantSet grant_at(const Hv__AccessUserAdd *cmd, char *who, size_t i)
{
	return (Hv__GrantSet){.who = who,
			      .role = cmd->role,
			      .project = cmd->project,
			      .vm = cmd->n_vms ? cmd->vms[i] : (char *)""};
}

static struct answer check_new(const struct cluster *c, const Hv__AccessUserAdd *cmd, char *who)
{
	if (!login_user_name_valid(cmd->name))
		return answer_no(
		    HV_BAD_INPUT, ADD_HINT,
		    "a user's name has small letters, digits, '.', '_' and '-', at most 63");
	if (login_user_fault(cmd->user))
		return answer_no(HV_BAD_INPUT, ADD_HINT, "%s", login_user_fault(cmd->user));
	if (login_user_find(&c->api, cmd->name))
		return answer_no(HV_EXISTS, SET_HINT, "there is a user " SUBJECT " already",
				 cmd->name);
	if (c->api.n_users == LOGIN_USERS_MAX)
		return answer_no(HV_LIMIT, "hvcluster help access directory set",
				 "a cluster can have %d users of its own", LOGIN_USERS_MAX);
	for (size_t i = 0; i < grant_count(cmd); i++) {
		const Hv__GrantSet grant = grant_at(cmd, who, i);
		/* An empty name would mean the whole cluster. */
		struct answer a = cmd->n_vms && !*grant.vm
				      ? answer_no_vm("")
				      : grant_check_scope(c, &grant, grant_count(cmd));

		if (a.rc != HV_OK)
			return a;
	}
	return answer_ok(0);
}

struct answer admin_access_user_add(struct cluster *c, const char *actor,
				    const Hv__AccessUserAdd *cmd)
{
	_cleanup_free_ char *who = login_user_who(SOURCE_LOCAL, cmd->name);
	struct answer a = check_new(c, cmd, who);
	const Hv__LoginUser *from = cmd->user;
	struct login_user *u;

	if (a.rc != HV_OK)
		return a;
	u = record_list_insert(&c->api.users, &c->api.n_users, sizeof(*u),
			       login_user_place(c->api.users, c->api.n_users, cmd->name));
	*u = (struct login_user){
	    .name = hv_xstrdup(cmd->name),
	    .password_hash = hv_xstrdup(from->password_hash),
	    .note = hv_xstrdup(from->note),
	    .valid_s = from->valid_s ? from->valid_s : LOGIN_VALID_DEFAULT_S,
	    .disabled = from->disabled,
	    .created_ms = from->created_wall_ms ? from->created_wall_ms : c->wall_ms,
	    .generation = c->index,
	    .code_step = c->wall_ms / TOTP_STEP_MS}; /* a restored user may just have used it */
	factor_store(c, u, from, from->by_setup_code);
	users_renew_digest(&c->api);
	tell(c, actor, u, "none", "added");
	for (size_t i = 0; i < grant_count(cmd); i++) {
		const Hv__GrantSet grant = grant_at(cmd, who, i);

		a = admin_grant_set(c, actor, &grant);
		hv_assert(a.rc == HV_OK);
	}
	return a;
}

struct answer admin_access_user_set(struct cluster *c, const char *actor,
				    const Hv__AccessUserSet *cmd)
{
	struct login_user *u = find(c, cmd->name);
	const char *fault = fields_valid(cmd->fields, cmd->n_fields, false)
				? login_user_fault(cmd->user)
				: "the request names settings that a user does not have";

	if (!u)
		return answer_no_user(cmd->name);
	if (fault)
		return answer_no(HV_BAD_INPUT, SET_HINT, "%s", fault);
	change(c, actor, u, cmd->user, cmd->fields, cmd->n_fields);
	users_renew_digest(&c->api);
	return answer_ok(0);
}

struct answer admin_access_user_remove(struct cluster *c, const char *actor,
				       const Hv__AccessUserRemove *cmd)
{
	_cleanup_free_ char *who = login_user_who(SOURCE_LOCAL, cmd->name);
	struct login_user *u = find(c, cmd->name);

	if (!u)
		return answer_no_user(cmd->name);
	tell(c, actor, u, u->disabled ? "disabled" : "enabled", "removed");
	logins_end(c, SOURCE_LOCAL, u->name);
	grants_forget(c, who, NULL);
	record_list_remove(c->api.users, &c->api.n_users, &record_login_user, u);
	users_renew_digest(&c->api);
	return answer_ok(0);
}

/* ---- a user's login */

struct answer user_judge_login(const struct cluster *c, const Hv__AccessLoginAdd *cmd)
{
	if (cmd->n_groups || !fields_valid(cmd->fields, cmd->n_fields, true) ||
	    (cmd->n_fields && login_user_fault(cmd->change)))
		return answer_no(HV_BAD_INPUT, NULL, "the login's groups or changes are malformed");
	if (login_user_find(&c->api, cmd->name)->disabled)
		return answer_no(HV_NOT_PERMITTED, "ask an administrator",
				 "the user %s is disabled", cmd->name);
	return answer_ok(0);
}

void user_take_login(struct cluster *c, const Hv__AccessLoginAdd *cmd)
{
	_cleanup_free_ char *actor = login_user_who(SOURCE_LOCAL, cmd->name);

	if (texts_have(cmd->fields, cmd->n_fields, "password"))
		change_password(c, actor, find(c, cmd->name), cmd->change);
}
