using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace HAPostgres.Client.Analyzers;

/// <summary>Finds retries that take a COMMIT without an answer for one that failed.</summary>
internal sealed class RetryCheck(Services services, Reports reports)
{
    public void Call(OperationAnalysisContext context, IInvocationOperation call)
    {
        switch (call.TargetMethod.Name)
        {
            case "EnableRetryOnFailure" when call.TargetMethod.ContainingAssembly.Name == "Npgsql.EntityFrameworkCore.PostgreSQL":
                Strategy(context, call);
                break;
            case "SaveChanges" or "SaveChangesAsync" when services.Of(call.Instance) is { } saved:
                services.Saves(saved, reports.Of(ApplicationRules.ReplicaWrite, call, call.TargetMethod.Name));
                break;
        }
        if (Commit.Of(call.TargetMethod) is { } commit && commit.IsRetried(call))
            context.ReportDiagnostic(reports.Of(ApplicationRules.CommitRetry, call, call.TargetMethod.Name, commit.Instead));
    }

    private void Strategy(OperationAnalysisContext context, IInvocationOperation call)
    {
        IInvocationOperation? use = Calls
            .Around(call)
            .FirstOrDefault(static c => c.TargetMethod.Name is "UseNpgsql" or "UseHAPostgres" or "AddNpgsql");
        if (use is null)
            return;
        Diagnostic found = reports.Of(
            ApplicationRules.EntityFrameworkRetry,
            call,
            use.TargetMethod.Name == "UseHAPostgres"
                ? "replaces the retries of UseHAPostgres and can give up before a failover completes; remove the call"
                : "writes rows twice if the response to COMMIT is lost; connect with UseHAPostgres, which checks the outcome first"
        );
        switch (services.RouteOf(use).Port)
        {
            case Port.Pool or Port.Leader:
                context.ReportDiagnostic(found);
                break;
            case Port.Unknown when Services.ConfiguredBy(use, context.ContainingSymbol) is { } configured:
                services.WhenSaved(configured, found);
                break;
        }
    }
}
