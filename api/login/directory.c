/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/login/directory.h"

#include "api/login/ad_account.h"
#include "api/login/claims.h"
#include "api/login/entry_id.h"
#include "api/login/form.h"
#include "api/login/ldap_link.h"
#include "base/text.h"
#include "base/utf8.h"
#include "proto/message.h"
#include "resource/state/login.h"
#include "resource/state/login_directory.h"

#include <strings.h>

#define DOWN_TEXT "the directory cannot be asked: %s"
#define DOWN_HINT "later, or log in as a user of the cluster or with an access token"
#define NESTING_MAX 8
#define MEMBERS_A_SEARCH 50
#define SECURITY_GROUP 0x80000000 /* in groupType, which is a signed number of 32 bits */

struct search {
	const Hv__LoginDirectory *d;
	const char *url;
	bool is_lookup; /* an administrator asks, without the user's password */
	struct ldap_link link;
	char **dns; /* the user's, then those of the groups that were found */
	size_t n_dns;
	char *name;	  /* the user's, as the directory spells it */
	char *first_name; /* the first of the entry's names in the alphabet */
	char *aliases[LOGIN_ALIASES_MAX];
	size_t n_aliases;
	char *id;	       /* NULL: the server gives none */
	char *primary_filter;  /* finds the user's primary group; may be NULL */
	struct berval **token; /* the SIDs of the user's groups in a domain; NULL: not known */
	Hv__LoginResult *result;
};

static void search_done(struct search *s)
{
	link_done(&s->link);
	for (size_t i = 0; i < s->n_dns; i++)
		free(s->dns[i]);
	free(s->dns);
	free(s->name);
	free(s->first_name);
	for (size_t i = 0; i < s->n_aliases; i++)
		free(s->aliases[i]);
	free(s->id);
	free(s->primary_filter);
	ldap_value_free_len(s->token);
}

static void answer_freep(LDAPMessage **answer)
{
	ldap_msgfree(*answer);
}

static bool is_ad(const struct search *s)
{
	return strcmp(s->d->kind, DIRECTORY_AD) == 0;
}

static const char *user_attribute(const struct search *s)
{
	return *s->d->user_attribute ? s->d->user_attribute : is_ad(s) ? "sAMAccountName" : "uid";
}

static const char *group_base(const struct search *s)
{
	return *s->d->group_base ? s->d->group_base : s->d->base_dn;
}

/* Says what the link's failure was about. Returns false. */
static bool explain(struct search *s, const char *what, const char *name)
{
	_cleanup_free_ char *why = s->link.why;

	s->link.why = hv_xasprintf("%s (%s %.100s)", why, what, name);
	return false;
}

/* Adds the link's failure with all that is known of it, for administrators. */
static void add_fault(struct buffer *faults, const struct search *s)
{
	const char *cause = ad_cause_text(s->link.ad_cause);

	buffer_join(faults, "; ", "%s %s", s->url, s->link.why);
	if (s->link.tls_reason)
		buffer_printf(faults, " (TLS: %s)", s->link.tls_reason);
	if (cause)
		buffer_printf(faults, " (%x: %s)", s->link.ad_cause, cause);
}

_printf_(2, 3) static void set_reason(Hv__LoginResult *result, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	message_set(&result->reason, utf8_clean(text));
}

/* ---- filters and entries */

/* Escapes the value, in which `*` and brackets are ordinary characters (RFC 4515). */
static void add_equal(struct buffer *filter, const char *attribute, const char *value)
{
	struct berval raw = {.bv_len = strlen(value), .bv_val = (char *)value}, escaped = {0};
	int rc = ldap_bv2escaped_filter_value(&raw, &escaped);

	hv_assert(rc == 0);
	buffer_printf(filter, "(%s=%s)", attribute, escaped.bv_val ? escaped.bv_val : "");
	ber_memfree(escaped.bv_val);
}

/* NULL: it is no name. */
static char *name_of(const struct berval *value)
{
	_cleanup_free_ char *name = hv_xstrndup(value->bv_val ? value->bv_val : "", value->bv_len);

	return strlen(name) == value->bv_len && login_name_valid(name) ? steal_ptr(name) : NULL;
}

