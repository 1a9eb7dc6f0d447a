#include "pledges.h"

#include "consensus/state.h"

static bool breaks_vote(const struct machine *machine, struct bzs_ballot now) {
    struct bzs_ballot then = machine->last_vote;
    return now.id == then.id && (now.term < then.term || (now.term == then.term && now.vote != then.vote));
}

void pledges_check_letter(struct machine *sender, const void *bytes, size_t size) {
    struct bzs_letter letter;
    if (sender->faults.is_lied_to)
        return;
    if (!bzs_letter_decode((struct bzs_slice){bytes, size}, &letter))
        fail("m%u sends what no member reads", sender->number);
    if (letter.kind != BZS_LETTER_VOTE || letter.flags != BZS_LETTER_GRANTED)
        return;
    struct bzs_ballot vote = {.id = letter.from, .term = letter.term, .vote = letter.to};
    if (breaks_vote(sender, vote))
        fail("m%u votes twice", sender->number);
    sender->last_vote = vote;
}

void pledges_check_start(const struct machine *machine) {
    if (machine_is_up(machine) && breaks_vote(machine, bzs_journal_ballot(machine->process.member->journal)))
        fail("m%u has forgotten its vote", machine->number);
}

static bool leads(const struct machine *machine) {
    return machine_is_up(machine) && machine->process.standing.duty >= BZS_DUTY_LEADS;
}

static void check_lease(struct machine *old, const struct machine *heir) {
    const struct bzs_standing *standing = &old->process.standing;
    if (leads(old) && standing->view.term < heir->led_term && !old->setup.trusts_itself &&
        bzs_standing_holds(standing, standing->reign, machine_clock_ms(old)))
        fail("m%u has a lease, though m%u has led since", old->number, heir->number);
}

void pledges_check_turn(struct machine *machine) {
    if (!leads(machine) || machine->faults.is_lied_to)
        return;
    counts.elections += machine->led_term != machine->process.standing.view.term;
    machine->led_term = machine->process.standing.view.term;
    for (struct machine *other = machines; other < machines + machine_count; other++) {
        if (other != machine && other->led_term == machine->led_term)
            fail("m%u and m%u lead in one term", other->number, machine->number);
        check_lease(other, machine);
        check_lease(machine, other);
    }
}
