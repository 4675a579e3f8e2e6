using System.Text.RegularExpressions;
using HAPostgres.Names;

namespace HAPostgres.Rules;

internal sealed class ImportSourceRule : Rule
{
    private static readonly Regex s_notPrimary = Patterns.Create(
        @"^pgbouncer[.-]|[.-]pooler\.|\.(proxy|cluster-ro)-[a-z0-9]{1,63}\.[a-z0-9-]{1,63}\.rds\.amazonaws\.com$",
        RegexOptions.IgnoreCase
    );

    public override RuleDescriptor Descriptor { get; } = new("HAPG3050", "The import source is unlikely to work", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        if (topology.ImportFrom is not { } import)
            return;
        if (topology.HasInternalName(import.Host) || topology.Publishes(import.Host, import.Port))
            context.Report(
                Descriptor,
                $"{import.Host}:{import.Port} is an address of {topology.Name} itself. Use the host and port of the source server",
                "importFrom.host",
                "importFrom.port"
            );
        else if (s_notPrimary.IsMatch(import.Host))
            context.Report(
                Descriptor,
                $"{import.Host} looks like a pooler or a read-only endpoint, but an import needs a direct connection to the primary "
                    + "server. Use that server's name",
                "importFrom.host"
            );
        if (RoleGraph.IsReserved(import.User) || import.User is "rds_superuser" or "rdsadmin" or "azure_pg_admin")
            context.Report(
                Descriptor,
                $"\"{import.User}\" is a reserved role that you cannot log in as. Use a superuser or the owner of the databases",
                "importFrom.user"
            );
        for (int i = 0; i < import.Databases.Count; i++)
        {
            string name = import.Databases[i].SourceName;
            if (name is "template0" or "template1" or "rdsadmin" or "azure_maintenance" or "azure_sys" or "cloudsqladmin")
                context.Report(
                    Descriptor,
                    $"\"{name}\" is a system database of the source. Use the name of the application's database",
                    FormattableString.Invariant($"importFrom.databases[{i}].sourceName")
                );
        }
    }
}
