namespace HAPostgres;

/// <summary>
/// Records the edits that a message recommends. Each method returns the text for the message, so the message and the data have one source.
/// Each call starts an alternative, unless it follows <see cref="And"/>.
/// </summary>
/// <param name="written">Translates the path that a rule uses into the path in the manifest.</param>
internal sealed class Advice(Func<string, string> written)
{
    private readonly List<List<ManifestEdit>> _alternatives = [];
    private bool _continues;

    /// <summary>Makes the next edit a part of the previous alternative.</summary>
    public Advice And
    {
        get
        {
            _continues = true;
            return this;
        }
    }

    public EquatableArray<EquatableArray<ManifestEdit>> Alternatives =>
        _alternatives.Select(static edits => edits.ToEquatableArray()).ToEquatableArray();

    /// <summary>The arguments of <see cref="OneOf(string[])"/>.</summary>
    public EquatableArray<string> Options { get; private set; }

    public AdviceChoice Choice { get; private set; }

    /// <summary>Joins instructions into a sentence. <see cref="AdviceTrials"/> omits those that do not work for this manifest.</summary>
    /// <param name="options">One instruction for each alternative of the message, in lowercase. Null is skipped.</param>
    public string OneOf(params string?[] options)
    {
        Options = options.OfType<string>().ToEquatableArray();
        return Options.Count == _alternatives.Count ? Join(Options) : throw new ArgumentException("Each option needs one alternative.");
    }

    /// <inheritdoc cref="OneOf(string[])"/>
    public string OneOf(params Fix?[] options) => Choose(AdviceChoice.All, options);

    /// <summary>Recommends only the first option that causes no error. Use it for guesses, the likeliest first.</summary>
    public string First(params Fix?[] options) => Choose(AdviceChoice.FirstWithoutError, options);

    /// <summary>Like <see cref="First"/>, but prefers an option that causes no warning.</summary>
    public string Best(params Fix?[] options) => Choose(AdviceChoice.FirstWithoutWarning, options);

    private string Choose(AdviceChoice choice, Fix?[] options)
    {
        Choice = choice;
        return OneOf([.. options.OfType<Fix>().Select(RecordTogether)]);
    }

    private string RecordTogether(Fix option)
    {
        var draft = new Advice(written);
        string text = option(draft);
        _alternatives.Add([.. draft._alternatives.SelectMany(static edits => edits)]);
        return text;
    }

    /// <returns>An empty string if there are no options.</returns>
    public static string Join(IReadOnlyList<string> options) =>
        string.Concat(
            options.Select(
                (option, i) =>
                    i == 0 ? char.ToUpperInvariant(option[0]) + option.Substring(1)
                    : i < options.Count - 1 ? $", {option}"
                    : $", or {option}"
            )
        );

    /// <returns>An instruction such as "raise patroni.ttl to 30s". A string has quotes.</returns>
    public string Change(string verb, string path, object value) =>
        $"{verb} {path.Replace("postgres.parameters.", "")} to {Set(path, value, value is string ? ManifestEdit.ToJson(value) : null)}";

    /// <summary>Records several edits as one alternative.</summary>
    /// <param name="words">The text for the message. By default, it lists the edits.</param>
    public string Apply(IReadOnlyList<ManifestEdit> edits, string? words = null)
    {
        _alternatives.Add([.. edits.Select(edit => edit with { Path = written(edit.Path) })]);
        return words ?? string.Join(" and ", edits);
    }

    /// <param name="value">A string, number, Boolean, duration, size, or a list of these.</param>
    /// <param name="words">The text for the message, if it describes the value instead of showing it.</param>
    /// <returns>The value. A string has no quotes.</returns>
    public string Set(string path, object value, string? words = null)
    {
        string json = ManifestEdit.ToJson(value);
        return Record(new(written(path), json), words ?? (json[0] == '"' ? value.ToString() : json));
    }

    /// <summary>Sets an object, or a list of objects.</summary>
    public string SetJson(string path, string json, string? words = null) => Record(new(written(path), json), words ?? json);

    /// <summary>Appends an item to a list that the manifest contains, or whose default is empty.</summary>
    public string Add(string list, object item, string? words = null) => Set(list + ManifestEdit.NewItem, item, words);

    /// <param name="words">The text for the message, such as "Remove the parameter".</param>
    public string Remove(string path, string words) => Record(new(written(path), null), words);

    /// <summary>Corrects the last name of a path.</summary>
    public string Rename(string path, string name) => Record(new(written(path), null) { NewName = name }, name);

    /// <summary>Moves a setting of a role or database to <c>postgres.parameters</c>.</summary>
    public string MoveToServer(string from, string name, string value, string words)
    {
        Remove(from, words);
        return And.Record(new($"postgres.parameters.{name}", ManifestEdit.ToJson(value)), words);
    }

    private string Record(ManifestEdit edit, string text)
    {
        if (!_continues)
            _alternatives.Add([]);
        _alternatives[_alternatives.Count - 1].Add(edit);
        _continues = false;
        return text;
    }
}

/// <summary>One option among several. All edits that it records form one alternative.</summary>
/// <returns>An instruction that starts with a lowercase letter.</returns>
internal delegate string Fix(Advice fix);

/// <summary>The options that a message keeps.</summary>
internal enum AdviceChoice
{
    All,
    FirstWithoutError,
    FirstWithoutWarning,
}
