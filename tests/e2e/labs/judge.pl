# judge.pl - lists the submissions by points, and fails if a result contradicts class.txt.
#   perl judge.pl EXPECTED GRADED     from hand_in.pl, and from make grade JSON=1
use strict;
use warnings;

my (%rank, %must_say, @rows, $failed);

sub complain { print "  FAIL  @_\n"; $failed = 1 }

open my $expected, '<', $ARGV[0] or die "$ARGV[0]: $!\n";
/(\S+) (\S+) (.*)/ and ($rank{$1}, $must_say{$1}) = ($2, $3) while <$expected>;
open my $graded, '<', $ARGV[1] or die "$ARGV[1]: $!\n";
while (<$graded>) {
    my %row;
    @row{qw(name points of reason)} =
        /"from":"[^"]*\/([^"]*)".*?"points":(\d+),"of":(\d+).*"breaks":"(.*)","story":/;
    $row{is_unsafe} = /figure_3_holds/ ? 1 : 0;
    $row{rank} = $rank{$row{name}};
    push @rows, \%row if /"graded":true\}$/;
}
complain('some submissions were not graded') if @rows != keys %rank;

@rows = sort { $b->{points} <=> $a->{points} or $a->{name} cmp $b->{name} } @rows;
my ($best_unsafe) = map { $_->{points} } grep { $_->{rank} eq 'unsafe' } @rows;
for (@rows) {
    my ($name, $rank, $points, $of, $reason) = @$_{qw(name rank points of reason)};
    printf "  %2d/%d %-8s %-30s %s\n", $points, $of, $rank, $name, $reason;
    complain('full points must go to correct solutions, and only to those')
        if ($rank eq 'right') != ($points == $of);
    complain('0 points must go to the rank "nothing", and only to that')
        if ($rank eq 'nothing') != ($points == 0);
    complain('a reason must be given exactly when points are lost')
        if ($reason eq '') != ($points == $of);
    complain("the reason lacks: $must_say{$name}") if index($reason, $must_say{$name}) < 0;
    complain('the verdict on safety contradicts the rank')
        if ($rank eq 'unsafe') != $_->{is_unsafe};
    complain('an unsafe submission has at least as many points')
        if $rank eq 'deviates' && $points <= ($best_unsafe // 0);
    complain('an unsafe submission has more points')
        if $rank eq 'ties' && $points < ($best_unsafe // 0);
}
exit($failed // 0);
