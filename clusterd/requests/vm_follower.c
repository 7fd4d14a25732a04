/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/vm_follower.h"

#include "base/sorted.h"
#include "resource/state/vm_news.h"

#include <stdio.h>
#include <string.h>

/* Returns the work done. */
static size_t show_news(struct vm_follower *f, const struct cluster *c, vm_follower_look look,
			void *user)
{
	size_t count = 0, age = 0, work = 0;

	f->again |= !f->passes || !vm_news_since(c, f->stamp, &count);
	f->stamp = vm_news_stamp(c);
	for (; age < count && work < FOLLOWER_WORK_A_CALL; age++)
		work += look(user, vm_news_at(c, age), cluster_vm(c, vm_news_at(c, age)));
	f->again |= age < count;
	return work;
}

bool vm_follow(struct vm_follower *f, const struct cluster *c, vm_follower_look look, void *user)
{
	const size_t count = cluster_vm_count(c);
	size_t work = show_news(f, c, look, user), at;

	if (!f->in_pass && !f->again)
		return true;
	if (!f->in_pass)
		*f = (struct vm_follower){
		    .stamp = f->stamp, .passes = f->passes + 1, .in_pass = true};
	at = LOWER_BOUND(i, count, strcmp(cluster_vm_at(c, i)->name, f->passed) <= 0);
	for (; at < count && work < FOLLOWER_WORK_A_CALL; at++)
		work += look(user, cluster_vm_at(c, at)->uuid, cluster_vm_at(c, at));
	if (at)
		snprintf(f->passed, sizeof(f->passed), "%s", cluster_vm_at(c, at - 1)->name);
	f->in_pass = at < count;
	return !f->in_pass && !f->again;
}
