# hand_in.pl - creates the submissions of class.txt, and prints "NAME RANK REASON" for each.
#   perl hand_in.pl LAB FOLDER PATTERN     only submissions whose heading matches PATTERN
use strict;
use warnings;

my ($lab, $class, $pattern) = @ARGV;
my (%right, %file);
our @ours; # the lab's functions

sub slurp { open my $in, '<', $_[0] or die "$_[0]: $!\n"; local $/; return <$in> }

sub change {
    my ($find, $new) = @_;
    for my $name (sort keys %file) {
        return if $file{$name} =~ s/$find/$new/;
    }
    die "the solution does not contain $find\n";
}

# put(OLD, NEW) replaces code, ignoring whitespace. body(NAME, CODE) replaces a function's body.
sub put { change(join('\s+', map { quotemeta } split ' ', $_[0]), $_[1]) }
sub body { change(qr/^\w[^\n(]*\b$_[0]\([^{;]*\{\n\K(?s:.*?)(?=^\})/m, "    $_[1]\n") }

# Turns the named functions back into stubs.
sub empty {
    for my $name (@_) {
        my $is_void = grep { /\bvoid $name\(/ } values %file;
        body($name, '/* Yours to write. */' . ($is_void ? '' : "\n    return 0;"));
    }
}

# Removes every rule() and rule_if() annotation.
sub unmark { s/rule_if\(\s*out,\s*\w+,/(/g, s/^ *rule\(out, \w+\);//gm for values %file }

# ---- Solutions of lab 2 that follow Figure 2 literally ----

sub one_at_a_time { put('if (limit > 0) { count =', 'count = 1; if (limit > 0) { count =') }

sub commit_loop {
    body('raft_advance_leader_commit', 'if (raft_self_slot(r) >= 0) { rule(out, PS_3);
        r->match_index[raft_self_slot(r)] = r->durable_index; }' . $_[0]);
}

sub commit_upward {
    commit_loop('
    for (raft_index n = r->commit_index + 1; n <= raft_log_last_index(&r->log); n++) {
        bool has[RAFT_MAX_SLOTS] = {false};
        for (size_t i = 0; i < r->config.member_count; i++) {
            has[i] = r->match_index[i] >= n;
        }
        if (rule_if(out, LDR_4, raft_has_quorum(&r->config, has)) &&
            rule_if(out, CM_1, raft_log_term_at(&r->log, n) == r->current_term)) {
            r->commit_index = n;
        }
    }');
}

sub one_by_one {
    body('take_entries', 'for (size_t i = 0; i < ae->entry_count; i++) {
        const raft_index index = ae->prev_log_index + 1 + i;
        if (is_known(r, index, ae->entries[i].term)) { continue; }
        if (raft_log_reserve(&r->log, &ae->entries[i], 1)) { return RAFT_ENOMEM; }
        if (rule_if(out, AE_3, index <= raft_log_last_index(&r->log))) {
            truncate_from(r, index, out);
        }
        rule(out, AE_4);
        raft_append_reserved(r, out);
    }
    return RAFT_OK;');
}

# ---- Solutions that assert what holds for every real message and state ----
# The grader's random runs show that these assertions are true. So if one fails in a test, then no
# real server could be in that situation.

sub begin_with {
    my ($name, $code) = @_;
    change(qr/^\w[^\n(]*\b$name\([^{;]*\{\n\K/m, "    {$code}\n");
    s/\A(?!#include <assert.h>)/#include <assert.h>\n/ for values %file;
}

my $real_state = '
    assert(r->last_applied <= r->commit_index && r->commit_index <= raft_log_last_index(&r->log));
    assert(raft_log_last_term(&r->log) <= r->current_term);
    assert((raft_log_last_index(&r->log) == 0) == (raft_log_last_term(&r->log) == 0));
    assert(r->role == RAFT_FOLLOWER || r->voted_for == r->settings.id);';
my $real_message = $real_state . '
    assert(m->from != r->settings.id && m->term > 0 && m->term <= r->current_term);';
my $real_leader = $real_message . '
    assert(m->term < r->current_term || r->role != RAFT_LEADER);
    assert(m->term < r->current_term || !r->leader_id || r->leader_id == m->from);';

# Compares an entry of the current leader with our log (Leader Completeness and Log Matching). The
# hints of lab 4 announce a contradiction at base_index.
sub real_entry {
    my ($index, $term) = @_;
    return "
    assert(($index == 0) == ($term == 0) && $term <= m->term);
    if (m->term == r->current_term && $index > r->log.base_index) {
        const raft_index same = raft_log_last_term(&r->log) == m->term ?
            raft_log_last_index(&r->log) : r->commit_index;
        assert($index <= same ? $term == raft_log_term_at(&r->log, $index)
                              : $term >= raft_log_term_at(&r->log, same));
    }";
}

sub assert_real_votes {
    begin_with('raft_on_request_vote', $real_message . '
    const struct raft_request_vote *rv = &m->request_vote;
    assert(rv->candidate_id == m->from && rv->last_log_term < m->term);
    assert((rv->last_log_index == 0) == (rv->last_log_term == 0));');
    begin_with('raft_on_request_vote_result', $real_message . '
    const struct raft_request_vote_result *result = &m->request_vote_result;
    assert(result->vote_granted ? result->asked_term == m->term : result->asked_term <= m->term);
    assert(result->asked_term < r->current_term || r->voted_for == r->settings.id);');
}

sub assert_real_appends {
    begin_with('raft_on_append_entries', $real_leader . '
    const struct raft_append_entries *ae = &m->append_entries;
    assert(ae->leader_id == m->from);' . real_entry('ae->prev_log_index', 'ae->prev_log_term') . '
    for (size_t i = 0; i < ae->entry_count; i++) {
        assert(ae->entries[i].term >= (i == 0 ? ae->prev_log_term : ae->entries[i - 1].term));' .
        real_entry('ae->prev_log_index + 1 + i', 'ae->entries[i].term') . '}');
    begin_with('raft_take_match', $real_state . '
    assert(r->role == RAFT_LEADER && match_index <= raft_log_last_index(&r->log));');
    begin_with('take_rejection', $real_state . '
    const raft_index prev = result->prev_log_index;
    assert(r->role == RAFT_LEADER && prev <= raft_log_last_index(&r->log));
    assert(prev == 0 || (result->conflict_index > 0 && result->conflict_index <= prev));
    assert(prev == 0 || !raft_log_has(&r->log, prev, result->conflict_term));
    assert(result->conflict_term <= r->current_term);');
    begin_with('raft_hand_out_entries', $real_state);
}

sub assert_real_snapshots {
    begin_with('raft_on_install_snapshot', $real_leader . '
    const raft_index index = m->install_snapshot.last_included_index;
    const raft_term term = m->install_snapshot.last_included_term;
    assert(index > 0 && m->install_snapshot.leader_id == m->from);' . real_entry('index', 'term') . '
    assert(index > r->log.base_index || term <= r->log.base_term);
    assert(index < r->log.base_index || term >= r->log.base_term);
    assert(index > r->receiving.last_index || term <= r->receiving.last_term);
    assert(index < r->receiving.last_index || term >= r->receiving.last_term);');
    begin_with('install', $real_state . '
    assert(s->last_index > r->last_applied && s->last_term <= r->current_term);');
    begin_with('has_prev_entry', '
    assert((ae->prev_log_index == 0) == (ae->prev_log_term == 0));
    assert(ae->prev_log_index >= r->log.base_index || ae->prev_log_term <= r->log.base_term);');
}

my ($section) = slurp('docs/labs.md') =~ /^## Lab $lab:(.*?)^## /ms;
while ($section =~ /^- `(\S*\/(\w+\.c))`: (.*)/gm) {
    my ($path, $name, $functions) = ($1, $2, $3);
    $right{$name} = slurp($path);
    push @ours, $functions =~ /\w+/g;
}
for (split /^(?===)/m, slurp('tests/e2e/labs/class.txt')) {
    my ($head, $rank, $name, $reason, $code) =
        /\A(== $lab (\w+) (\S+)[^~\n]*)(?:~ )?(.*)\n((?s:.*))/ or next;
    next if $head !~ /$pattern/;
    %file = %right;
    eval "$code; 1" or die "$name: $@";
    mkdir "$class/$name";
    for (keys %file) {
        open my $out, '>', "$class/$name/$_" or die "$class/$name: $!\n";
        print $out $file{$_};
    }
    print "$name $rank $reason\n";
}
