using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace HAPostgres.Runtime.Secrets;

/// <summary>Access control lists that admit only the current user and inherit nothing.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsAccess
{
    /// <summary>Like root, these can read any file. The last two stand for a file's owner.</summary>
    private static readonly WellKnownSidType[] s_trusted =
    [
        WellKnownSidType.LocalSystemSid,
        WellKnownSidType.BuiltinAdministratorsSid,
        WellKnownSidType.CreatorOwnerSid,
        WellKnownSidType.WinCreatorOwnerRightsSid,
    ];

    private static SecurityIdentifier User
    {
        get
        {
            using WindowsIdentity identity = WindowsIdentity.GetCurrent();
            return identity.User!;
        }
    }

    public static FileStream CreateFile(string path) =>
        new FileInfo(path).Create(FileMode.Create, FileSystemRights.Write, FileShare.None, 4096, FileOptions.None, Private<FileSecurity>());

    public static void CreateDirectory(string path) => Private<DirectorySecurity>().CreateDirectory(path);

    public static void Protect(string path)
    {
        if (Directory.Exists(path))
            new DirectoryInfo(path).SetAccessControl(Private<DirectorySecurity>());
        else
            new FileInfo(path).SetAccessControl(Private<FileSecurity>());
    }

    /// <returns>The SIDs of the other users and groups that have access.</returns>
    public static string[] Others(string path)
    {
        FileSystemSecurity security = Directory.Exists(path)
            ? new DirectoryInfo(path).GetAccessControl()
            : new FileInfo(path).GetAccessControl();
        return
        [
            .. security
                .GetAccessRules(includeExplicit: true, includeInherited: true, typeof(SecurityIdentifier))
                .Cast<FileSystemAccessRule>()
                .Where(static rule => rule.AccessControlType == AccessControlType.Allow)
                .Select(static rule => (SecurityIdentifier)rule.IdentityReference)
                .Except([User])
                .Where(static sid => !s_trusted.Any(sid.IsWellKnown))
                .Select(static sid => sid.Value),
        ];
    }

    private static T Private<T>()
        where T : FileSystemSecurity, new()
    {
        T security = new();
        InheritanceFlags children = security is DirectorySecurity ? InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit : 0;
        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        security.AddAccessRule(new(User, FileSystemRights.FullControl, children, PropagationFlags.None, AccessControlType.Allow));
        return security;
    }
}
