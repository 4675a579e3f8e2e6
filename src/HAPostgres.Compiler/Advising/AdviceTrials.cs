namespace HAPostgres;

/// <summary>
/// Tries a diagnostic's advice before the user sees it. If an edit requires a change to another setting, that change is added to the
/// message. An option of <see cref="Advice.OneOf(string[])"/> that does not work is omitted. A rule therefore need not know other rules.
/// </summary>
internal sealed class AdviceTrials(Trials trials, ManifestDiagnostic diagnostic)
{
    private const int MaxFurtherSteps = 3;

    public ManifestDiagnostic Complete()
    {
        if (diagnostic.Choice != AdviceChoice.All && diagnostic.Options.Count > 0)
            return new AdviceTrials(trials, Choose()).Complete();
        if (diagnostic.Advice.Count == 0 || trials.IsExhausted)
            return diagnostic;
        Outcome[] outcomes = [.. diagnostic.Advice.Select(Try)];
        string message = diagnostic.Message;
        if (diagnostic.Options.Count > 0 && !trials.IsExhausted)
        {
            Quality best = outcomes.Max(static o => o.Quality);
            outcomes = [.. outcomes.Where(o => o.Quality == best)];
            string[] places = [diagnostic.Place, .. diagnostic.Advice.SelectMany(static edits => edits).Select(static e => e.Path)];
            int fewest = outcomes.Min(o => trials.ErrorsLeftAt(places, o.Edits));
            outcomes = [.. outcomes.Where(o => trials.ErrorsLeftAt(places, o.Edits) == fewest)];
            message = message.Replace(Advice.Join(diagnostic.Options), Advice.Join([.. outcomes.Select(o => diagnostic.Options[o.Index])]));
        }
        foreach (Outcome outcome in outcomes)
        {
            EquatableArray<ManifestEdit> own = diagnostic.Advice[outcome.Index];
            if (outcome.Edits.Count > own.Count)
                message +=
                    $"{(message[message.Length - 1] is '.' or '?' ? "" : ".")} If you {string.Join(" and ", own)}, also "
                    + string.Join(" and ", outcome.Edits.Skip(own.Count));
        }
        return diagnostic with { Message = message, Advice = outcomes.Select(static o => o.Edits).ToEquatableArray(), Options = default };
    }

    /// <summary>Keeps the first option that works. If none works, keeps the last, which is the most cautious.</summary>
    private ManifestDiagnostic Choose()
    {
        // A further change is acceptable for a corrected word, but not for a guessed number or a new key.
        int steps = diagnostic.Choice == AdviceChoice.FirstWithoutError ? MaxFurtherSteps : 0;
        int chosen = (diagnostic.Choice == AdviceChoice.FirstWithoutWarning ? Find(0, withoutWarnings: true) : null)
            ?? Find(steps, withoutWarnings: false)
            ?? Find(MaxFurtherSteps, withoutWarnings: false)
            ?? (trials.IsExhausted ? 0 : diagnostic.Advice.Count - 1);
        return diagnostic with
        {
            Message = diagnostic.Message.Replace(Advice.Join(diagnostic.Options), Advice.Join([diagnostic.Options[chosen]])),
            Advice = EquatableArray.Of(diagnostic.Advice[chosen]),
            Options = default,
        };
    }

    private int? Find(int steps, bool withoutWarnings)
    {
        for (int i = 0; i < diagnostic.Advice.Count; i++)
        {
            EquatableArray<ManifestEdit> edits = diagnostic.Advice[i];
            if (Extend(edits, edits.Any(static e => e.NewName is not null) ? 0 : steps, withoutWarnings) is not null)
                return i;
        }
        return null;
    }

    private Outcome Try(EquatableArray<ManifestEdit> edits, int index) =>
        // A corrected key keeps its value, which no rule has checked yet. An error in that value is a second mistake.
        edits.Any(static e => e.NewName is not null)
            ? new(index, edits, Quality.Good)
        : Extend(edits, MaxFurtherSteps, withoutWarnings: true) is { } clean
            ? new(index, clean, IsSimple(clean.Skip(edits.Count)) ? Quality.Good : Quality.NeedsSeveralChanges)
        : Extend(edits, MaxFurtherSteps, withoutWarnings: false) is { } valid ? new(index, valid, Quality.CausesWarning)
        : new(index, edits, Quality.Fails);

    /// <summary>An option is redundant if it also requires a change to the setting of another option.</summary>
    private bool IsSimple(IEnumerable<ManifestEdit> further) =>
        further.Count() <= 1 && !further.Any(e => diagnostic.Advice.Any(other => other.Any(e.Undoes)));

    /// <returns>The edits, followed by those that they require. Null if no such edits were found.</returns>
    private EquatableArray<ManifestEdit>? Extend(EquatableArray<ManifestEdit> edits, int steps, bool withoutWarnings)
    {
        if (trials.After(edits) is not { } after)
            return null;
        ManifestDiagnostic? next = trials.Remaining(diagnostic, after)
            ?? trials.New(RuleSeverity.Error, after)
            ?? (withoutWarnings ? trials.New(RuleSeverity.Warning, after) : null);
        if (next is null)
            return edits;
        if (steps == 0)
            return null;
        return next
            .Advice.Where(further => !further.Any(e => edits.Any(e.Undoes)) && !diagnostic.Advice.Contains(further))
            .Select(further => Extend(edits.Concat(further).ToEquatableArray(), steps - 1, withoutWarnings))
            .FirstOrDefault(static all => all is not null);
    }

    private sealed record Outcome(int Index, EquatableArray<ManifestEdit> Edits, Quality Quality);

    private enum Quality
    {
        Fails,
        CausesWarning,
        NeedsSeveralChanges,
        Good,
    }
}
