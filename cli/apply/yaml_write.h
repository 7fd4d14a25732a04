/* SPDX-License-Identifier: GPL-2.0-or-later */
/* yaml_write.h - writes YAML that means the same to readers of YAML 1.1 and 1.2. */
#ifndef HV_CLI_APPLY_YAML_WRITE_H
#define HV_CLI_APPLY_YAML_WRITE_H

#include <jansson.h>

/* Keys come in the map's order. No character of the text commands a terminal. The caller frees. */
char *yaml_write(json_t *map);

#endif
