/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/access/admin_grant.h"

#include "base/text.h"
#include "proto/role.h"
#include "resource/controller/access/admin_login.h"
#include "resource/controller/admin.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/login.h"
#include "resource/state/login_user.h"
#include "resource/state/state_fields.h"

#define HELP_HINT "hvcluster help access grant add"
#define LIST_HINT "hvcluster access grant list"

const char *grantee_fault(const char *who)
{
	const char *name = strchr(who, ':');

	if (!text_after(who, "token:") && !login_who_read(who).name)
		return "name who it is as token:NAME, local:NAME, ldap-user:NAME or "
		       "ldap-group:NAME, or "
		       "for single sign-on as user:NAME or group:NAME";
	if (!login_name_valid(name + 1))
		return "the name after the colon is one line of 1 to 255 bytes in UTF-8";
	return NULL;
}

const char *grant_find_uuid(const struct cluster *c, const char *word)
{
	const struct vm *vm = hv_uuid_valid(word) ? cluster_vm(c, word) : NULL;
	const struct former_vm *latest = NULL;

	/* An owner may name his VM like another's UUID, so the UUID comes first. */
	if (!vm && hv_uuid_valid(word) && cluster_former_vm(c, word))
		return cluster_former_vm(c, word)->uuid;
	if (!vm)
		vm = cluster_vm_by_name(c, word);
	if (vm)
		return vm->uuid;
	for (size_t i = 0; i < c->projects.n_former; i++) {
		const struct former_vm *f = &c->projects.former[i];

		if (strcmp(f->name, word) == 0 && (!latest || f->index > latest->index))
			latest = f;
	}
	return latest ? latest->uuid : NULL;
}

static const struct vm *named_vm(const struct cluster *c, const char *word)
{
	const char *uuid = *word ? grant_find_uuid(c, word) : NULL;

	return uuid ? cluster_vm(c, uuid) : NULL;
}

struct answer grant_check_scope(const struct cluster *c, const Hv__GrantSet *cmd, size_t count)
{
	enum role role = role_named(cmd->role);
	bool whole = !*cmd->project && !*cmd->vm;

	if (*cmd->project && *cmd->vm)
		return answer_no(HV_BAD_INPUT, HELP_HINT, "a grant is on a project or on a VM");
	if (role == NO_ROLE || role == (whole ? OWNER : ADMIN))
		return answer_no(HV_BAD_INPUT, HELP_HINT, "a role on %s",
				 whole ? "the cluster is viewer, operator or administrator"
				       : "a project or a VM is viewer, operator or owner");
	if (*cmd->project && !cluster_project(c, cmd->project))
		return answer_no(HV_NOT_FOUND, "hvcluster project list",
				 "there is no project " SUBJECT,
				 hv_name_valid(cmd->project) ? cmd->project : "?");
	if (*cmd->vm && !named_vm(c, cmd->vm))
		return answer_no_vm(hv_name_valid(cmd->vm) ? cmd->vm : "?");
	if (c->projects.n_grants + count > GRANTS_MAX)
		return answer_no(HV_LIMIT, LIST_HINT, "a cluster can have %d grants", GRANTS_MAX);
	return answer_ok(0);
}

static struct grant key_of(const struct cluster *c, const Hv__GrantSet *cmd)
{
	const struct vm *vm = named_vm(c, cmd->vm);

	return (struct grant){.who = cmd->who,
			      .project = cmd->project,
			      .uuid = vm ? vm->uuid : cmd->vm,
			      .vm = vm ? vm->name : cmd->vm};
}

static struct grant *find(const struct cluster *c, const struct grant *key)
{
	size_t at = grant_place(c, key);

	return at < c->projects.n_grants && grant_compare(&c->projects.grants[at], key) == 0
		   ? &c->projects.grants[at]
		   : NULL;
}

