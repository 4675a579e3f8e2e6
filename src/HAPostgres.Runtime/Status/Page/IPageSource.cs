namespace HAPostgres.Runtime.Status.Page;

/// <summary>The content that <see cref="StatusServer"/> serves.</summary>
internal interface IPageSource
{
    /// <summary>The current state as an SVG image.</summary>
    /// <param name="stacked">Whether the hosts are drawn one below the other, for a narrow screen.</param>
    string Drawing(bool stacked);

    /// <summary>Each new state as one line of JSON. While this is enumerated, the page counts as open.</summary>
    IAsyncEnumerable<string> EventsAsync(CancellationToken cancel);
}
