using System.Runtime.CompilerServices;

namespace HAPostgres.Client;

/// <summary>The public API analyzer ignores <c>required</c>, although a new required member breaks programs that create the type.</summary>
public sealed class RequiredMemberTests
{
    /// <summary>It is the only released type of the client that programs create.</summary>
    [Fact]
    public void The_options_have_no_required_member() =>
        Assert.False(typeof(HAPostgresOptions).IsDefined(typeof(RequiredMemberAttribute), inherit: false));
}
