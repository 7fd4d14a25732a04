/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/proxy.h"

#include "base/text.h"
#include "proto/message.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/field_rows.h"

/* clang-format off */
#define OF struct http_proxy
static const struct field http_proxy_fields[] = {
	TEXT(1, url),
	TEXTS(2, exceptions, PROXY_EXCEPTIONS_MAX),
	NAME(3, user),
	SECRET(4, password),
};
TABLE(http_proxy, "the proxy is damaged");
#undef OF
/* clang-format on */

Hv__Proxy *cluster_proxy(const struct cluster *c)
{
	Hv__Proxy *m;

	if (!c->proxy.url)
		return NULL;
	m = MESSAGE_NEW(proxy);
	message_set(&m->url, c->proxy.url);
	texts_set(&m->exceptions, &m->n_exceptions, c->proxy.exceptions, c->proxy.n_exceptions);
	message_set(&m->user, c->proxy.user);
	message_set(&m->password, c->proxy.password);
	return m;
}
