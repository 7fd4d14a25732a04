/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Second factors and setup codes, of the cluster's users and the directory's. api-login compares the
 * codes. The log decides whether a code is still unused and whether the user must wait, so that holds
 * across hosts and for parallel guesses.
 */
#include "base/text.h"
#include "resource/controller/admin.h"
#include "resource/controller/access/admin_login.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/login.h"
#include "resource/state/login_factor.h"
#include "resource/state/login_user.h"
#include "resource/state/state_fields.h"

#define LIST_HINT "hvcluster access factor list"
#define CODE_HINT "hvcluster help access factor setup-code"
#define ASK_HINT "ask an administrator for a setup code"
/* From the fifth wrong code in a row the wait doubles, from 30 s to 64 minutes. */
#define FREE_WRONG_CODES 5
#define FIRST_WAIT_S 30
#define WAIT_DOUBLINGS_MAX 7

static const Hv__LoginUser no_factor = HV__LOGIN_USER__INIT;

/* ---- accounts */

static struct account account_of(struct cluster *c, const struct access_token *login)
{
	return (struct account){(struct login_user *)login_account(&c->api, login), login->source};
}

static char *journal_name(struct account a)
{
	return a.source == SOURCE_LOCAL ? hv_xstrdup(a.u->name)
					: login_user_who(a.source, a.u->note);
}

static void tell(struct cluster *c, const char *actor, struct account a, const char *from,
		 const char *to)
{
	_cleanup_free_ char *name = journal_name(a);

	journal_why(c, SEV_NOTICE, "access user", name, from, to, WHY(ADMIN, .subject = actor));
}

/* A user of the directory needs no record without a factor or a valid setup code. */
static void drop_idle_entries(struct cluster *c)
{
	for (size_t i = c->api.n_entries; i--;)
		if (!c->api.entries[i].second_factor &&
		    c->api.entries[i].setup_expires_ms <= c->wall_ms)
			record_list_remove(c->api.entries, &c->api.n_entries, &record_login_user,
					   &c->api.entries[i]);
}

static struct answer check_room(const struct cluster *c, struct account a)
{
	return a.u || c->api.n_entries < LOGIN_ENTRIES_MAX
		   ? answer_ok(0)
		   : answer_no(HV_LIMIT, LIST_HINT,
			       "a cluster can keep second factors of %d users of the directory",
			       LOGIN_ENTRIES_MAX);
}

static struct login_user *add_entry(struct cluster *c, const char *id, const char *name)
{
	struct login_user *u =
	    record_list_insert(&c->api.entries, &c->api.n_entries, sizeof(*u),
			       login_user_place(c->api.entries, c->api.n_entries, id));

	*u = (struct login_user){.name = hv_xstrdup(id),
				 .password_hash = hv_xstrdup(""),
				 .note = hv_xstrdup(name),
				 .generation = c->index};
	factor_store(c, u, &no_factor, false);
	return u;
}

/* ---- changes */

void factor_store(const struct cluster *c, struct login_user *u, const Hv__LoginUser *to,
		  bool by_setup_code)
{
	u->second_factor = to->second_factor;
	text_set(&u->totp_secret, to->second_factor ? to->totp_secret : "");
	text_set(&u->recovery_hashes, to->second_factor ? to->recovery_hashes : "");
	u->recovery_used = to->second_factor ? to->recovery_used : 0;
	u->by_setup_code = to->second_factor && by_setup_code && gate_open(c, GATE_FACTORS);
	text_set(&u->setup_hash, "");
	u->setup_expires_ms = 0;
}

static const char *factor_words(bool has)
{
	return has ? "with a second factor" : "without a second factor";
}

/* Refuses the logins in progress, which were checked against the former generation. */
static void renew_generation(const struct cluster *c, struct login_user *u)
{
	u->generation = c->index;
	u->wrong_codes = 0;
}

void factor_change(struct cluster *c, const char *actor, struct account a, const Hv__LoginUser *to,
		   bool by_setup_code)
{
	if (a.u->second_factor || to->second_factor) {
		tell(c, actor, a, factor_words(a.u->second_factor),
		     factor_words(to->second_factor));
		a.u->code_step = 0;
		if (a.source == SOURCE_LOCAL)
			logins_end(c, SOURCE_LOCAL, a.u->name);
		else
			logins_end_entry(c, a.u->name);
	} else if (a.u->setup_expires_ms) {
		tell(c, actor, a, "with a setup code", "without a setup code");
	} else {
		return;
	}
	factor_store(c, a.u, to, by_setup_code);
	renew_generation(c, a.u);
}

/* ---- the administrators' command */

static struct answer reset(struct cluster *c, const char *actor, const Hv__AccessFactorSet *cmd)
{
	const struct login_user *found[2];
	size_t count = factor_set_entries(&c->api, cmd, found);

