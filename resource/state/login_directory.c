/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/login_directory.h"

#include "base/text.h"
#include "base/utf8.h"
#include "proto/message.h"
#include "resource/state/login.h"

#define ALNUM "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

Hv__LoginDirectory *login_directory_message(const struct login_directory *d, bool with_secret)
{
	Hv__LoginDirectory *m = MESSAGE_NEW(login_directory);

	if (!d->base)
		return m;
	texts_set(&m->urls, &m->n_urls, d->urls, d->n_urls);
	m->kind = hv_xstrdup(d->kind);
	m->ca = hv_xstrdup(d->ca);
	m->base_dn = hv_xstrdup(d->base);
	m->group_base = hv_xstrdup(d->group_base);
	m->bind_dn = hv_xstrdup(d->bind_dn);
	m->bind_password = hv_xstrdup(with_secret ? d->bind_password : "");
	m->user_attribute = hv_xstrdup(d->user_attribute);
	m->user_filter = hv_xstrdup(d->user_filter);
	m->valid_s = d->valid_s;
	m->title = hv_xstrdup(d->title);
	m->primary_group = d->primary_group;
	m->timeout_s = d->timeout_s;
	return m;
}

unsigned login_directory_timeout_s(const Hv__LoginDirectory *d)
{
	return d->timeout_s ? d->timeout_s : DIRECTORY_TIMEOUT_DEFAULT_S;
}

/* Only a name and a port: libldap would also take a list, a socket's path or a search. */
static bool url_valid(const char *url)
{
	const char *host = text_after(url, text_starts(url, "ldaps") ? "ldaps://" : "ldap://");
	size_t len = host ? strspn(host, ALNUM ".-_:[]") : 0;

	return len && *host != ':' && strlen(url) <= 255 &&
	       (!host[len] || strcmp(host + len, "/") == 0);
}

static bool is_line(const char *text)
{
	_cleanup_free_ char *line = utf8_line(text, HV_TEXT_MAX);

	return strcmp(line, text) == 0;
}

static bool is_dn(const char *text)
{
	return is_line(text) && strchr(text, '=');
}

/* It becomes a part of a larger filter, whose brackets it must not close. */
static bool filter_valid(const char *filter)
{
	size_t depth = 0;

	for (const char *at = filter; *at; at++) {
		if (!depth && (at != filter || *at != '('))
			return false;
		depth += *at == '(';
		depth -= *at == ')';
	}
	return !depth && is_line(filter);
}

const char *login_directory_fault(const Hv__LoginDirectory *d)
{
	if (!d || !d->n_urls || d->n_urls > DIRECTORY_URLS_MAX)
		return "a directory has 1 to 3 servers";
	for (size_t i = 0; i < d->n_urls; i++)
		if (!url_valid(d->urls[i]))
			return "a server's URL is ldaps://NAME[:PORT], or ldap://NAME[:PORT] for "
			       "StartTLS";
	if (strcmp(d->kind, "ldap") != 0 && strcmp(d->kind, DIRECTORY_AD) != 0)
		return "a directory's kind is ldap or ad";
	if (!login_ca_valid(d->ca))
		return LOGIN_CA_FAULT;
	if (!is_dn(d->base_dn) || (*d->group_base && !is_dn(d->group_base)))
		return "a base is a DN such as dc=example,dc=org, of at most 512 bytes";
	if (!is_line(d->bind_dn) || strlen(d->bind_password) > HV_OPTION_MAX)
		return "the account that searches has a name of at most 512 bytes, and a password "
		       "of at most 1024";
	if (d->user_attribute[strspn(d->user_attribute, ALNUM "-")] ||
	    strlen(d->user_attribute) > HV_NAME_MAX)
		return "an attribute's name has letters, digits and '-'";
	if (!filter_valid(d->user_filter))
		return "the filter stands in brackets, such as (employeeType=staff), and has at "
		       "most 512 bytes";
	if (d->primary_group && strcmp(d->kind, DIRECTORY_AD) != 0)
		return "only Active Directory has primary groups";
	if (d->timeout_s > DIRECTORY_TIMEOUT_MAX_S)
		return "a request to the directory may take at most 30 seconds";
	if (!d->valid_s || d->valid_s > LOGIN_VALID_MAX_S)
		return LOGIN_VALID_FAULT;
	return login_name_valid(d->title) ? NULL : "the title is one line of 1 to 255 bytes";
}

static size_t count_known_urls(const Hv__LoginDirectory *from, const Hv__LoginDirectory *to)
{
	size_t known = 0;

	for (size_t i = 0; i < to->n_urls; i++)
		known += texts_have(from->urls, from->n_urls, to->urls[i]);
	return known;
}

bool login_directory_keeps_account(const Hv__LoginDirectory *from, const Hv__LoginDirectory *to)
{
	return count_known_urls(from, to) == to->n_urls && strcmp(from->bind_dn, to->bind_dn) == 0;
}

bool login_directory_keeps_names(const Hv__LoginDirectory *from, const Hv__LoginDirectory *to)
{
	return count_known_urls(from, to) && strcmp(from->kind, to->kind) == 0 &&
	       strcmp(from->base_dn, to->base_dn) == 0 &&
	       strcmp(from->group_base, to->group_base) == 0 &&
	       strcmp(from->user_attribute, to->user_attribute) == 0;
}

bool login_directory_keeps_logins(const Hv__LoginDirectory *from, const Hv__LoginDirectory *to)
{
	return login_directory_keeps_names(from, to) &&
	       strcmp(from->user_filter, to->user_filter) == 0 &&
	       (!from->primary_group || to->primary_group);
}
