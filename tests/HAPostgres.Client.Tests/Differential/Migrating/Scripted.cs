using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace HAPostgres.Client.Differential.Migrating;

/// <summary>A context with three migrations whose statements a test supplies. A leading "!" suppresses the transaction.</summary>
internal sealed class Scripted(DbContextOptions options) : DbContext(options)
{
    public static AsyncLocal<string[][]> Script { get; } = new();

    /// <summary>The usual pattern, which is wrong to repeat after its first save.</summary>
    public static void Seed(DbContext context)
    {
        if (context.Set<Role>().Any())
            return;
        context.Add(new Role("owner"));
        context.SaveChanges();
        context.Add(new Admin("admin"));
        context.SaveChanges();
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Role>().ToTable("roles");
        modelBuilder.Entity<Admin>().ToTable("admins");
    }

    private sealed record Role(string Id);

    private sealed record Admin(string Id);

    private abstract class Step(int number) : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            foreach (string statement in Script.Value!.ElementAtOrDefault(number) ?? [])
                migrationBuilder.Sql($"{statement.TrimStart('!')};", suppressTransaction: statement[0] == '!');
        }
    }

    [DbContext(typeof(Scripted)), Migration("20260101000000_First")]
    private sealed class First() : Step(0);

    [DbContext(typeof(Scripted)), Migration("20260102000000_Second")]
    private sealed class Second() : Step(1);

    [DbContext(typeof(Scripted)), Migration("20260103000000_Third")]
    private sealed class Third() : Step(2);
}
