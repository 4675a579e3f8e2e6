using System.Diagnostics;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace HAPostgres.Runtime.Cli;

/// <summary>
/// Sends the trace of a command to a collector, by the standard variables of OpenTelemetry. Its libraries are loaded where one is named.
/// </summary>
internal static class TraceExport
{
    public const string Endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT";

    /// <summary>How long a command waits at its end for a collector that does not answer.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    public static async Task<int> RunAsync(Func<Task<int>> command)
    {
        Exporter exporter;
        try
        {
            exporter = new Exporter(Options());
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or IOException)
        {
            await Console.Error.WriteLineAsync($"warning: tracing is disabled for this command: {e.Message}");
            return await command();
        }
        TracerProvider provider = Sdk.CreateTracerProviderBuilder()
            // The variables OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES come last, and so count.
            .SetResourceBuilder(
                ResourceBuilder
                    .CreateEmpty()
                    .AddTelemetrySdk()
                    .AddService("hapostgres", serviceVersion: ProductVersion.Full)
                    .AddEnvironmentVariableDetector()
            )
            .AddSource(Traces.Name)
            .AddProcessor(new BatchActivityExportProcessor(exporter))
            .Build();
        int exitCode = await command();
        // Not disposed: that would wait again.
        if (!provider.Shutdown((int)s_patience.TotalMilliseconds) || exporter.Failed)
            await Console.Error.WriteLineAsync(
                $"warning: could not export the trace to {Endpoint} within {s_patience.TotalSeconds:0} s. The exporter uses gRPC "
                    + "unless OTEL_EXPORTER_OTLP_PROTOCOL is http/protobuf."
            );
        return exitCode;
    }

    /// <summary>What the variables say. For an address that it cannot read the library would take another one.</summary>
    private static OtlpExporterOptions Options() =>
        Uri.TryCreate(Environment.GetEnvironmentVariable(Endpoint), UriKind.Absolute, out Uri? address)
        && (address.Scheme == Uri.UriSchemeHttp || address.Scheme == Uri.UriSchemeHttps)
            ? new OtlpExporterOptions()
            : throw new InvalidOperationException($"{Endpoint} must be a URL such as http://collector:4317");

    /// <summary>The library tells nobody that a collector refused.</summary>
    private sealed class Exporter(OtlpExporterOptions options) : OtlpTraceExporter(options)
    {
        private volatile bool _failed;

        public bool Failed => _failed;

        public override ExportResult Export(in Batch<Activity> activityBatch)
        {
            ExportResult result = base.Export(activityBatch);
            _failed |= result == ExportResult.Failure;
            return result;
        }
    }
}
