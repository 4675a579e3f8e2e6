using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>It is a separate class so that it can be a separate part of the long tests.</summary>
public class CaRotationInterruptionTests
{
    [LongTheory, InlineData(true), InlineData(false)]
    public void After_every_change_the_next_run_finishes_it(bool killed) =>
        CertificateRotationTests.InterruptAfterEveryChange(killed, authority: true);
}
