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
                "No manager is reporting deployment metrics",
                "Alerts for drift, deployments and images cannot fire.",
                "Check `hapg logs status-collector`. A stack created with `docker stack deploy` has no deployment record until you run "
                    + "`hapg deploy`."
            ),
            new(
                "DeploymentUnfinished",
                Warning,
                Hour,
                "max by (cluster) (hapostgres_deployment_done{$}) == 0",
                "The last deployment has been incomplete for an hour",
                "Some services may run the new configuration while others still run the previous configuration.",
                "Run `hapg history` to see who started it. Resume it with `hapg deploy`, or revert it with `hapg deploy --rollback`."
            ),
            new(
                "OperationUnfinished",
                Warning,
                default,
                "time() - min by (cluster, operation) (hapostgres_operation_start_time_seconds{$}) > 7 * 86400",
                "The operation {{ $labels.operation }} has been unfinished for over a week",
                "It can block other commands. An import also blocks schema changes and can retain WAL on its source.",
                "Run `hapg status` to see how to finish or abandon it."
            ),
            new(
                "ServiceDrift",
                Warning,
                Hour,
                "max by (cluster) (hapostgres_drifted_services{$,in=\"settings\"}) > 0 "
                    + "unless on (cluster) hapostgres_operation_start_time_seconds{$,operation=~\"upgrade|restore|demote\"}",
                "{{ $value }} services have drifted from the last deployment",
                "The services were changed, added or removed manually. The next deployment reverts these changes.",
                "Run `hapg plan` to see the differences. Add them to the manifest, or revert them with `hapg deploy`."
            ),
            new(
                "SecretDrift",
                Warning,
                Hour,
                "max by (cluster) (hapostgres_drifted_services{$,in=\"secrets\"}) > 0",
                "{{ $value }} services are not using the cluster's current secrets",
                "A password or certificate rotation is incomplete, or other secrets were mounted manually.",
                "Run `hapg plan` to identify the services. If `hapg history` shows a failed or killed command, rerun that command to "
                    + "resume it."
            ),
            new(
                "ImageBehind",
                Warning,
                Hour,
                "max by (cluster, image) (hapostgres_image_security_updates{$}) > 0",
                "Image {{ $labels.image }} is missing {{ $value }} security updates",
                "The count comes from the last run of `hapg doctor --updates`.",
                "Run `hapg deploy --rebuild`. See docs/updating.md."
            ),
        ];
}
