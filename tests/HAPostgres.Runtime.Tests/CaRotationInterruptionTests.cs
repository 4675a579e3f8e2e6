using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>This class is separate so that it runs concurrently with the other slow certificate tests.</summary>
public class CaRotationInterruptionTests
{
    [LongTheory, InlineData(true), InlineData(false)]
    public void After_an_interruption_the_next_run_finishes_it(bool killed) =>
        CertificateRotationTests.InterruptAndResume(killed, authority: true);
}
