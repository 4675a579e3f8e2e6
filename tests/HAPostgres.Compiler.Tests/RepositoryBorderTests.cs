using Xunit;

namespace HAPostgres;

/// <summary>Where a repository lies, as its parts see it: what just fits, and what just does not.</summary>
public class RepositoryBorderTests
{
    /// <summary>A rule, a backup that just keeps it, and one that just breaks it.</summary>
    public static TheoryData<string, string, string> Backups =>
        new()
        {
            { "HAPG1013", Bucket("s3.example", Own), Bucket("LocalHost:9000", Own + PathStyle) },
            { "HAPG1013", Bucket("10.0.0.1", Own + PathStyle), Bucket("127.0.1.1", Own + PathStyle) },
            { "HAPG9118", Bucket("198.51.100.7", Own + PathStyle), Bucket("198.51.100.7", Own) },
            { "HAPG9118", Bucket("s3.example"), Bucket("orders.s3.example") },
            { "HAPG9118", Bucket("orders.s3.example", PathStyle), Bucket("orders.example") },
            { "HAPG9119", Bucket("s3.example:8080"), Bucket("s3.example:80") },
            { "HAPG9119", Bucket("172.32.0.1", PathStyle), Bucket("172.31.0.1", PathStyle) },
            { "HAPG9119", Bucket("192.169.0.1", PathStyle), Bucket("192.168.0.1", PathStyle) },
            { "HAPG9119", Bucket("11.0.0.1", PathStyle), Bucket("10.0.0.1", PathStyle) },
            { "HAPG9119", Bucket("s3.local", Own + PathStyle), Bucket("s3.local", PathStyle) },
            { "HAPG9119", Bucket("s3.local", Own + PathStyle), Bucket("s3.local", Own) },
            { "HAPG9119", Bucket("eu2.contabostorage.com", PathStyle), Bucket("eu2.contabostorage.com") },
            { "HAPG9119", Bucket("s3.example:9000"), Bucket("s3.example:9001") },
            { "HAPG9119", Bucket("s3.example:7481"), Bucket("s3.example:7480") },
            { "HAPG9119", Bucket("s3.amazonaws.com"), Bucket("eu-west-1.console.aws.amazon.com") },
            { "HAPG9119", Bucket("storage.googleapis.com"), Bucket("storage.cloud.google.com") },
            { "HAPG9119", Bucket("fra1.digitaloceanspaces.com"), Bucket("fra1.cdn.digitaloceanspaces.com") },
            { "HAPG9119", Bucket("windows.example"), Bucket("x.blob.core.windows.net") },
            { "HAPG9115", Bucket(Cloudflare, Region("auto")), Bucket(Cloudflare, Region("eu-central-1")) },
            { "HAPG9115", Bucket(Cloudflare), Bucket(Cloudflare, Region("europe")) },
            {
                "HAPG9116",
                Repositories(OfAmazon("x", "s3"), OfAmazon("y", "s3.dualstack", "others")),
                Repositories(OfAmazon("x", "s3"), OfAmazon("y", "s3.dualstack"))
            },
            { "HAPG9106", Scheduled("0 1 1 */3 *", "daily"), Scheduled("0 1 1 */4 *", "daily") },
            { "HAPG9106", Scheduled("monthly", "daily"), Scheduled("0 1 29 2 *", "daily") },
            { "HAPG9119", Bucket("minio", Own + PathStyle), Bucket("minio", Own) },
            { "HAPG9119", Bucket("minio", Own + PathStyle), Bucket("minio", PathStyle) },
            { "HAPG9119", Bucket("s3.amazonaws.com"), Bucket("s3.amazonaws.com", Own) },
            { "HAPG9119", Bucket("oss.aliyuncs.com"), Bucket("oss.aliyuncs.com", PathStyle) },
            { "HAPG9119", Bucket(Wasabi, Region("eu-central-2")), Bucket(Wasabi) },
            { "HAPG9120", Repositories(InBucket("x", "/x"), InBucket("y", "/x")), Repositories(InBucket("x", "/x"), InBucket("x", "/y")) },
            { "HAPG9120", Repositories(OnServer("x", "/x"), OnServer("y", "/x")), Repositories(OnServer("x", "/x"), OnServer("x", "/y")) },
            { "HAPG9120", Repositories(OnServer("x", "/tmpfs")), Repositories(OnServer("x", "/tmp")) },
            { "HAPG9121", Scheduled("weekly", "daily"), Scheduled("daily", "daily") },
            { "HAPG9121", Scheduled("sunday 01:00", "sunday 02:00"), Scheduled("weekly", "sunday 01:00") },
            { "HAPG9121", Scheduled("0 1 * * 0", "0 1 1 * 0"), Scheduled("0 1 * * 0,3", "0 1 * * 3") },
            { "HAPG9121", Scheduled("0 1 1 * 0", "0 1 1 * 3"), Scheduled("0 1 1 * 0", "0 1 1 * 0") },
            { "HAPG9121", Scheduled("0 1 1 2-12 *", "0 1 1 1-2 *"), Scheduled("0 1 1 2-12 *", "0 1 1 5-6 *") },
            { "HAPG9121", Scheduled("weekly", "monthly", "daily"), Scheduled("weekly", "6h", "12h") },
            { "HAPG7041", Limited("128MB"), Limited("127MB") },
            { "HAPG7041", Limited("20MB", "never"), Limited("19MB", "never") },
            { "HAPG9003", Restored("2h", "weekly"), Restored("1h", "weekly") },
            { "HAPG9003", Restored("1h", "0 1 * * 0,3"), Restored("7h", "monthly") },
            { "HAPG9003", Restored("1h", "0 1 1-31/6 * *"), Restored("1h", "0 1 1,8,15,22 * *") },
        };

