using System.ComponentModel.DataAnnotations.Schema;
using Microsoft.EntityFrameworkCore;

namespace HAPostgres.Cluster.Work.Web;

internal sealed class NoteContext(DbContextOptions<NoteContext> options) : DbContext(options)
{
    public DbSet<Note> Notes => Set<Note>();
}

[Table("notes")]
internal sealed class Note
{
    [Column("id")]
    public long Id { get; set; }

    /// <summary>Starts with the tenant's number and a colon, so that a response shows whose rows it has.</summary>
    [Column("body")]
    public required string Body { get; set; }
}
