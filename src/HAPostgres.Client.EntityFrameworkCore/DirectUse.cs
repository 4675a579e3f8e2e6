using System.Data;
using System.Data.Common;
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

    /// <summary>The connection that EF Core has created for the context.</summary>
    public DbConnection? Observed { get; private set; }

    /// <summary>How often the connection has been closed.</summary>
    public int Closes { get; private set; }

    /// <summary>How often the connection has been lost.</summary>
    public int Breaks { get; private set; }

    public void Observe(DbConnection created)
    {
        Observed = created;
        // Npgsql's pool keeps the last connection object of each session, which must not keep the context.
        WeakReference<DirectUse> weak = new(this);
        created.StateChange += (sender, change) =>
        {
            if (weak.TryGetTarget(out DirectUse? use))
                use.OnStateChange(sender, change);
        };
    }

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
        bool isBroken = sender is NpgsqlConnection { FullState: ConnectionState.Broken };
        Closes += e.CurrentState == ConnectionState.Closed ? 1 : 0;
        Breaks += isBroken ? 1 : 0;
        bool isDirect = e.CurrentState == ConnectionState.Open ? !IsOpening : _isHeldByQuery && isBroken;
        _isHeldByQuery = false;
        // A unit does not let the application reopen its connection.
        if (isDirect && session.Unit is null && Attempt.Current is not null && Operation.Current?.Kind != OperationKind.Single)
            Note();
    }
}