	if (!count)
		return answer_no(HV_NOT_FOUND, LIST_HINT,
				 SUBJECT " has neither a second factor nor a setup code",
				 *cmd->who ? cmd->who : cmd->entry_id);
	if (count > 1)
		return answer_no(HV_REFUSED, "hvcluster access factor reset ID",
				 "several users had the name " SUBJECT
				 " at their latest logins, such as %s and %s",
				 cmd->who, found[0]->name, found[1]->name);
	factor_change(c, actor, (struct account){(struct login_user *)*found, SOURCE_LDAP},
		      &no_factor, false);
	return answer_ok(0);
}

static struct answer give(struct cluster *c, const char *actor, const struct access_token *user,
			  const Hv__AccessFactorSet *cmd)
{
	struct account a = account_of(c, user);
	struct answer room = check_room(c, a);

	if (room.rc != HV_OK)
		return room;
	if (a.u && a.u->second_factor)
		return answer_no(HV_EXISTS, "hvcluster help access factor reset",
				 SUBJECT " has a second factor already", cmd->who);
	if (!a.u)
		a.u = add_entry(c, cmd->entry_id, user->user);
	if (a.source == SOURCE_LDAP)
		text_set(&a.u->note, user->user);
	if (cmd->restored) {
		factor_change(c, actor, a, cmd->restored, cmd->restored->by_setup_code);
		a.u->code_step = c->wall_ms / TOTP_STEP_MS; /* the user may just have used it */
		return room;
	}
	tell(c, actor, a, "", "new setup code");
	text_set(&a.u->setup_hash, cmd->setup_hash);
	a.u->setup_expires_ms = c->wall_ms + (uint64_t)cmd->valid_s * 1000;
	renew_generation(c, a.u);
	return room;
}

