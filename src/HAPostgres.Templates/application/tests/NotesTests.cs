using System.Net.Http.Json;
using Microsoft.AspNetCore.Mvc.Testing;
using Xunit;

namespace Application.Tests;

/// <summary>Runs the application in the Development environment, against the local PostgreSQL server.</summary>
public sealed class NotesTests(WebApplicationFactory<Program> application) : IClassFixture<WebApplicationFactory<Program>>
{
    [Fact]
    public async Task A_stored_note_can_be_read()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        using HttpClient client = application.CreateClient();

        using HttpResponseMessage stored = await client.PostAsJsonAsync("/notes", new { text = "tea" }, cancel);
        long id = await stored.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<long>(cancel);

        Assert.Equal("""{"text":"tea"}""", await client.GetStringAsync($"/notes/{id}", cancel));
    }
}
