/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The cluster's own users. api-login compares passwords and codes. The log decides whether a code is
 * still unused and whether the user must wait, so that holds across hosts and for parallel guesses.
 */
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
/* From the fifth wrong code in a row the wait doubles, from 30 s to 64 minutes. */
#define FREE_WRONG_CODES 5
#define FIRST_WAIT_S 30
#define WAIT_DOUBLINGS_MAX 7

static struct login_user *find(struct cluster *c, const char *name)
{
	return (struct login_user *)login_user_find(&c->api, name);
}

static void renew_digest(struct api *api)
{
	api->users_digest = 0;
	for (size_t i = 0; i < api->n_users; i++)
		api->users_digest += record_hash(1, &record_login_user, &api->users[i]);
}

static struct answer answer_no_user(const char *name)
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

static void set_factor(struct login_user *u, const Hv__LoginUser *to)
{
	u->second_factor = to->second_factor;
	text_set(&u->totp_secret, to->second_factor ? to->totp_secret : "");
	text_set(&u->recovery_hashes, to->second_factor ? to->recovery_hashes : "");
	u->recovery_used = to->second_factor ? to->recovery_used : 0;
}

static const char *factor_words(bool has)
{
	return has ? "with a second factor" : "without a second factor";
}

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

static void change(struct cluster *c, const char *actor, struct login_user *u,
		   const Hv__LoginUser *to, char *const *fields, size_t n)
{
	if (texts_have(fields, n, "password")) {
		tell(c, actor, u, "former password", "new password");
		text_set(&u->password_hash, to->password_hash);
		end_logins_of(c, u);
	}
	if (texts_have(fields, n, "second_factor") && (u->second_factor || to->second_factor)) {
		tell(c, actor, u, factor_words(u->second_factor), factor_words(to->second_factor));
		set_factor(u, to);
		u->code_step = 0;
		end_logins_of(c, u);
	}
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
			       login_user_place(&c->api, cmd->name));
	*u = (struct login_user){
	    .name = hv_xstrdup(cmd->name),
	    .password_hash = hv_xstrdup(from->password_hash),
	    .note = hv_xstrdup(from->note),
	    .valid_s = from->valid_s ? from->valid_s : LOGIN_VALID_DEFAULT_S,
	    .disabled = from->disabled,
	    .created_ms = from->created_wall_ms ? from->created_wall_ms : c->wall_ms,
	    .generation = c->index,
	    .code_step = c->wall_ms / TOTP_STEP_MS}; /* a restored user may just have used it */
	set_factor(u, from);
	renew_digest(&c->api);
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
	renew_digest(&c->api);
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
	renew_digest(&c->api);
	return answer_ok(0);
}

/* ---- a user's login */

static uint64_t code_wait_s(const struct cluster *c, const struct login_user *u)
{
	uint64_t doublings, wait_s, waited_s = (c->now_us - u->wrong_code_us) / 1000000;

	if (u->wrong_codes < FREE_WRONG_CODES)
		return 0;
	doublings = u->wrong_codes - FREE_WRONG_CODES;
	wait_s = (uint64_t)FIRST_WAIT_S
		 << (doublings < WAIT_DOUBLINGS_MAX ? doublings : WAIT_DOUBLINGS_MAX);
	return wait_s > waited_s ? wait_s - waited_s : 0;
}

static struct answer count_wrong_code(struct cluster *c, struct login_user *u)
{
	u->wrong_code_us = c->now_us;
	if (++u->wrong_codes == FREE_WRONG_CODES)
		journal(c, SEV_WARNING, "access user", u->name, "", "wrong codes",
			"the right password came with 5 wrong codes, so somebody else may know it");
	renew_digest(&c->api);
	return answer_no(HV_BAD_TOKEN, "check the clock of the device, or use a recovery code",
			 "the code is wrong");
}

static struct answer judge_code(struct cluster *c, struct login_user *u,
				const Hv__AccessLoginAdd *cmd)
{
	uint64_t wait_s = code_wait_s(c, u);

	/* While the user waits, a right and a wrong code get the same answer. */
	if (wait_s)
		return answer_no(HV_BUSY, "wait, or ask an administrator for a new password",
				 "after %u wrong codes, the next one counts in %llu s",
				 u->wrong_codes, (unsigned long long)wait_s);
	if (cmd->wrong_code || cmd->recovery_code > RECOVERY_CODES ||
	    (!cmd->code_step && !cmd->recovery_code))
		return count_wrong_code(c, u);
	if (cmd->recovery_code && u->recovery_used & 1U << (cmd->recovery_code - 1))
		return answer_no(HV_BAD_TOKEN, "another one",
				 "this recovery code was used already");
	if (!cmd->recovery_code && cmd->code_step <= u->code_step)
		return answer_no(HV_BAD_TOKEN, "wait for the next one",
				 "this code was used already");
	return answer_ok(0);
}

struct answer user_judge_login(struct cluster *c, const Hv__AccessLoginAdd *cmd)
{
	struct login_user *u = find(c, cmd->name);

	if (cmd->n_groups || !fields_valid(cmd->fields, cmd->n_fields, true) ||
	    (cmd->n_fields && login_user_fault(cmd->change)))
		return answer_no(HV_BAD_INPUT, NULL, "the login's groups or changes are malformed");
	if (u->disabled)
		return answer_no(HV_NOT_PERMITTED, "ask an administrator",
				 "the user %s is disabled", u->name);
	return u->second_factor ? judge_code(c, u, cmd) : answer_ok(0);
}

void user_take_login(struct cluster *c, const Hv__AccessLoginAdd *cmd)
{
	_cleanup_free_ char *actor = login_user_who(SOURCE_LOCAL, cmd->name);
	struct login_user *u = find(c, cmd->name);

	if (u->second_factor && cmd->recovery_code) {
		u->recovery_used |= 1U << (cmd->recovery_code - 1);
		tell(c, actor, u, "", "recovery code used");
	}
	change(c, actor, u, cmd->change, cmd->fields, cmd->n_fields);
	if (cmd->code_step > u->code_step)
		u->code_step = cmd->code_step;
	u->wrong_codes = 0;
	u->login_ms = c->wall_ms;
	renew_digest(&c->api);
}
