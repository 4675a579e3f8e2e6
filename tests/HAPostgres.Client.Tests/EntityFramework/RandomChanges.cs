namespace HAPostgres.Client.EntityFramework;

/// <summary>Changes tracked entities in a way that depends only on the seed and on their names.</summary>
internal static class RandomChanges
{
    public static void Apply(Store store, string phase, Random random, int count)
    {
        for (int i = 0; i < count; i++)
            ApplyOne(store, $"{phase}{i}", random);
    }

    private static void ApplyOne(Store store, string name, Random random)
    {
        T? Pick<T>(IEnumerable<T> items, Func<T, string> key) =>
            items.OrderBy(key, StringComparer.Ordinal).ToList() is [_, ..] all ? all[random.Next(all.Count)] : default;

        if (Pick(store.Orders.Local, static o => o.Name) is not { } order || random.Next(6) == 0)
        {
            store.Add(new Order { Name = name, Lines = { new() { Name = name } } });
            return;
        }
        Line? line = Pick(order.Lines, static l => l.Name);
        Label? label = Pick(store.Set<Label>().Local, static l => l.Name);
        switch (random.Next(10))
        {
            case 0:
                order.Count++;
                order.Tags.Add(name);
                order.Price.Cents++;
                break;
            case 1:
                order.Address = order.Address is null || random.Next(2) == 0 ? new() { City = name } : null;
                break;
            case 2 when order.Address is not null:
                order.Address.City += "!";
                break;
            case 3 when line is not null:
                order.Lines.Remove(line);
                break;
            case 4 when line is not null:
                line.Order = Pick(store.Orders.Local, static o => o.Name);
                break;
            case 5:
                order.Labels.Add(new() { Name = name });
                break;
            case 6 or 7 when label is not null:
                if (!order.Labels.Remove(label))
                    order.Labels.Add(label);
                break;
            case 8 when store.Orders.Local.Count > 1:
                store.Remove(order);
                break;
            default:
                order.Lines.Add(new() { Name = name });
                break;
        }
    }
}
