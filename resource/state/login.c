/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/login.h"

#include "base/text.h"
#include "base/utf8.h"
#include "resource/state/grant.h"

#define SECRET_MAX 4096

static const struct {
	const char *name, *user, *group;
} sources[] = {
    [SOURCE_PROVIDER] = {"provider", "user:", "group:"},
    [SOURCE_LOCAL] = {"local", "local:", NULL},
    [SOURCE_LDAP] = {"ldap", "ldap-user:", "ldap-group:"},
};

const char *login_source_name(enum login_source source)
{
	return sources[source].name;
}

char *login_user_who(enum login_source source, const char *user)
{
	return hv_xasprintf("%s%s", sources[source].user, user);
}

char *login_group_who(enum login_source source, const char *group)
{
	return sources[source].group ? hv_xasprintf("%s%s", sources[source].group, group)
				     : hv_xstrdup("");
}

struct login_who login_who_read(const char *who)
{
	for (size_t i = 0; i < ARRAY_SIZE(sources); i++) {
		const char *user = text_after(who, sources[i].user);
		const char *group = sources[i].group ? text_after(who, sources[i].group) : NULL;

		if (user || group)
			return (struct login_who){user ? user : group, (enum login_source)i, !user};
	}
	return (struct login_who){0};
}

size_t login_place(const struct api *api, const char *hash)
{
	size_t low = 0, high = api->n_logins;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (strcmp(api->logins[middle].hash, hash) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct access_token *login_latest(const struct api *api, enum login_source source,
					const char *user)
{
	const struct access_token *latest = NULL;

	for (size_t i = 0; i < api->n_logins; i++)
		if (api->logins[i].source == source && strcmp(api->logins[i].user, user) == 0 &&
		    (!latest || api->logins[i].created_ms > latest->created_ms))
			latest = &api->logins[i];
	return latest;
}

struct access_token login_draft(enum login_source source, const Hv__AccessLoginAdd *cmd)
{
	return (struct access_token){.source = source,
				     .user = cmd->name,
				     .groups = cmd->groups,
				     .n_groups = cmd->n_groups,
				     .entry_id = *cmd->entry_id ? cmd->entry_id : NULL,
				     .aliases = cmd->aliases,
				     .n_aliases = cmd->n_aliases};
}

bool login_name_valid(const char *name)
{
	_cleanup_free_ char *line = utf8_line(name, GRANTEE_MAX);

	return *name && strcmp(line, name) == 0;
}

bool login_url_valid(const char *url)
{
	const char *host = text_after(url, "https://");
	size_t len = host ? strcspn(host, "/?@") : 0;

	for (const unsigned char *at = (const unsigned char *)url; *at; at++)
		if (*at <= ' ' || *at > '~' || *at == '#' || *at == '\\')
			return false;
	return len && host[len] != '@' && strlen(url) < HV_TEXT_MAX;
}

bool login_ca_valid(const char *ca)
{
	return !*ca || (strlen(ca) <= LOGIN_CA_MAX && strstr(ca, "BEGIN CERTIFICATE") &&
			!strstr(ca, "PRIVATE KEY"));
}

const char *login_provider_fault(const Hv__LoginProvider *p)
{
	if (!p || !login_url_valid(p->issuer) || strchr(p->issuer, '?'))
		return "the issuer is a URL that begins with https://, without a query or a "
		       "password";
	if (!login_name_valid(p->client_id))
		return "the client's id is one line of 1 to 255 bytes";
	if (strlen(p->client_secret) > SECRET_MAX)
		return "the client's secret has more than 4096 bytes";
	if (!login_ca_valid(p->ca))
		return LOGIN_CA_FAULT;
	if (!login_name_valid(p->user_claim) ||
	    (*p->groups_claim && !login_name_valid(p->groups_claim)))
		return "a claim's name is one line of 1 to 255 bytes";
	if (*p->scopes && !login_name_valid(p->scopes))
		return "the scopes are one line of at most 255 bytes";
	if (!p->valid_s || p->valid_s > LOGIN_VALID_MAX_S)
		return LOGIN_VALID_FAULT;
	return login_name_valid(p->title) ? NULL : "the title is one line of 1 to 255 bytes";
}
