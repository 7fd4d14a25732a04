/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/rights.h"

#include "resource/state/login.h"

#include <string.h>

static enum role higher(enum role role, const struct grant *g)
{
	return g->role > role ? (enum role)g->role : role;
}

static bool has_project(const struct rights *r, const struct project *p)
{
	for (size_t i = 0; i < r->n_projects; i++)
		if (r->projects[i] == p)
			return true;
	return false;
}

static void add_grant(struct rights *r, const struct grant *g)
{
	const struct project *p =
	    *g->uuid ? project_of_uuid(r->c, g->uuid) : cluster_project(r->c, g->project);

	r->grants = hv_xrealloc(r->grants, r->n_grants + 1, sizeof(struct grant *));
	r->grants[r->n_grants++] = g;
	if (*g->project || *g->uuid)
		r->best = higher(r->best, g);
	else
		r->role = higher(r->role, g);
	if (!p || has_project(r, p))
		return;
	r->projects = hv_xrealloc(r->projects, r->n_projects + 1, sizeof(struct project *));
	r->projects[r->n_projects++] = p;
}

/* Frees `who`. */
static void add_grants(struct rights *r, char *who)
{
	const struct projects *all = cluster_projects(r->c);
	const struct grant first = {.who = who, .project = (char *)"", .uuid = (char *)""};

	for (size_t i = grant_place(r->c, &first);
	     i < all->n_grants && strcmp(all->grants[i].who, who) == 0; i++)
		add_grant(r, &all->grants[i]);
	free(who);
}

void rights_init(struct rights *ret, const struct cluster *c, const struct access_token *token)
{
	*ret = (struct rights){.c = c, .role = token->user ? NO_ROLE : (enum role)token->role};
	if (token->user)
		add_grants(ret, login_user_who(token->source, token->user));
	else
		add_grants(ret, hv_xasprintf("token:%s", token->name));
	for (size_t i = 0; i < token->n_aliases; i++)
		add_grants(ret, login_user_who(token->source, token->aliases[i]));
	for (size_t i = 0; i < token->n_groups; i++)
		add_grants(ret, login_group_who(token->source, token->groups[i]));
}

void rights_done(struct rights *r)
{
	free(r->grants);
	free(r->projects);
	*r = (struct rights){0};
}

bool grant_covers(const struct grant *g, const char *project, const char *uuid)
{
	if (*g->uuid)
		return strcmp(g->uuid, uuid) == 0;
	return !*g->project || (project && strcmp(g->project, project) == 0);
}

static enum role role_on(const struct rights *r, const char *project, const char *uuid)
{
	enum role role = r->role;

	for (size_t i = 0; i < r->n_grants; i++)
		if (grant_covers(r->grants[i], project, uuid))
			role = higher(role, r->grants[i]);
	return role;
}

enum role rights_on_project(const struct rights *r, const char *project)
{
	return role_on(r, project, "");
}

enum role rights_on_vm(const struct rights *r, const struct vm *vm)
{
	return vm ? role_on(r, vm->project, vm->uuid) : NO_ROLE;
}

enum role rights_on_uuid(const struct rights *r, const char *uuid)
{
	const struct project *p;

	if (!uuid || !hv_uuid_valid(uuid))
		return r->role;
	p = project_of_uuid(r->c, uuid);
	return role_on(r, p ? p->name : NULL, uuid);
}

bool rights_know_project(const struct rights *r, const struct project *p)
{
	return p && (r->role != NO_ROLE || has_project(r, p));
}

bool rights_offer_template(const struct rights *r, const struct vm *vm)
{
	for (size_t i = 0; vm && vm->is_template && i < r->n_projects; i++)
		if (project_lists(r->projects[i], templates, vm->uuid) &&
		    rights_on_project(r, r->projects[i]->name) >= OWNER)
			return true;
	return false;
}

bool rights_know_vm(const struct rights *r, const struct vm *vm)
{
	return rights_on_vm(r, vm) != NO_ROLE || rights_offer_template(r, vm);
}
