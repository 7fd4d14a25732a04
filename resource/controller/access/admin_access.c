/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands about access tokens. */
#include "base/text.h"
#include "proto/role.h"
#include "resource/controller/admin.h"
#include "resource/controller/access/admin_grant.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"

#define LIST_HINT "hvcluster access token list"
#define ADD_HINT "hvcluster help access token add"
#define HASH_FAULT "the token's hash is malformed, or is that of another token"

static void delete_token(struct cluster *c, const struct access_token *token)
{
	_cleanup_free_ char *who = hv_xasprintf("token:%s", token->name);

	grants_forget(c, who, NULL);
	record_list_remove(c->api.tokens, &c->api.n_tokens, &record_access_token,
			   (struct access_token *)token);
}

/* An expired token is kept for its message, until its name or its place is needed. */
static void make_room(struct cluster *c, const char *name)
{
	const struct access_token *same = cluster_access_token(c, name);

	if (same && access_token_expired(same, c->wall_ms))
		delete_token(c, same);
	for (size_t i = 0; c->api.n_tokens == ACCESS_TOKENS_MAX && i < c->api.n_tokens; i++)
		if (access_token_expired(&c->api.tokens[i], c->wall_ms))
			delete_token(c, &c->api.tokens[i]);
}

static size_t grant_count(const Hv__AccessTokenAdd *cmd)
{
	return cmd->n_vms + (*cmd->project != '\0');
}

static Hv__GrantSet grant_at(const Hv__AccessTokenAdd *cmd, char *who, size_t i)
{
	return (Hv__GrantSet){.who = who,
			      .role = cmd->role,
			      .project = i < cmd->n_vms ? (char *)"" : cmd->project,
			      .vm = i < cmd->n_vms ? cmd->vms[i] : (char *)""};
}

static enum role cluster_role(const Hv__AccessTokenAdd *cmd)
{
	return grant_count(cmd) ? NO_ROLE : role_named(cmd->role);
}

static bool hash_is_new(const struct cluster *c, const char *hash)
{
	return strlen(hash) == ACCESS_HASH_LEN && !hash[strspn(hash, "0123456789abcdef")] &&
	       !cluster_access_token_by_hash(c, hash);
}

static uint64_t expiry_of(const struct cluster *c, uint32_t valid_s)
{
	return valid_s ? c->wall_ms + (uint64_t)valid_s * 1000 : 0;
}

static const char *add_fault(const struct cluster *c, const Hv__AccessTokenAdd *cmd)
{
	if (!hv_name_valid(cmd->name))
		return "a token's name has letters, digits, '.', '_' and '-', at most 63";
	if (strcmp(cmd->role, role_name(role_named(cmd->role))) != 0)
		return "a token's role is none, viewer, operator, owner or administrator";
	if (cluster_role(cmd) == OWNER)
		return "an owner needs " OPT("--project") " or " OPT("--vm");
	if (cmd->guest_admin && cluster_role(cmd) == NO_ROLE)
		return OPT("--guest-admin") " reaches all VMs; an owner has the consoles of his "
					    "own anyway";
	for (size_t i = 0; i < cmd->n_vms; i++)
		if (!hv_name_valid(cmd->vms[i]))
			return "a VM's name is malformed";
	return hash_is_new(c, cmd->hash) ? NULL : HASH_FAULT;
}

