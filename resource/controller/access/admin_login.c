/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The commands of logins and of their provider. Logging in and out writes no line of the journal, which
 * a morning's logins would fill: `op history` has them.
 */
#include "resource/controller/access/admin_login.h"

#include "base/plural.h"
#include "base/text.h"
#include "resource/controller/admin.h"
#include "resource/controller/vm/ties.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/login.h"
#include "resource/state/login_factor.h"
#include "resource/state/login_user.h"
#include "resource/state/rights.h"
#include "resource/state/state_fields.h"

#define LIST_HINT "hvcluster access login list"
#define SET_HINT "hvcluster help access provider set"
#define SPARE_GROUPS_BYTES 1024 /* of a login's groups that have no grant yet */
#define NAMED_BYTES 400		/* of the user and the groups in a refusal */

/* ---- ending logins */

typedef bool login_test(const struct access_token *login, const void *with);

static bool has_user(const struct access_token *login, const void *user)
{
	return strcmp(login->user, user) == 0 || texts_have(login->aliases, login->n_aliases, user);
}

/* Without a name: any user of the source. */
static bool is_of(const struct access_token *login, const void *login_who)
{
	const struct login_who *who = login_who;

	return login->source == who->source && (!who->name || has_user(login, who->name));
}

static bool has_entry(const struct access_token *login, const void *entry_id)
{
	return login->entry_id && strcmp(login->entry_id, entry_id) == 0;
}

static bool lacks_factor(const struct access_token *login, const void *c)
{
	return login_lacks_factor(c, login);
}

static bool is_expired(const struct access_token *login, const void *date_ms)
{
	return access_token_expired(login, *(const uint64_t *)date_ms);
}

static bool has_id(const struct access_token *login, const void *id)
{
	return strcmp(login->name, id) == 0;
}

/* False: none has passed the test. */
static bool end_logins(struct api *api, login_test *test, const void *with)
{
	size_t before = api->n_logins;

	api->n_logins = 0;
	for (size_t i = 0; i < before; i++) {
		struct access_token login = api->logins[i];

		if (test(&login, with)) {
			api->logins_digest -= record_hash(1, &record_access_token, &login);
			record_clear(&record_access_token, &login);
		} else {
			api->logins[api->n_logins++] = login;
		}
	}
	return api->n_logins < before;
}

void logins_end(struct cluster *c, enum login_source source, const char *user)
{
	end_logins(&c->api, is_of, &(struct login_who){.name = user, .source = source});
}

void logins_end_entry(struct cluster *c, const char *entry_id)
{
	end_logins(&c->api, has_entry, entry_id);
}

void logins_end_lacking(struct cluster *c)
{
	if (factor_least_role(c) != NO_ROLE)
		end_logins(&c->api, lacks_factor, c);
}

static bool end_named(struct cluster *c, const Hv__AccessLoginRemove *cmd)
{
	const struct login_who who = login_who_read(cmd->who);

	if (gate_open(c, GATE_PASSWORDS) && who.name && !who.is_group)
		return end_logins(&c->api, is_of, &who);
	return end_logins(&c->api, has_id, cmd->name) || end_logins(&c->api, has_user, cmd->name);
}

struct answer admin_access_login_remove(struct cluster *c, const char *actor,
					const Hv__AccessLoginRemove *cmd)
{
	if (!end_named(c, cmd))
		return answer_no(HV_NOT_FOUND, LIST_HINT,
				 "no login has the id or the user " SUBJECT,
				 login_name_valid(cmd->name) ? cmd->name : "?");
	if (!cmd->logs_out)
		journal_why(c, SEV_NOTICE, "access login", cmd->name, "valid", "ended",
			    WHY(ADMIN, .subject = actor));
	return answer_ok(0);
}

/* ---- the provider */

static bool keeps_names(const struct login_provider *p, const Hv__LoginProvider *to)
{
	return p->issuer && strcmp(p->issuer, to->issuer) == 0 &&
	       strcmp(p->client_id, to->client_id) == 0 &&
	       strcmp(p->user_claim, to->user_claim) == 0 &&
	       strcmp(p->groups_claim, to->groups_claim) == 0;
}

