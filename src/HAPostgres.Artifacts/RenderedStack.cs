using HAPostgres.Artifacts.Compose;
using HAPostgres.Artifacts.Patroni;
using HAPostgres.Artifacts.Stack;
using HAPostgres.Artifacts.Templates;

namespace HAPostgres.Artifacts;

/// <summary>What a topology asks of a swarm. The rendered files say the same to people and to <c>docker stack deploy</c>.</summary>
/// <param name="Configs">What the stack's configs hold, by their keys.</param>
/// <param name="Dynamic">Patroni's dynamic configuration.</param>
internal sealed record RenderedStack(
    ComposeFile Compose,
    IReadOnlyDictionary<string, string> Configs,
    IReadOnlyDictionary<string, object> Dynamic
)
{
    public static RenderedStack Of(ClusterTopology topology)
    {
        ConfigFiles configs = new(topology, new TemplateRenderer(TemplateSet.Embedded, TemplateModel.Of(topology)));
        return new(
            StackFile.Build(topology, configs),
            configs.All.ToDictionary(static c => c.Key, static c => c.Artifact.Text),
            BootstrapConfiguration.Dynamic(topology)
        );
    }
}
