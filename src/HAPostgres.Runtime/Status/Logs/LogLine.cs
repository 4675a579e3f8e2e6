namespace HAPostgres.Runtime.Status.Logs;

/// <summary>A line of a service's log.</summary>
/// <param name="Time">When the engine got it, as it writes times: in UTC, with nine digits of a second, so that they sort as text.</param>
/// <param name="Service">Its name inside the stack.</param>
/// <param name="Level">One of <see cref="LogLevels.All"/>; null where it is not known.</param>
internal sealed record LogLine(string Time, string Service, string? Level, string Text);
