using HAPostgres.Estimates;

namespace HAPostgres.Runtime;

/// <summary>A time limit that is longer on slow hosts. Only <see cref="Scale.Of"/> turns it into a duration.</summary>
internal readonly struct ScaledLimit
{
    /// <summary>Timers and HTTP clients reject a duration of more than 2^31 milliseconds.</summary>
    private static readonly TimeSpan s_longest = TimeSpan.FromDays(24);

    private readonly TimeSpan _unscaled;
    private readonly bool _isDocker;

    private ScaledLimit(TimeSpan unscaled, bool isDocker) => (_unscaled, _isDocker) = (unscaled, isDocker);

    /// <summary>A limit for jobs, SSH logins and requests to the engine. A longer leader lock or <c>--timeout</c> raises it.</summary>
    public static ScaledLimit Docker(TimeSpan unscaled) => new(unscaled, isDocker: true);

    /// <summary>A limit for a response from the cluster's services. Only a longer leader lock raises it.</summary>
    public static ScaledLimit Response(TimeSpan unscaled) => new(unscaled, isDocker: false);

    /// <summary>Reduces an infinite or very long duration to one that every timer accepts.</summary>
    public static TimeSpan Saturate(TimeSpan limit) => limit == Timeout.InfiniteTimeSpan || limit > s_longest ? s_longest : limit;

    /// <summary>The factors for both kinds of limit. The default value leaves all limits unchanged.</summary>
    internal readonly record struct Scale
    {
        private readonly int _docker;
        private readonly int _response;

        public Scale(ClusterTopology topology, TimeSpan timeout, TimeSpan defaultTimeout)
            : this(Math.Max(TimeScale.Of(topology), TimeScale.Of(Saturate(timeout), defaultTimeout)), TimeScale.Of(topology)) { }

        private Scale(int docker, int response) => (_docker, _response) = (docker, response);

        /// <summary>The scale of the same connection to Docker, for the services of another topology.</summary>
        public Scale WithServicesOf(ClusterTopology topology) => new(_docker, TimeScale.Of(topology));

        public TimeSpan Of(ScaledLimit limit) => Saturate(Saturate(limit._unscaled) * Math.Max(1, limit._isDocker ? _docker : _response));
    }
}