static void tell(struct cluster *c, const char *actor, const struct grant *g, enum role role)
{
	_cleanup_free_ char *name = hv_xasprintf("of %s on %s%s%s", g->who,
						 *g->project ? "project "
						 : *g->uuid  ? "VM "
							     : "the cluster",
						 g->project, g->vm);

	journal_why(c, SEV_NOTICE, "grant", name, role_name((enum role)g->role), role_name(role),
		    WHY(ADMIN, .subject = actor));
}

/* A grant outlives its VM, for the backups, and is then known by the name that the list shows. */
static struct answer remove_grant(struct cluster *c, const char *actor, const Hv__GrantSet *cmd)
{
	const struct grant key = key_of(c, cmd);
	struct grant *g = find(c, &key);

	for (size_t i = 0; !g && *cmd->vm && i < c->projects.n_grants; i++) {
		struct grant *other = &c->projects.grants[i];

		hv_assert(other);
		if (strcmp(other->who, cmd->who) == 0 && strcmp(other->vm, cmd->vm) == 0 &&
		    !cluster_vm(c, other->uuid))
			g = other;
	}
	if (!g)
		return answer_no(HV_NOT_FOUND, LIST_HINT, "%s has no such grant", cmd->who);
	tell(c, actor, g, NO_ROLE);
	record_list_remove(projects_touch(c)->grants, &c->projects.n_grants, &record_grant, g);
	return answer_ok(0);
}

static struct answer check_user(const struct cluster *c, const Hv__GrantSet *cmd)
{
	const struct login_who who = login_who_read(cmd->who);

	if (who.source == SOURCE_LOCAL && !login_user_find(&c->api, who.name))
		return answer_no(HV_NOT_FOUND, "hvcluster access user list",
				 "there is no user " SUBJECT, who.name);
	return answer_ok(0);
}

static struct answer check_token(const struct cluster *c, const Hv__GrantSet *cmd)
{
	const char *name = text_after(cmd->who, "token:");
	const struct access_token *token = name ? cluster_access_token(c, name) : NULL;

	if (name && !token)
		return answer_no(HV_NOT_FOUND, "hvcluster access token add NAME --role none",
				 "there is no token " SUBJECT, name);
	if (name && !*cmd->project && !*cmd->vm)
		return answer_no(HV_BAD_INPUT, "hvcluster access token add NAME --role ROLE",
				 "a token gets its role on the cluster when it is made");
	return answer_ok(0);
}

struct answer admin_grant_set(struct cluster *c, const char *actor, const Hv__GrantSet *cmd)
{
	const struct grant key = key_of(c, cmd);
	struct grant *g = find(c, &key);
	struct projects *all;
	struct answer a;

	if (grantee_fault(cmd->who))
		return answer_no(HV_BAD_INPUT, HELP_HINT, "%s", grantee_fault(cmd->who));
	if (login_who_read(cmd->who).source != SOURCE_PROVIDER && !gate_open(c, GATE_PASSWORDS))
		return answer_no(HV_BAD_INPUT, "hvcluster upgrade",
				 "not all hosts' releases know %s", gate_what(GATE_PASSWORDS));
	if (!*cmd->role)
		return remove_grant(c, actor, cmd);
	a = check_token(c, cmd);
	if (a.rc == HV_OK)
		a = check_user(c, cmd);
	if (a.rc == HV_OK)
		a = grant_check_scope(c, cmd, !g);
	if (a.rc != HV_OK)
		return a;
	all = projects_touch(c);
	if (!g) {
		g = record_list_insert(&all->grants, &all->n_grants, sizeof(*g),
				       grant_place(c, &key));
		*g = (struct grant){.who = hv_xstrdup(key.who),
				    .project = hv_xstrdup(key.project),
				    .uuid = hv_xstrdup(key.uuid),
				    .vm = hv_xstrdup(key.vm)};
	}
	tell(c, actor, g, role_named(cmd->role));
	g->role = role_named(cmd->role);
	logins_end_lacking(c);
	return a;
}
