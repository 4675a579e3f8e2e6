using System.Data;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// Notices when the application can send commands on the connection of a context without EF Core, as Dapper does. No interceptor sees such
/// commands. Outside a transaction they commit immediately, so the running attempts must not be repeated.
/// </summary>
internal sealed class DirectUse(ContextSession session)
{
    private bool _isHeldByQuery;

    /// <summary>Whether EF Core is opening the connection.</summary>
    public bool IsOpening { get; set; }

    /// <summary>Records that the application has the open connection.</summary>
    public void Note()
    {
        if (session.HasSystemTransaction)
            session.WatchSystemTransaction();
        else
            Attempt.NoteCommit();
    }

    /// <summary>Records that an operation has opened the connection and has not closed it.</summary>
    /// <param name="byQuery">Whether the connection is open only until the buffered results have been enumerated.</param>
    public void NoteLeftOpen(bool byQuery)
    {
        _isHeldByQuery = byQuery;
        if (!byQuery && !session.HasTransaction)
            Note();
    }

    public void OnStateChange(object sender, StateChangeEventArgs e)
    {
        bool isDirect =
            e.CurrentState == ConnectionState.Open
                ? !IsOpening
                : _isHeldByQuery && sender is NpgsqlConnection { FullState: ConnectionState.Broken };
        _isHeldByQuery = false;
        // A unit does not let the application reopen its connection.
        if (isDirect && session.Unit is null && Attempt.Current is not null && Operation.Current?.Kind != OperationKind.Single)
            Note();
    }
}