    [Theory]
    [MemberData(nameof(Backups))]
    public void A_repository_fits_until_it_does_not(string id, string inside, string outside)
    {
        Assert.Empty(Compile(inside).Diagnostics);
        Assert.Equal(id, Assert.Single(Compile(outside).Diagnostics).Rule.Id);
    }

    /// <summary>Five full backups in 200GB, compressed to a third: 120GB of data.</summary>
    [Theory]
    [InlineData("1200GB", 0)]
    [InlineData("1201GB", 1)]
    public void A_repository_has_room_for_what_it_keeps(string disk, int findings)
    {
        const string Repository =
            """ "patroni": { "members": ["a", "b"], "synchronousModeStrict": true }, "backup": { "repositories": [{ "host": "c" }] } """;
        string hosts = string.Join(", ", "ab".Select(h => $$"""{ "name": "{{h}}", "disk": "{{disk}}" }"""));
        CompilationResult result = Samples.Compile(
            $$"""{ "name": "orders", "hosts": [{{hosts}}, { "name": "c", "disk": "200GB" }], {{Repository}} }"""
        );
        Assert.Equal(Enumerable.Repeat("HAPG9122", findings), result.Diagnostics.Select(static d => d.Rule.Id));
    }

    private const string PathStyle = ", \"pathStyle\": true",
        Own = ", \"ownAuthority\": true";

    private const string Wasabi = "s3.eu-central-2.wasabisys.com",
        Cloudflare = "0123456789abcdef.r2.cloudflarestorage.com";

    private static string Region(string region) => $", \"region\": \"{region}\"";

    private static string Bucket(string endpoint, string more = "") =>
        Repositories($$"""{ "s3": { "bucket": "orders", "endpoint": "{{endpoint}}"{{more}} } }""");

    private static string InBucket(string bucket, string path) =>
        $$"""{ "name": "in-{{bucket}}{{path[1]}}", "s3": { "bucket": "of-{{bucket}}", "endpoint": "s3.example", "path": "{{path}}" } }""";

    private static string OfAmazon(string name, string server, string bucket = "orders") =>
        $$"""
            { "name": "{{name}}",
              "s3": { "bucket": "{{bucket}}", "endpoint": "{{server}}.eu-west-1.amazonaws.com", "region": "eu-west-1" } }
            """;

    private static string OnHost(string host, string path) =>
        $$"""{ "name": "on-{{host}}{{path[1]}}", "host": "{{host}}", "directory": "{{path}}" }""";

    private static string OnServer(string host, string path) =>
        $$"""
            { "name": "on-{{host}}{{path[1]}}",
              "sftp": { "host": "{{host}}", "path": "{{path}}", "fingerprint": "SHA256:{{new string('A', 43)}}" } }
            """;

    private static string Repositories(params string[] repositories) => $"\"repositories\": [{string.Join(", ", repositories)}]";

    private static string Scheduled(string full, string differential, string incremental = "never") =>
        $$"""
            {{Repositories(OnHost("c", "/x"))}},
            "schedule": { "full": "{{full}}", "differential": "{{differential}}", "incremental": "{{incremental}}" }
            """;

    private static string Limited(string memory, string verified = "weekly") =>
        $$"""
            {{Repositories(OnHost("c", "/x"))}}, "verify": "{{verified}}",
            "resources": { "limits": { "memory": "{{memory}}" }, "reservations": { "memory": "16MB" } }
            """;

    /// <summary>Also ends the section, to state an objective.</summary>
    private static string Restored(string time, string full) =>
        $$"""
            {{Repositories(OnHost("c", "/x"))}}, "schedule": { "full": "{{full}}", "differential": "never" } },
            "objectives": { "restoreTime": "{{time}}"
            """;

    private static CompilationResult Compile(string backup) =>
        Samples.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], "backup": { {{backup}} } }""");
}
