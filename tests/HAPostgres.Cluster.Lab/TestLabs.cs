namespace HAPostgres.Cluster;

/// <summary>Selects a separate lab for the tests, because the default lab may contain the cluster of the demo or the tutorial.</summary>
internal static class TestLabs
{
    public static void Select()
    {
        // After 'lab.sh env', the shell names the default lab explicitly.
        if (Environment.GetEnvironmentVariable("HAPG_LAB") is null or "" or "lab")
        {
            Environment.SetEnvironmentVariable("HAPG_LAB", "test");
            Environment.SetEnvironmentVariable("HAPG_LAB_SUBNET", "198.18.2");
        }
    }

    /// <summary>The operating system releases the lock when the process exits.</summary>
    public static FileStream Reserve()
    {
        string name = Environment.GetEnvironmentVariable("HAPG_LAB")!;
        try
        {
            return new FileStream($"/run/hapostgres-tests-{name}.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException error)
        {
            throw new InvalidOperationException(
                $"Could not reserve the lab '{name}'. If another test run is using it, wait, or set HAPG_LAB and HAPG_LAB_SUBNET.",
                error
            );
        }
    }
}
