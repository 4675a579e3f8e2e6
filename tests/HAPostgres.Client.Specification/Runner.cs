using Xunit.Abstractions;
using Xunit.Sdk;

namespace HAPostgres.Client.Specification;

/// <summary>Runs the xunit 2 tests of this assembly in this process.</summary>
internal sealed class Runner(Action<Result> report) : Xunit.LongLivedMarshalByRefObject, IMessageSink
{
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _failedOutsideTests;

    /// <returns>False if there was an error outside the tests, for example in the cleanup of a fixture.</returns>
    public static async Task<bool> RunAsync(Action<Result> report)
    {
        Runner runner = new(report);
        using XunitTestFramework framework = new(runner);
        framework.GetExecutor(typeof(Runner).Assembly.GetName()).RunAll(runner, new DefaultOptions(), new DefaultOptions());
        await runner._finished.Task;
        return !runner._failedOutsideTests;
    }

    public bool OnMessage(IMessageSinkMessage message)
    {
        switch (message)
        {
            case ITestPassed passed:
                Report(passed, Result.Passed);
                break;
            case ITestSkipped skipped:
                Report(skipped, Result.Skipped);
                break;
            case ITestFailed failed:
                Report(failed, Describe(failed), string.Join('\n', failed.StackTraces));
                break;
            case IFailureInformation error:
                Console.Error.WriteLine(Describe(error));
                _failedOutsideTests = true;
                break;
            case ITestAssemblyFinished:
                _finished.SetResult();
                break;
        }
        return true;
    }

    private void Report(ITestMessage message, string outcome, string? stackTrace = null)
    {
        string suite = message.TestClass.Class.Name;
        report(new(suite.Split('.')[^1], message.Test.DisplayName[(suite.Length + 1)..], outcome, stackTrace));
    }

    private static string Describe(IFailureInformation failure) =>
        string.Join(" ---> ", failure.ExceptionTypes.Zip(failure.Messages, static (type, text) => $"{type}: {text}"));

    private sealed class DefaultOptions : ITestFrameworkDiscoveryOptions, ITestFrameworkExecutionOptions
    {
        public TValue GetValue<TValue>(string name) => default!;

        public void SetValue<TValue>(string name, TValue value) => throw new NotSupportedException();
    }
}