/* Of several values `wanted`, which may be NULL; else the first. NULL: none is a name. */
static char *name_in(const struct search *s, LDAPMessage *entry, const char *attribute,
		     const char *wanted)
{
	struct berval **values = ldap_get_values_len(s->link.ld, entry, attribute);
	char *name = NULL;

	for (size_t i = 0; values && values[i]; i++) {
		_cleanup_free_ char *value = name_of(values[i]);

		if (value && (!name || (wanted && strcasecmp(value, wanted) == 0)))
			text_set(&name, value);
	}
	ldap_value_free_len(values);
	return name;
}

static char *id_in(const struct search *s, LDAPMessage *entry, const char *attribute,
		   char *(*read)(const void *value, size_t len))
{
	struct berval **values = ldap_get_values_len(s->link.ld, entry, attribute);
	char *id = values && *values ? read((*values)->bv_val, (*values)->bv_len) : NULL;

	ldap_value_free_len(values);
	return id;
}

static char *primary_filter_of(const struct search *s, LDAPMessage *user)
{
	struct berval **sid = ldap_get_values_len(s->link.ld, user, "objectSid");
	_cleanup_free_ char *text = name_in(s, user, "primaryGroupID", NULL);
	int64_t rid;
	char *filter = sid && *sid && text && hv_parse_number(text, 1, UINT32_MAX, &rid)
			   ? sid_filter((*sid)->bv_val, (*sid)->bv_len, (uint32_t)rid)
			   : NULL;

	ldap_value_free_len(sid);
	return filter;
}

static void take_user(struct search *s, LDAPMessage *entry, const char *typed)
{
	struct berval **values = ldap_get_values_len(s->link.ld, entry, user_attribute(s));

	s->name = name_in(s, entry, user_attribute(s), typed);
	for (size_t i = 0; s->name && values && values[i]; i++) {
		_cleanup_free_ char *name = name_of(values[i]);

		if (name && (!s->first_name || strcmp(name, s->first_name) < 0))
			text_set(&s->first_name, name);
		if (name && strcmp(name, s->name) != 0 && s->n_aliases < LOGIN_ALIASES_MAX)
			s->aliases[s->n_aliases++] = steal_ptr(name);
	}
	ldap_value_free_len(values);
	s->id = id_in(s, entry, "objectGUID", id_of_object_guid);
	if (!s->id)
		s->id = id_in(s, entry, "entryUUID", id_of_entry_uuid);
	s->primary_filter = is_ad(s) ? primary_filter_of(s, entry) : NULL;
}

/* False: it is known already, or has no DN. */
static bool add_dn(struct search *s, LDAPMessage *entry)
{
	char *dn = ldap_get_dn(s->link.ld, entry);
	bool is_new = dn && *dn && !texts_have(s->dns, s->n_dns, dn);

	if (is_new) {
		s->dns = hv_xrealloc(s->dns, s->n_dns + 1, sizeof(char *));
		s->dns[s->n_dns++] = hv_xstrdup(dn);
	}
	ldap_memfree(dn);
	return is_new;
}

/*
 * ---- the steps. False: the next step must not follow. Then the result has a refusal, or else the
 * server has failed, and the link says why.
 */

static bool open_server(struct search *s)
{
	return link_open(&s->link, s->url, s->d->ca, login_directory_timeout_s(s->d));
}

static bool bind_account(struct search *s)
{
	return link_bind(&s->link, s->d->bind_dn, *s->d->bind_dn ? s->d->bind_password : "") ==
		   LDAP_SUCCESS ||
	       explain(s, "as",
		       *s->d->bind_dn ? "the account of --bind-dn" : "an anonymous client");
}

static void begin_user_filter(struct buffer *filter, const struct search *s)
{
	buffer_printf(filter, "(&%s%s", s->d->user_filter,
		      is_ad(s) ? "(objectClass=user)(!(objectClass=computer))" : "");
}

