/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/prepare_login.h"

#include "base/plural.h"
#include "base/text.h"
#include "clusterd/requests/command_plan.h"
#include "proto/message.h"
#include "resource/state/login.h"
#include "resource/state/login_directory.h"
#include "resource/state/login_factor.h"
#include "resource/state/login_user.h"

#define NAMES_SHOWN 5

enum hv_rc prepare_login_add(const struct cluster *c, const Hv__AccessLoginAdd *add,
			     struct command_plan *plan)
{
	return add->source == SOURCE_LDAP && add->n_fields && !gate_open(c, GATE_FACTORS)
		   ? command_refuse_closed(c, GATE_FACTORS, plan)
		   : HV_OK;
}

static void warn_of_ending(size_t count, struct command_plan *plan)
{
	if (count)
		command_plan_warn(plan,
				  hv_xasprintf("this ends %zu login%s", count, plural(count)));
}

enum hv_rc prepare_directory_set(const struct cluster *c, const Hv__AccessDirectorySet *set,
				 struct command_plan *plan)
{
	const struct api *api = cluster_api(c);
	_cleanup_message_ Hv__LoginDirectory *from =
	    login_directory_message(&api->directory, false);
	const Hv__LoginDirectory *to = set->directory;
	size_t logins = 0;

	if (!to)
		return HV_OK;
	if ((to->primary_group || to->timeout_s) && !gate_open(c, GATE_DIRECTORY_OPTIONS))
		return command_refuse_closed(c, GATE_DIRECTORY_OPTIONS, plan);
	if (to->primary_group && !from->primary_group)
		command_plan_warn(plan,
				  hv_xstrdup("a grant to a primary group, or to a group that has "
					     "it, now counts: one to Domain Users admits the "
					     "whole domain (see 'hvcluster access grant list')"));
	for (const struct access_token *it = api->logins; it < api->logins + api->n_logins; it++)
		logins +=
		    it->source == SOURCE_LDAP && !access_token_expired(it, cluster_wall_ms(c));
	if (!login_directory_keeps_logins(from, to))
		warn_of_ending(logins, plan);
	return HV_OK;
}

/* ---- changes of one user or group */

#define CODE_COMMAND "'hvcluster access factor setup-code WHO'"

static bool is_covered_role(const struct cluster *c, const char *role)
{
	return factor_least_role(c) != NO_ROLE && role_named(role) >= factor_least_role(c);
}

static bool has_grantee(const struct access_token *login, struct login_who who)
{
	if (login->source != who.source)
		return false;
	return who.is_group ? texts_have(login->groups, login->n_groups, who.name)
			    : strcmp(login->user, who.name) == 0 ||
				  texts_have(login->aliases, login->n_aliases, who.name);
}

static void warn_of_grant(const struct cluster *c, const Hv__GrantSet *set,
			  struct command_plan *plan)
{
	const struct login_who who = login_who_read(set->who);
	const struct access_token user = {.source = SOURCE_LOCAL, .user = (char *)who.name};
	const struct api *api = cluster_api(c);
	size_t ending = 0;

	if (!who.name || who.source == SOURCE_PROVIDER || !is_covered_role(c, set->role) ||
	    (who.source == SOURCE_LOCAL && login_has_factor(api, &user)))
		return;
	command_plan_warn(plan, hv_xstrdup("the role requires a second factor, and whoever has "
					   "none needs a setup code to log in (" CODE_COMMAND ")"));
	for (const struct access_token *it = api->logins; it < api->logins + api->n_logins; it++)
		ending += has_grantee(it, who) && !login_has_factor(api, it) &&
			  !access_token_expired(it, cluster_wall_ms(c));
	warn_of_ending(ending, plan);
}

/* A directory user's groups are not known here, so neither is the role. */
static void warn_of_reset(const struct cluster *c, const struct access_token *user,
			  struct command_plan *plan)
{
	const struct api *api = cluster_api(c);
	const struct login_user *account = login_account(api, user);
	size_t ending = 0;

	if (!account || !account->second_factor)
		return;
	command_plan_warn(
	    plan,
	    hv_xstrdup(login_needs_factor(c, user)
			   ? "the user then needs a setup code to log in (" CODE_COMMAND ")"
		       : user->source == SOURCE_LDAP && factor_least_role(c) != NO_ROLE
			   ? "the user then needs a setup code (" CODE_COMMAND ") if the role "
			     "requires a second factor, and otherwise only the password"
			   : "the user's password alone is then enough to log in"));
	for (const struct access_token *it = api->logins; it < api->logins + api->n_logins; it++)
		ending += login_account(api, it) == account &&
			  !access_token_expired(it, cluster_wall_ms(c));
	warn_of_ending(ending, plan);
}

static void warn_of_factor_set(const struct cluster *c, const Hv__AccessFactorSet *set,
			       struct command_plan *plan)
{
	const struct login_who who = login_who_read(set->who);
	struct access_token user = {.source = SOURCE_LOCAL, .user = (char *)who.name};
	const struct login_user *found[2];

