/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The proxy, and the servers that pass it. */
#include "base/text.h"
#include "clusterd/views/view_items.h"
#include "proto/message.h"
#include "resource/placement/backup_host.h"
#include "resource/state/alert.h"
#include "resource/state/api.h"
#include "resource/state/backup.h"
#include "resource/state/proxy.h"

static Hv__ProxyUse *add_use(Hv__ProxyResponse *to, const char *kind, const char *name,
			     const char *url)
{
	Hv__ProxyUse *use = MESSAGE_NEW(proxy_use);

	use->kind = hv_xstrdup(kind);
	use->name = hv_xstrdup(name);
	use->server = url_server(url);
	use->through_proxy = proxy_takes(to->proxy, url);
	MESSAGE_APPEND(to, uses, use);
	return use;
}

static uint32_t count_runs(const struct cluster *c, const char *target)
{
	const struct backups *all = cluster_backups(c);
	uint32_t count = 0;

	for (size_t i = 0; i < all->n_runs; i++) {
		const struct backup_run *run = &all->runs[i];

		count += strcmp(run->target, target) == 0 ||
			 (run->source && strcmp(run->source, target) == 0);
	}
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		_cleanup_message_ Hv__Fill *fill = backup_fill_of(cluster_vm_at(c, i));

		count += fill && strcmp(fill->source->target, target) == 0;
	}
	return count ? count : backup_restorer(c, target, NULL) != NULL;
}

static void add_uses(const struct cluster *c, Hv__ProxyResponse *to)
{
	const struct login_provider *provider = &cluster_api(c)->provider;

	for (size_t i = 0; i < cluster_alerts(c)->n_programs; i++) {
		const struct alert_program *p = &cluster_alerts(c)->programs[i];

		if (p->receiver.kind && *p->receiver.url)
			add_use(to, "receiver", p->name, p->receiver.url);
	}
	if (provider->issuer)
		add_use(to, "provider", provider->title, provider->issuer);
	for (size_t i = 0; i < cluster_backup_target_count(c); i++) {
		const struct backup_target *t = cluster_backup_target_at(c, i);
		const char *url = text_after(t->location, "s3:");

		if (url)
			add_use(to, "target", t->name, url)->running = count_runs(c, t->name);
	}
}

enum hv_rc view_proxy(const struct view *v, const Hv__ProxyRequest *req, Hv__ControlResponse *r)
{
	Hv__Proxy *proxy = cluster_proxy(v->c);

	r->body_case = HV__CONTROL_RESPONSE__BODY_PROXY;
	r->proxy = MESSAGE_NEW(proxy_response);
	r->proxy->proxy = proxy ? proxy : MESSAGE_NEW(proxy);
	message_set(&r->proxy->proxy->password, "");
	add_uses(v->c, r->proxy);
	return HV_OK;
}

enum hv_rc view_proxy_access(const struct view *v, const Hv__ProxyRequest *req,
			     Hv__ControlResponse *r)
{
	r->body_case = HV__CONTROL_RESPONSE__BODY_PROXY_ACCESS;
	r->proxy_access = MESSAGE_NEW(proxy_access);
	r->proxy_access->proxy = cluster_proxy(v->c);
	for (const char *const *name = proxy_variables; *name; name++) {
		const char *value = getenv(*name);

		if (value)
			MESSAGE_APPEND(r->proxy_access, environment,
				       hv_xasprintf("%s=%s", *name, value));
	}
	return HV_OK;
}
