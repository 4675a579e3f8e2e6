using System.ComponentModel.DataAnnotations.Schema;
using Microsoft.EntityFrameworkCore;

namespace Application;

internal sealed class OrderContext(DbContextOptions<OrderContext> options) : DbContext(options)
{
    public DbSet<StoredOrder> Orders => Set<StoredOrder>();
}

[Table("orders")]
internal sealed class StoredOrder
{
    [Column("id")]
    public long Id { get; set; }

    [Column("item")]
    public required string Item { get; set; }
}
