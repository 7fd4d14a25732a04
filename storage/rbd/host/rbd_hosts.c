/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/host/rbd_hosts.h"

#include "base/text.h"
#include "proto/message.h"

#include <pthread.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static Hv__RbdHostsList *all;

static Hv__RbdHosts *find(const char *pool)
{
	for (size_t i = 0; all && i < all->n_pools; i++)
		if (strcmp(all->pools[i]->pool, pool) == 0)
			return all->pools[i];
	return NULL;
}

void rbd_hosts_set(const Hv__RbdHostsList *list)
{
	pthread_mutex_lock(&lock);
	message_freep(&all);
	all = message_copy(&list->base);
	pthread_mutex_unlock(&lock);
}

void rbd_hosts_give(Hv__RbdImage *image)
{
	const Hv__RbdHosts *hosts;

	pthread_mutex_lock(&lock);
	hosts = find(image->pool);
	image->hosts = hosts ? message_copy(&hosts->base) : NULL;
	pthread_mutex_unlock(&lock);
}

void rbd_hosts_blocked(const char *pool)
{
	Hv__RbdHosts *hosts;

	pthread_mutex_lock(&lock);
	hosts = find(pool);
	if (hosts)
		texts_set(&hosts->fenced, &hosts->n_fenced, NULL, 0);
	pthread_mutex_unlock(&lock);
}
