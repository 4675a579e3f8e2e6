using System.Net;
using System.Text.Json.Nodes;
using HAPostgres.Runtime.Patroni;

namespace HAPostgres.InMemory;

/// <summary>The REST API of the members of an <see cref="InMemoryPatroni"/>, with Patroni's own statuses and words.</summary>
internal sealed class InMemoryPatroniApi(InMemoryPatroni patroni)
{
    public JobAnswer Ask(PatroniApi.Request request)
    {
        List<PatroniAnswer> answers = [];
        foreach (string name in request.Members.Where(patroni.Answers))
        {
            (HttpStatusCode status, string text) = Answer(name, request.Method, request.Path, request.Body);
            answers.Add(new(name, (int)status, text));
            if (!request.Each)
                break;
        }
        return answers.Count > 0
            ? JobAnswer.Of(answers)
            : JobAnswer.Failure(string.Join("; ", request.Members.Select(InMemoryPatroni.Timeout)), PatroniApi.NotSent);
    }

    /// <param name="leader">Whom the role is taken from.</param>
    public (HttpStatusCode Status, string Text) Switchover(string leader, string candidate)
    {
        if (leader != patroni.Leader)
            return (HttpStatusCode.PreconditionFailed, "leader name does not match");
        return patroni.Mode == "on" && !patroni.Synchronous.Contains(candidate)
            ? (HttpStatusCode.PreconditionFailed, "candidate name does not match with sync_standby")
            : Promote("switchover", candidate);
    }

    private (HttpStatusCode Status, string Text) Answer(string name, string method, string path, string body)
    {
        JsonObject request = body.Length == 0 ? [] : JsonNode.Parse(body)!.AsObject();
        switch (method, path)
        {
            case ("GET", "/patroni"):
                JsonObject status = Status(name);
                if (patroni.Paused != patroni.Unaware.Contains(name))
                    status["pause"] = true;
                return (HttpStatusCode.OK, status.ToJsonString());
            case ("GET", "/config"):
                return (HttpStatusCode.OK, patroni.Dynamic.ToJsonString());
            case ("PATCH", "/config"):
                patroni.Patch(request);
                return (HttpStatusCode.OK, patroni.Dynamic.ToJsonString());
            case ("POST", "/reload"):
                return (HttpStatusCode.Accepted, "reload scheduled");
            case ("POST", "/restart"):
                return Restart(name, pendingOnly: request.ContainsKey("restart_pending"));
            case ("POST", "/reinitialize"):
                return Reinitialize(name);
            case ("POST", "/failover"):
                return Promote("failover", (string)request["candidate"]!);
            default:
                throw new NotSupportedException($"{method} {path}");
        }
    }

    private JsonObject Status(string name)
    {
        if (!patroni.Runs(name))
            return new JsonObject { ["state"] = "stopped" };
        long received = 0x3000000 - patroni.Behind.GetValueOrDefault(name);
        return new JsonObject
        {
            ["state"] = "running",
            ["timeline"] = patroni.Timeline,
            ["xlog"] = new JsonObject { ["received_location"] = received, ["replayed_location"] = received },
        };
    }

    private (HttpStatusCode Status, string Text) Restart(string name, bool pendingOnly)
    {
        if (pendingOnly && !patroni.Waits(name))
            return (HttpStatusCode.ServiceUnavailable, "restart conditions are not satisfied");
        return patroni.Restart(name)
            ? (HttpStatusCode.OK, "restarted successfully")
            : (HttpStatusCode.ServiceUnavailable, "postgres is still starting");
    }

    private (HttpStatusCode Status, string Text) Reinitialize(string name)
    {
        if (patroni.Leader is null)
            return (HttpStatusCode.ServiceUnavailable, "Cluster has no leader, can not reinitialize");
        if (patroni.Leader == name)
            return (HttpStatusCode.ServiceUnavailable, "I am the leader, can not reinitialize");
        patroni.Copy(name);
        return (HttpStatusCode.OK, "reinitialize started");
    }

    private (HttpStatusCode Status, string Text) Promote(string action, string candidate)
    {
        if (!patroni.IsMember(candidate))
            return (HttpStatusCode.PreconditionFailed, "candidate does not exists");
        if (!patroni.Answers(candidate) || !patroni.Runs(candidate))
            return (HttpStatusCode.PreconditionFailed, $"{action} is not possible: no good candidates have been found");
        patroni.Promote(candidate);
        return (HttpStatusCode.OK, $"Successfully {action[..^4]}ed over to \"{candidate}\"");
    }
}
