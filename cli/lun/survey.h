/* SPDX-License-Identifier: GPL-2.0-or-later */
/* survey.h - puts together what the hosts see of LUNs, and what the cluster uses them for. */
#ifndef HV_CLI_LUN_SURVEY_H
#define HV_CLI_LUN_SURVEY_H

#include "cli/query.h"
#include "cli/snapshot.h"

#define ALL_LUNS "hvcluster storage luns"

struct lun_survey {
	/* Set by the caller. */
	const struct cluster *c;
	const Hv__StorageAdd *storage; /* only its hosts count; NULL: all */
	const char *names;	       /* between commas; NULL: all LUNs */
	bool rescans, quiet;

	struct host_replies replies;
	Hv__LunList *list; /* ascending WWID */
};
void lun_survey_done(struct lun_survey *s);
#define _cleanup_survey_ _cleanup_(lun_survey_done)

enum hv_rc lun_survey(struct cli *cli, struct lun_survey *s);
/* The same, but it is refused unless each host that is up sees the same usable LUN under each name. */
enum hv_rc lun_survey_agreed(struct cli *cli, struct lun_survey *s);
/* After that: one of the storage's hosts, by preference this one. */
const char *lun_survey_host(const struct lun_survey *s);
bool lun_is(const Hv__ListedLun *lun, const char *state);
/* Refuses a LUN that must not be formatted. */
enum hv_rc lun_check_free(struct cli *cli, const Hv__ListedLun *lun);

#endif
