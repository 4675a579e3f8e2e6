using HAPostgres.Qualification.Scenarios;

namespace HAPostgres.Qualification;

/// <summary>All scenarios, in the order in which they run.</summary>
internal static class ScenarioList
{
    public const string PreviousRelease = "86ee1f2b";

    public static Part Release { get; } =
        new(
            "release",
            [
                new UpdateFromPreviousRelease(),
                new MajorUpgrade(),
                new LeaderProcessKilled(),
                new LeaderContainerKilled(),
                new LeaderHostLost(),
                new EngineRestart(),
                new EngineRestartWithSlowCheckpoint(),
                new LeaderPartitioned(),
                new LaggingReplicaNotPromoted(),
                new ReplicaPartitioned(),
                new EtcdLeaderYields(),
                new ManualFailover(),
                new MemberCommands(),
                new BlockedReplay(),
                new HostsPatched(),
                new ReplicaAwayRejoins(),
                new ManualChanges(),
                new KilledRollout(),
                new PasswordRotation(),
                new CaRotation(),
                new StopAndStart(),
                new ImagesPruned(),
                new EtcdVolumesLost(),
                new DataDirectoryDeleted(),
                new DiskFull(),
                new SwarmLocked(),
                new BadAlterSystem(),
                new ReadOnlyDatabase(),
                new BadEditConfig(),
                new MaintenanceAcrossReboot(),
                new ReplicationPasswordChanged(),
                new LoginsDisabled(),
                new StackRemoved(),
                new StackAndVolumesRemoved(),
                new MembersRestartWithoutEtcdState(),
                new OwnObjectsDropped(),
                new OverlayBlocked(),
                new LabelRemoved(),
                new SecretsLost(),
                new CaExpired(),
                new PointInTimeRestore(),
                new DatabaseRestore(),
                new Import(),
                new ClockAhead(),
                new MonitoringStillWorks(),
                // Other scenarios expect the original addresses and node names, so these two are last.
                new AddressChanged(),
                new HostReplaced(),
            ]
        );

    /// <summary>Further variants of the causes and operations in <see cref="Release"/>.</summary>
    public static Part Variants { get; } =
        new(
            "variants",
            [
                new PowerLossDuringUpgrade(),
                new UpgradeAfterRollback(),
                new FailedRollout(),
                new DrainInterrupted(),
                new Notifications(),
                new ChangeDataCapture(),
                new OldImagesDeleted(),
                new ApplicationFaults(),
                new PoolsAdded(),
                new AccessRemoved(),
                new EtcdOverlayCut(),
                new EngineRestartAfterEtcdTasksReplaced(),
                new TaskWithoutName(),
                new ImagesPrunedEverywhere(),
                new TwoEtcdVolumesLost(),
                new EtcdLostInMaintenance(),
                new EtcdKeysDeleted(),
                new StackFileDeployedWithoutEtcdState(),
                new VolumesPrunedAfterStop(),
                new QuorumForcedFromOutdatedVolume(),
                new QuorumForcedAfterPowerLoss(),
                new StackRemovedWhileHostOff(),
                new EtcdVolumesRestored(),
                new HostSnapshotRestored(),
                new MemberDiverged(),
                new AcknowledgedCommitsGivenUp(),
                new TwoHostsReturnAfterPowerLoss(),
                new DiskUnmounted(),
                new OverlayMtuTooSmall(),
                new ReplicasRejected(),
                new ReplicaWalDeleted(),
                new TinyTimeout(),
                new AllDisksFull(),
                new ReadOnlyLeader(),
                new PendingAlterSystem(),
                new SuperuserPasswordChanged(),
                new ApplicationPasswordChanged(),
                new CertificatesExpired(),
                // The clocks stay in the future, so this one is last.
                new FiveYearsLater(),
            ]
        );

    /// <summary>Each scenario needs a new cluster of an earlier release.</summary>
    public static Part Older { get; } =
        new("older", [new UnfinishedUpgrade(), new OneYearCertificatesExpired(), new EtcdLostBeforeUpdate(), new EtcdMembersDiffer()]);

    public static Part[] Parts { get; } = [Release, Variants, Older];
}