	if (set->valid_s || set->restored)
		return;
	if (who.source != SOURCE_LOCAL) {
		if (factor_set_entries(cluster_api(c), set, found) != 1)
			return;
		user = (struct access_token){
		    .source = SOURCE_LDAP, .user = (*found)->note, .entry_id = (*found)->name};
	}
	warn_of_reset(c, &user, plan);
}

void warn_of_factors(const struct cluster *c, const Hv__Command *cmd, struct command_plan *plan)
{
	const Hv__AccessUserSet *set =
	    cmd->body_case == HV__COMMAND__BODY_ACCESS_USER_SET ? cmd->access_user_set : NULL;

	if (cmd->body_case == HV__COMMAND__BODY_GRANT_SET)
		warn_of_grant(c, cmd->grant_set, plan);
	if (cmd->body_case == HV__COMMAND__BODY_ACCESS_FACTOR_SET)
		warn_of_factor_set(c, cmd->access_factor_set, plan);
	if (cmd->body_case == HV__COMMAND__BODY_ACCESS_USER_ADD &&
	    is_covered_role(c, cmd->access_user_add->role))
		command_plan_warn(plan, hv_xstrdup("the role requires a second factor, so the user "
						   "also needs a setup code (" CODE_COMMAND ")"));
	if (set && texts_have(set->fields, set->n_fields, "second_factor") && set->user &&
	    !set->user->second_factor)
		warn_of_reset(c, &(struct access_token){.source = SOURCE_LOCAL, .user = set->name},
			      plan);
}

/* ---- the setting second_factor */

struct survey {
	const struct cluster *c;
	enum role least;
	char **lacking; /* users, as grants spell them */
	size_t n_lacking;
};

/* False: the user has a second factor, or needs none. */
static bool note_lacking(struct survey *s, const struct access_token *login)
{
	_cleanup_free_ char *who = login_user_who(login->source, login->user);

	if (login_has_factor(cluster_api(s->c), login) ||
	    !login_is_covered_by(s->c, login, s->least))
		return false;
	if (!texts_have(s->lacking, s->n_lacking, who)) {
		s->lacking = hv_xrealloc(s->lacking, s->n_lacking + 1, sizeof(char *));
		s->lacking[s->n_lacking++] = steal_ptr(who);
	}
	return true;
}

static char *lacking_text(const struct survey *s)
{
	bool has_directory = cluster_api(s->c)->directory.base;
	_cleanup_buffer_ struct buffer names = {0};

	for (size_t i = 0; i < s->n_lacking && i < NAMES_SHOWN; i++)
		buffer_join(&names, ", ", "%s", s->lacking[i]);
	if (s->n_lacking > NAMES_SHOWN)
		buffer_printf(&names, " and %zu more", s->n_lacking - NAMES_SHOWN);
	if (has_directory)
		buffer_join(&names, ", and ",
			    "any user of the directory with such a role and no factor");
	return names.len ? hv_xasprintf("these need a setup code to log in ('hvcluster access "
					"factor setup-code WHO'): %s",
					names.data)
			 : NULL;
}

static size_t count_by_password(const struct login_user *users, size_t n)
{
	size_t count = 0;

	for (size_t i = 0; i < n; i++)
		count += users[i].second_factor && !users[i].by_setup_code;
	return count;
}

void warn_of_second_factor(const struct cluster *c, const char *value, struct command_plan *plan)
{
	const struct api *api = cluster_api(c);
	struct survey s = {.c = c, .least = role_named(value)};
	size_t ending = 0, by_password = count_by_password(api->users, api->n_users) +
					 count_by_password(api->entries, api->n_entries);
	enum role before = factor_least_role(c);

	if (s.least == before)
		return;
	if (before != NO_ROLE && (s.least == NO_ROLE || s.least > before)) {
		command_plan_warn(plan, hv_xasprintf("users with the role %s%s can then log in by "
						     "their password alone, unless they have a "
						     "second factor",
						     role_name(before),
						     before == ADMIN	  ? ""
						     : s.least == NO_ROLE ? " or a higher one"
						     : s.least > before + 1
							 ? ", or another below the new value,"
							 : ""));
		return;
	}
	for (size_t i = 0; i < api->n_logins; i++)
		if (!access_token_expired(&api->logins[i], cluster_wall_ms(c)))
			ending += note_lacking(&s, &api->logins[i]);
	for (size_t i = 0; i < api->n_users; i++)
		if (!api->users[i].disabled)
			note_lacking(&s, &(struct access_token){.source = SOURCE_LOCAL,
								.user = api->users[i].name});
	command_plan_warn(plan, hv_xasprintf("this ends %zu login%s without a second factor",
					     ending, plural(ending)));
	command_plan_warn(plan,
			  hv_xasprintf("exempt are access tokens (%zu), single sign-on%s, and "
				       "the hosts' own accounts, also in Cockpit",
				       api->n_tokens, api->provider.issuer ? "" : " (not set up)"));
	command_plan_warn(plan, lacking_text(&s));
	if (by_password)
		command_plan_warn(plan, hv_xasprintf("second factors that were set up with only a "
						     "password (%zu) stay valid",
						     by_password));
	texts_set(&s.lacking, &s.n_lacking, NULL, 0);
}
