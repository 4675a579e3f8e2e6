using System.Net.Sockets;
using System.Reflection;
using System.Runtime.Loader;

namespace HAPostgres.Client;

/// <summary>Where <see cref="Sockets"/> finds Npgsql's socket, in earlier versions than the one that the other tests run with.</summary>
public sealed class SocketTests
{
    [Theory]
    [InlineData("8")]
    [InlineData("9")]
    [InlineData("10")]
    public void Npgsql_has_its_socket_where_the_client_looks_for_it(string version)
    {
        const BindingFlags Hidden = BindingFlags.Instance | BindingFlags.NonPublic;
        AssemblyLoadContext context = new(version);
        Assembly npgsql = context.LoadFromAssemblyPath(Path.Combine(AppContext.BaseDirectory, "npgsql", version, "Npgsql.dll"));

        Type connector = npgsql.GetType("Npgsql.NpgsqlConnection")!.GetProperty("Connector", Hidden)!.PropertyType;

        Assert.Equal("Npgsql.Internal.NpgsqlConnector", connector.FullName);
        Assert.Equal(typeof(Socket), connector.GetField("_socket", Hidden)!.FieldType);
    }
}
