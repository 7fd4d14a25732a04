/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Senders and keepers, as far as the brain can tell. */
#include "proto/message.h"
#include "tests/sim/sites.h"

#define REPORT_US (5 * HV_US_PER_S)

void program_end(struct program *p)
{
	message_freep(&p->duty);
	*p = (struct program){0};
}

static bool is_same_term(const Hv__ReplicaDuty *a, const Hv__ReplicaDuty *b)
{
	return a->term == b->term && strcmp(a->link, b->link) == 0;
}

/* A sender starts again with each serial, a keeper only with another term. */
static void take_duty(struct site_sim *s, hv_node_id host, int vm)
{
	struct program *p = &s->hosts[host - 1].programs[vm];
	const struct vm *v = cluster_vm(s->c, site_vm_uuids[vm]);
	Hv__ReplicaDuty *duty = v ? replica_duty(s->c, v, host) : NULL;

	if (!duty || !p->duty || !is_same_term(duty, p->duty) || !duty->keep != !p->duty->keep ||
	    (!duty->keep && duty->serial != p->duty->serial))
		program_end(p);
	message_freep(&p->duty);
	p->duty = duty;
}

static struct program *find_keeper(struct site_sim *s, int vm, const Hv__ReplicaDuty *sender)
{
	for (int h = 0; h < SITE_HOSTS; h++) {
		struct program *p = &s->hosts[h].programs[vm];

		if (p->duty && p->duty->keep && !p->duty->keep->close &&
		    is_same_term(p->duty, sender))
			return p;
	}
	return NULL;
}

static void deliver(struct sites_world *w, struct site_sim *to, int vm, struct program *p)
{
	struct site_disk *d = &to->disks[vm];

	if (d->kept_as_is)
		sites_fail(w, "R4: the disks of %s at %s are written before a discard",
			   site_vm_names[vm], to->name);
	d->version = p->view;
	d->whole = true;
	d->term = p->duty->term;
	d->moment_us = p->view_us;
	d->last_round = p->duty->send->last_round;
	if (p->view_us > w->vms[vm].synced_us)
		w->vms[vm].synced_us = p->view_us;
	w->rounds++;
	if (w->faults && prng_chance(&w->prng, 100)) {
		p->read = false; /* the answer is lost, and the sender starts again */
		return;
	}
	p->whole_us = p->view_us;
	p->last_round = d->last_round;
	p->next_us = w->now_us + p->duty->send->interval_s * HV_US_PER_S;
}

static void send_round(struct sites_world *w, struct site_sim *s, struct site_host_sim *h, int vm)
{
	struct program *p = &h->programs[vm];
	const Hv__SendDuty *send = p->duty->send;
	bool runs = h->runs[vm] == HV__OBSERVED__OBSERVED_RUNNING;

	if (!line_works(w) || !find_keeper(other_site(w, s), vm, p->duty) || runs != send->live) {
		p->viewing = p->read = false;
		return;
	}
	if (p->last_round || w->now_us < p->next_us || !prng_chance(&w->prng, 500))
		return;
	if (!send->live && !p->read) {
		p->view = s->disks[vm].version;
		p->read = true;
	} else if (!p->viewing && (send->live || send->confirmed)) {
		/* The sender of a stopped VM sees that its files have changed. */
		p->read &= p->view == s->disks[vm].version;
		p->view = s->disks[vm].version;
		p->view_us = w->now_us;
		p->viewing = send->live || p->read;
	} else if (p->viewing) {
		p->viewing = false;
		deliver(w, other_site(w, s), vm, p);
	}
}

static void keeper_sees(struct sites_world *w, struct site_sim *s, int vm, const struct program *p,
			Hv__ReplicaSeen *seen)
{
	const Hv__KeepDuty *keep = p->duty->keep;
	const struct site_disk *d = &s->disks[vm];
	/* The term is that of its rounds, or the next one if the VM was given away with them. */
	bool has_round = d->whole && d->term + (keep->close ? 1 : 0) >= p->duty->term;
	uint64_t wall_ms =
	    cluster_wall_ms(s->c) + (site_now_us(w, s) - cluster_now_us(s->c)) / 1000;

	seen->whole = d->whole || keep->whole;
	if (has_round || (d->whole && !keep->whole))
		seen->age_ms = (w->now_us - d->moment_us) / HV_US_PER_MS;
	else if (keep->whole)
		seen->age_ms = wall_ms - keep->whole_s * 1000;
	seen->last_round = has_round ? d->last_round : 0;
	seen->closed = p->closed;
}

static void report(struct sites_world *w, struct site_sim *s, hv_node_id host, int vm)
{
	struct program *p = &s->hosts[host - 1].programs[vm];
	Hv__ReplicaSeen seen = HV__REPLICA_SEEN__INIT, *list = &seen;
	Hv__ReplicaReport message = {.n_vms = 1, .vms = &list};

	seen.uuid = (char *)site_vm_uuids[vm];
	seen.serial = p->duty->serial;
	seen.released = !p->duty->send && !p->duty->keep;
	seen.whole = p->whole_us != 0;
	seen.age_ms = p->whole_us ? (w->now_us - p->whole_us) / HV_US_PER_MS : 0;
	seen.read = p->read;
	seen.no_overlays = p->duty->send && p->duty->send->find_overlays;
	seen.last_round = p->last_round;
	if (p->duty->keep)
		keeper_sees(w, s, vm, p, &seen);
	if (w->now_us < p->said_us + REPORT_US && !replica_seen_is_awaited(s->c, host, &seen))
		return;
	p->said_us = w->now_us;
	SITE_EVENT(w, s, host, REPLICA_REPORT, replica_report, &message);
}

void program_work(struct sites_world *w, struct site_sim *s, hv_node_id host, int vm)
{
	struct site_host_sim *h = &s->hosts[host - 1];
	struct program *p = &h->programs[vm];
	bool connected = h->state == HOST_UP && h->member;

	if (connected && prng_chance(&w->prng, 600))
		take_duty(s, host, vm);
	if (!p->duty)
		return;
	if (p->duty->send && !p->duty->send->find_overlays)
		send_round(w, s, h, vm);
	if (p->duty->keep)
		p->closed = p->duty->keep->close && (p->closed || prng_chance(&w->prng, 500));
	/* The keeper's file is damaged, and it falls back to the round before the last one. */
	if (p->duty->keep && w->faults && s->disks[vm].last_round && !p->closed &&
	    site_replica(s, vm)->role == ROLE(COPY) && p->duty->term == s->disks[vm].term &&
	    other_site(w, s)->disks[vm].role == ROLE(COPY) && prng_chance(&w->prng, 30)) {
		s->disks[vm].last_round = 0;
		s->disks[vm].version--;
	}
	if (connected && prng_chance(&w->prng, 700))
		report(w, s, host, vm);
}
