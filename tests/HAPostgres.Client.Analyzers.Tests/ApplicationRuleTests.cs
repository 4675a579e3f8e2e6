using HAPostgres.Pages;
using Microsoft.CodeAnalysis;
using Xunit;

namespace HAPostgres.Client.Analyzers;

/// <summary>The pages of the rules about applications, and their samples.</summary>
public sealed class ApplicationRuleTests
{
    public static TheoryData<string> All => [.. ApplicationRules.All.Select(static r => r.Id)];

    [Theory]
    [MemberData(nameof(All))]
    public void A_page_has_the_rules_title_and_severity_and_says_why_and_what_instead(string id)
    {
        DiagnosticDescriptor rule = ApplicationRules.All.Single(r => r.Id == id);
        var page = RulePage.Of(id);

        Assert.Equal((id, rule.Title.ToString(), rule.DefaultSeverity.ToString().ToLowerInvariant()), (page.Id, page.Title, page.Severity));
        Assert.Equal(rule.Title.ToString(), AnalyzerReleases.OfApplications(Repository.Find(AppContext.BaseDirectory))[id].Title);
        Assert.Contains("\n## Cause\n", page.Text, StringComparison.Ordinal);
        Assert.Contains("\n## How to fix\n", page.Text, StringComparison.Ordinal);
        Assert.Single(page.Proofs);
    }

    [Theory]
    [MemberData(nameof(All))]
    public void The_bad_code_breaks_this_rule_alone_at_the_place_that_the_page_states(string id)
    {
        var page = RulePage.Of(id);

        Diagnostic found = Assert.Single(Application.Check(page.Bad));

        Assert.Equal(id, found.Id);
        Microsoft.CodeAnalysis.Text.LinePosition place = found.Location.GetMappedLineSpan().StartLinePosition;
        Assert.Equal(page.Place, (place.Line + 1, place.Character + 1));
    }

    [Theory]
    [MemberData(nameof(All))]
    public void The_good_code_breaks_no_rule(string id) => Assert.Empty(Application.Check(RulePage.Of(id).Good));
}
