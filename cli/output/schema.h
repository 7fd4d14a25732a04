/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * schema.h - JSON Schemas (2020-12) of the documents of --json, made from protobuf descriptors.
 *
 * The schemas follow json.c for the daemons' messages, and the rules in proto/answers.proto for the rest.
 * A schema allows no further keys, so it describes this release only.
 */
#ifndef HV_CLI_OUTPUT_SCHEMA_H
#define HV_CLI_OUTPUT_SCHEMA_H

#include "cli/cli.h"

/* The place of named schemas, as in OpenAPI. */
#define SCHEMA_PATH "#/components/schemas/"

/*
 * The schema of each document that a command with --json prints, errors included. Adds the schemas to which
 * it refers to the object `named`.
 */
struct json_t *schema_of_command(const struct command *command, struct json_t *named);

#endif
