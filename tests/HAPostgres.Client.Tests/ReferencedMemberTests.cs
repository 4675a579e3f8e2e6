using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;

namespace HAPostgres.Client;

/// <summary>The client is compiled against version 8. A member that a later version removes would fail only when its caller runs.</summary>
public sealed class ReferencedMemberTests
{
    [Theory]
    [InlineData("HAPostgres.Client")]
    [InlineData("HAPostgres.Client.EntityFrameworkCore")]
    public void The_members_of_nongeneric_types_that_an_assembly_uses_exist(string name)
    {
        Module module = Assembly.Load(name).ManifestModule;
        using PEReader file = new(File.OpenRead(module.FullyQualifiedName));
        MetadataReader metadata = file.GetMetadataReader();
        MemberReferenceHandle[] members =
        [
            .. metadata.MemberReferences.Where(m => metadata.GetMemberReference(m).Parent.Kind == HandleKind.TypeReference),
        ];

        Assert.NotEmpty(members);
        Assert.All(members, member => Assert.NotNull(module.ResolveMember(MetadataTokens.GetToken(member))));
    }
}
