/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/archive/load_table.h"

#include "proto/message.h"

#include <sys/param.h>

#define RING_SLOTS 1000 /* numbers that are kept for each range */
#define VALUE_MAX (UINT64_C(1) << 62)
#define PACKED_MAX (3 * (LOAD_FIGURE_COUNT * 10 + 3))

struct point {
	uint64_t samples[LOAD_FIGURE_COUNT], means[LOAD_FIGURE_COUNT], peaks[LOAD_FIGURE_COUNT];
};

/* The steps that one sample goes into: the first, and while that is closed the next range's. */
struct path {
	uint64_t slots[RANGE_COUNT];
	size_t count;
};

static void point_add(struct point *p, size_t i, uint64_t samples, uint64_t mean, uint64_t peak)
{
	unsigned __int128 sum;

	if (!samples || samples > UINT32_MAX || mean > VALUE_MAX || peak > VALUE_MAX)
		return;
	sum = (unsigned __int128)p->means[i] * p->samples[i] + (unsigned __int128)mean * samples;
	p->samples[i] += samples;
	p->means[i] = (uint64_t)((sum + p->samples[i] / 2) / p->samples[i]);
	p->peaks[i] = MAX(p->peaks[i], MAX(peak, mean));
}

static void point_add_column(struct archive_db *db, struct point *p, sqlite3_stmt *s, int column)
{
	const uint8_t *data = sqlite3_column_blob(s, column);
	_cleanup_message_ Hv__LoadPoint *m =
	    hv__load_point__unpack(NULL, (size_t)sqlite3_column_bytes(s, column), data);

	if (!m || m->n_means != m->n_samples || m->n_above != m->n_samples) {
		archive_db_fail(db, SQLITE_CORRUPT, "a point of the archive is damaged");
		return;
	}
	for (size_t i = 0; i < MIN(m->n_samples, LOAD_FIGURE_COUNT); i++)
		point_add(p, i, m->samples[i], m->means[i], m->means[i] + m->above[i]);
}

/* The message borrows from `p` and `above`. */
static Hv__LoadPoint point_message(struct point *p, uint64_t above[LOAD_FIGURE_COUNT])
{
	Hv__LoadPoint m = HV__LOAD_POINT__INIT;

	for (size_t i = 0; i < LOAD_FIGURE_COUNT; i++) {
		above[i] = p->peaks[i] - p->means[i];
		if (p->samples[i])
			m.n_samples = m.n_means = m.n_above = i + 1;
	}
	m.samples = p->samples;
	m.means = p->means;
	m.above = above;
	return m;
}

/* FNV-1a. The file has no table of names, which would need its own expiry. */
static uint64_t subject_key(const char *subject)
{
	uint64_t hash = UINT64_C(0xcbf29ce484222325);

	for (; *subject; subject++)
		hash = (hash ^ (uint8_t)*subject) * UINT64_C(0x100000001b3);
	return hash;
}

static uint64_t slot_of(enum load_range range, uint64_t step)
{
	return (uint64_t)range * RING_SLOTS + step % range_info(range)->steps;
}

/* ---- writing */

static void store(struct archive_db *db, uint64_t slot, uint64_t subject, struct point p)
{
	sqlite3_stmt *s = archive_db_bind(
	    db, "SELECT point FROM points WHERE slot = ? AND subject = ?", "ii", slot, subject);
	uint64_t above[LOAD_FIGURE_COUNT];
	uint8_t packed[PACKED_MAX];
	Hv__LoadPoint m;

	while (archive_db_step(db, s))
		point_add_column(db, &p, s, 0);
	m = point_message(&p, above);
	archive_db_step(db, archive_db_bind(db, "REPLACE INTO points VALUES (?, ?, ?)", "iib", slot,
					    subject, packed, hv__load_point__pack(&m, packed)));
}

static void store_along(struct archive_db *db, const struct path *path, uint64_t subject,
			const struct point *p)
{
	for (size_t i = 0; i < path->count; i++)
		store(db, path->slots[i], subject, *p);
}

static void find_path(struct archive_db *db, enum load_range range, uint64_t at_s,
		      struct path *path);

