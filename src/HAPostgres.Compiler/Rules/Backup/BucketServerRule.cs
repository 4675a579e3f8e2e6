using System.Text.RegularExpressions;
using HAPostgres.Names;

namespace HAPostgres.Rules;

internal sealed class BucketServerRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9119", "The S3 settings are unlikely to work with this endpoint", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        foreach ((S3Repository bucket, string path) in StatedRepositories.Buckets(context.Topology))
        foreach ((string setting, Func<Advice, string> message) in Faults(bucket, path))
            context.Report(Descriptor, message, $"{path}.{setting}", $"{path}.endpoint");
    }

    private static IEnumerable<(string Setting, Func<Advice, string> Message)> Faults(S3Repository bucket, string path)
    {
        string endpoint = bucket.Endpoint;
        if (s_pages.FirstOrDefault(p => p.Address.IsMatch(endpoint)) is { Address: not null } page)
        {
            yield return ("endpoint", fix => $"{endpoint} is {page.What} and does not accept S3 uploads. Use {Instead(fix)}");
            yield break;

            string Instead(Advice fix) =>
                page.Instead.Contains(' ')
                    ? page.Instead
                    : $"\"{fix.Set($"{path}.endpoint", page.Instead.Replace("REGION", bucket.Region))}\"";
        }
        // HAPG9118 reports the bucket's own name in a virtual-hosted request.
        if (
            s_ofBucket.Match(endpoint) is { Success: true, Groups: var parts }
            && (bucket.PathStyle || parts["bucket"].Value != bucket.Bucket)
        )
            yield return ("endpoint", fix =>
                $"{endpoint} includes the bucket name \"{parts["bucket"].Value}\", and pgBackRest adds \"{bucket.Bucket}\" to "
                + $"it. Check the bucket name, and set \"endpoint\": \"{fix.Set($"{path}.endpoint", parts["service"].Value)}\""
            );
        if (endpoint == "s3.amazonaws.com" && !s_awsRegion.IsMatch(bucket.Region))
            yield return ("region", fix =>
                $"AWS has no region \"{bucket.Region}\". Use the bucket's region, such as \"{fix.Set($"{path}.region", "us-east-1")}\""
            );
        if (s_plain.TryGetValue(bucket.Port, out string? usual))
            yield return ("endpoint", _ =>
                FormattableString.Invariant($"connections to {endpoint} use TLS, but port {bucket.Port} usually serves {usual}. ")
                + "Use the HTTPS port of the S3 API"
            );
        if (!bucket.OwnAuthority && PrivateNames.Contains(endpoint))
            yield return ("ownAuthority", fix =>
                $"public CAs do not issue certificates for the private endpoint \"{endpoint}\", so certificate verification "
                + $"would fail. Set \"ownAuthority\": {fix.Set($"{path}.ownAuthority", true)} and provide the server's CA "
                + "certificate"
            );
        if (bucket.OwnAuthority && s_public.Any(s => endpoint.EndsWith(s, StringComparison.OrdinalIgnoreCase)))
            yield return ("ownAuthority", fix =>
                $"{endpoint} has a certificate from a public CA, but ownAuthority trusts only the CA in tls/. Certificate "
                + $"verification would fail. {fix.Remove($"{path}.ownAuthority", "Remove ownAuthority")}"
            );
        // Below an address there are no names at all: HAPG9118.
        if (!bucket.PathStyle && ((PrivateNames.Contains(endpoint) && !PrivateNames.IsAddress(endpoint)) || s_paths.IsMatch(endpoint)))
            yield return ("pathStyle", fix =>
                $"requests go to \"{bucket.Bucket}.{endpoint}\", but "
                + $"{(s_paths.IsMatch(endpoint) ? "this provider does not" : "self-hosted servers rarely")} have a DNS name for "
                + $"each bucket. Set \"pathStyle\": {fix.Set($"{path}.pathStyle", true)}"
            );
        if (bucket.PathStyle && endpoint.EndsWith(".aliyuncs.com", StringComparison.OrdinalIgnoreCase))
            yield return ("pathStyle", fix =>
                $"{endpoint} rejects path-style requests (SecondLevelDomainForbidden). "
                + $"{fix.Remove($"{path}.pathStyle", "Remove pathStyle")}"
            );
        if (
            s_region.Match(endpoint) is { Success: true, Groups: var groups }
            && !string.Equals(groups["region"].Value, bucket.Region, StringComparison.OrdinalIgnoreCase)
        )
            yield return ("region", fix =>
                $"{endpoint} is in region \"{groups["region"].Value}\" and may reject requests that are signed for "
                + $"\"{bucket.Region}\". Set \"region\": \"{fix.Set($"{path}.region", groups["region"].Value)}\""
            );
    }

    /// <summary>Ports on which servers of buckets do not speak TLS, by their own manuals.</summary>
    private static readonly Dictionary<int, string> s_plain = new()
    {
        [80] = "plain HTTP",
        [3900] = "Garage over plain HTTP",
        [3902] = "Garage websites over plain HTTP",
        [7480] = "the Ceph gateway over plain HTTP",
        [9001] = "the MinIO console",
    };

    private static readonly Regex s_awsRegion = Of("^([a-z]+-){2,3}[0-9]+$");

    private static readonly Regex s_ofBucket = Of(@"^(?<bucket>[^.]+)\.(?<service>s3(\.[a-z0-9-]+)?\.amazonaws\.com)$");

    /// <summary>Public services that take the bucket in the path alone.</summary>
    private static readonly Regex s_paths = Of(@"\.contabostorage\.com$");

    /// <summary>Addresses that people find beside a bucket, and that are none of a server that takes files.</summary>
    private static readonly (Regex Address, string What, string Instead)[] s_pages =
    [
        (Of(@"(^|\.)console\.aws\.amazon\.com$"), "the AWS console", "s3.REGION.amazonaws.com"),
        (Of(@"[.-]s3-website[.-].*amazonaws\.com$|^s3-website[.-]"), "a static website endpoint", "s3.REGION.amazonaws.com"),
        (Of(@"\.cloudfront\.net$|\.r2\.dev$|\.cdn\.digitaloceanspaces\.com$"), "a read-only endpoint", "the provider's S3 API endpoint"),
        (Of(@"^(ec2|glacier|iam|rds|sts|s3-control)\.([a-z0-9-]+\.)?amazonaws\.com$"), "another AWS service", "s3.REGION.amazonaws.com"),
        (Of(@"^(console|storage)\.cloud\.google\.com$"), "the Google Cloud console", "storage.googleapis.com"),
        (Of(@"^(dash\.cloudflare|cloud\.digitalocean)\.com$"), "a web console", "the S3 endpoint shown in the console"),
        (Of(@"\.(blob|dfs)\.core\.windows\.net$"), "an Azure Storage endpoint", "an \"azure\" repository instead of \"s3\""),
    ];

    private static Regex Of(string pattern) => Patterns.Create(pattern, RegexOptions.IgnoreCase);

    /// <summary>Services whose certificates are of authorities that Debian knows.</summary>
    private static readonly string[] s_public =
    [
        ".aliyuncs.com",
        ".amazonaws.com",
        ".backblazeb2.com",
        ".cloudflarestorage.com",
        ".digitaloceanspaces.com",
        ".googleapis.com",
        ".scw.cloud",
        ".wasabisys.com",
    ];

    /// <summary>Services that name the region in their endpoints, and look at it in some.</summary>
    private static readonly Regex s_region = Patterns.Create(
        @"\.(?<region>[a-z]{2}-[a-z]+-[0-9]+)\.(backblazeb2|wasabisys)\.com$",
        RegexOptions.IgnoreCase
    );
}
