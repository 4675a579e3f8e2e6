using System.Reflection;
using System.Runtime.CompilerServices;
using Xunit;

namespace HAPostgres;

/// <summary>The public API analyzer ignores <c>required</c>, although a new required member breaks programs that create the type.</summary>
public class RequiredMemberTests
{
    [Fact]
    public void No_released_type_has_a_new_required_member()
    {
        IEnumerable<string> required =
            from project in (string[])["HAPostgres.Topology", "HAPostgres.Compiler", "HAPostgres.Artifacts", "HAPostgres.Runtime"]
            let released = File.ReadAllLines(Path.Combine(Samples.Root, "src", project, "PublicAPI.Shipped.txt"))
            from type in Assembly.Load(project).GetExportedTypes()
            where released.Contains(type.FullName)
            from member in type.GetMembers()
            // The netstandard2.0 assemblies have their own copy of the attribute.
            where member.DeclaringType == type && member.CustomAttributes.Any(IsRequired)
            select $"{type.FullName}.{member.Name}";

        Assert.Equal(
            File.ReadLines(Path.Combine(Samples.Root, "tests", "releases", "required-members.txt")),
            required.Order(StringComparer.Ordinal)
        );
    }

    private static bool IsRequired(CustomAttributeData attribute) => attribute.AttributeType.Name == nameof(RequiredMemberAttribute);
}
