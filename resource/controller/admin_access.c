/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands about access tokens. */
#include "proto/role.h"
#include "resource/controller/admin.h"
#include "resource/state/journal.h"
#include "resource/state/state_fields.h"

#define LIST_HINT "hvcluster access token list"
#define ADD_HINT "hvcluster help access token add"

static void delete_token(struct cluster *c, const struct access_token *token)
{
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

static const char *add_fault(const struct cluster *c, const Hv__AccessTokenAdd *cmd)
{
	if (!hv_name_valid(cmd->name))
		return "a token's name has letters, digits, '.', '_' and '-', at most 63";
	if (role_named(cmd->role) == NO_ROLE)
		return "a token's role is viewer, operator or administrator";
	if (strlen(cmd->hash) != ACCESS_HASH_LEN ||
	    cmd->hash[strspn(cmd->hash, "0123456789abcdef")] ||
	    cluster_access_token_by_hash(c, cmd->hash))
		return "the token's hash is malformed, or is that of another token";
	return NULL;
}

struct answer admin_access_token_add(struct cluster *c, const char *actor,
				     const Hv__AccessTokenAdd *cmd)
{
	const struct access_token *same = cluster_access_token(c, cmd->name);
	const char *fault = add_fault(c, cmd);
	struct access_token *token;
	size_t at = 0;

	if (fault)
		return answer_no(HV_BAD_INPUT, ADD_HINT, "%s", fault);
	if (same && !access_token_expired(same, c->wall_ms))
		return answer_no(HV_EXISTS, "another name, or hvcluster access token remove TOKEN",
				 "there is a token '%s' already", cmd->name);
	make_room(c, cmd->name);
	if (c->api.n_tokens == ACCESS_TOKENS_MAX)
		return answer_no(HV_LIMIT, LIST_HINT, "a cluster can have %d access tokens",
				 ACCESS_TOKENS_MAX);
	while (at < c->api.n_tokens && strcmp(c->api.tokens[at].name, cmd->name) < 0)
		at++;
	token = record_list_insert(&c->api.tokens, &c->api.n_tokens, sizeof(*token), at);
	*token = (struct access_token){
	    .name = hv_xstrdup(cmd->name),
	    .hash = hv_xstrdup(cmd->hash),
	    .role = role_named(cmd->role),
	    .guest_admin = cmd->guest_admin,
	    .created_ms = c->wall_ms,
	    .expires_ms = cmd->valid_s ? c->wall_ms + (uint64_t)cmd->valid_s * 1000 : 0,
	    .created_by = hv_xstrdup(actor)};
	journal_why(c, SEV_NOTICE, "access token", cmd->name, "new", cmd->role,
		    WHY(ADMIN, .subject = actor));
	return answer_ok(0);
}

struct answer admin_access_token_remove(struct cluster *c, const char *actor,
					const Hv__AccessTokenRemove *cmd)
{
	const struct access_token *token = cluster_access_token(c, cmd->name);

	if (!token)
		return answer_no(HV_NOT_FOUND, LIST_HINT, "there is no token '%s'",
				 hv_name_valid(cmd->name) ? cmd->name : "?");
	journal_why(c, SEV_NOTICE, "access token", token->name, role_name((enum role)token->role),
		    "revoked", WHY(ADMIN, .subject = actor));
	delete_token(c, token);
	return answer_ok(0);
}
