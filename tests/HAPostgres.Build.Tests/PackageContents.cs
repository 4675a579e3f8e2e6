using System.IO.Compression;
using Xunit;

namespace HAPostgres.Build;

/// <summary>What every package has beside its assemblies.</summary>
internal static class PackageContents
{
    private static readonly string[] s_required = ["icon.png", "README.md", "LICENSE"];

    /// <summary>
    /// Each package of the folder "feed" has icon, readme and licences, also those of the assemblies that are not ours, and symbols.
    /// </summary>
    public static void AreComplete(ThrowAwayFolder folder)
    {
        string[] feed = folder.FilesBelow("feed");
        foreach (string package in feed.Where(static f => f.EndsWith(".nupkg", StringComparison.Ordinal)))
        {
            string[] files = Files(folder.PathOf(package), out string notices);
            Assert.Empty(s_required.Except(files));
            string[] assemblies = [.. files.Where(static f => f.EndsWith(".dll", StringComparison.Ordinal))];
            Assert.All(
                assemblies
                    .Select(static f => Path.GetFileName(f))
                    .Where(static f => f != "hapg.dll" && !f.StartsWith("HAPostgres.", StringComparison.Ordinal)),
                assembly => Assert.Contains($" {assembly}", notices, StringComparison.Ordinal)
            );
            string[] library = [.. assemblies.Where(static f => f.StartsWith("lib/", StringComparison.Ordinal))];
            string symbols = Path.ChangeExtension(package, "snupkg");
            Assert.Empty(
                library.Select(static f => Path.ChangeExtension(f, "pdb")).Except(library is [] ? [] : Files(folder.PathOf(symbols), out _))
            );
        }
    }

    private static string[] Files(string package, out string notices)
    {
        using ZipArchive archive = ZipFile.OpenRead(package);
        using Stream? text = archive.GetEntry("THIRD-PARTY-NOTICES.txt")?.Open();
        notices = text is null ? "" : new StreamReader(text).ReadToEnd();
        return [.. archive.Entries.Select(static e => e.FullName)];
    }
}
