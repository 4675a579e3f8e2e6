/*
 * Finds the parameters that would keep a new value after the commit.
 *
 * No hook sees every assignment, but the server saves the old value of each parameter that a transaction sets. These saved values cover
 * SET, set_config() and C functions alike.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"

#include "pooling.h"

#define GUARD "hapostgres_pooling.guard"

/* PgBouncer applies each client's own values of these parameters to the connection that it assigns. */
static const char *const tracked[] = {
    "application_name", "client_encoding", "DateStyle", "default_transaction_read_only", "IntervalStyle", "scram_iterations",
    "search_path", "standard_conforming_strings", "TimeZone", NULL,
};

/* The effect of these parameters ends with the transaction. */
static const char *const transactional[] = {"seed", "transaction_deferrable", "transaction_isolation", "transaction_read_only", NULL};

/* Drivers set these parameters without being asked to. They do not affect results. */
static const char *const inconsequential[] = {"client_min_messages", "jit", NULL};

static bool is_in(const char *const *names, const char *name)
{
    while (*names != NULL && strcmp(*names, name) != 0)
        names++;
    return *names != NULL;
}

static struct config_generic *find_parameter(const char *name)
{
#if PG_VERSION_NUM >= 160000
    return find_option(name, false, false, ERROR);
#else
    struct config_generic **parameter = get_guc_variables();

    while (strcmp((*parameter)->name, name) != 0)
        parameter++;
    return *parameter;
#endif
}

static bool commit_changes_value(const struct config_generic *parameter)
{
    const union config_var_val *before = &parameter->stack->prior.val;

/* After SET and then SET LOCAL, the commit restores the value of the SET. */
#define AFTER(type, field) \
    (parameter->stack->state == GUC_SET_LOCAL ? parameter->stack->masked.val.field : *((const struct type *) parameter)->variable)

    switch (parameter->vartype)
    {
        case PGC_BOOL:
            return AFTER(config_bool, boolval) != before->boolval;
        case PGC_INT:
            return AFTER(config_int, intval) != before->intval;
        case PGC_REAL:
            return AFTER(config_real, realval) != before->realval;
        case PGC_ENUM:
            return AFTER(config_enum, enumval) != before->enumval;
        default:
        {
            const char *after = AFTER(config_string, stringval);

            /* A custom parameter without a value reads as an empty string. */
            return strcmp(after ? after : "", before->stringval ? before->stringval : "") != 0;
        }
    }
}

/* Drivers set extra_float_digits to 2 or 3. All positive values have the same effect as the default. */
static bool requests_exact_floats(const struct config_generic *parameter)
{
    return strcmp(parameter->name, "extra_float_digits") == 0 && AFTER(config_int, intval) > 0;
}

static void check_parameter(struct config_generic *parameter)
{
    const char *name = parameter->name;
    GucStack *saved = parameter->stack;

    if (strcmp(name, "seed") == 0)
        note_seed();
    if ((saved->state != GUC_SET && saved->state != GUC_SET_LOCAL) || is_in(transactional, name) || is_in(tracked, name))
        return;
    if (commit_changes_value(parameter) && !is_in(inconsequential, name) && !requests_exact_floats(parameter))
    {
        if (strcmp(name, "role") == 0)
            reject_state("SET ROLE", "use SET LOCAL ROLE in a transaction, ");
        reject_state(psprintf("the setting \"%s\"", name), "use SET LOCAL or set_config(name, value, true) in a transaction, ");
    }

    /* The commit then restores the value and its source. A value that came from SET would ignore later configuration reloads. */
    saved->state = GUC_LOCAL;
}

#if PG_VERSION_NUM >= 160000
static struct config_generic *guard;

/* The server links the parameters that have saved values, newest first. It does not export the list's head, so the guard becomes that. */
void check_parameters(void)
{
    set_config_option(GUARD, "on", PGC_INTERNAL, PGC_S_SESSION, GUC_ACTION_SAVE, true, ERROR, false);
    for (slist_node *link = guard->stack_link.next; link != NULL; link = link->next)
        check_parameter(slist_container(struct config_generic, stack_link, link));
}
#else
void check_parameters(void)
{
    struct config_generic **parameters = get_guc_variables();

    for (int i = GetNumConfigOptions() - 1; i >= 0; i--)
        if (parameters[i]->stack != NULL)
            check_parameter(parameters[i]);
}
#endif

void init_parameters(void)
{
    static bool unused = true;

    DefineCustomBoolVariable(GUARD, "Shows that this connection rejects session state.", NULL, &unused, true, PGC_INTERNAL,
                             GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE, NULL, NULL, NULL);
#if PG_VERSION_NUM >= 160000
    guard = find_parameter(GUARD);
#endif

    /*
     * Drivers set search_path when they connect. PgBouncer tracks it only if the server reports it, which PostgreSQL 18 always does. The
     * assignment causes the first report.
     */
    find_parameter("search_path")->flags |= GUC_REPORT;
    set_config_option("search_path", pstrdup(namespace_search_path), PGC_USERSET, PGC_S_SESSION, GUC_ACTION_LOCAL, true, ERROR, false);
}