/* Adds the range's open step to the next range. The recursion ends with the year. */
static void close_step(struct archive_db *db, enum load_range range)
{
	uint64_t first = slot_of(range, 0), slot = 0, step = 0;
	sqlite3_stmt *s = archive_db_bind(
	    db,
	    "UPDATE slots SET open = 0 WHERE slot >= ? AND slot < ? AND open RETURNING slot, step",
	    "ii", first, first + RING_SLOTS);
	struct path path = {0};
	bool found = false;

	for (; archive_db_step(db, s); found = true) {
		slot = column_number(s, 0);
		step = column_number(s, 1);
	}
	if (!found || range + 1 == RANGE_COUNT)
		return;
	find_path(db, range + 1, step * range_info(range)->step_s, &path);
	s = archive_db_bind(db, "SELECT subject, point FROM points WHERE slot = ?", "i", slot);
	while (archive_db_step(db, s)) {
		struct point p = {0};

		point_add_column(db, &p, s, 1);
		store_along(db, &path, column_number(s, 0), &p);
	}
}

static void find_path(struct archive_db *db, enum load_range range, uint64_t at_s,
		      struct path *path)
{
	uint64_t step = at_s / range_info(range)->step_s, slot = slot_of(range, step);
	sqlite3_stmt *s = archive_db_bind(db, "SELECT open FROM slots WHERE slot = ? AND step = ?",
					  "ii", slot, step);
	bool held = false, open = false;

	for (; archive_db_step(db, s); held = true)
		open = column_number(s, 0);
	path->slots[path->count++] = slot;
	if (held && !open && range + 1 < RANGE_COUNT)
		find_path(db, range + 1, at_s, path);
	if (held)
		return;
	close_step(db, range);
	archive_db_step(db, archive_db_bind(db, "DELETE FROM points WHERE slot = ?", "i", slot));
	archive_db_step(
	    db, archive_db_bind(db, "REPLACE INTO slots VALUES (?, ?, 1)", "ii", slot, step));
}

void load_table_add(struct archive_db *db, const Hv__LoadMinute *minute)
{
	struct path path = {0};

	if (minute->minute > UINT32_MAX)
		return;
	find_path(db, RANGE_HOUR, minute->minute * 60, &path);
	for (size_t i = 0; i < minute->n_samples; i++) {
		const Hv__LoadSample *sample = minute->samples[i];
		struct point p = {0};

		for (size_t k = 0; k < MIN(sample->n_means, LOAD_FIGURE_COUNT); k++)
			point_add(&p, k, sample->means[k] != 0, sample->means[k] - 1, 0);
		store_along(db, &path, subject_key(sample->subject), &p);
	}
}

/* ---- reading */

void load_table_read(struct archive_db *db, const Hv__LoadQuery *query, Hv__LoadPoints *ret)
{
	const struct range_info *range = range_info(query->range);
	uint64_t last = MAX(query->now_s / range->step_s, range->steps);
	uint64_t first = last + 1 - range->steps, ring = slot_of(query->range, 0);
	_cleanup_free_ struct point *points = hv_xcalloc(range->steps, sizeof(*points));
	/* CROSS JOIN fixes the order: one lookup for each slot, however many subjects it has. */
	sqlite3_stmt *s =
	    archive_db_bind(db,
			    "SELECT s.slot, step, point FROM slots s CROSS JOIN points p"
			    " ON p.slot = s.slot AND subject = ?1"
			    " WHERE s.slot >= 0 AND s.slot < ?3 AND (s.slot >= ?2 OR open)",
			    "iii", subject_key(query->subject), ring, ring + RING_SLOTS);

	while (archive_db_step(db, s)) {
		const struct range_info *own =
		    range_info(MIN(column_number(s, 0) / RING_SLOTS, query->range));
		uint64_t step = column_number(s, 1) * own->step_s / range->step_s;

		if (step >= first && step <= last)
			point_add_column(db, &points[step - first], s, 2);
	}
	ret->first_s = first * range->step_s;
	for (size_t i = 0; i < range->steps; i++) {
		uint64_t above[LOAD_FIGURE_COUNT];
		Hv__LoadPoint m = point_message(&points[i], above);

		MESSAGE_APPEND(ret, points, message_copy(&m.base));
	}
}
