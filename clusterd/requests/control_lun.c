/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests of this host's lun-server (proto/lun.proto). */
#include "clusterd/requests/control_priv.h"
#include "clusterd/views/view_now.h"
#include "proto/message.h"
#include "resource/placement/storage.h"
#include "resource/state/lun.h"

Hv__ControlResponse *control_lun_look(const struct view *v, const char *storage, uint64_t volume)
{
	const struct lun *l = cluster_lun(v->c, storage);
	Hv__ControlResponse *r = control_response_new();

	if (l) {
		r->body_case = HV__CONTROL_RESPONSE__BODY_LUN;
		r->lun = lun_describe(v->c, l, v->self, v->boot_id, volume);
		r->lun->is_caretaker =
		    storage_caretaker(v->c, cluster_storage_by_name(v->c, storage)) == v->self;
		if (!view_decides(v)) /* any change would have to wait */
			r->lun->result = HV__LUN_ANSWER__RESULT__QUEUED;
	} else if (v->current) {
		r->rc = view_fail(r, HV_NOT_FOUND, "hvcluster storage list",
				  "there is no storage " SUBJECT " on a shared LUN",
				  hv_name_valid(storage) ? storage : "?");
	} else { /* an old state does not show that the storage was removed */
		r->rc = view_fail(r, HV_NO_QUORUM, "hvcluster status",
				  "this host is not part of the active cluster");
	}
	return r;
}

static void propose(struct control *ctl, uint64_t client, const struct view *v, Hv__LunRequest *req)
{
	Hv__LunAsked asked = HV__LUN_ASKED__INIT;
	Hv__Event ev = HV__EVENT__INIT;
	const char *why = "";
	uint64_t mark;

	asked.lun = req;
	asked.boot_id = (char *)v->boot_id;
	asked.request = ctl->next_request++;
	ev.body_case = HV__EVENT__BODY_LUN_ASKED;
	ev.lun_asked = &asked;
	ev.proposer = v->self;
	ev.at_us = v->now_us;
	if (!event_valid(&ev, &why)) {
		control_refuse(ctl, client, v, HV_BAD_INPUT, NULL, why);
		return;
	}
	mark = ctl->ops.propose(ctl->user, &ev, RL_COMMAND, 0);
	if (!mark) {
		control_refuse(ctl, client, v, HV_TRY_AGAIN, "try again in a moment",
			       "too many requests are waiting to be committed");
		return;
	}
	control_lun_wait(ctl, client, req, asked.request, mark);
	ctl->ops.wake(ctl->user);
}

void control_lun(struct control *ctl, uint64_t client, const struct view *v,
		 Hv__ControlRequest *req)
{
	_cleanup_message_ Hv__ControlResponse *r =
	    control_lun_look(v, req->lun->storage, req->lun->volume);
	bool looks = req->lun->verb == HV__LUN_REQUEST__VERB__LOOK;
	enum hv_rc rc = (enum hv_rc)r->rc;

	if (v->token)
		control_refuse(ctl, client, v, HV_NOT_PERMITTED, NULL,
			       "only this host's lun-server may ask that");
	else if (rc != HV_OK || (looks && (!req->lun->wait_ms || (r->lun->has_lock && v->current))))
		control_respond(ctl, client, v, rc, steal_ptr(r));
	else if (looks)
		control_lun_wait(ctl, client, req->lun, 0, 0);
	else if (!v->current)
		control_refuse_not_current(ctl, client, v);
	else if (v->status->barrier)
		control_refuse(ctl, client, v, HV_NO_QUORUM, "hvcluster status",
			       "lost hosts are not yet proven off");
	else
		propose(ctl, client, v, req->lun);
}
