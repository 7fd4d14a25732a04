/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Data that a trial's commands delete or set aside, and the room that they need. */
#include "resource/effects/comparison.h"

void compare_data(struct comparison *cmp)
{
	comparison_gives_up(cmp, TOPIC_DATA);
}
