/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The login provider, and its users' logins. */
#include "base/access_token.h"
#include "clusterd/requests/views.h"
#include "proto/message.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/login.h"
#include "resource/state/record.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define API cluster_api(w->c)
#define SEND(BODY, member, body)                                                                   \
	do {                                                                                       \
		Hv__Command cmd = HV__COMMAND__INIT;                                               \
		cmd.body_case = HV__COMMAND__BODY_##BODY;                                          \
		cmd.member = &(body);                                                              \
		command(w, &cmd);                                                                  \
	} while (0)

static struct world *w;
static Hv__LoginProvider provider = HV__LOGIN_PROVIDER__INIT;
static Hv__AccessLoginAdd next = HV__ACCESS_LOGIN_ADD__INIT;
static unsigned serial;

static enum hv_rc set_provider(bool keeps_secret)
{
	Hv__AccessProviderSet body = HV__ACCESS_PROVIDER_SET__INIT;

	body.provider = &provider;
	body.keeps_secret = keeps_secret;
	SEND(ACCESS_PROVIDER_SET, access_provider_set, body);
	return w->rc;
}

static char *hash_of(unsigned number)
{
	_cleanup_free_ char *token = hv_xasprintf("%u", number);

	return access_token_hash(token);
}

/* The first is 1. */
static const struct access_token *login(unsigned number)
{
	_cleanup_free_ char *hash = hash_of(number);

	return cluster_access_token_by_hash(w->c, hash);
}

static enum hv_rc log_in(char *user)
{
	_cleanup_free_ char *hash = hash_of(++serial);
	Hv__AccessLoginAdd body = next;

	body.name = user;
	body.hash = hash;
	SEND(ACCESS_LOGIN_ADD, access_login_add, body);
	return w->rc;
}

static enum hv_rc remove_login(const char *name)
{
	_cleanup_free_ char *copy = hv_xstrdup(name);
	Hv__AccessLoginRemove body = HV__ACCESS_LOGIN_REMOVE__INIT;

	body.name = copy;
	SEND(ACCESS_LOGIN_REMOVE, access_login_remove, body);
	return w->rc;
}

static void setup(void)
{
	static char *groups[] = {"staff", "web"};

	w = world_new(1);
	provider.issuer = "https://id.example";
	provider.client_id = provider.title = "hv";
	provider.client_secret = "hidden";
	provider.user_claim = "email";
	provider.valid_s = 3600;
	cr_assert_eq(set_provider(false), HV_OK);
	next.generation = API->provider.generation;
	next.groups = groups;
	next.n_groups = 2;
}

static void teardown(void)
{
	world_free(w);
}

TestSuite(brain_login, .init = setup, .fini = teardown);

Test(brain_login, a_login_needs_a_grant)
{
	next.n_groups = 1;
	cr_assert_eq(log_in("alice"), HV_NOT_PERMITTED);
	cr_assert_null(login(1));
}

Test(brain_login, only_another_meaning_of_names_ends_the_logins)
{
	Hv__AccessProviderRemove removal = HV__ACCESS_PROVIDER_REMOVE__INIT;

	provider.title = "other";
	provider.client_secret = "";
	cr_assert_eq(set_provider(true), HV_OK);
	cr_assert_str_eq(API->provider.client_secret, "hidden");
	provider.issuer = "https://other.example";
	cr_assert_eq(set_provider(true), HV_BAD_INPUT);
	cr_assert_eq(set_provider(false), HV_OK);
	cr_assert_eq(log_in("alice"), HV_REFUSED, "the former provider has vouched for her");
	SEND(ACCESS_PROVIDER_REMOVE, access_provider_remove, removal);
	cr_assert_eq(remove_login("alice"), HV_NOT_FOUND);
}