static char *user_filter(const struct search *s, const char *typed)
{
	const char *after_domain = is_ad(s) ? strchr(typed, '\\') : NULL; /* EXAMPLE\alice */
	struct buffer filter = {0};

	begin_user_filter(&filter, s);
	buffer_printf(&filter, "(|");
	add_equal(&filter, user_attribute(s),
		  after_domain && after_domain[1] ? after_domain + 1 : typed);
	if (is_ad(s) && strchr(typed, '@'))
		add_equal(&filter, "userPrincipalName", typed);
	buffer_printf(&filter, "))");
	return buffer_take(&filter);
}

static bool is_in_domain(const struct search *s, LDAPMessage *entry, const char *wanted)
{
	char *dn = ldap_get_dn(s->link.ld, entry), *domain = NULL;
	bool is_in =
	    dn && ldap_dn2domain(dn, &domain) == 0 && domain && strcasecmp(domain, wanted) == 0;

	ldap_memfree(dn);
	ldap_memfree(domain);
	return is_in;
}

/*
 * Counts the matches up to 2, and takes the user if there is one. `domain` NULL: of any domain.
 * A namesake in another domain counts as a match, because the two would share their grants.
 */
static bool search_users(struct search *s, const char *filter, const char *typed,
			 const char *domain, size_t *ret_count)
{
	_cleanup_(answer_freep) LDAPMessage *answer = NULL;
	int rc = link_search(
	    &s->link, s->d->base_dn, LDAP_SCOPE_SUBTREE, filter,
	    ATTRIBUTES(user_attribute(s), "objectGUID", "entryUUID", "objectSid", "primaryGroupID"),
	    2, &answer);
	LDAPMessage *entry;

	if (rc != LDAP_SUCCESS && rc != LDAP_SIZELIMIT_EXCEEDED)
		return explain(s, "below", s->d->base_dn);
	entry = ldap_first_entry(s->link.ld, answer);
	if (rc != LDAP_SUCCESS || (entry && ldap_next_entry(s->link.ld, entry)))
		*ret_count = 2;
	else
		*ret_count = entry && (!domain || is_in_domain(s, entry, domain));
	if (*ret_count == 1 && !s->name && add_dn(s, entry))
		take_user(s, entry, typed);
	return true;
}

/* A controller takes sAMAccountName@domain too, unless that is another's userPrincipalName. */
static bool search_implicit_name(struct search *s, const char *typed, size_t *ret_count)
{
	const char *at = strrchr(typed, '@');
	_cleanup_free_ char *account = NULL;
	_cleanup_buffer_ struct buffer filter = {0};

	if (!is_ad(s) || !at || at == typed)
		return true;
	account = hv_xstrndup(typed, (size_t)(at - typed));
	begin_user_filter(&filter, s);
	add_equal(&filter, "sAMAccountName", account);
	buffer_printf(&filter, ")");
	return search_users(s, filter.data, account, at + 1, ret_count);
}

/* The log does not get the typed name, which may be a password in the wrong field. */
static bool find_user(struct search *s, const char *typed)
{
	_cleanup_free_ char *filter = user_filter(s, typed);
	const char *found;
	size_t count = 0;

	if (!search_users(s, filter, typed, NULL, &count) ||
	    (!count && !search_implicit_name(s, typed, &count)))
		return false;
	if (s->name)
		return true;
	found = !count	     ? "no entry"
		: count == 1 ? "only an entry without a readable name"
			     : "more than one entry";
	if (s->is_lookup)
		return login_refuse(s->result, HV_NOT_FOUND, "hvcluster access directory show",
				    "%s below %.100s matches %.200s", found, s->d->base_dn, filter);
	set_reason(s->result, "%s has %s for the typed name", s->url, found);
	return login_refuse_password(s->result);
}

