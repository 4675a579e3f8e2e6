namespace HAPostgres.Generator.Emit;

/// <summary>The members, each a class named by its host.</summary>
internal static class MembersWriter
{
    public static void Write(CodeBuilder code, ClusterNames cluster) => code.Class("Members", "The Patroni members, by host name.", () =>
        {
            EquatableArray<PatroniMember> members = cluster.Patroni;
            string[] names = Identifier.Distinct(
                [.. members.Select(static m => m.Host)],
                ["Members", "Etcd", "Name", "Host", "DnsName", "DataDirectory"]
            );
            code.Separated([
                .. members.Select<PatroniMember, Action>((member, i) => () => WritePatroni(code, cluster.Domain, names[i], member)),
                () => WriteEtcd(code, cluster),
            ]);
        });

    private static void WritePatroni(CodeBuilder code, string domain, string name, PatroniMember member) =>
        code.Class(name, $"Patroni and PostgreSQL on {member.Host}.", () =>
            code.Separated([
                () => code.Constant("Name", member.Name, "The name of the Patroni member and of its service in the stack."),
                () => code.Constant("Host", member.Host, "The host name from the manifest."),
                () => code.Constant("DnsName", $"{member.Name}.{domain}", "The member's DNS name on the cluster networks."),
                () => code.Constant("DataDirectory", member.DataDirectory, "The directory on the host that holds PostgreSQL's data."),
            ])
        );

    private static void WriteEtcd(CodeBuilder code, ClusterNames cluster) => code.Class("Etcd", "The etcd members, by host name.", () =>
        {
            EquatableArray<EtcdMember> members = cluster.Etcd;
            string[] names = Identifier.Distinct([.. members.Select(static m => m.Host)], ["Etcd", "Name", "Host", "DnsName", "Volume"]);
            code.Separated(
                members.Select<EtcdMember, Action>(
                    (member, i) =>
                        () =>
                            code.Class(names[i], $"etcd on {member.Host}.", () =>
                                code.Separated([
                                    () =>
                                        code.Constant("Name", member.Name, "The name of the etcd member and of its service in the stack."),
                                    () => code.Constant("Host", member.Host, "The host name from the manifest."),
                                    () =>
                                        code.Constant(
                                            "DnsName",
                                            $"{member.Name}.{cluster.Domain}",
                                            "The member's DNS name on the cluster networks."
                                        ),
                                    () => code.Constant("Volume", member.Volume, "The stack volume that stores the member's data."),
                                ])
                            )
                )
            );
        });
}
