/* SPDX-License-Identifier: GPL-2.0-or-later */
/* client_list.h - lists with at most one item for each client. An item has the members `next` and `client`. */
#ifndef HV_CLUSTERD_REQUESTS_CLIENT_LIST_H
#define HV_CLUSTERD_REQUESTS_CLIENT_LIST_H

/* The pointer to the client's item, which is NULL if it has none. */
#define CLIENT_LINK(first, id)                                                                     \
	({                                                                                         \
		__typeof__(first) *link_ = &(first);                                               \
                                                                                                   \
		while (*link_ && (*link_)->client != (id))                                         \
			link_ = &(*link_)->next;                                                   \
		link_;                                                                             \
	})

/* The client's item, or NULL. */
#define CLIENT_FIND(first, id) (*CLIENT_LINK(first, id))

/* The same, and unlinks it. */
#define CLIENT_TAKE(first, id)                                                                     \
	({                                                                                         \
		__typeof__(first) *at_ = CLIENT_LINK(first, id), item_ = *at_;                     \
                                                                                                   \
		if (item_)                                                                         \
			*at_ = item_->next;                                                        \
		item_;                                                                             \
	})

#endif
