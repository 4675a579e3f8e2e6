using static HAPostgres.Artifacts.Monitoring.Alerts;
using static HAPostgres.Artifacts.Monitoring.Severity;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>What only managers know, as the status page's service tells it on each of them.</summary>
internal static class DeploymentAlerts
{
    public static IEnumerable<Alert> Of() =>
        [
            new(
                "DeploymentNotSeen",
                Warning,
                Hour,
                "group by (cluster) (up{$}) unless on (cluster) hapostgres_deployment_done{$}",
                "No manager tells what is deployed",
                "No alert about drift, deployments or images can fire.",
                "`logs status` shows why. A stack of `docker stack deploy` has no record until `deploy` has run."
            ),
            new(
                "DeploymentUnfinished",
                Warning,
                Hour,
                "max by (cluster) (hapostgres_deployment_done{$}) == 0",
                "The last deployment has not ended for an hour",
                "A part of the cluster may be as the manifest has it, and another as it was before.",
                "`history` shows who began it. `deploy` goes on with it, `deploy --rollback` returns to what ran before."
            ),
            new(
                "ServiceDrift",
                Warning,
                Hour,
                "max by (cluster) (hapostgres_drifted_services{$,in=\"settings\"}) > 0",
                "{{ $value }} services differ from what was deployed",
                "Somebody has changed, added or removed them by hand, and the next deployment undoes that.",
                "`plan` shows each difference. Put it into the manifest, or let `deploy` undo it."
            ),
            new(
                "SecretDrift",
                Warning,
                Hour,
                "max by (cluster) (hapostgres_drifted_services{$,in=\"secrets\"}) > 0",
                "{{ $value }} services have other secrets than the cluster's newest",
                "A change of passwords or certificates has not ended, or somebody has mounted others by hand.",
                "`plan` shows which. Run the command that `history` shows as failed or killed again: it goes on."
            ),
            new(
                "ImageBehind",
                Warning,
                Hour,
                "max by (cluster, image) (hapostgres_image_security_updates{$}) > 0",
                "The image {{ $labels.image }} lacks {{ $value }} security updates",
                "They are those that `doctor --updates` found when it last ran.",
                "docs/updating.md: build the images anew under another tag, and `deploy`."
            ),
        ];
}
