using HAPostgres;
using HAPostgres.Rules;

ClusterTopology copy = TopologyJson.Read(TopologyJson.Write(Acme.Orders.Topology), known: null);
CompilationResult wrong = ManifestCompiler.Compile(new("cluster.hapg.json", """{ "name": "x", "hosts": ["a", "b", "c"], "y": 1 }"""));
RuleDescriptor rule = wrong.Diagnostics.First(static d => d.Rule.Severity == RuleSeverity.Error).Rule;
Console.WriteLine(
    $"{copy.Name} {copy.Hosts.Count} {Acme.Orders.Members.B.Name} {rule.Id} {RuleCatalogue.All.Contains(rule)} "
        + typeof(TopologyJson).Assembly.GetName().Name
);
return await HAPostgres.Runtime.DeployProgram.RunAsync(Acme.Orders.Topology, ["--help"]);
