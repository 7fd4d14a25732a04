/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/join_call.h"

#include <stdarg.h>

enum hv_rc call_refuse(struct call *c, enum hv_rc rc, const char *hint, const char *fmt, ...)
{
	va_list ap;

	free(c->text);
	free(c->hint);
	va_start(ap, fmt);
	c->text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	c->hint = hv_xstrdup(hint ? hint : "");
	c->response.rc = rc;
	c->response.text = c->text;
	c->response.hint = c->hint;
	return rc;
}

enum hv_rc call_read_text(struct call *c, const char *path, gnutls_datum_t *ret)
{
	_cleanup_free_ char *full = hv_xasprintf("%s%s", c->place->root, path), *why = NULL;
	enum hv_rc rc = pki_file_read(full, ret, &why);

	return rc == HV_OK ? HV_OK
			   : call_refuse(c, rc, NULL, "on the member that was asked: %s", why);
}

enum hv_rc call_ask(struct call *c, Hv__ControlRequest *request, int ms, Hv__ControlResponse **ret)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	request->version = HV_IPC_VERSION;
	if (client_ask(&c->client, c->place->service, request, ms, &r) != CLIENT_ANSWERED || !r) {
		call_refuse(c, HV_NO_DAEMON, "the same command; or ask another host of the cluster",
			    "clusterd does not answer on the member that was asked");
		return HV_NO_DAEMON;
	}
	if (r->rc != HV_OK) {
		call_refuse(c, (enum hv_rc)r->rc, r->hint, "%s",
			    *r->text ? r->text : hv_rc_text(r->rc));
		return HV_REFUSED;
	}
	*ret = steal_ptr(r);
	return HV_OK;
}

enum hv_rc call_read_conf(struct call *c, struct ring_conf *ret)
{
	_cleanup_datum_ gnutls_datum_t text = {0};
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = call_read_text(c, COROSYNC_CONF, &text);

	if (rc != HV_OK)
		return rc;
	rc = ring_conf_read((const char *)text.data, ret, &why);
	return rc == HV_OK
		   ? rc
		   : call_refuse(c, rc, NULL, "on the member that was asked: " COROSYNC_CONF ", %s",
				 why);
}