struct answer admin_access_token_add(struct cluster *c, const char *actor,
				     const Hv__AccessTokenAdd *cmd)
{
	const struct access_token *same = cluster_access_token(c, cmd->name);
	const char *fault = add_fault(c, cmd);
	_cleanup_free_ char *who = hv_xasprintf("token:%s", cmd->name);
	struct access_token *token;
	size_t at = 0;

	if (fault)
		return answer_no(HV_BAD_INPUT, ADD_HINT, AS_WORDED, fault);
	if (same && !access_token_expired(same, c->wall_ms))
		return answer_no(
		    HV_EXISTS,
		    "another name" OR_ELSE QUOTED_CMD(
			"hvcluster access token set TOKEN --valid "
			"TIME") " to extend it, or " QUOTED_CMD("hvcluster access token rotate "
								"TOKEN") " for a new secret",
		    "there is a token " SUBJECT " already", cmd->name);
	for (size_t i = 0; i < grant_count(cmd); i++) {
		const Hv__GrantSet grant = grant_at(cmd, who, i);
		struct answer a = grant_check_scope(c, &grant, grant_count(cmd));

		if (a.rc != HV_OK)
			return a;
	}
	make_room(c, cmd->name);
	if (c->api.n_tokens == ACCESS_TOKENS_MAX)
		return answer_no(HV_LIMIT, LIST_HINT, "a cluster can have %d access tokens",
				 ACCESS_TOKENS_MAX);
	while (at < c->api.n_tokens && strcmp(c->api.tokens[at].name, cmd->name) < 0)
		at++;
	token = record_list_insert(&c->api.tokens, &c->api.n_tokens, sizeof(*token), at);
	*token =
	    (struct access_token){.name = hv_xstrdup(cmd->name),
				  .hash = hv_xstrdup(cmd->hash),
				  .role = cluster_role(cmd),
				  .guest_admin = cmd->guest_admin,
				  .created_ms = c->wall_ms,
				  .expires_ms = expiry_of(c, cmd->valid_s),
				  .redfish_list = cmd->redfish_list && gate_open(c, GATE_TOKEN_SET),
				  .created_by = hv_xstrdup(actor)};
	journal_why(c, SEV_NOTICE, "access token", cmd->name, "new", role_name(cluster_role(cmd)),
		    WHY(ADMIN, .subject = actor));
	for (size_t i = 0; i < grant_count(cmd); i++) {
		const Hv__GrantSet grant = grant_at(cmd, who, i);
		struct answer a = admin_grant_set(c, actor, &grant);

		hv_assert(a.rc == HV_OK);
	}
	return answer_ok(0);
}

static struct answer answer_no_token(const char *name)
{
	return answer_no(HV_NOT_FOUND, LIST_HINT, "there is no token " SUBJECT,
			 hv_name_valid(name) ? name : "?");
}

static void tell(struct cluster *c, const char *actor, const struct access_token *token,
		 const char *what)
{
	journal_why(c, SEV_NOTICE, "access token", token->name, role_name((enum role)token->role),
		    what, WHY(ADMIN, .subject = actor));
}

/* The former secret never outlives the expiry that it had. */
static void rotate(const struct cluster *c, struct access_token *token,
		   const Hv__AccessTokenSet *cmd)
{
	token->grace_ms = access_token_expired(token, c->wall_ms) ? 0 : expiry_of(c, cmd->grace_s);
	if (token->expires_ms && token->grace_ms > token->expires_ms)
		token->grace_ms = token->expires_ms;
	text_set_optional(&token->former_hash, token->grace_ms ? token->hash : "");
	text_set(&token->hash, cmd->hash);
}

struct answer admin_access_token_set(struct cluster *c, const char *actor,
				     const Hv__AccessTokenSet *cmd)
{
	struct access_token *token = (struct access_token *)cluster_access_token(c, cmd->name);

	if (!token)
		return answer_no_token(cmd->name);
	if (*cmd->hash && !hash_is_new(c, cmd->hash))
		return answer_no(HV_BAD_INPUT, LIST_HINT, HASH_FAULT);
	if (*cmd->hash) {
		rotate(c, token, cmd);
		tell(c, actor, token, "rotated");
	}
	if (cmd->sets_valid && (cmd->valid_s || token->expires_ms)) {
		token->extended_ms = c->wall_ms;
		token->expires_ms = expiry_of(c, cmd->valid_s);
		if (!*cmd->hash)
			tell(c, actor, token, "given a new expiry");
	}
	if (cmd->sets_redfish_list && token->redfish_list != (bool)cmd->redfish_list) {
		token->redfish_list = cmd->redfish_list;
		tell(c, actor, token, cmd->redfish_list ? "redfish-list on" : "redfish-list off");
	}
	return answer_ok(0);
}

struct answer admin_access_token_remove(struct cluster *c, const char *actor,
					const Hv__AccessTokenRemove *cmd)
{
	const struct access_token *token = cluster_access_token(c, cmd->name);

	if (!token)
		return answer_no_token(cmd->name);
	tell(c, actor, token, "revoked");
	delete_token(c, token);
	return answer_ok(0);
}
