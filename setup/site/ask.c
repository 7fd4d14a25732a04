/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/site/ask.h"

#include "proto/message.h"

#include <string.h>

#define GARBLED "its answer is not understood"

static Hv__SiteResponse *call(const Hv__ReplicaPeer *peer, Hv__SiteRequest *request,
			      struct join_wire **kept)
{
	if (*kept) {
		_cleanup_message_ Hv__SiteResponse *r = site_call(*kept, request);

		if (r->rc == HV_OK)
			return steal_ptr(r);
		join_wire_close(steal_ptr(*kept));
	}
	return site_dial(peer, request, kept);
}

static Hv__SiteResponse *ask_offer(const Hv__SiteQuestion *q, struct join_wire **kept)
{
	_cleanup_message_ Hv__SiteResponse *r = NULL;
	Hv__SiteRequest request = HV__SITE_REQUEST__INIT;
	Hv__SiteVm vm = HV__SITE_VM__INIT;

	vm.uuid = q->offer;
	request.body_case = HV__SITE_REQUEST__BODY_OFFER;
	request.offer = &vm;
	r = call(q->peer, &request, kept);
	if (r->rc == HV_OK &&
	    (!r->offer || !r->offer->word || strcmp(r->offer->word->uuid, q->offer) != 0))
		return site_failure(HV_PROTOCOL, GARBLED);
	return steal_ptr(r);
}

static Hv__SiteResponse *ask_presence(const Hv__SiteQuestion *q, struct join_wire **kept)
{
	_cleanup_message_ Hv__SiteResponse *r = NULL;
	Hv__SiteRequest request = HV__SITE_REQUEST__INIT;
	Hv__SiteVm vm = HV__SITE_VM__INIT;

	vm.uuid = q->presence;
	request.body_case = HV__SITE_REQUEST__BODY_PRESENCE;
	request.presence = &vm;
	r = call(q->peer, &request, kept);
	if (r->rc == HV_OK && !r->presence)
		return site_failure(HV_PROTOCOL,
				    "it does not know this request: upgrade that site");
	return steal_ptr(r);
}

/* Moves the page's VMs and rules. */
static void add_page(Hv__SiteWord *word, Hv__SiteWord *page)
{
	for (size_t i = 0; i < page->n_vms; i++)
		MESSAGE_APPEND(word, vms, page->vms[i]);
	for (size_t i = 0; i < page->n_rules; i++)
		MESSAGE_APPEND(word, rules, page->rules[i]);
	page->n_vms = page->n_rules = 0;
	word->more = page->more;
}

static Hv__SiteResponse *ask_word(const Hv__SiteQuestion *q, struct join_wire **kept)
{
	_cleanup_message_ Hv__SiteResponse *whole = NULL;
	Hv__SiteRequest request = HV__SITE_REQUEST__INIT;
	Hv__SitePage page = HV__SITE_PAGE__INIT;

	request.body_case = HV__SITE_REQUEST__BODY_WORD;
	request.word = &page;
	for (unsigned n = 0; n < SITE_PAGES_MAX; n++) {
		_cleanup_message_ Hv__SiteResponse *r = call(q->peer, &request, kept);

		if (r->rc != HV_OK)
			return steal_ptr(r);
		if (!r->word || r->offer || (r->word->more && !r->word->n_vms))
			break;
		if (whole)
			add_page(whole->word, r->word);
		else
			whole = steal_ptr(r);
		if (!whole->word->more)
			return steal_ptr(whole);
		page.after = whole->word->vms[whole->word->n_vms - 1]->uuid;
		if (!hv_uuid_valid(page.after))
			break;
	}
	return site_failure(HV_PROTOCOL, GARBLED);
}

Hv__SiteResponse *site_ask(const Hv__SiteQuestion *question, struct join_wire **kept)
{
	if (*question->presence)
		return ask_presence(question, kept);
	return *question->offer ? ask_offer(question, kept) : ask_word(question, kept);
}
