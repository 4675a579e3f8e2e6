using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class ApplicationStackTests
{
    private const string Manifest = """{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "roles": ["shop"] } }""";

    private const string Password = "orders_role_shop_password_v1";

    [Fact]
    public void A_rotation_changes_the_fragment_and_names_every_service_with_the_old_password() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            using SwarmClient swarm = cluster.Swarm.Connect();
            string id = (await SwarmSecrets.ReadAsync(swarm, CancellationToken.None)).Find(Password)!.ID!;
            string[] services = ["web", "worker"];
            foreach (string name in services)
                await swarm.CreateServiceAsync(
                    new()
                    {
                        Name = name,
                        Mode = new() { Replicated = new() { Replicas = 0 } },
                        TaskTemplate = new()
                        {
                            ContainerSpec = new() { Image = "shop", Secrets = [InternalJob.Reference("password", id, Password)] },
                        },
                    },
                    CancellationToken.None
                );

            string said = (await cluster.RunAsync(SecretsCommand.Definition, "rotate", "shop", "--yes")).Said;
            JsonElement secrets = (await cluster.RunAsync(SecretsCommand.Definition, "stack")).Json.GetProperty("secrets");

            Assert.All(services, name => Assert.Matches($"--secret-rm {Password} --secret-add source={Password}.2,.* {name}", said));
            Assert.Equal(
                ["ca.crt orders_ca.crt_v1", $"role_shop_password {Password}.2"],
                secrets.EnumerateObject().Select(static s => $"{s.Name} {s.Value.GetProperty("name")}").Order()
            );
        });
}
