/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands about the LDAP directory. */
#include "base/text.h"
#include "proto/message.h"
#include "resource/controller/admin.h"
#include "resource/controller/access/admin_login.h"
#include "resource/controller/vm/ties.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/login_directory.h"
#include "resource/state/state_fields.h"

#define SET_HINT "hvcluster help access directory set"

struct answer admin_access_directory_set(struct cluster *c, const char *actor,
					 const Hv__AccessDirectorySet *cmd)
{
	struct login_directory *d = &c->api.directory;
	_cleanup_message_ Hv__LoginDirectory *from = login_directory_message(d, false);
	const Hv__LoginDirectory *to = cmd->directory;
	const char *fault = login_directory_fault(to);

	if (fault)
		return answer_no(HV_BAD_INPUT, SET_HINT, "%s", fault);
	if ((to->primary_group || to->timeout_s) && !gate_open(c, GATE_DIRECTORY_OPTIONS))
		return answer_closed(gate_level(GATE_DIRECTORY_OPTIONS),
				     gate_what(GATE_DIRECTORY_OPTIONS));
	if (cmd->keeps_secret && !login_directory_keeps_account(from, to))
		return answer_no(HV_BAD_INPUT, SET_HINT,
				 "a new server or account needs the account's password");
	journal_why(c, SEV_NOTICE, "access directory", "", d->base ? d->base : "none", to->base_dn,
		    WHY(ADMIN, .subject = actor));
	if (!login_directory_keeps_logins(from, to)) {
		logins_end(c, SOURCE_LDAP, NULL);
		d->generation = c->index;
	}
	texts_set(&d->urls, &d->n_urls, to->urls, to->n_urls);
	text_set(&d->kind, to->kind);
	text_set(&d->ca, to->ca);
	text_set(&d->base, to->base_dn);
	text_set(&d->group_base, to->group_base);
	text_set(&d->bind_dn, to->bind_dn);
	if (!cmd->keeps_secret)
		text_set(&d->bind_password, to->bind_password);
	text_set(&d->user_attribute, to->user_attribute);
	text_set(&d->user_filter, to->user_filter);
	text_set(&d->title, to->title);
	d->valid_s = to->valid_s;
	d->primary_group = to->primary_group;
	d->timeout_s = to->timeout_s;
	return answer_ok(0);
}

struct answer admin_access_directory_remove(struct cluster *c, const char *actor,
					    const Hv__AccessDirectoryRemove *cmd)
{
	if (!c->api.directory.base)
		return answer_no(HV_NOT_FOUND, SET_HINT, "the cluster has no directory");
	journal_why(c, SEV_NOTICE, "access directory", "", c->api.directory.base, "none",
		    WHY(ADMIN, .subject = actor));
	logins_end(c, SOURCE_LDAP, NULL);
	ties_forget_grants(c, SOURCE_LDAP);
	record_clear(&record_login_directory, &c->api.directory);
	c->api.directory = (struct login_directory){0};
	return answer_ok(0);
}