struct answer admin_access_provider_set(struct cluster *c, const char *actor,
					const Hv__AccessProviderSet *cmd)
{
	const Hv__LoginProvider *to = cmd->provider;
	const char *fault = login_provider_fault(to);
	struct login_provider *p = &c->api.provider;

	if (fault)
		return answer_no(HV_BAD_INPUT, SET_HINT, "%s", fault);
	/* One provider must not be sent another's secret. */
	if (cmd->keeps_secret && (!p->issuer || strcmp(p->issuer, to->issuer) != 0))
		return answer_no(HV_BAD_INPUT, SET_HINT, "a new issuer needs its client's secret");
	journal_why(c, SEV_NOTICE, "access provider", "", p->issuer ? p->issuer : "none",
		    to->issuer, WHY(ADMIN, .subject = actor));
	if (!keeps_names(p, to)) {
		logins_end(c, SOURCE_PROVIDER, NULL);
		p->generation = c->index;
	}
	text_set(&p->issuer, to->issuer);
	text_set(&p->client_id, to->client_id);
	if (!cmd->keeps_secret)
		text_set(&p->client_secret, to->client_secret);
	text_set(&p->ca, to->ca);
	text_set(&p->user_claim, to->user_claim);
	text_set(&p->groups_claim, to->groups_claim);
	text_set(&p->scopes, to->scopes);
	text_set(&p->title, to->title);
	p->valid_s = to->valid_s;
	return answer_ok(0);
}

struct answer admin_access_provider_remove(struct cluster *c, const char *actor,
					   const Hv__AccessProviderRemove *cmd)
{
	if (!c->api.provider.issuer)
		return answer_no(HV_NOT_FOUND, SET_HINT, "the cluster has no login provider");
	journal_why(c, SEV_NOTICE, "access provider", "", c->api.provider.issuer, "none",
		    WHY(ADMIN, .subject = actor));
	logins_end(c, SOURCE_PROVIDER, NULL);
	ties_forget_grants(c, SOURCE_PROVIDER);
	record_clear(&record_login_provider, &c->api.provider);
	c->api.provider = (struct login_provider){0};
	return answer_ok(0);
}

/* ---- a new login */

static bool is_well_formed(const struct cluster *c, const Hv__AccessLoginAdd *cmd)
{
	for (size_t i = 0; i < cmd->n_groups; i++)
		if (!login_name_valid(cmd->groups[i]))
			return false;
	return login_name_valid(cmd->name) && strlen(cmd->hash) == ACCESS_HASH_LEN &&
	       !cmd->hash[strspn(cmd->hash, "0123456789abcdef")] &&
	       !cluster_access_token_by_hash(c, cmd->hash);
}

static bool entry_is_well_formed(const struct access_token *draft)
{
	for (size_t i = 0; i < draft->n_aliases; i++)
		if (!login_name_valid(draft->aliases[i]))
			return false;
	return draft->n_aliases <= LOGIN_ALIASES_MAX &&
	       (!draft->entry_id || hv_uuid_valid(draft->entry_id));
}

static bool has_grant(const struct cluster *c, const struct access_token *login)
{
	_cleanup_rights_ struct rights rights = {0};

	rights_init(&rights, c, login);
	return rights.n_grants > 0;
}

static struct answer answer_no_grant(const Hv__AccessLoginAdd *cmd, enum login_source source)
{
	_cleanup_free_ char *user = login_user_who(source, cmd->name);
	_cleanup_buffer_ struct buffer names = {0};
	size_t i = 0;

	buffer_printf(&names, "%s", user);
	for (; i < cmd->n_groups && names.len + strlen(cmd->groups[i]) < NAMED_BYTES; i++) {
		_cleanup_free_ char *group = login_group_who(source, cmd->groups[i]);

		buffer_printf(&names, ", %s", group);
	}
	if (i < cmd->n_groups)
		buffer_printf(&names, " and %zu more group%s", cmd->n_groups - i,
			      plural(cmd->n_groups - i));
	if (login_name_valid(cmd->no_groups))
		buffer_printf(&names, ", and the groups are not known: %s", cmd->no_groups);
	else if (!cmd->n_groups && source != SOURCE_LOCAL)
		buffer_printf(&names, ", and the %s has named no group",
			      source == SOURCE_LDAP ? "directory" : "provider");
	return answer_no(HV_NOT_PERMITTED, "ask an administrator for a grant",
			 "this cluster has no grant for %s", names.data);
}

static void make_room(struct cluster *c, const struct login_who *user)
{
	const struct access_token *oldest = NULL;
	_cleanup_free_ char *id = NULL;
	size_t own = 0;

	end_logins(&c->api, is_expired, &c->wall_ms);
	for (size_t i = 0; i < c->api.n_logins; i++) {
		const struct access_token *login = &c->api.logins[i];

		if (!is_of(login, user))
			continue;
		own++;
		if (!oldest || login->created_ms < oldest->created_ms)
			oldest = login;
	}
	if (!oldest || own < LOGINS_PER_USER)
		return;
	id = hv_xstrdup(oldest->name);
	end_logins(&c->api, has_id, id);
}

