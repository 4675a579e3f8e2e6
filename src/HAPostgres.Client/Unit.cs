using System.Data;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// Guards the connection of a transactional unit of work. Libraries such as Dapper reopen a closed connection, and the remaining
/// statements would then commit outside the transaction.
/// </summary>
internal sealed class Unit : IDisposable
{
    private const string Advice = "RunAsync commits when the delegate returns, and rolls back when it throws.";

    private readonly NpgsqlConnection _connection;
    private readonly NpgsqlTransaction _transaction;
    private bool _isClosed;

    public Unit(NpgsqlConnection connection, NpgsqlTransaction transaction)
    {
        (_connection, _transaction) = (connection, transaction);
        connection.StateChange += OnStateChange;
    }

    public bool IsBroken { get; private set; }

    /// <summary>Throws unless the transaction is still open.</summary>
    public void Check()
    {
        if (_isClosed)
            throw Closed();
        try
        {
            // This property throws if the transaction has ended, also by a COMMIT or ROLLBACK statement.
            _ = _transaction.IsolationLevel;
        }
        catch (InvalidOperationException e)
        {
            throw new InvalidOperationException($"The unit of work ended its own transaction. Remove its commit or rollback. {Advice}", e);
        }
    }

    private void OnStateChange(object sender, StateChangeEventArgs change)
    {
        // Npgsql closes the connection again if this handler throws.
        if (change.CurrentState == ConnectionState.Open)
            throw Closed();
        IsBroken |= _connection.FullState == ConnectionState.Broken;
        _isClosed = true;
    }

    private Exception Closed() =>
        IsBroken
            ? Failures.NotCommitted(new IOException("The connection of the unit of work was lost."))
            : new InvalidOperationException($"The unit of work closed its connection. Remove the call of Close or Dispose. {Advice}");

    public void Dispose() => _connection.StateChange -= OnStateChange;
}