/* A name that another entry has, too, is nobody's: it cannot log in, so its grants must not count. */
static bool check_aliases(struct search *s)
{
	for (size_t i = s->n_aliases; i--;) {
		_cleanup_free_ char *filter = user_filter(s, s->aliases[i]);
		size_t count = 0;

		if (!search_users(s, filter, s->aliases[i], NULL, &count))
			return false;
		if (count == 1 && !(is_ad(s) && strchr(s->aliases[i], '\\')))
			continue;
		free(s->aliases[i]);
		s->aliases[i] = s->aliases[--s->n_aliases];
	}
	return true;
}

static bool is_counted(struct search *s, const char *counted_name)
{
	if (strcasecmp(s->first_name, counted_name) == 0)
		return true;
	message_set(&s->result->name_to_count, s->first_name);
	return false;
}

static bool check_password(struct search *s, const char *password)
{
	_cleanup_buffer_ struct buffer fault = {0};
	int rc = link_bind(&s->link, s->dns[0], password);

	if (rc == LDAP_SUCCESS)
		return bind_account(s);
	if (rc == LDAP_BUSY || rc == LDAP_UNAVAILABLE || (rc < 0 && rc != LDAP_TIMEOUT))
		return false;
	add_fault(&fault, s);
	set_reason(s->result, "ldap-user:%s cannot log in: %s", s->name, fault.data);
	/* A server may delay its answer to a wrong password, which the brake must count. */
	if (rc == LDAP_TIMEOUT)
		return login_refuse(s->result, HV_BAD_TOKEN, LOGIN_AGAIN_HINT,
				    "the directory has not confirmed the password in time");
	/* Active Directory gives these two causes only for the right password. */
	if (s->link.ad_cause == AD_PASSWORD_EXPIRED || s->link.ad_cause == AD_PASSWORD_MUST_CHANGE)
		return login_refuse(s->result, HV_BAD_TOKEN, "change it there",
				    "the password has expired in the directory");
	return login_refuse_password(s->result);
}

static char *member_filter(const struct search *s, size_t from, size_t to)
{
	struct buffer filter = {0};

	buffer_printf(&filter, "(|");
	for (size_t i = from; i < to; i++) {
		add_equal(&filter, "member", s->dns[i]);
		if (!is_ad(s))
			add_equal(&filter, "uniqueMember", s->dns[i]);
	}
	/* memberUid holds a uid; the value of another attribute could be another user's. */
	if (!from && strcasecmp(user_attribute(s), "uid") == 0) {
		add_equal(&filter, "memberUid", s->name);
		for (size_t i = 0; i < s->n_aliases; i++)
			add_equal(&filter, "memberUid", s->aliases[i]);
	}
	buffer_printf(&filter, ")");
	return buffer_take(&filter);
}

/* The controller computes tokenGroups only in a search for one entry, and hides it from some accounts. */
static bool read_token(struct search *s)
{
	_cleanup_(answer_freep) LDAPMessage *answer = NULL;
	int rc = link_search(&s->link, s->dns[0], LDAP_SCOPE_BASE, "(objectClass=*)",
			     s->is_lookup ? ATTRIBUTES(AD_ACCOUNT_ATTRIBUTES)
					  : ATTRIBUTES("tokenGroups"),
			     1, &answer);
	LDAPMessage *entry = rc == LDAP_SUCCESS ? ldap_first_entry(s->link.ld, answer) : NULL;

	if (entry)
		s->token = ldap_get_values_len(s->link.ld, entry, "tokenGroups");
	if (entry && s->is_lookup && !s->result->n_account_states)
		ad_add_account_states(s->link.ld, entry, s->result);
	return rc >= 0 || explain(s, "for the groups of", s->dns[0]);
}

static bool token_lacks(const struct search *s, LDAPMessage *group)
{
	struct berval **sid = s->token ? ldap_get_values_len(s->link.ld, group, "objectSid") : NULL;
	bool lacks = sid && *sid;

	for (size_t i = 0; lacks && s->token[i]; i++)
		lacks = s->token[i]->bv_len != (*sid)->bv_len ||
			memcmp(s->token[i]->bv_val, (*sid)->bv_val, (*sid)->bv_len) != 0;
	ldap_value_free_len(sid);
	return lacks;
}

