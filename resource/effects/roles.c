/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Roles that somebody gains or loses. A grant counts only while its holder can log in, and only where
 * the holder has no wider one. A VM that changes its project changes hands, too.
 */
#include "proto/role.h"
#include "resource/effects/comparison.h"
#include "resource/state/api.h"
#include "resource/state/login.h"
#include "resource/state/login_user.h"
#include "resource/state/project.h"
#include "resource/state/rights.h"

#include <string.h>

#define TOKEN "token:"

/* The cluster if both are "". */
struct scope {
	const char *project, *uuid;
};

static bool can_log_in(const struct cluster *c, const char *who)
{
	const struct login_who read = login_who_read(who);
	const struct api *api = cluster_api(c);
	const struct login_user *user;

	if (!read.name)
		return text_starts(who, TOKEN) && cluster_access_token(c, who + strlen(TOKEN));
	if (read.source == SOURCE_PROVIDER)
		return api->provider.issuer;
	if (read.source == SOURCE_LDAP)
		return api->directory.base;
	user = login_user_find(api, read.name);
	return user && !user->disabled;
}

static enum role role_of(const struct cluster *c, const char *who, struct scope scope)
{
	const struct projects *all = cluster_projects(c);
	const struct grant first = {.who = (char *)who, .project = (char *)"", .uuid = (char *)""};
	const struct vm *vm = cluster_vm(c, scope.uuid);
	enum role role = NO_ROLE;

	if (!can_log_in(c, who))
		return NO_ROLE;
	if (text_starts(who, TOKEN))
		role = (enum role)cluster_access_token(c, who + strlen(TOKEN))->role;
	for (size_t i = grant_place(c, &first);
	     i < all->n_grants && strcmp(all->grants[i].who, who) == 0; i++)
		if (all->grants[i].role > role &&
		    grant_covers(&all->grants[i], vm ? vm->project : scope.project, scope.uuid))
			role = (enum role)all->grants[i].role;
	return role;
}

static void add(struct comparison *cmp, const char *who, enum role before, enum role after,
		const char *place)
{
	_cleanup_free_ char *detail = NULL;

	if (before == after)
		return;
	if (before && after)
		detail = hv_xasprintf("%s -> %s of %s", role_name(before), role_name(after), place);
	else
		detail = hv_xasprintf("%s of %s", role_name(before ? before : after), place);
	comparison_add(cmp, (struct found_effect){.kind = after > before ? EFFECT_ROLE_GAINED
									 : EFFECT_ROLE_LOST,
						  .object = who,
						  .detail = detail});
}

static void compare_on(struct comparison *cmp, const char *who, struct scope scope)
{
	const struct vm *vm = cluster_vm(cmp->after, scope.uuid);
	_cleanup_free_ char *place = vm		      ? hv_xasprintf("VM %s", vm->name)
				     : *scope.project ? hv_xasprintf("project %s", scope.project)
						      : hv_xstrdup("the cluster");

	if (vm || !*scope.uuid)
		add(cmp, who, role_of(cmp->before, who, scope), role_of(cmp->after, who, scope),
		    place);
}

static bool is_same(const char *a, const char *b)
{
	return strcmp(a ? a : "", b ? b : "") == 0;
}

static void compare_holders(struct comparison *cmp, const struct cluster *c)
{
	const struct projects *all = cluster_projects(c);

	for (size_t i = 0; i < cluster_api(c)->n_tokens; i++) {
		_cleanup_free_ char *who = hv_xasprintf(TOKEN "%s", cluster_api(c)->tokens[i].name);

		compare_on(cmp, who, (struct scope){"", ""});
	}
	for (const struct grant *g = all->grants; g < all->grants + all->n_grants; g++)
		compare_on(cmp, g->who, (struct scope){g->project, g->uuid});
	EACH_KEPT_VM (cmp, was, is)
		for (size_t i = 0; !is_same(was->project, is->project) && i < all->n_grants; i++)
			if (*all->grants[i].project &&
			    (is_same(all->grants[i].project, was->project) ||
			     is_same(all->grants[i].project, is->project)))
				compare_on(cmp, all->grants[i].who, (struct scope){"", is->uuid});
}

/* The settings viewers and operators each name a group of the hosts' own users. */
static enum role role_of_group(const struct cluster *c, const char *group)
{
	if (strcmp(cluster_setting(c, "operators"), group) == 0)
		return OPERATOR;
	return strcmp(cluster_setting(c, "viewers"), group) == 0 ? VIEWER : NO_ROLE;
}

static void compare_group(struct comparison *cmp, const char *group)
{
	_cleanup_free_ char *who = hv_xasprintf("the hosts' group %s", group);

	if (*group)
		add(cmp, who, role_of_group(cmp->before, group), role_of_group(cmp->after, group),
		    "the cluster");
}

static void add_guest_admins(struct comparison *cmp, enum effect_kind kind, const char *group)
{
	_cleanup_free_ char *who = hv_xasprintf("the hosts' group %s", group);

	if (*group)
		comparison_add(cmp, (struct found_effect){.kind = kind,
							  .object = who,
							  .detail = "administrator of all guests"});
}

void compare_roles(struct comparison *cmp)
{
	const char *was = cluster_setting(cmp->before, "guest_admins"),
		   *is = cluster_setting(cmp->after, "guest_admins");
	const struct cluster *copies[] = {cmp->before, cmp->after};

	for (size_t i = 0; i < ARRAY_SIZE(copies); i++) {
		compare_holders(cmp, copies[i]);
		compare_group(cmp, cluster_setting(copies[i], "viewers"));
		compare_group(cmp, cluster_setting(copies[i], "operators"));
	}
	if (strcmp(was, is) == 0)
		return;
	add_guest_admins(cmp, EFFECT_ROLE_LOST, was);
	add_guest_admins(cmp, EFFECT_ROLE_GAINED, is);
}
