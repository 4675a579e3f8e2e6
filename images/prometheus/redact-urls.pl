#!/usr/bin/perl
# Copies Alertmanager's log. A receiver's error response can quote the secret URL, so the URL's parts are removed from each response.
use strict;
use warnings;

my @parts;
for my $path (grep { -e } map { "/run/secrets/${_}_url" } qw(alert heartbeat)) {
    open my $file, '<', $path or die "$path: $!";
    my $url = <$file>;
    push @parts, map { /[\w.~-]{4,}/g } $url, $url =~ s/%([0-9a-f]{2})/chr hex $1/gier;
}
my $secret = join('|', map { quotemeta } sort { length $b <=> length $a } @parts) || '(?!)';

$| = 1;
while (my $line = <STDIN>) {
    $line =~ s{(?:status code \d+|from Slack|JSON response)\K(.*)}{$1 =~ s/$secret/<redacted>/gr}e;
    print $line;
}
