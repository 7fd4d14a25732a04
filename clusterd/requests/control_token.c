/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Requests with an access token. Each is checked by itself, against the present state. A client whose
 * token no longer counts, or has lost a role, also loses its connection, which ends its waits and its streams.
 */
#include "base/access_token.h"
#include "base/clock.h"
#include "base/text.h"
#include "clusterd/grants/granted.h"
#include "clusterd/requests/control_priv.h"
#include "clusterd/requests/token_expiry.h"
#include "proto/redact.h"
#include "resource/controller/calendar.h"
#include "resource/state/api.h"
#include "resource/state/login.h"

#include <stdio.h>
#include <string.h>

#define LOOK_MS 1000
#define TOKEN_HINT CMD("hvcluster access token list") ", as root on a host"

enum place {
	PLACE_WORKER, /* a worker's first connection */
	PLACE_HEAVY,  /* the latest request has a process of its own */
	N_PLACES
};

struct token_client {
	uint64_t client;
	char hash[ACCESS_HASH_LEN + 1];
	char *who; /* the user, whose logins share their places; else the hash */
	bool holds[N_PLACES];
	enum role role;		    /* on the cluster, at its latest request */
	char uuid[HV_UUID_LEN + 1]; /* of the VM of its query; "": none */
	enum role on_vm;
};

static const struct access_token *token_of(const struct view *v, const char *hash)
{
	return cluster_access_token_of_client(v->c, hash, calendar_date_ms(v->c, v->now_us));
}

static bool is_valid(const struct view *v, const char *hash)
{
	const struct access_token *token = token_of(v, hash);

	return token && !access_token_expired(token, calendar_date_ms(v->c, v->now_us));
}

static bool still_counts(const struct view *v, const struct token_client *t)
{
	_cleanup_rights_ struct rights rights = {0};

	if (!is_valid(v, t->hash))
		return false;
	rights_init(&rights, v->c, token_of(v, t->hash));
	return rights.role >= t->role && rights_on_uuid(&rights, t->uuid) >= t->on_vm;
}

static struct token_client *find_client(const struct control *ctl, uint64_t client)
{
	for (size_t i = 0; i < ctl->tokens.count; i++)
		if (ctl->tokens.at[i].client == client)
			return &ctl->tokens.at[i];
	return NULL;
}

/* `v` is NULL if there is no view. A token that revokes itself still gets its answer. */
static void hang_up_invalid(struct control *ctl, const struct view *v)
{
	struct token_clients *all = &ctl->tokens;
	bool alone;

	if (v && v->current)
		all->alone_us = 0;
	else if (!all->alone_us)
		all->alone_us = mono_us();
	alone = all->alone_us && mono_us() >= all->alone_us + CONTROL_TOKEN_ALONE_MS * HV_US_PER_MS;
	for (size_t i = 0; i < all->count; i++)
		if ((alone || (v && !still_counts(v, &all->at[i]))) &&
		    !control_awaits_commit(ctl, all->at[i].client))
			ctl->ops.hang_up(ctl->user, all->at[i].client);
}

static void on_timer(void *user)
{
	struct control *ctl = user;
	const char *why;
	enum hv_rc rc;
	struct view v;

	ctl->tokens.timer = 0;
	hang_up_invalid(ctl, ctl->ops.view(ctl->user, &v, &rc, &why) ? &v : NULL);
	if (ctl->tokens.count)
		qb_loop_timer_add(ctl->loop, QB_LOOP_LOW, LOOK_MS * QB_TIME_NS_IN_MSEC, ctl,
				  on_timer, &ctl->tokens.timer);
}

/* Runs after each commit, so it only counts the tokens. The timer finds what that misses. */
void control_token_look(struct control *ctl)
{
	const char *why;
	enum hv_rc rc;
	struct view v;

	if (!ctl->tokens.count || !ctl->ops.view(ctl->user, &v, &rc, &why) ||
	    cluster_api(v.c)->n_tokens == ctl->tokens.tokens_seen)
		return;
	ctl->tokens.tokens_seen = cluster_api(v.c)->n_tokens;
	hang_up_invalid(ctl, &v);
}

static struct token_client *remember(struct control *ctl, uint64_t client,
				     const struct access_token *token, const char *hash)
{
	struct token_clients *all = &ctl->tokens;
	struct token_client *own = find_client(ctl, client);

	if (!own) {
		all->at = hv_xrealloc(all->at, all->count + 1, sizeof(*all->at));
		own = &all->at[all->count++];
		*own = (struct token_client){.client = client};
	}
	snprintf(own->hash, sizeof(own->hash), "%s", hash);
	free(own->who);
	own->who = token->user ? login_user_who(token->source,
						token->entry_id ? token->entry_id : token->user)
			       : hv_xstrdup(token->hash);
	all->alone_us = 0;
	if (!all->timer)
		qb_loop_timer_add(ctl->loop, QB_LOOP_LOW, LOOK_MS * QB_TIME_NS_IN_MSEC, ctl,
				  on_timer, &all->timer);
	return own;
}

