/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/task_kind.h"

static const struct task_kind *const kinds[] = {
#define X(name, effects) &task_##name,
    TASK_KINDS(X)
#undef X
};

const struct task_kind *task_kind_find(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
		if (strcmp(kinds[i]->name, name) == 0)
			return kinds[i];
	return NULL;
}

const struct task_step *task_step_find(const struct task_kind *kind, const char *name)
{
	for (size_t i = 0; i < kind->n_steps; i++)
		if (strcmp(kind->steps[i].name, name) == 0)
			return &kind->steps[i];
	return NULL;
}
