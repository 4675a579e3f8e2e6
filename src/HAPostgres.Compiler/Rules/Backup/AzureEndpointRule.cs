using System.Text.RegularExpressions;
using HAPostgres.Names;

namespace HAPostgres.Rules;

internal sealed class AzureEndpointRule : Rule
{
    /// <summary>The storage domains of Azure's public, US government and Chinese clouds.</summary>
    private static readonly string[] s_clouds = ["core.windows.net", "core.usgovcloudapi.net", "core.chinacloudapi.cn"];

    private static readonly Regex s_otherService = Patterns.Create(
        @"(^|\.)(azure\.com|windows\.(net|com)|azureedge\.net|azurefd\.net|azurewebsites\.net|amazonaws\.com|googleapis\.com"
            + @"|(vault|(dfs|file|queue|table|web)\.storage)\.azure\.net)$"
    );

    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9123", "The Azure settings are unlikely to work with this endpoint", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        foreach ((BackupRepository repository, string path) in StatedRepositories.Of(context.Topology))
        {
            if (repository.Azure is { } azure && Fault(azure, $"{path}.azure") is var (setting, message))
                context.Report(Descriptor, message, $"{path}.azure.{setting}", $"{path}.azure.endpoint");
        }
    }

    private static (string Setting, Func<Advice, string> Message)? Fault(AzureRepository azure, string path)
    {
        string endpoint = azure.Endpoint.ToLowerInvariant();
        string? cloud = Array.Find(s_clouds, c => $".{endpoint}".EndsWith($".{c}", StringComparison.Ordinal));
        string blob = $"blob.{cloud ?? s_clouds[0]}";
        bool isPublic = cloud is not null || s_otherService.IsMatch(endpoint) || new EditDistance().Between(endpoint, blob, 2) is not null;
        if (isPublic && (endpoint != blob || azure.Port != 443))
            return ("endpoint", fix =>
                $"requests would go to {azure.Host}:{azure.Port}, which is not the Blob service of the account "
                + $"\"{azure.Account}\". Check the account name, and set \"endpoint\": \"{fix.Set($"{path}.endpoint", blob)}\""
            );
        if (azure.Port == 80)
            return ("endpoint", _ => $"connections to {azure.Host} use TLS, but port 80 serves plain HTTP. Use the HTTPS port");
        if (isPublic && azure.OwnAuthority)
            return ("ownAuthority", fix =>
                $"{azure.Host} has a certificate from a public CA, but ownAuthority trusts only the CA in tls/. Set "
                + $"\"ownAuthority\": {fix.Set($"{path}.ownAuthority", false)}"
            );
        return !azure.OwnAuthority && PrivateNames.Contains(endpoint) && !OwnContainerRule.IsOwn(azure.Host)
            ? ("ownAuthority", fix =>
                $"public CAs do not issue certificates for the private name {azure.Host}, so certificate verification would "
                + $"fail. Set \"ownAuthority\": {fix.Set($"{path}.ownAuthority", true)} and provide the server's CA certificate"
            )
            : null;
    }
}
