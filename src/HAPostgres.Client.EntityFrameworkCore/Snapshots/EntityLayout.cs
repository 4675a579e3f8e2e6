using System.Collections.Concurrent;
using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;

namespace HAPostgres.Client;

internal enum FieldKind
{
    /// <summary>A value that can change only by assignment.</summary>
    Plain,

    /// <summary>A value that can also change in place, such as a list or a complex type.</summary>
    Mutable,

    /// <summary>A reference to another entity.</summary>
    Link,

    /// <summary>A collection of other entities.</summary>
    Links,

    /// <summary>A key or a foreign key.</summary>
    Key,

    Unmapped,
}

internal sealed record Field(FieldInfo Info, FieldKind Kind, ValueComparer? Comparer = null);

/// <summary>Where an entity type keeps its state, and whether the model maps all of it.</summary>
internal sealed class EntityLayout
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Change notifications, and the two forms of a lazy loader.</summary>
    private static readonly Type[] s_infrastructure =
    [
        typeof(PropertyChangedEventHandler),
        typeof(PropertyChangingEventHandler),
        typeof(ILazyLoader),
        typeof(Action<object, string>),
    ];

    private static readonly ConditionalWeakTable<IEntityType, ConcurrentDictionary<Type, EntityLayout>> s_layouts = [];

    private static readonly Func<object, object> s_copy = typeof(object)
        .GetMethod(nameof(MemberwiseClone), Declared)!
        .CreateDelegate<Func<object, object>>();

    private readonly bool _isShallow;
    private readonly ConcurrentDictionary<Type, Field[]> _values = new();
    private readonly IEntityType _type;
    private readonly Type _actual;

    private EntityLayout(IEntityType type, Type actual)
    {
        (_type, _actual) = (type, actual);
        Navigations = [.. type.GetNavigations(), .. type.GetSkipNavigations()];
        Fieldless = [.. type.GetProperties().Where(static p => p.FieldInfo is null)];
        // The fields that a proxy adds belong to EF Core.
        Type declared = actual.Assembly.IsDynamic ? type.ClrType : actual;
        Fields = type.IsPropertyBag ? [] : Map(type, declared, [.. Navigations, .. type.GetServiceProperties()]);
        // The copy of an object with a finalizer would be finalized too.
        _isShallow =
            Fields.All(static f => f.Kind is FieldKind.Plain or FieldKind.Key or FieldKind.Link)
            && actual.GetMethod("Finalize", BindingFlags.Instance | BindingFlags.NonPublic, [])!.DeclaringType == typeof(object);
    }

    public Field[] Fields { get; }

    public INavigationBase[] Navigations { get; }

    /// <summary>Shadow and indexer properties.</summary>
    public IProperty[] Fieldless { get; }

    /// <summary>The name of a member that can change and is not mapped, or null.</summary>
    public string? Unmapped { get; private set; }

    public static EntityLayout Of(EntityEntry entry) =>
        s_layouts
            .GetOrCreateValue(entry.Metadata)
            .GetOrAdd(entry.Entity.GetType(), static (actual, type) => new(type, actual), entry.Metadata);

    public bool Describes(EntityEntry entry) => entry.Metadata == _type && entry.Entity.GetType() == _actual;

    /// <returns>Null if the entity's mapped state can change without an assignment to one of its fields.</returns>
    public object? TryCopy(object entity) => _isShallow ? s_copy(entity) : null;

    public static bool IsPlain(Type type) =>
        type.IsPrimitive || type == typeof(string) || (type.IsValueType && type.GetFields(Declared).All(static f => IsPlain(f.FieldType)));

    /// <summary>The fields of a complex type, or the public fields and automatic properties of another mapped value.</summary>
    public Field[] FieldsOfValue(Type type) =>
        _values.GetOrAdd(type, static type =>
            [.. AllFields(type).Where(f => f.IsPublic || f.Name[0] == '<' || type.IsValueType).Select(static f => Value(f, null))]
        );

    private Field[] Map(ITypeBase type, Type declared, IPropertyBase[] others)
    {
        foreach (IComplexProperty complex in type.GetComplexProperties())
            _values[complex.ComplexType.ClrType] = Map(complex.ComplexType, complex.ComplexType.ClrType, []);
        IPropertyBase[] members = [.. type.GetProperties(), .. type.GetComplexProperties(), .. others];
        Field[] fields =
        [
            .. AllFields(declared).Select(field => Classify(field, Array.Find(members, m => Backs(field, m)))).OfType<Field>(),
        ];
        if (Array.Find(fields, static f => f.Kind == FieldKind.Unmapped) is { } unmapped)
            Unmapped ??= $"{declared.Name}.{unmapped.Info.Name.TrimStart('<').Split('>')[0]}";
        return fields;
    }

    private static bool Backs(FieldInfo field, IPropertyBase member) =>
        member.FieldInfo?.HasSameMetadataDefinitionAs(field) ?? (field.Name == $"<{member.PropertyInfo?.Name}>k__BackingField");

    /// <returns>Null if the field cannot change, or if EF Core sets it when it tracks the entity.</returns>
    private static Field? Classify(FieldInfo field, IPropertyBase? member) =>
        member switch
        {
            IServiceProperty => null,
            INavigation { IsOnDependent: true } or INavigation { ForeignKey.IsUnique: true } => new(field, FieldKind.Link),
            INavigationBase => new(field, FieldKind.Links),
            IProperty property when property.IsKey() || property.IsForeignKey() => new(field, FieldKind.Key),
            IProperty property => Value(field, field.FieldType == property.ClrType ? property.GetValueComparer() : null),
            IComplexProperty => Value(field, null),
            _ when field.IsInitOnly && IsPlain(field.FieldType) => null,
            _ when s_infrastructure.Contains(field.FieldType) => null,
            _ => new(field, FieldKind.Unmapped),
        };

    private static Field Value(FieldInfo field, ValueComparer? comparer) =>
        IsPlain(field.FieldType) ? new(field, FieldKind.Plain) : new(field, FieldKind.Mutable, comparer);

    private static IEnumerable<FieldInfo> AllFields(Type? type) =>
        type is null ? [] : type.GetFields(Declared).Concat(AllFields(type.BaseType));
}
