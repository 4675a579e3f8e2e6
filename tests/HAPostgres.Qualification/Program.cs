// Takes one cluster through a list of scenarios. build/test.sh runs it, and docs/contributing/testing.md describes it.
using System.Globalization;
using HAPostgres.Qualification;

// build/test-part.sh reports the result of a test project.
if (args is ["--record", string test, string exitCode, string tested, string seconds, string details])
{
    ResultsPage.Published.Record(test, exitCode == "0", tested, int.Parse(seconds, CultureInfo.InvariantCulture), details);
    return 0;
}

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

string commit = await Repository.TestedCommit();
TestLabs.Select();
await using FileStream reservation = TestLabs.Reserve();
await using LabTestBed bed = new();
Results results = await new Runner(bed, Path.Combine(Repository.Root, "TestResults"), ResultsPage.Published, Console.Out).Run(part, commit);

// build/test-results.awk reads the format of "dotnet test".
Console.WriteLine($"The results are in TestResults/{part.Name}.json.");
Console.WriteLine($"  failed: {results.Count(Verdict.Failed)}\n  succeeded: {results.Count(Verdict.Passed)}");
return results.Count(Verdict.Failed) == 0 ? 0 : 1;