static bool is_distribution_group(const struct search *s, LDAPMessage *group)
{
	_cleanup_free_ char *text = is_ad(s) ? name_in(s, group, "groupType", NULL) : NULL;
	int64_t type;

	return text && hv_parse_number(text, INT32_MIN, UINT32_MAX, &type) &&
	       !(type & SECURITY_GROUP);
}

/* The groups that have one of these DNs as a member. In a domain only sAMAccountName is unique. */
static bool add_groups_of(struct search *s, size_t from, size_t to)
{
	const char *attribute = is_ad(s) ? "sAMAccountName" : "cn";
	_cleanup_free_ char *filter = member_filter(s, from, to);
	_cleanup_(answer_freep) LDAPMessage *answer = NULL;

	if (link_search(&s->link, group_base(s), LDAP_SCOPE_SUBTREE, filter,
			is_ad(s) ? ATTRIBUTES(attribute, "objectSid", "groupType")
				 : ATTRIBUTES(attribute),
			CLAIM_GROUPS_MAX, &answer) != LDAP_SUCCESS)
		return explain(s, "for groups below", group_base(s));
	for (LDAPMessage *e = ldap_first_entry(s->link.ld, answer); e;
	     e = ldap_next_entry(s->link.ld, e)) {
		_cleanup_free_ char *name = NULL;

		/* Without the token, the groups that contain a mailing list must not be reached. */
		if ((!s->token && is_distribution_group(s, e)) || !add_dn(s, e) ||
		    token_lacks(s, e))
			continue;
		name = name_in(s, e, attribute, NULL);
		if (name && !login_add_group(s->result, name))
			return false;
	}
	return true;
}

/* The primary group does not list its members. Without the option, only a look-up names it. */
static bool add_primary_group(struct search *s)
{
	_cleanup_(answer_freep) LDAPMessage *answer = NULL;
	_cleanup_free_ char *name = NULL;
	LDAPMessage *group;

	if (!s->primary_filter || (!s->d->primary_group && !s->is_lookup))
		return true;
	if (link_search(&s->link, group_base(s), LDAP_SCOPE_SUBTREE, s->primary_filter,
			ATTRIBUTES("sAMAccountName"), 1, &answer) != LDAP_SUCCESS)
		return explain(s, "for the primary group below", group_base(s));
	group = ldap_first_entry(s->link.ld, answer);
	name = group ? name_in(s, group, "sAMAccountName", NULL) : NULL;
	message_set(&s->result->primary_group, name ? name : "");
	return !name || !s->d->primary_group || !add_dn(s, group) ||
	       login_add_group(s->result, name);
}

/* The token only takes groups away: it also has the primary group, and those outside --group-base. */
static bool add_groups(struct search *s)
{
	size_t from = 0;

	if (is_ad(s) && (!read_token(s) || !add_primary_group(s)))
		return false;
	for (int depth = 0; depth < NESTING_MAX && from < s->n_dns; depth++) {
		for (size_t end = s->n_dns, to; from < end; from = to) {
			to = end - from > MEMBERS_A_SEARCH ? from + MEMBERS_A_SEARCH : end;
			if (!add_groups_of(s, from, to))
				return false;
		}
	}
	return true;
}

static bool check_primary(struct search *s, const char *name)
{
	_cleanup_(answer_freep) LDAPMessage *groups = NULL, *users = NULL;
	_cleanup_buffer_ struct buffer filter = {0};
	_cleanup_free_ char *of_users = NULL;
	struct berval **sid;
	LDAPMessage *group;

	add_equal(&filter, "sAMAccountName", name);
	if (link_search(&s->link, group_base(s), LDAP_SCOPE_SUBTREE, filter.data,
			ATTRIBUTES("objectSid"), 1, &groups) < 0)
		return false;
	group = ldap_first_entry(s->link.ld, groups);
	sid = group ? ldap_get_values_len(s->link.ld, group, "objectSid") : NULL;
	of_users = hv_xasprintf("(primaryGroupID=%u)",
				sid && *sid ? sid_rid((*sid)->bv_val, (*sid)->bv_len) : 0);
	ldap_value_free_len(sid);
	if (link_search(&s->link, s->d->base_dn, LDAP_SCOPE_SUBTREE, of_users,
			ATTRIBUTES(LDAP_NO_ATTRS), 1, &users) < 0)
		return false;
	if (ldap_first_entry(s->link.ld, users))
		message_set(&s->result->primary_group, name);
	return true;
}

