/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/login_factor.h"

#include "resource/state/login.h"
#include "resource/state/login_user.h"
#include "resource/state/rights.h"
#include "resource/state/setting.h"

const char *factor_set_fault(const Hv__AccessFactorSet *set)
{
	const struct login_who who = login_who_read(set->who);
	bool gives = set->valid_s || set->restored;

	if ((*set->who || gives || !*set->entry_id) &&
	    (!who.name || who.is_group || who.source == SOURCE_PROVIDER ||
	     !login_name_valid(who.name)))
		return "name the user as local:NAME or ldap-user:NAME";
	if (*set->entry_id ? !hv_uuid_valid(set->entry_id) || who.source == SOURCE_LOCAL
			   : gives && who.source == SOURCE_LDAP)
		return "a user of the directory, and no other, has an objectGUID or entryUUID";
	if (set->valid_s > SETUP_CODE_VALID_MAX_S || strlen(set->setup_hash) > ACCESS_HASH_LEN)
		return "a setup code is a hash, and lasts at most 30 days";
	return set->restored ? login_user_fault(set->restored) : NULL;
}

size_t factor_set_entries(const struct api *api, const Hv__AccessFactorSet *set,
			  const struct login_user *ret[2])
{
	const char *name = login_who_read(set->who).name;
	size_t count = 0;

	for (size_t i = 0; i < api->n_entries && count < 2; i++) {
		const struct login_user *u = &api->entries[i];

		if (*set->entry_id ? strcmp(u->name, set->entry_id) == 0
				   : name && strcmp(u->note, name) == 0)
			ret[count++] = u;
	}
	return count;
}

const struct login_user *login_account(const struct api *api, const struct access_token *login)
{
	if (!login->user || login->source == SOURCE_PROVIDER)
		return NULL;
	return login->source == SOURCE_LOCAL ? login_user_find(api, login->user)
					     : login_entry_find(api, login->entry_id);
}

bool login_has_factor(const struct api *api, const struct access_token *login)
{
	const struct login_user *u = login_account(api, login);

	return u && u->second_factor;
}

bool login_is_covered_by(const struct cluster *c, const struct access_token *login, enum role least)
{
	_cleanup_rights_ struct rights rights = {0};

	if (least == NO_ROLE || !login->user || login->source == SOURCE_PROVIDER)
		return false;
	rights_init(&rights, c, login);
	return rights.role >= least || rights.best >= least;
}

enum role factor_least_role(const struct cluster *c)
{
	return role_named(cluster_setting(c, FACTOR_SETTING));
}

bool login_needs_factor(const struct cluster *c, const struct access_token *login)
{
	return login_is_covered_by(c, login, factor_least_role(c));
}

bool login_lacks_factor(const struct cluster *c, const struct access_token *login)
{
	return !login_has_factor(cluster_api(c), login) && login_needs_factor(c, login);
}
