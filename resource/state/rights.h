/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rights.h - the roles of one caller, from his token and grants (doc/internals/rights.md). PURE. */
#ifndef HV_RESOURCE_STATE_RIGHTS_H
#define HV_RESOURCE_STATE_RIGHTS_H

#include "proto/role.h"
#include "resource/state/api.h"
#include "resource/state/cluster.h"
#include "resource/state/project.h"

/* Points into the state, so it holds until the next step. */
struct rights {
	const struct cluster *c;
	enum role role; /* on the cluster; NO_ROLE: he is a member */
	enum role best; /* the highest on any project or VM */
	const struct grant **grants;
	size_t n_grants;
	const struct project **projects; /* on which, or on one of whose VMs, he has a grant */
	size_t n_projects;
};

/* Of a login only `source`, `user`, `aliases` and `groups` count. */
void rights_init(struct rights *ret, const struct cluster *c, const struct access_token *token);
void rights_done(struct rights *r);
#define _cleanup_rights_ _cleanup_(rights_done)

/* These include the role on the cluster. `vm` may be NULL, and `uuid` a removed VM's. */
enum role rights_on_project(const struct rights *r, const char *project);
enum role rights_on_vm(const struct rights *r, const struct vm *vm);
enum role rights_on_uuid(const struct rights *r, const char *uuid);
/* `project` may be NULL. */
bool grant_covers(const struct grant *g, const char *project, const char *uuid);

bool rights_know_project(const struct rights *r, const struct project *p);
/* Is it a template that a project lists which he owns? */
bool rights_offer_template(const struct rights *r, const struct vm *vm);
/* False: for him there is no such VM. */
bool rights_know_vm(const struct rights *r, const struct vm *vm);

#endif
