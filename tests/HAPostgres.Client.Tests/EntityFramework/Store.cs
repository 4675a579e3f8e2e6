using Microsoft.EntityFrameworkCore;

namespace HAPostgres.Client.EntityFramework;

/// <summary>A model with each kind of state that the change tracker holds.</summary>
internal sealed class Store(DbContextOptions options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Order>(static order =>
        {
            order.ToTable("orders");
            order.Property(static o => o.Id).UseIdentityAlwaysColumn();
            order.Property(static o => o.Version).IsRowVersion();
            order.Property<string?>("Note");
            order.OwnsOne(static o => o.Address);
            order.ComplexProperty(static o => o.Price);
            order.HasMany(static o => o.Labels).WithMany().UsingEntity("order_labels");
        });
        modelBuilder.Entity<Line>().ToTable("lines").Property(static l => l.Id).UseIdentityAlwaysColumn();
        modelBuilder.Entity<Label>().ToTable("labels");
    }
}

internal sealed class Order
{
    public int Id { get; set; }
    public string Name { get; set; } = "";
    public int Count { get; set; }
    public uint Version { get; set; }
    public List<string> Tags { get; set; } = [];
    public Address? Address { get; set; }
    public Price Price { get; set; } = new();
    public List<Line> Lines { get; } = [];
    public List<Label> Labels { get; } = [];
}

internal sealed class Line
{
    public int Id { get; set; }
    public string Name { get; set; } = "";
    public int OrderId { get; set; }
    public Order? Order { get; set; }
}

internal sealed class Label
{
    public int Id { get; set; }
    public string Name { get; set; } = "";
}

internal sealed class Address
{
    public string City { get; set; } = "";
}

internal sealed class Price
{
    public int Cents { get; set; }
}
