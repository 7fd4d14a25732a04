/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/own_access.h"

#include "base/text.h"
#include "cli/access/own_login.h"
#include "cli/apply/kind.h"
#include "cli/parse/values.h"
#include "resource/state/login.h"
#include "resource/state/login_factor.h"

#include <strings.h>

enum turn { OF_OTHERS, OF_ALIAS, OF_FACTOR, OF_CALLER };

static bool has_name(char *const *names, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcasecmp(names[i], name) == 0)
			return true;
	return false;
}

/* A directory's user has several names, and the answer tells only one. */
static enum turn turn_of_grantee(const Hv__AccessTokenInfo *self, const char *grantee)
{
	const struct login_who who = login_who_read(grantee);

	if (!who.name)
		return !*self->user && value_is(text_after(grantee, "token:") ?: "", self->name)
			   ? OF_CALLER
			   : OF_OTHERS;
	if (!*self->user || strcmp(self->source, login_source_name(who.source)) != 0)
		return OF_OTHERS;
	if (who.is_group)
		return has_name(self->groups, self->n_groups, who.name) ? OF_CALLER : OF_OTHERS;
	if (has_name(&self->user, 1, who.name))
		return OF_CALLER;
	return who.source == SOURCE_LDAP ? OF_ALIAS : OF_OTHERS;
}

static size_t count_demotions(const struct plan *plan)
{
	size_t count = 0;

	for (size_t i = 0; i < plan->count; i++)
		count += plan->steps[i]->phase == PHASE_DEMOTIONS;
	return count;
}

enum hv_rc own_access_goes_last(struct plan *plan)
{
	Hv__AccessSelfRequest query = HV__ACCESS_SELF_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const struct step *own = NULL, *setting = NULL;
	enum hv_rc rc;

	if (!client_uses_token() || count_demotions(plan) < 2)
		return HV_OK;
	rc = present_look(plan->present, HV__CONTROL_REQUEST__BODY_ACCESS_SELF, &query.base, &r);
	for (size_t i = 0; r && i < plan->count; i++) {
		struct step *step = plan->steps[i];

		if (step->phase != PHASE_DEMOTIONS)
			continue;
		step->rank = step->kind == &kind_settings
				 ? OF_FACTOR
				 : turn_of_grantee(r->access_self, step->name);
		own = step->rank == OF_CALLER ? step : own;
		setting = step->rank == OF_FACTOR ? step : setting;
	}
	if (!own || !setting ||
	    !own_login_would_end(plan->cli,
				 text_after(text_in(setting->words, 0), FACTOR_SETTING "=")))
		return rc;
	plan->kind = own->kind;
	plan->name = own->name;
	return plan_refuse(plan, HV_REFUSED, "apply it on a host, or set up a second factor first",
			   "the file takes your role away, and its setting " FACTOR_SETTING
			   " ends your login, "
			   "so the later of the two would fail; nothing was changed");
}
