using System.ComponentModel.DataAnnotations.Schema;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace HAPostgres.Client.Differential;

/// <summary>The tables of <see cref="Bench"/> as a model with domain events and an outbox.</summary>
internal sealed class Sales(Application app) : DbContext(app.Options<Sales>().AddInterceptors(new Outbox()).Options)
{
    public DbSet<Invoice> Invoices => Set<Invoice>();

    public DbSet<Message> Messages => Set<Message>();

    public Task<Invoice> First() => Invoices.SingleAsync(static i => i.Name == "first");

    public Task Save(Invoice invoice) => Add(invoice).Context.SaveChangesAsync();

    private sealed class Outbox : SaveChangesInterceptor
    {
        public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        )
        {
            foreach (Invoice invoice in eventData.Context!.Set<Invoice>().Local.ToList())
                eventData.Context.AddRange(invoice.TakeEvents().Select(static name => new Message { Name = name }));
            return new(result);
        }
    }
}

[Table("item")]
internal sealed class Invoice
{
    private readonly List<string> _events = [];

    [Column("id")]
    public int Id { get; set; }

    [Column("name")]
    public string Name { get; set; } = "invoice";

    [Column("amount")]
    public int Amount { get; set; }

    public Invoice Pay()
    {
        Amount += 100;
        _events.Add("paid");
        return this;
    }

    public string[] TakeEvents()
    {
        string[] events = [.. _events];
        _events.Clear();
        return events;
    }
}

[Table("part")]
internal sealed class Message
{
    [Column("id")]
    public int Id { get; set; }

    [Column("itemid")]
    public int ItemId { get; set; } = -1;

    [Column("name")]
    public required string Name { get; set; }
}