struct answer admin_access_factor_set(struct cluster *c, const char *actor,
				      const Hv__AccessFactorSet *cmd)
{
	const struct login_who who = login_who_read(cmd->who);
	const struct access_token user = {
	    .source = who.source, .user = (char *)who.name, .entry_id = cmd->entry_id};
	struct answer a = answer_ok(0);

	if (factor_set_fault(cmd))
		return answer_no(HV_BAD_INPUT, CODE_HINT, "%s", factor_set_fault(cmd));
	if (who.source == SOURCE_LOCAL && !account_of(c, &user).u)
		return answer_no_user(who.name);
	drop_idle_entries(c);
	if (cmd->valid_s || cmd->restored)
		a = give(c, actor, &user, cmd);
	else if (who.source == SOURCE_LOCAL)
		factor_change(c, actor, account_of(c, &user), &no_factor, false);
	else
		a = reset(c, actor, cmd);
	drop_idle_entries(c);
	users_renew_digest(&c->api);
	return a;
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

/* While the user waits, a right and a wrong code get the same answer. */
static struct answer check_wait(const struct cluster *c, struct account a)
{
	uint64_t wait_s = a.u ? code_wait_s(c, a.u) : 0;

	if (!wait_s)
		return answer_ok(0);
	return answer_no(HV_BUSY,
			 !a.u->second_factor ? "wait, or " ASK_HINT
			 : a.source == SOURCE_LOCAL
			     ? "wait, or ask an administrator for a new password"
			     : "wait, or ask an administrator for a reset",
			 "after %u wrong codes, the next one counts in %llu s", a.u->wrong_codes,
			 (unsigned long long)wait_s);
}

static void count_wrong_code(struct cluster *c, struct account a)
{
	_cleanup_free_ char *name = journal_name(a);

	a.u->wrong_code_us = c->now_us;
	if (++a.u->wrong_codes == FREE_WRONG_CODES)
		journal(c, SEV_WARNING, "access user", name, "", "wrong codes",
			"the right password came with 5 wrong codes, so somebody else may know it");
	users_renew_digest(&c->api);
}

static struct answer judge_code(struct cluster *c, struct account a, const Hv__AccessLoginAdd *cmd)
{
	struct answer wait = check_wait(c, a);

	if (wait.rc != HV_OK)
		return wait;
	if (cmd->wrong_code || cmd->recovery_code > RECOVERY_CODES ||
	    (!cmd->code_step && !cmd->recovery_code)) {
		count_wrong_code(c, a);
		return answer_no(HV_BAD_TOKEN,
				 "check the clock of the device, or use a recovery code",
				 "the code is wrong");
	}
	if (cmd->recovery_code && a.u->recovery_used & 1U << (cmd->recovery_code - 1))
		return answer_no(HV_BAD_TOKEN, "another one",
				 "this recovery code was used already");
	if (!cmd->recovery_code && cmd->code_step <= a.u->code_step)
		return answer_no(HV_BAD_TOKEN, "wait for the next one",
				 "this code was used already");
	return wait;
}

/* The answer does not tell whether there is a setup code. */
static struct answer judge_setup_code(struct cluster *c, struct account a,
				      const Hv__AccessLoginAdd *cmd)
{
	struct answer wait = check_wait(c, a);

	if (wait.rc != HV_OK || (a.u && !cmd->wrong_code && cmd->right_setup_code &&
				 c->wall_ms < a.u->setup_expires_ms))
		return wait;
	if (a.u)
		count_wrong_code(c, a);
	return answer_no(HV_BAD_TOKEN, ASK_HINT, "the setup code is wrong, or has expired");
}

static bool changes_factor(const Hv__AccessLoginAdd *cmd)
{
	return texts_have(cmd->fields, cmd->n_fields, "second_factor");
}

static struct answer check_entry(struct account a, const Hv__AccessLoginAdd *cmd)
{
	if (cmd->n_fields && (cmd->n_fields > 1 || !changes_factor(cmd) || !*cmd->entry_id ||
			      login_user_fault(cmd->change)))
		return answer_no(HV_BAD_INPUT, NULL, "the login's changes are malformed");
	if (cmd->factor_generation != (a.u ? a.u->generation : 0))
		return answer_no(HV_REFUSED, "log in again",
				 "the second factor was changed during this login");
	return answer_ok(0);
}

/* Without the id, a user who has a second factor could not be told from one who has none. */
static bool needs_entry_id(const struct cluster *c, const struct access_token *login)
{
	for (size_t i = 0; i < c->api.n_entries; i++)
		if (c->api.entries[i].second_factor)
			return true;
	return login_needs_factor(c, login);
}

static bool has_no_factors(const struct cluster *c, const struct access_token *login)
{
	return login->source == SOURCE_PROVIDER ||
	       (login->source == SOURCE_LDAP && !gate_open(c, GATE_FACTORS));
}

struct answer factor_judge_login(struct cluster *c, const struct access_token *login,
				 const Hv__AccessLoginAdd *cmd)
{
	const struct account a = account_of(c, login);
	bool has = a.u && a.u->second_factor, will_have;
	struct answer verdict;

	if (has_no_factors(c, login))
		return answer_ok(0);
	if (a.source == SOURCE_LDAP && !login->entry_id && needs_entry_id(c, login))
		return answer_no(HV_REFUSED, FACTOR_NO_ID_HINT, FACTOR_NO_ID_TEXT, login->user);
	verdict = a.source == SOURCE_LDAP ? check_entry(a, cmd) : answer_ok(0);
	if (verdict.rc == HV_OK && has)
		verdict = judge_code(c, a, cmd);
	else if (verdict.rc == HV_OK && gate_open(c, GATE_FACTORS) &&
		 (cmd->right_setup_code || cmd->wrong_code))
		verdict = judge_setup_code(c, a, cmd);
	if (verdict.rc != HV_OK)
		return verdict;
	will_have = changes_factor(cmd) ? cmd->change->second_factor : has;
	if ((will_have && (has || cmd->right_setup_code)) || !login_needs_factor(c, login))
		return will_have ? check_room(c, a) : verdict;
	return has ? answer_no(HV_NOT_PERMITTED,
			       "for a new device, ask an administrator for a reset",
			       "your role requires a second factor, so you cannot remove it")
		   : answer_no(
			 HV_NOT_PERMITTED, ASK_HINT,
			 "your role requires a second factor, and setting it up needs a setup "
			 "code");
}

void factor_take_login(struct cluster *c, const struct access_token *login,
		       const Hv__AccessLoginAdd *cmd)
{
	_cleanup_free_ char *actor = login_user_who(login->source, login->user);
	struct account a = account_of(c, login);

	if (has_no_factors(c, login) ||
	    (!a.u && !(changes_factor(cmd) && cmd->change->second_factor)))
		return;
	if (!a.u)
		a.u = add_entry(c, login->entry_id, login->user);
	if (a.source == SOURCE_LDAP)
		text_set(&a.u->note, login->user);
	if (a.u->second_factor && cmd->recovery_code) {
		a.u->recovery_used |= 1U << (cmd->recovery_code - 1);
		tell(c, actor, a, "", "recovery code used");
	}
	if (a.source == SOURCE_LOCAL)
		user_take_login(c, cmd);
	/* A setup code is the administrator's, so a user without a factor cannot remove it. */
	if (changes_factor(cmd) && (a.u->second_factor || cmd->change->second_factor))
		factor_change(c, actor, a, cmd->change,
			      !a.u->second_factor && cmd->right_setup_code);
	if (cmd->code_step > a.u->code_step)
		a.u->code_step = cmd->code_step;
	/* Or the password alone would end the wait between guesses of a setup code. */
	if (!a.u->setup_expires_ms)
		a.u->wrong_codes = 0;
	a.u->login_ms = c->wall_ms;
	drop_idle_entries(c);
	users_renew_digest(&c->api);
}
