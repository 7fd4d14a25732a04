/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * defaults.h - the keys that an entry leaves out. The default of such a key is the value that a new
 * object would get from the entry.
 */
#ifndef HV_CLI_APPLY_DEFAULTS_H
#define HV_CLI_APPLY_DEFAULTS_H

#include "cli/apply/kind.h"

/*
 * With --exact, gives `want` each default from which `have` differs. Otherwise a dry run names those
 * keys, and any run the lists that have lost their value. `part` is as for compare_refuse_fixed().
 */
void defaults_compare(struct plan *plan, const struct config_field *fields, json_t *want,
		      const json_t *have, const char *part);
/* For a default that depends on the object. Takes `value`; NULL: it is not known. */
void default_set(json_t *have, const char *key, json_t *value);

#endif
