# shellcheck shell=bash
# The leader of a standby cluster goes by its member's name at the other cluster, too. Should a member there have the same one, which is
# usual where hosts are called alike, commits would wait for the wrong one.
own="ret\['application_name'\] = self\._postgresql\.name"
remote="if member.name.startswith('remote_member:'):"
longer="ret['application_name'] = self._postgresql.scope + '-' + self._postgresql.name"
change postgresql/config.py 1 "self\._postgresql\.scope + '-'" "s/^\( *\)$own$/&\n\1$remote\n\1    $longer/"
