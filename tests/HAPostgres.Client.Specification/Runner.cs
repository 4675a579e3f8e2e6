using Xunit;
using Xunit.Sdk;
using Xunit.v3;

namespace HAPostgres.Client.Specification;

/// <summary>Runs the tests of this assembly in this process, one at a time.</summary>
internal sealed class Runner(Action<Result> report) : IMessageSink
{
    private string _suite = "";
    private string _test = "";
    private bool _failedOutsideTests;

    /// <returns>False if there was an error outside the tests, for example in the cleanup of a fixture.</returns>
    public static async Task<bool> RunAsync(Action<Result> report)
    {
        Runner runner = new(report);
        List<ITestCase> cases = [];
        TestContext.SetForInitialization(diagnosticMessageSink: null, diagnosticMessages: false, internalDiagnosticMessages: false);
        await using XunitTestFramework framework = new();
        await framework
            .GetDiscoverer(typeof(Runner).Assembly)
            .Find(
                found =>
                {
                    cases.Add(found);
                    return new(true);
                },
                new DefaultOptions()
            );
        await framework.GetExecutor(typeof(Runner).Assembly).RunTestCases(cases, runner, new DefaultOptions());
        return !runner._failedOutsideTests;
    }

    public bool OnMessage(IMessageSinkMessage message)
    {
        switch (message)
        {
            case ITestClassStarting suite:
                _suite = suite.TestClassName;
                break;
            case ITestStarting test:
                _test = test.TestDisplayName;
                break;
            case ITestPassed:
                Report(Result.Passed);
                break;
            case ITestSkipped:
                Report(Result.Skipped);
                break;
            case ITestFailed failed:
                Report(Describe(failed), string.Join('\n', failed.StackTraces));
                break;
            case IErrorMetadata error:
                Console.Error.WriteLine(Describe(error));
                _failedOutsideTests = true;
                break;
        }
        return true;
    }

    private void Report(string outcome, string? stackTrace = null) =>
        report(new(_suite.Split('.')[^1], _test[(_suite.Length + 1)..], outcome, stackTrace));

    private static string Describe(IErrorMetadata failure) =>
        string.Join(" ---> ", failure.ExceptionTypes.Zip(failure.Messages, static (type, text) => $"{type}: {text}"));

    private sealed class DefaultOptions : ITestFrameworkDiscoveryOptions, ITestFrameworkExecutionOptions
    {
        public TValue? GetValue<TValue>(string name) => default;

        public void SetValue<TValue>(string name, TValue value) => throw new NotSupportedException();

        public string ToJson() => "{}";
    }
}
