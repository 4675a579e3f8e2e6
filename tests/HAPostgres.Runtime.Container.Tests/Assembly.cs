using System.Runtime.Versioning;
using HAPostgres.InMemory;

[assembly: SupportedOSPlatform("linux")]
[assembly: AssemblyFixture(typeof(RenderedManifest.Cleanup))]

// Each test starts a cluster. build/test.sh selects this category to run them concurrently, but apart from all other tests.
[assembly: Trait("Category", "Operations")]
[assembly: Xunit.v3.Parallelization(MaxThreads = 3)]
