using System.Text.Json;
using HAPostgres.Client.Specification;

// All suites use the same database.
[assembly: Xunit.CollectionBehavior(Xunit.CollectionBehavior.CollectionPerAssembly)]

if (args is not [var name, var connectionString] || !Enum.TryParse(name, out Mode mode))
{
    Console.Error.WriteLine($"Usage: HAPostgres.Client.Specification {string.Join('|', Enum.GetNames<Mode>())} CONNECTION-STRING");
    Console.Error.WriteLine("The suites drop the schema public of that database. Each test's result is printed as a line of JSON.");
    return 2;
}

using Provider provider = new(mode, connectionString);
Provider.Current = provider;
return await Runner.RunAsync(static result => Console.WriteLine(JsonSerializer.Serialize(result))) ? 0 : 1;