static bool has_entry(struct search *s, const char *dn)
{
	_cleanup_(answer_freep) LDAPMessage *answer = NULL;

	return link_search(&s->link, dn, LDAP_SCOPE_BASE, "(objectClass=*)",
			   ATTRIBUTES(LDAP_NO_ATTRS), 1, &answer) == LDAP_SUCCESS ||
	       explain(s, "for", dn);
}

/* libldap reads a filter only when it searches. */
static bool takes_filter(struct search *s)
{
	_cleanup_(answer_freep) LDAPMessage *answer = NULL;
	_cleanup_free_ char *filter = user_filter(s, "x");

	return link_search(&s->link, s->d->base_dn, LDAP_SCOPE_BASE, filter,
			   ATTRIBUTES(LDAP_NO_ATTRS), 1, &answer) == LDAP_SUCCESS ||
	       explain(s, "with", filter);
}

/* ---- the servers */

void directory_check(const Hv__LoginDirectory *d, Hv__LoginResult *result)
{
	_cleanup_buffer_ struct buffer faults = {0};
	size_t failed = 0;

	for (size_t i = 0; i < d->n_urls; i++) {
		_cleanup_(search_done) struct search s = {
		    .d = d, .url = d->urls[i], .result = result};

		if (open_server(&s) && bind_account(&s) && has_entry(&s, d->base_dn) &&
		    has_entry(&s, group_base(&s)) && takes_filter(&s))
			continue;
		add_fault(&faults, &s);
		failed++;
	}
	if (failed && failed == d->n_urls)
		login_refuse(result, HV_BAD_INPUT, "hvcluster help access directory set", "%s",
			     faults.data);
	else if (failed)
		message_set(&result->warning, utf8_clean(faults.data));
}

void directory_ask_primary(const Hv__LoginDirectory *d, const char *group, Hv__LoginResult *result)
{
	for (size_t i = 0; i < d->n_urls; i++) {
		_cleanup_(search_done) struct search s = {
		    .d = d, .url = d->urls[i], .result = result};

		if (open_server(&s) && bind_account(&s) && check_primary(&s, group))
			return;
	}
}

void directory_ask(const Hv__LoginDirectory *d, const char *user, const char *password,
		   const char *counted_name, Hv__LoginResult *result)
{
	_cleanup_buffer_ struct buffer faults = {0}, for_strangers = {0};

	for (size_t i = 0; i < d->n_urls; i++) {
		_cleanup_(search_done) struct search s = {
		    .d = d, .url = d->urls[i], .is_lookup = !password, .result = result};

		if (open_server(&s) && bind_account(&s) && find_user(&s, user) &&
		    (!password || (is_counted(&s, counted_name) && check_password(&s, password))) &&
		    check_aliases(&s) && add_groups(&s)) {
			message_set(&result->entry_id, s.id ? s.id : "");
			texts_set(&result->aliases, &result->n_aliases, s.aliases, s.n_aliases);
			message_set(&result->user, s.name);
			return;
		}
		texts_set(&result->groups, &result->n_groups, NULL, 0);
		if (result->rc != HV_OK || *result->name_to_count)
			return;
		add_fault(&faults, &s);
		buffer_join(&for_strangers, "; ", "%s %s", s.url, s.link.why);
	}
	set_reason(result, DOWN_TEXT, faults.len ? faults.data : "");
	login_refuse(result, HV_TRY_AGAIN, DOWN_HINT, DOWN_TEXT,
		     !faults.len ? ""
		     : password	 ? for_strangers.data
				 : faults.data);
}
