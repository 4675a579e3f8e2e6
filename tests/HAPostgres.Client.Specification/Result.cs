namespace HAPostgres.Client.Specification;

/// <summary>The result of one test case of a suite.</summary>
/// <param name="Test">The method's name with the arguments of the case.</param>
/// <param name="Outcome"><see cref="Passed"/>, <see cref="Skipped"/>, or the types and messages of the test's exceptions.</param>
internal sealed record Result(string Suite, string Test, string Outcome, string? StackTrace = null)
{
    public const string Passed = "passed";
    public const string Skipped = "skipped";
}
