using System.Collections.ObjectModel;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace HAPostgres.Client.EntityFramework;

/// <summary>Notifications and a lazy loader are not unmapped state.</summary>
[Trait("Category", "LocalServer"), Collection(nameof(StoreTests))]
public sealed class NotifyingEntityTests(Servers servers) : StoreTests(servers)
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task An_entity_with_notifications_and_lazy_loading_is_restored(bool loadsBefore)
    {
        await using Tree tree = new(Options(Database).Options);
        string script = tree.Database.GenerateCreateScript() + "INSERT INTO nodes VALUES (-1, 'a', NULL), (-2, 'b', -1)";
        await tree.Database.ExecuteSqlRawAsync(script, Cancel);
        Node root = tree.Find<Node>(-1)!;
        if (loadsBefore)
            Assert.Single(root.Children);
        int runs = 0;

        await tree.RunAsync(
            async cancel =>
            {
                root.Name += "!";
                root.Children.Single().Name += "!";
                root.Children.Add(new() { Name = "c" });
                await tree.SaveChangesAsync(cancel);
                if (runs++ < 2)
                    Cut();
            },
            Cancel
        );

        Assert.Equal((3, "a!,b!,c"), (runs, Names("nodes")));
    }

    private sealed class Tree(DbContextOptions options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.HasChangeTrackingStrategy(ChangeTrackingStrategy.ChangingAndChangedNotifications).Entity<Node>().ToTable("nodes");
    }

    private sealed class Node : INotifyPropertyChanging, INotifyPropertyChanged
    {
        private ObservableCollection<Node>? _children = [];

        public event PropertyChangingEventHandler? PropertyChanging;
        public event PropertyChangedEventHandler? PropertyChanged;

        public ILazyLoader? LazyLoader { get; set; }
        public int Id
        {
            get;
            set => Set(ref field, value);
        }
        public string? Name
        {
            get;
            set => Set(ref field, value);
        }
        public ObservableCollection<Node> Children => LazyLoader.Load(this, ref _children)!;

        private void Set<T>(ref T target, T value, [CallerMemberName] string name = "")
        {
            PropertyChanging?.Invoke(this, new(name));
            target = value;
            PropertyChanged?.Invoke(this, new(name));
        }
    }
}
