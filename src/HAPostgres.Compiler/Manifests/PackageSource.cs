namespace HAPostgres.Manifests;

internal enum PackageSource
{
    Debian,
    Pgdg,
}
