/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/alerts/protection_note.h"

#include "resource/state/journal.h"
#include "resource/state/level.h"

const struct protection_note *cluster_protection_note(const struct cluster *c)
{
	return &c->protection;
}

void protection_seen(struct cluster *c, const Hv__ProtectionSeen *seen)
{
	const struct protection_note was = c->protection;

	if (!gate_open(c, GATE_PROTECTION_ALERT) ||
	    (seen->unprotected == was.unprotected && seen->mark == was.mark))
		return;
	c->protection = (struct protection_note){seen->unprotected, seen->mark};
	if (!seen->unprotected)
		journal(c, SEV_NOTICE, "cluster", "", "unprotected", "protected", seen->text);
	else
		journal(c, seen->unprotected < was.unprotected ? SEV_NOTICE : SEV_WARNING,
			"cluster", "", was.unprotected ? "unprotected" : "protected", "unprotected",
			seen->text);
}
