using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;
using static HAPostgres.Runtime.Tests.RotationCluster;

namespace HAPostgres.Runtime.Tests;

/// <summary>Rotations to a password or a verifier that the operator supplies.</summary>
public class GivenPasswordTests
{
    [Fact]
    public void A_given_password_is_taken() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            Env(cluster).Set(new Dictionary<string, string?> { ["ROLE_SHOP_PASSWORD_NEXT"] = "Given123" });
            await cluster.RunAsync(SecretsCommand.Definition, "rotate", "role_shop_password", "--yes");
            Assert.Equal("Given123", cluster.Roles.Passwords["shop"]);
            Assert.Equal("Given123", Env(cluster)["ROLE_SHOP_PASSWORD"]);
        });

    [Fact]
    public void A_verifier_is_taken_and_never_replaced_by_a_password_that_the_application_does_not_know() =>
        VirtualTime.Run(static async clock =>
        {
            string key = Convert.ToBase64String(new byte[32]),
                verifier = $"SCRAM-SHA-256$4096:c2FsdA==${key}:{key}";
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            Env(cluster).Set(new Dictionary<string, string?> { ["ROLE_SHOP_PASSWORD_NEXT"] = verifier });
            await cluster.RunAsync(SecretsCommand.Definition, "rotate", "shop", "--yes");

            await cluster.RefusesAsync(
                ExitCode.PreconditionMissing,
                "is a SCRAM verifier",
                SecretsCommand.Definition,
                "rotate",
                "shop",
                "--yes"
            );
            Assert.Equal(verifier, cluster.Roles.Passwords["shop"]);

            Env(cluster).Set(new Dictionary<string, string?> { ["HAPOSTGRES_MONITOR_PASSWORD_NEXT"] = verifier });
            await cluster.RefusesAsync(
                ExitCode.PreconditionMissing,
                "letter or digit",
                SecretsCommand.Definition,
                "rotate",
                "monitor_password",
                "--yes"
            );
        });

    [Theory]
    [InlineData("sh op", "letter or digit")]
    [InlineData("SCRAM-SHA-256096:c2FsdA==", "SCRAM verifier")]
    [InlineData("", "current password")]
    public void A_value_that_cannot_be_the_next_password_changes_nothing(string value, string words) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            value = value.Length > 0 ? value : cluster.Roles.Passwords["shop"];
            Env(cluster).Set(new Dictionary<string, string?> { ["ROLE_SHOP_PASSWORD_NEXT"] = value });
            string before = cluster.Picture();
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, words, SecretsCommand.Definition, "rotate", "shop", "--yes");
            Assert.Equal(before, cluster.Picture());
        });
}
