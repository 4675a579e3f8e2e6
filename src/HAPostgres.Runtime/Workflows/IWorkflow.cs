using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows;

/// <summary>An operation that <see cref="WorkflowRunner"/> executes. The desired state is passed to its constructor.</summary>
/// <typeparam name="TState">The observed state.</typeparam>
internal interface IWorkflow<TState>
{
    OperationKind Kind { get; }

    /// <summary>Whether the operation waits for an unreachable manager. Its service updates must be safe to apply twice.</summary>
    bool RetriesRequests => false;

    /// <summary>Reads the state and checks the prerequisites. Changes nothing.</summary>
    /// <param name="unfinished">The record that an interrupted run of this kind left; null if there is none.</param>
    Task<TState> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel);

    /// <summary>A pure function that returns the steps from this state to the desired one. It may include finished steps.</summary>
    IEnumerable<Step> Plan(TState state);

    /// <summary>The prompts before the first step.</summary>
    IEnumerable<Confirmation> Confirmations(TState state);

    /// <summary>What the runner records in the swarm before each step.</summary>
    Checkpoint Checkpoint(TState state);

    /// <summary>Returns the state for the next plan.</summary>
    /// <param name="finished">The step that has just ended; null after the confirmation and after a <see cref="ReplanException"/>.</param>
    Task<TState> RefreshAsync(TState state, Step? finished, CancellationToken cancel) => Task.FromResult(state);

    /// <summary>Runs after a failure or Ctrl-C, if this process still holds the lock.</summary>
    /// <returns>Whether the operation was undone, so that it is no longer unfinished.</returns>
    Task<bool> UndoAsync(TState state) => Task.FromResult(false);
}

/// <param name="Text">A yes/no question or, with <paramref name="Name"/>, a warning.</param>
/// <param name="Name">The name that must be typed; null if <c>--yes</c> is sufficient.</param>
/// <param name="Given">The value of <c>--confirm</c>.</param>
internal sealed record Confirmation(string Text, string? Name = null, string? Given = null)
{
    /// <summary>Identifies the prompt across plans, if its text contains an estimate.</summary>
    public string Key { get; init; } = Text;
}

/// <summary>The parts of an <see cref="UnfinishedOperation"/> that the operation supplies.</summary>
internal sealed record Checkpoint(string Name, string Remedy, object? Data = null)
{
    public Invocation? Command { get; init; }

    public static Checkpoint Of(string name, string command, string purpose = "to finish it", object? data = null) =>
        new(name, $"Run '{command}' {purpose}.", data) { Command = new(command) };

    /// <summary>
    /// Describes a state in which the cluster serves clients, and in which the operation stays unfinished after its last step.
    /// </summary>
    public string? Standing { get; init; }
}

/// <summary>An operation that is ready to be previewed, confirmed and executed, possibly together with others.</summary>
internal sealed record PlannedOperation(IReadOnlyList<Step> Steps, IEnumerable<Confirmation> Confirmations, Func<Task> Run);

/// <param name="Steps">The steps that were executed or, in a dry run, planned.</param>
internal sealed record Outcome<TState>(TState State, IReadOnlyList<Step> Steps);
