/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands about the cluster's HTTP proxy. */
#include "base/text.h"
#include "resource/controller/admin.h"
#include "resource/state/journal.h"
#include "resource/state/proxy.h"
#include "resource/state/record.h"

#define SET_HINT "hvcluster help proxy set"

struct answer admin_proxy_set(struct cluster *c, const char *actor, const Hv__ProxySet *cmd)
{
	const Hv__Proxy *to = cmd->proxy;
	const char *fault = proxy_fault(to);
	struct http_proxy *p = &c->proxy;

	if (fault)
		return answer_no(HV_BAD_INPUT, SET_HINT, "%s", fault);
	/* One proxy must not be sent another's password. */
	if (cmd->keeps_password &&
	    (!p->url || strcmp(p->url, to->url) != 0 || strcmp(p->user, to->user) != 0))
		return answer_no(HV_BAD_INPUT, SET_HINT, "a new proxy or user needs its password");
	journal_why(c, SEV_NOTICE, "proxy", "", p->url ? p->url : "none", to->url,
		    WHY(ADMIN, .subject = actor));
	text_set(&p->url, to->url);
	texts_set(&p->exceptions, &p->n_exceptions, to->exceptions, to->n_exceptions);
	text_set(&p->user, to->user);
	if (!cmd->keeps_password)
		text_set(&p->password, *to->user ? to->password : "");
	return answer_ok(0);
}

struct answer admin_proxy_remove(struct cluster *c, const char *actor, const Hv__ProxyRemove *cmd)
{
	if (!c->proxy.url)
		return answer_no(HV_NOT_FOUND, SET_HINT, "the cluster has no proxy");
	journal_why(c, SEV_NOTICE, "proxy", "", c->proxy.url, "none", WHY(ADMIN, .subject = actor));
	record_clear(&record_http_proxy, &c->proxy);
	c->proxy = (struct http_proxy){0};
	return answer_ok(0);
}
