/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers a host of another site, for site-server, which adds the addresses of this site's hosts. */
#include "clusterd/views/views.h"

#include "clusterd/requests/vm_xml.h"
#include "proto/message.h"
#include "resource/controller/replica/query.h"
#include "resource/state/replica.h"
#include "resource/state/vm.h"

static enum hv_rc add_offer(const struct view *v, const char *site, const char *uuid,
			    Hv__ControlResponse *r)
{
	_cleanup_message_ Hv__ReplicaOffer *offer = replica_offer(v->c, site, uuid);
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;

	if (!offer)
		return view_fail(r, HV_NOT_FOUND, NULL, "it does not offer that VM");
	if (!vm_xml(cluster_vm(v->c, uuid), &xml, &len, &why))
		return view_fail(r, HV_BAD_XML, NULL, "%s", why);
	offer->xml = hv_xstrndup(xml, len);
	if (hv__replica_offer__get_packed_size(offer) > VIEW_BYTES)
		return view_fail(r, HV_TOO_LARGE, NULL, "the VM's definition is too large");
	r->site_call->offer = steal_ptr(offer);
	return HV_OK;
}

/* HV_OBSTACLE ends the caller's search, so only the keeper's host may say it. */
static enum hv_rc explain_keeper(const struct view *v, const char *site, const char *uuid,
				 Hv__ControlResponse *r)
{
	const struct vm_replica *copy =
	    vm_replica_at(cluster_vm(v->c, uuid), cluster_peer_site(v->c, site));

	if (copy && copy->keeper == v->self && !copy->releasing && copy->problem)
		return view_fail(r, HV_OBSTACLE, NULL, "%s", copy->problem);
	return view_fail(r, HV_TRY_AGAIN, NULL, "the host does not keep it");
}

/* A VM that is meant to run counts, because the cluster starts it as soon as it can. */
static enum hv_rc add_presence(const struct view *v, const char *site, const char *uuid,
			       Hv__ControlResponse *r)
{
	const struct vm *vm = cluster_vm(v->c, uuid);

	if (!site_is_paired(cluster_peer_site(v->c, site)))
		return view_fail(r, HV_REFUSED, NULL, "it has ended the pairing");
	r->site_call->presence = MESSAGE_NEW(site_presence);
	r->site_call->presence->runs =
	    vm && (vm->node || (!vm_is_replica_copy(vm) && vm->intent == INTENT_STARTED));
	r->site_call->presence->is_free =
	    !vm || replica_is_reusable(vm, cluster_peer_site(v->c, site));
	return HV_OK;
}

enum hv_rc view_site_call(const struct view *v, const Hv__SiteCallRequest *req,
			  Hv__ControlResponse *r)
{
	const char *site = site_of_caller(v->c, req->ca.data, req->ca.len, req->host);
	Hv__SiteWord *word;

	if (!site)
		return view_fail(r, HV_REFUSED, NULL,
				 "it is not paired with this site, or does not know this host");
	if (*req->keeper)
		return explain_keeper(v, site, req->keeper, r);
	r->body_case = HV__CONTROL_RESPONSE__BODY_SITE_CALL;
	r->site_call = MESSAGE_NEW(site_call_response);
	if (*req->presence)
		return add_presence(v, site, req->presence, r);
	if (*req->offer)
		return add_offer(v, site, req->offer, r);
	r->site_call->word = word = site_word(v->c, site, req->after);
	message_set(&word->cluster, v->cluster_name);
	message_set(&word->version, HV_VERSION);
	return HV_OK;
}
