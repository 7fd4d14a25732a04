/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/present.h"

#include "base/text.h"
#include "cli/access/caller.h"
#include "cli/apply/kind.h"

#include <unistd.h>

#define ANSWER_MS 10000

void present_init(struct present *p, struct cli *cli, bool changes)
{
	*p = (struct present){.cli = cli,
			      .admin = cli->caller ? cli->caller->role == ADMIN && geteuid() == 0
						   : geteuid() == 0,
			      .changes = changes,
			      .storages = json_object()};
}

void present_done(struct present *p)
{
	free(p->node);
	json_decref(p->storages);
	json_decref(p->usage);
	snapshot_done(&p->snapshot);
}

static enum hv_rc note_answer(struct present *p, const Hv__ControlResponse *response)
{
	if (response->stale && p->changes)
		return cli_fail(p->cli, HV_NO_QUORUM, "hvcluster status", "%s",
				hv_rc_text(HV_NO_QUORUM));
	if (!p->stale)
		show_stale(p->cli, response);
	p->stale |= response->stale;
	text_set(&p->node, response->node);
	return HV_OK;
}

enum hv_rc present_ask(struct present *p, int body, ProtobufCMessage *query,
		       Hv__ControlResponse **ret)
{
	enum hv_rc rc = cli_ask_list(p->cli, body, query, ret);

	return rc == HV_OK ? note_answer(p, *ret) : rc;
}

enum hv_rc present_look(struct present *p, int body, ProtobufCMessage *query,
			Hv__ControlResponse **ret)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	enum client_result result;
	enum hv_rc rc;

	request.version = HV_IPC_VERSION;
	request.body_case = (Hv__ControlRequest__BodyCase)body;
	request.status = (Hv__StatusRequest *)query; /* a union of pointers */
	result = client_ask(&p->cli->client, p->cli->service, &request, ANSWER_MS, &response);
	if (result == CLIENT_ANSWERED && response->rc == HV_NOT_FOUND)
		return note_answer(p, response);
	rc = cli_check_answer(p->cli, result, response, body);
	if (rc != HV_OK)
		return rc;
	*ret = steal_ptr(response);
	return note_answer(p, *ret);
}

enum hv_rc present_cluster_name(struct present *p, json_t **ret)
{
	Hv__StatusRequest query = HV__STATUS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = PRESENT_ASK(p, STATUS, &query, &r);

	if (rc == HV_OK)
		*ret = json_text(r->status->cluster);
	return rc;
}

enum hv_rc present_has(struct present *p, enum gate gate, bool *ret)
{
	Hv__StatusRequest query = HV__STATUS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = PRESENT_ASK(p, STATUS, &query, &r);

	*ret = rc == HV_OK && r->status->feature >= gate_level(gate);
	return rc;
}

enum hv_rc present_storage(struct present *p, const char *name, const json_t **ret)
{
	enum hv_rc rc = HV_OK;

	if (*name && !json_object_get(p->storages, name)) {
		json_object_set_new(p->storages, name, json_null());
		rc = kind_storages.fetch(p, name, p->storages);
	}
	*ret = json_is_object(json_object_get(p->storages, name))
		   ? json_object_get(p->storages, name)
		   : NULL;
	return rc;
}

enum hv_rc present_state(struct present *p, const struct cluster **ret)
{
	enum hv_rc rc = p->snapshot.c ? HV_OK : snapshot_fetch(p->cli, &p->snapshot);

	*ret = p->snapshot.c;
	return rc;
}

void present_show(struct present *p, json_t *object)
{
	Hv__ControlResponse answer = HV__CONTROL_RESPONSE__INIT;

	answer.node = p->node;
	answer.stale = p->stale;
	json_show(p->cli, &answer, object, false);
}