/* A caller may take half of the places, and members together leave a quarter to the others. */
static bool take_place(const struct token_clients *all, struct token_client *own, enum place kind,
		       size_t places)
{
	size_t of_all = 0, of_caller = 0, of_members = 0;

	for (const struct token_client *t = all->at; t < all->at + all->count; t++) {
		if (t == own || !t->holds[kind])
			continue;
		of_all++;
		of_caller += strcmp(t->who, own->who) == 0;
		of_members += t->role == NO_ROLE;
	}
	own->holds[kind] = of_all < places && of_caller < places / 2 &&
			   (own->role != NO_ROLE || of_members < places - places / 4);
	return own->holds[kind];
}

/* False: the request was refused. */
static bool take_places(struct control *ctl, const Hv__ControlRequest *req,
			struct token_client *own, bool is_first)
{
	bool heavy = req->body_case == HV__CONTROL_REQUEST__BODY_QUERY ||
		     req->body_case == HV__CONTROL_REQUEST__BODY_WHAT_IF ||
		     req->body_case == HV__CONTROL_REQUEST__BODY_BALANCE;
	uint64_t client = own->client;

	own->holds[PLACE_HEAVY] = false;
	if (is_first && req->body_case == HV__CONTROL_REQUEST__BODY_ACCESS_SELF &&
	    !take_place(&ctl->tokens, own, PLACE_WORKER, API_WORKERS_MAX)) {
		control_token_drop(ctl, client);
		control_refuse(ctl, client, NULL, HV_LIMIT, "end some of them, or ask another host",
			       "the token has as many requests and streams on this host as it may");
		return false;
	}
	if (!heavy || take_place(&ctl->tokens, own, PLACE_HEAVY, CONTROL_HEAVY_OF_TOKENS))
		return true;
	control_refuse(ctl, client, NULL, HV_TRY_AGAIN, "the same again in a moment",
		       "too many consoles and slow questions to hosts are open through the API");
	return false;
}

static void refuse_expired(struct control *ctl, uint64_t client, const struct view *v,
			   const struct access_token *token)
{
	token_expiry_note_use(token, calendar_date_ms(v->c, v->now_us));
	control_refuse(ctl, client, NULL, HV_BAD_TOKEN, TOKEN_HINT, "the token has expired");
}

/* Whoever has no valid token learns nothing of the cluster, not even why it has no quorum. */
bool control_token_admit(struct control *ctl, uint64_t client, const Hv__ControlRequest *req,
			 struct view *v, struct rights *ret_rights)
{
	_cleanup_free_ char *hash = access_token_hash(req->access_token);
	bool is_first = !find_client(ctl, client);
	struct token_client *own;
	const struct access_token *token = token_of(v, hash);

	if (!v->current)
		control_refuse(ctl, client, NULL, HV_NO_QUORUM, "another host, or later",
			       "this host is not part of the active cluster");
	else if (!token)
		control_refuse(ctl, client, NULL, HV_BAD_TOKEN, TOKEN_HINT,
			       "the token is unknown, or was revoked or rotated");
	else if (!is_valid(v, hash))
		refuse_expired(ctl, client, v, token);
	else
		v->token = token;
	if (!v->token)
		return false;
	rights_init(ret_rights, v->c, v->token);
	v->rights = ret_rights;
	v->role = ret_rights->role;
	own = remember(ctl, client, v->token, hash);
	own->role = v->role;
	v->guest_admin = v->token->guest_admin || v->role == ADMIN;
	return take_places(ctl, req, own, is_first);
}

void control_token_rights(struct control *ctl, uint64_t client, struct view *v, struct rights *ret)
{
	const struct token_client *own = find_client(ctl, client);
	const struct access_token *token = own ? token_of(v, own->hash) : NULL;

	if (!own || v->rights)
		return;
	*ret = (struct rights){.c = v->c};
	if (token)
		rights_init(ret, v->c, token);
	v->rights = ret;
	v->role = ret->role;
}

void control_token_filter(struct control *ctl, uint64_t client, const struct view *v,
			  Hv__ControlResponse *r)
{
	_cleanup_rights_ struct rights rights = {0};
	struct view now = *v;

	control_token_rights(ctl, client, &now, &rights);
	if (view_is_member(&now))
		sight_filter(&now, r);
	if (now.role != ADMIN && (now.role != NO_ROLE || now.rights))
		redact_message(&r->base, &(struct redaction){0});
}

void control_token_watch(struct control *ctl, uint64_t client, const struct view *v,
			 const Hv__Query *query)
{
	const struct request_kind kind = {HV__CONTROL_REQUEST__BODY_QUERY, .query = query->kind};
	struct token_client *own = find_client(ctl, client);
	_cleanup_free_ char *uuid = own ? granted_query_uuid(query) : NULL;

	if (!uuid || v->role >= role_needed(&kind) ||
	    (v->guest_admin && query_kind_has(query->kind, QUERY_GUEST_ADMINS)))
		return;
	snprintf(own->uuid, sizeof(own->uuid), "%s", uuid);
	own->on_vm = role_granted(&kind);
}

void control_token_drop(struct control *ctl, uint64_t client)
{
	struct token_client *own = find_client(ctl, client);

	if (!own)
		return;
	free(own->who);
	*own = ctl->tokens.at[--ctl->tokens.count];
}

void control_token_drop_all(struct control *ctl)
{
	if (ctl->tokens.timer)
		qb_loop_timer_del(ctl->loop, ctl->tokens.timer);
	for (size_t i = 0; i < ctl->tokens.count; i++)
		free(ctl->tokens.at[i].who);
	free(ctl->tokens.at);
	ctl->tokens = (struct token_clients){0};
}
