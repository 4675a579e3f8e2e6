using System.Text.RegularExpressions;
using HAPostgres.Names;

namespace HAPostgres.Rules;

internal sealed class BucketServerRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9119", "A bucket's server does not answer as it is asked", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        foreach ((S3Repository bucket, string path) in StatedBuckets.Of(context.Topology))
        foreach ((string setting, string message) in Faults(bucket))
            context.Report(Descriptor, message, $"{path}.{setting}", $"{path}.endpoint");
    }

    private static IEnumerable<(string Setting, string Message)> Faults(S3Repository bucket)
    {
        string endpoint = bucket.Endpoint;
        if (s_pages.FirstOrDefault(p => p.Address.IsMatch(endpoint)) is { Address: not null } page)
        {
            yield return ("endpoint", $"{endpoint} is {page.What}, and takes no backups: write {page.Instead}");
            yield break;
        }
        if (s_plain.TryGetValue(bucket.Port, out string? usual))
            yield return (
                "endpoint",
                FormattableString.Invariant($"{endpoint} is asked by TLS, and on port {bucket.Port} {usual}: ")
                    + "write the port that has a certificate"
            );
        if (!bucket.OwnAuthority && PrivateNames.Contains(endpoint))
            yield return (
                "ownAuthority",
                $"no authority that Debian knows certifies \"{endpoint}\", which is a name of one network only: the service of the "
                    + "repository would refuse the server. Write \"ownAuthority\": true, and give it the certificate of the authority"
            );
        if (bucket.OwnAuthority && s_public.Any(s => endpoint.EndsWith(s, StringComparison.OrdinalIgnoreCase)))
            yield return (
                "ownAuthority",
                $"the certificate of {endpoint} is of an authority that Debian knows, and with ownAuthority only the one in tls/ is "
                    + "trusted: the service of the repository would refuse the server. Remove ownAuthority"
            );
        // Below an address there are no names at all: HAPG9118.
        if (!bucket.PathStyle && ((PrivateNames.Contains(endpoint) && !PrivateNames.IsAddress(endpoint)) || s_paths.IsMatch(endpoint)))
            yield return (
                "pathStyle",
                $"requests go to \"{bucket.Bucket}.{endpoint}\", and "
                    + $"{(s_paths.IsMatch(endpoint) ? "this service has no" : "a server of one's own seldom has a")} name for each bucket. "
                    + "Write \"pathStyle\": true"
            );
        if (bucket.PathStyle && endpoint.EndsWith(".aliyuncs.com", StringComparison.OrdinalIgnoreCase))
            yield return (
                "pathStyle",
                $"{endpoint} refuses requests with the bucket in the path (SecondLevelDomainForbidden). Remove pathStyle"
            );
        if (
            s_region.Match(endpoint) is { Success: true, Groups: var groups }
            && !string.Equals(groups["region"].Value, bucket.Region, StringComparison.OrdinalIgnoreCase)
        )
            yield return (
                "region",
                $"{endpoint} is in the region \"{groups["region"].Value}\", and requests are signed for \"{bucket.Region}\", "
                    + $"which a server that looks at it refuses. Write \"region\": \"{groups["region"].Value}\""
            );
    }

    /// <summary>Ports on which servers of buckets do not speak TLS, by their own manuals.</summary>
    private static readonly Dictionary<int, string> s_plain = new()
    {
        [80] = "servers answer without",
        [3900] = "Garage answers without",
        [3902] = "Garage shows web sites without",
        [7480] = "Ceph's gateway answers without",
        [9001] = "MinIO has its console",
    };

    /// <summary>Public services that take the bucket in the path alone.</summary>
    private static readonly Regex s_paths = Of(@"\.contabostorage\.com$");

    /// <summary>Addresses that people find beside a bucket, and that are none of a server that takes files.</summary>
    private static readonly (Regex Address, string What, string Instead)[] s_pages =
    [
        (Of(@"(^|\.)console\.aws\.amazon\.com$"), "Amazon's console", "\"s3.REGION.amazonaws.com\""),
        (Of(@"[.-]s3-website[.-].*amazonaws\.com$|^s3-website[.-]"), "for web sites in buckets", "\"s3.REGION.amazonaws.com\""),
        (
            Of(@"\.cloudfront\.net$|\.r2\.dev$|\.cdn\.digitaloceanspaces\.com$"),
            "for reading alone",
            "the endpoint that the service calls S3"
        ),
        (Of(@"^(console|storage)\.cloud\.google\.com$"), "Google's console", "\"storage.googleapis.com\""),
        (Of(@"^(dash\.cloudflare|cloud\.digitalocean)\.com$"), "a console", "the endpoint that it shows for S3"),
        (Of(@"\.(blob|dfs)\.core\.windows\.net$"), "Azure's own storage, which does not speak S3", "a server that does"),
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