/* A directory's user may have a thousand groups. Those with a grant come first. */
static void keep_groups(const struct cluster *c, const Hv__AccessLoginAdd *cmd,
			struct access_token *login)
{
	char *kept[LOGIN_GROUPS_MAX] = {0};
	size_t n = 0, spare = 0;

	for (size_t i = 0; i < cmd->n_groups && n < LOGIN_GROUPS_MAX; i++)
		if (has_grant(c, &(struct access_token){.source = login->source,
							.user = (char *)"",
							.groups = &cmd->groups[i],
							.n_groups = 1}) &&
		    !texts_have(kept, n, cmd->groups[i]))
			kept[n++] = cmd->groups[i];
	for (size_t i = 0; i < cmd->n_groups && n < LOGIN_GROUPS_MAX; i++) {
		if (texts_have(kept, n, cmd->groups[i]))
			continue;
		spare += strlen(cmd->groups[i]);
		if (spare > SPARE_GROUPS_BYTES)
			break;
		kept[n++] = cmd->groups[i];
	}
	texts_set(&login->groups, &login->n_groups, kept, n);
}

/* How long a login from this source lasts. 0: the source has changed since it was asked. */
static uint32_t valid_s_of(const struct api *api, uint32_t source, const Hv__AccessLoginAdd *cmd)
{
	const struct login_user *u =
	    source == SOURCE_LOCAL ? login_user_find(api, cmd->name) : NULL;

	if (source == SOURCE_PROVIDER && api->provider.issuer &&
	    api->provider.generation == cmd->generation)
		return api->provider.valid_s;
	if (source == SOURCE_LDAP && api->directory.base &&
	    api->directory.generation == cmd->generation)
		return api->directory.valid_s;
	return u && u->generation == cmd->generation ? u->valid_s : 0;
}

static struct answer admit(struct cluster *c, const struct access_token *draft,
			   const Hv__AccessLoginAdd *cmd)
{
	enum login_source source = draft->source;
	struct answer a;

	if (!is_well_formed(c, cmd) || !entry_is_well_formed(draft))
		return answer_no(HV_BAD_INPUT, NULL,
				 "the login's user, groups or hash are malformed");
	a = source == SOURCE_LOCAL ? user_judge_login(c, cmd) : answer_ok(0);
	if (a.rc == HV_OK)
		a = factor_judge_login(c, draft, cmd);
	if (a.rc != HV_OK)
		return a;
	if (!has_grant(c, draft))
		return answer_no_grant(cmd, source);
	make_room(c, &(struct login_who){.name = cmd->name, .source = source});
	if (c->api.n_logins == LOGINS_MAX)
		return answer_no(HV_LIMIT, LIST_HINT, "a cluster can have %d logins at a time",
				 LOGINS_MAX);
	return a;
}

struct answer admin_access_login_add(struct cluster *c, const char *actor,
				     const Hv__AccessLoginAdd *cmd)
{
	uint32_t source = gate_open(c, GATE_PASSWORDS) ? cmd->source : SOURCE_PROVIDER;
	struct api *api = &c->api;
	uint32_t valid_s = valid_s_of(api, source, cmd);
	struct access_token draft = login_draft(source, cmd), *login;
	struct answer a;

	if (!valid_s)
		return answer_no(HV_REFUSED, "log in again", "the %s was changed during this login",
				 source == SOURCE_LOCAL	 ? "user"
				 : source == SOURCE_LDAP ? "directory"
							 : "login provider");
	if (source != SOURCE_LDAP || !gate_open(c, GATE_FACTORS)) {
		draft.entry_id = NULL;
		draft.n_aliases = 0;
	}
	a = admit(c, &draft, cmd);
	if (a.rc != HV_OK)
		return a;
	factor_take_login(c, &draft, cmd);
	login = record_list_insert(&api->logins, &api->n_logins, sizeof(*login),
				   login_place(api, cmd->hash));
	*login = (struct access_token){.name = hv_xstrndup(cmd->hash, LOGIN_ID_LEN),
				       .hash = hv_xstrdup(cmd->hash),
				       .role = NO_ROLE,
				       .created_ms = c->wall_ms,
				       .expires_ms = c->wall_ms + (uint64_t)valid_s * 1000,
				       .created_by = hv_xstrdup(""),
				       .user = hv_xstrdup(cmd->name),
				       .source = source};
	text_set_optional(&login->entry_id, draft.entry_id);
	texts_set(&login->aliases, &login->n_aliases, draft.aliases, draft.n_aliases);
	keep_groups(c, cmd, login);
	api->logins_digest += record_hash(1, &record_access_token, login);
	return a;
}
