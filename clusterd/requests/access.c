/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/access.h"

#include "proto/granted.h"
#include "proto/query_kind.h"
#include "resource/state/api.h"
#include "resource/state/login.h"
#include "resource/state/value.h"

#include <stdio.h>
#include <string.h>

/* ---- what a request needs */

/* Unknown fields would travel in the log, and a host of a later release would obey them. */
static bool has_unknown_fields(const Hv__Command *cmd)
{
	/* The bodies are a union of pointers. */
	const ProtobufCMessage *body = (const ProtobufCMessage *)cmd->vm_start;

	return cmd->base.n_unknown_fields || (body && body->n_unknown_fields);
}

static bool is_query_with(const Hv__ControlRequest *req, enum query_flag flag)
{
	return req->body_case == HV__CONTROL_REQUEST__BODY_QUERY &&
	       query_kind_has(req->query->kind, flag);
}

static struct request_kind kind_of(const Hv__ControlRequest *req)
{
	struct request_kind kind = {.request = req->body_case};
	const Hv__Command *cmd = request_command(req);

	if (cmd) {
		kind.request = HV__CONTROL_REQUEST__BODY_COMMAND;
		if (has_unknown_fields(cmd))
			return kind;
		kind.command = cmd->body_case;
		kind.force = kind.command == HV__COMMAND__BODY_VM_START && cmd->vm_start->force;
		kind.as_view = req->body_case == HV__CONTROL_REQUEST__BODY_TRY_COMMAND &&
			       req->try_command->as_view;
	} else if (req->body_case == HV__CONTROL_REQUEST__BODY_QUERY) {
		kind.query = req->query->kind;
	} else if (req->body_case == HV__CONTROL_REQUEST__BODY_VM_SHOW) {
		kind.xml = req->vm_show->xml;
	}
	return kind;
}

enum role access_needed(const Hv__ControlRequest *req)
{
	const struct request_kind kind = kind_of(req);

	return role_needed(&kind);
}

enum role access_granted(const Hv__ControlRequest *req)
{
	const struct request_kind kind = kind_of(req);

	return role_granted(&kind);
}

/* ---- who asks */

static void set_name(char to[HV_NAME_MAX + 1], const char *name)
{
	snprintf(to, HV_NAME_MAX + 1, "%s", name);
}

static bool is_audited(const Hv__ControlRequest *req)
{
	return req->body_case == HV__CONTROL_REQUEST__BODY_COMMAND ||
	       req->body_case == HV__CONTROL_REQUEST__BODY_QUORUM_FORCE ||
	       is_query_with(req, QUERY_AUDITED);
}

bool access_is_by_token(const struct peer *peer, const Hv__ControlRequest *req)
{
	return peer->worker || *req->access_token;
}

bool access_question(const struct cluster *c, const struct peer *peer,
		     const Hv__ControlRequest *req, struct names *ret)
{
	memset(ret, 0, sizeof(*ret));
	ret->user.uid = peer->uid;
	ret->login.uid = peer->login_uid == peer->uid ? PEER_NO_LOGIN : peer->login_uid;
	ret->guest_access = is_query_with(req, QUERY_GUEST_ADMINS);
	if (access_is_by_token(peer, req))
		return false;
	if (peer->uid != 0) {
		set_name(ret->viewers.name, cluster_setting(c, "viewers"));
		set_name(ret->operators.name, cluster_setting(c, "operators"));
		if (ret->guest_access || req->body_case == HV__CONTROL_REQUEST__BODY_STATUS)
			set_name(ret->guest_admins.name, cluster_setting(c, "guest_admins"));
		ret->answered =
		    !*ret->viewers.name && !*ret->operators.name && !*ret->guest_admins.name;
		return !ret->answered;
	}
	set_name(ret->user.name, "root");
	return ret->login.uid != PEER_NO_LOGIN && is_audited(req);
}

/* The setting may have changed during the look-up. */
static bool is_member(const struct peer *peer, const struct group_id *group, const char *setting)
{
	return group->found && strcmp(group->name, setting) == 0 && peer_in_group(peer, group->gid);
}

enum role access_role(const struct cluster *c, const struct peer *peer, const struct names *names)
{
	if (peer->uid == 0)
		return ADMIN;
	if (is_member(peer, &names->operators, cluster_setting(c, "operators")))
		return OPERATOR;
	return is_member(peer, &names->viewers, cluster_setting(c, "viewers")) ? VIEWER : NO_ROLE;
}

