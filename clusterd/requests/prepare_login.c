/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/prepare_login.h"

#include "base/plural.h"
#include "base/text.h"
#include "clusterd/requests/command_plan.h"
#include "resource/state/login.h"
#include "resource/state/login_factor.h"

#define NAMES_SHOWN 5

enum hv_rc prepare_login_add(const struct cluster *c, const Hv__AccessLoginAdd *add,
			     struct command_plan *plan)
{
	return add->source == SOURCE_LDAP && add->n_fields && !gate_open(c, GATE_FACTORS)
		   ? command_refuse_closed(c, GATE_FACTORS, plan)
		   : HV_OK;
}

enum hv_rc prepare_directory_set(const struct cluster *c, const Hv__AccessDirectorySet *set,
				 struct command_plan *plan)
{
	const Hv__LoginDirectory *d = set->directory;

	return d && (d->primary_group || d->timeout_s) && !gate_open(c, GATE_DIRECTORY_OPTIONS)
		   ? command_refuse_closed(c, GATE_DIRECTORY_OPTIONS, plan)
		   : HV_OK;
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

	if (s.least == NO_ROLE || strcmp(value, cluster_setting(c, FACTOR_SETTING)) == 0)
		return;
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
