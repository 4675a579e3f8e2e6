using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The part of <see cref="Causes"/> for the applications' work, which affects only the sessions that wait for it.</summary>
internal static class WorkCauses
{
    public static bool IsWork(Finding cause) => cause.Id is "lock-queue" or "temporary-files" || IsExhaustion(cause);

    /// <returns>Null if neither finding is about that work.</returns>
    public static bool? CanExplain(Finding cause, Finding symptom, ClusterState state)
    {
        bool waitsThere = symptom.WaitsOn == cause.Subject;
        return cause.Id switch
        {
            "temporary-files" => symptom.Id == "disk-space" && symptom.Where == cause.Where,
            // A lock on a user's table prevents logins only by exhausting connections, which is a finding of its own.
            "lock-queue" => waitsThere && (IsExhaustion(symptom) || state.Activity.Known!.Values[cause.Subject].HasLockedCatalog),
            "connections" => waitsThere && !IsExhaustion(symptom),
            "pooler-clients" => symptom.Id == "pooler-login" && symptom.Subject == cause.Subject,
            _ => IsExhaustion(cause) || IsExhaustion(symptom) ? false : null,
        };
    }

    /// <summary>Whether sessions have reached a limit. A pool that gets no connection is an ordinary symptom instead.</summary>
    private static bool IsExhaustion(Finding finding) =>
        finding is { Role: FindingRole.Suspect, Id: "connections" or "proxy-connections" or "pool-exhausted" or "pooler-clients" };
}
