using Docker.DotNet.Models;
using HAPostgres.Artifacts.Compose;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class StackTests
{
    private static readonly ComposeUpdate s_update = new()
    {
        Monitor = TimeSpan.FromSeconds(30),
        Parallelism = 1,
        Delay = TimeSpan.FromSeconds(5),
        Order = "stop-first",
        FailureAction = "pause",
    };

    private static readonly ComposeService s_service = new()
    {
        Image = "etcd:1",
        Environment = new() { ["B"] = "2", ["A"] = "cost $5" },
        Networks = new() { ["inside"] = new() { Aliases = ["etcd1.orders.internal"] } },
        Volumes = [ComposeMount.Volume("data", "/var/lib/etcd"), ComposeMount.Memory("/dev/shm", 1024)],
        Secrets =
        [
            new()
            {
                Source = "ca",
                Target = "ca.crt",
                Uid = "999",
                Gid = "999",
                Mode = UnixFileMode.UserRead,
            },
        ],
        CapDrop = ["ALL"],
        ReadOnly = true,
        StopGracePeriod = TimeSpan.FromSeconds(90),
        Healthcheck = new()
        {
            Test = ["CMD", "check"],
            Interval = TimeSpan.FromSeconds(10),
            Timeout = TimeSpan.FromSeconds(5),
            Retries = 6,
            StartPeriod = TimeSpan.FromMinutes(2),
            StartInterval = TimeSpan.FromSeconds(2),
        },
        Logging = new()
        {
            Driver = "json-file",
            Options = new() { ["max-size"] = "50m" },
        },
        Ports = [Port(5001), Port(5000)],
        Deploy = new()
        {
            Mode = "replicated",
            Replicas = 1,
            EndpointMode = "dnsrr",
            Placement = new() { Constraints = ["node.labels.etcd == a"] },
            Resources = new()
            {
                Limits = new()
                {
                    Cpus = 0.5m,
                    Memory = new(1L << 30),
                    Pids = 64,
                },
                Reservations = new() { Cpus = 0.25m, Memory = new(512L << 20) },
            },
            RestartPolicy = new() { Condition = "any", Delay = TimeSpan.FromSeconds(5) },
            UpdateConfig = s_update,
            RollbackConfig = s_update,
        },
    };

    private static ComposePort Port(uint number) =>
        new()
        {
            Target = number,
            Published = number,
            Protocol = "tcp",
            Mode = "host",
        };

    private static ServiceSpec Translate(ComposeService service, string secret = "orders_ca_v1")
    {
        ComposeFile file = new()
        {
            Networks = new()
            {
                ["inside"] = new() { Driver = "overlay", Internal = true },
            },
            Volumes = new() { ["data"] = new() { Driver = "local" } },
            Secrets = new()
            {
                ["ca"] = new() { Name = secret, External = true },
            },
        };
        SwarmIds ids = new(
            new Dictionary<string, string> { ["orders_inside"] = "n1" },
            new Dictionary<string, string>(),
            new Dictionary<string, string> { [secret] = "s1" }
        );
        return new ServiceTranslator(new StackNames("orders", file), ids).Translate("etcd1", service);
    }

    [Fact]
    public void A_service_becomes_the_specification_that_docker_stack_deploy_sends()
    {
        ServiceSpec spec = Translate(s_service);
        ContainerSpec container = spec.TaskTemplate!.ContainerSpec!;
        Assert.Equal("orders_etcd1", spec.Name);
        Assert.Equal("orders", spec.Labels!["com.docker.stack.namespace"]);
        Assert.Equal("etcd:1", spec.Labels["com.docker.stack.image"]);
        Assert.Equal(["A=cost $5", "B=2"], container.Env!);
        Assert.Equal("orders_data", container.Mounts![0].Source);
        Assert.Equal(1024, container.Mounts[1].TmpfsOptions!.SizeBytes);
        Assert.Equal(
            ("s1", "orders_ca_v1", 256u),
            (container.Secrets![0].SecretID, container.Secrets[0].SecretName, container.Secrets[0].File!.Mode)
        );
        Assert.Equal(TimeSpan.FromSeconds(90), container.StopGracePeriod);
        Assert.Equal(["etcd1.orders.internal", "etcd1"], spec.TaskTemplate.Networks![0].Aliases!);
        Assert.Equal([5000u, 5001u], spec.EndpointSpec!.Ports!.Select(static p => p.PublishedPort!.Value));
        Assert.Equal(500_000_000, spec.TaskTemplate.Resources!.Limits!.NanoCPUs);
        Assert.Equal(512L << 20, spec.TaskTemplate.Resources.Reservations!.MemoryBytes);
    }

    [Fact]
    public void Equal_services_differ_nowhere_and_an_edit_is_named_by_its_path()
    {
        ServiceSpec service = Translate(s_service);
        Assert.Empty(SpecComparer.Differences(service, Translate(s_service)));
        SpecDifference difference = Assert.Single(
            SpecComparer.Differences(service, Translate(s_service with { StopGracePeriod = TimeSpan.FromMinutes(2) }))
        );
        Assert.Equal("TaskTemplate.ContainerSpec.StopGracePeriod", difference.Path);
        SpecDifference version = Assert.Single(SpecComparer.Differences(service, Translate(s_service, "orders_ca_v2")));
        Assert.Equal(("SecretName=orders_ca_v1", "SecretName=orders_ca_v2"), (version.From, version.To));
    }
}
