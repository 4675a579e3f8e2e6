using HAPostgres.Resolving;

namespace HAPostgres.Changes;

internal sealed class ImageAndSettingsRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Warning("HAPG7201", "Image and settings change in one step");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        bool sameImage = OwnImages.Local(change.Deployed.Patroni.Image) == OwnImages.Local(change.Wanted.Patroni.Image);
        if (sameImage || change.OldPostgres.Version != change.NewPostgres.Version)
            yield break;
        // A release can change a default together with the image, and the user cannot deploy those separately.
        IEnumerable<string> defaults = Sizing
            .Of(change.Wanted)
            .Where(static p => p.Origin != Sizing.FromManifest)
            .Select(static p => p.Name);
        string[] parameters =
        [
            .. change
                .OldPostgres.Parameters.Except(change.NewPostgres.Parameters)
                .Concat(change.NewPostgres.Parameters.Except(change.OldPostgres.Parameters))
                .Select(static p => p.Name)
                .Except(defaults)
                .OrderBy(static n => n, StringComparer.Ordinal),
        ];
        if (parameters.Length > 0)
            yield return $"the Patroni image changes from {change.Deployed.Patroni.Image} to {change.Wanted.Patroni.Image} in the "
                + $"same deployment as {string.Join(", ", parameters)}. If a member fails to start, the cause will be "
                + "unclear. Deploy the image and the parameters separately";
    }
}
