// Takes one cluster through a list of scenarios. build/test.sh runs it, and docs/contributing/testing.md describes it.
using HAPostgres.Qualification;

Part part;
try
{
    part = Part.Select(ScenarioList.Parts, args);
}
catch (ArgumentException error)
{
    Console.Error.WriteLine(error.Message);
    return 2;
}

string[] describe = ["describe", "--always", "--dirty", "--abbrev=40", "--exclude=*"];
string commit = (await Shell.Run("git", describe, LiveCluster.Bound)).Succeeded().Output.Trim();
TestLabs.Select();
await using FileStream reservation = TestLabs.Reserve();
await using LabTestBed bed = new();
Results results = await new Runner(bed, Path.Combine(Repository.Root, "TestResults"), Console.Out).Run(part, commit);

// build/test-results.awk reads the format of "dotnet test".
Console.WriteLine($"The results are in TestResults/{part.Name}.json.");
Console.WriteLine($"  failed: {results.Count(Verdict.Failed)}\n  succeeded: {results.Count(Verdict.Passed)}");
return results.Count(Verdict.Failed) == 0 ? 0 : 1;
