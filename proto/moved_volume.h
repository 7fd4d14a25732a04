/* SPDX-License-Identifier: GPL-2.0-or-later */
/* moved_volume.h - reads the layers of a MovedVolume (diskmove.proto). */
#ifndef HV_PROTO_MOVED_VOLUME_H
#define HV_PROTO_MOVED_VOLUME_H

#include "proto/diskmove.pb-c.h"

#include <string.h>

/* The place of the layer with this old name, from 1; 0: none. */
static inline uint32_t moved_layer_place(const Hv__MovedVolume *v, const char *from)
{
	for (uint32_t i = 0; i < v->n_layers; i++)
		if (strcmp(v->layers[i]->from, from) == 0)
			return i + 1;
	return 0;
}

/* The layer below the one with this old name, or NULL. */
static inline const Hv__MovedLayer *moved_base(const Hv__MovedVolume *v, const char *from)
{
	uint32_t place = moved_layer_place(v, from);
	uint32_t below = place ? v->layers[place - 1]->backing : 0;

	return below && below < place ? v->layers[below - 1] : NULL;
}

/* The old file that is deleted next. Overlays go before their bases. */
static inline const char *moved_next_drop(const Hv__MovedVolume *v)
{
	return v->n_layers ? v->layers[v->n_layers - 1]->from : v->from;
}

#endif