bool access_is_guest_admin(const struct cluster *c, const struct peer *peer,
			   const struct names *names)
{
	return peer->uid == 0 ||
	       is_member(peer, &names->guest_admins, cluster_setting(c, "guest_admins"));
}

static char *user_text(const struct user_name *user)
{
	return value_is_account(user->name) ? hv_xstrdup(user->name)
					    : hv_xasprintf("uid %u", (unsigned)user->uid);
}

static char *remote_actor(const struct access_token *token, const char *host)
{
	_cleanup_free_ char *who = token->user ? login_user_who(token->source, token->user) : NULL;

	return who ? hv_xasprintf("%s@%s", who, host)
		   : hv_xasprintf("token:%s@%s", token->name, host);
}

char *access_actor(const struct view *v, const struct names *names)
{
	const struct node *self = cluster_node(v->c, v->self);
	bool switched = names->login.uid != PEER_NO_LOGIN;
	_cleanup_free_ char *user = user_text(&names->user), *login = user_text(&names->login);
	const char *host = self ? self->name : "?";
	/* No account has a ':' in its name. */
	_cleanup_free_ char *actor = v->token ? remote_actor(v->token, host)
					      : hv_xasprintf("%s%s%s@%s", switched ? login : "",
							     switched ? " as " : "", user, host);

	return hv_xstrndup(actor, 2 * HV_NAME_MAX); /* the limit of event_valid() */
}

/* Names from a directory may have spaces and backslashes. */
static char *shell_word(const char *name)
{
	if (!value_is_account(name) || strchr(name, '\''))
		return hv_xstrdup("NAME");
	return name[strcspn(name, " \\\"$`&;<>()*?[]{}#~!")] ? hv_xasprintf("'%s'", name)
							     : hv_xstrdup(name);
}

static enum hv_rc refuse_outsider(const struct view *v, enum role needed, const struct names *names,
				  const struct group_id *group, Hv__ControlResponse *r)
{
	_cleanup_free_ char *user = shell_word(names->user.name), *name = shell_word(group->name);
	_cleanup_free_ char *join = hv_xasprintf("sudo adduser %s %s", user, name);

	return view_fail(r, HV_NOT_PERMITTED, join,
			 "this needs the role %s, and %s is not in the group " SUBJECT
			 "; a new member has to log in again",
			 role_name(needed), v->actor, group->name);
}

enum hv_rc access_refuse(const struct view *v, enum role needed, const struct names *names,
			 Hv__ControlResponse *r)
{
	const struct group_id *group = needed == VIEWER ? &names->viewers : &names->operators;
	_cleanup_free_ char *set =
	    hv_xasprintf("sudo hvcluster settings set %ss=GROUP", role_name(needed));

	if (v->token && (v->token->user || v->role == NO_ROLE))
		return view_fail(r, HV_NOT_PERMITTED, GRANTED_HINT,
				 "this needs the role %s on the cluster, and yours is %s",
				 role_name(needed), role_name(v->role));
	if (v->token)
		return view_fail(r, HV_NOT_PERMITTED, "another token",
				 "this needs the role %s%s, and the token " SUBJECT
				 " has the role %s",
				 role_name(needed), names->guest_access ? " or --guest-admin" : "",
				 v->token->name, role_name(v->role));
	if (needed == ADMIN && !names->guest_access)
		return view_fail(r, HV_NOT_PERMITTED, SAME_COMMAND " as root",
				 "only root may do this");
	if (!names->answered)
		return view_fail(r, HV_TRY_AGAIN, "getent group, or " SAME_COMMAND " as root",
				 "the name service does not answer, so the role of %s is not known",
				 v->actor);
	if (needed == ADMIN)
		return view_fail(r, HV_NOT_PERMITTED,
				 SHELL_CMD("sudo hvcluster settings set guest_admins=GROUP"),
				 "only root and the group in the setting guest_admins may do this");
	if (!*group->name)
		return view_fail(r, HV_NOT_PERMITTED, set,
				 "this needs root or the role %s, which no group has",
				 role_name(needed));
	if (!group->found)
		return view_fail(r, HV_NOT_PERMITTED, set,
				 "this needs the role %s, and its group " SUBJECT
				 " does not exist on this host",
				 role_name(needed), group->name);
	return refuse_outsider(v, needed, names, group, r);
}
