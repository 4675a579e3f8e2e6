/*
 * Rejects session state on a connection that PgBouncer shares between clients.
 *
 * PgBouncer's connect_query loads this module, so no parameter can omit it, and no statement can unload it. If the pool mode differs
 * between roles, the query first sets hapostgres_pooling.only_roles or hapostgres_pooling.except_roles.
 *
 * LISTEN and session-level advisory locks fail immediately. Other state is valid within its transaction, so the commit fails if the state
 * still exists. The rollback then removes it.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/parallel.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/objectaccess.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_namespace.h"
#include "commands/prepare.h"
#include "commands/sequence.h"
#include "commands/tablecmds.h"
#include "common/pg_prng.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "tcop/pquery.h"
#include "tcop/utility.h"
#include "utils/fmgroids.h"
#include "utils/fmgrprotos.h"
#include "utils/guc.h"
#include "utils/memutils.h"

#include "pooling.h"

PG_MODULE_MAGIC;

void _PG_init(void);

static ProcessUtility_hook_type next_process_utility;
static object_access_hook_type next_object_access;

/* What the current transaction has created. The lists hold names in TopTransactionContext. */
static List *cursor_names;
static List *statement_names;
static bool created_object;

static bool seeded;

/* Whether the previous transaction ended inside a procedure, which keeps its connection. */
static bool same_client;

void reject_state(const char *state, const char *alternative)
{
    /* Many drivers do not show hints, so the message contains the remedies. */
    ereport(ERROR, errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
            errmsg("%s would remain on a connection that other clients share: %sset \"poolMode\": \"session\" for the role, "
                   "or connect without PgBouncer (port 5000 by default)",
                   state, alternative));
}

void note_seed(void)
{
    seeded = true;
}

static Portal held_cursor(const char *name)
{
    Portal portal = GetPortalByName(name);

    return portal != NULL && portal->createSubid == InvalidSubTransactionId && !portal->portalPinned ? portal : NULL;
}

static bool is_prepared(const char *name)
{
    PreparedStatement *statement = FetchPreparedStatement(name, false);

    return statement != NULL && statement->from_sql;
}

static void check_names(void)
{
    ListCell *name;

    foreach (name, cursor_names)
        if (held_cursor(lfirst(name)))
            reject_state(psprintf("the cursor \"%s\"", (char *) lfirst(name)), "read it in one transaction without WITH HOLD, ");
    foreach (name, statement_names)
        if (is_prepared(lfirst(name)))
            reject_state(psprintf("the prepared statement \"%s\"", (char *) lfirst(name)), "let the driver prepare it, ");
}

/* A rollback keeps prepared statements, and the cursors that a failed commit has already stored. */
static void drop_names(void)
{
    ListCell *name;

    foreach (name, cursor_names)
        if (held_cursor(lfirst(name)))
            PortalDrop(held_cursor(lfirst(name)), false);
    foreach (name, statement_names)
        if (is_prepared(lfirst(name)))
            DropPreparedStatement(lfirst(name), false);
}

/* Tables, views, sequences, types and functions all depend on their schema. */
static void check_temporary_objects(void)
{
    Oid schema, toast_schema;
    ScanKeyData keys[2];
    Relation dependencies;
    SysScanDesc scan;
    HeapTuple row;

    GetTempNamespaceState(&schema, &toast_schema);
    if (!created_object || !OidIsValid(schema))
        return;

    /* The server would apply ON COMMIT DROP only after this callback. Its own call then skips the dropped tables. */
    PreCommit_on_commit_actions();
    CommandCounterIncrement();

    ScanKeyInit(&keys[0], Anum_pg_depend_refclassid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(NamespaceRelationId));
    ScanKeyInit(&keys[1], Anum_pg_depend_refobjid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(schema));
    dependencies = table_open(DependRelationId, AccessShareLock);
    scan = systable_beginscan(dependencies, DependReferenceIndexId, true, NULL, lengthof(keys), keys);
    if ((row = systable_getnext(scan)) != NULL)
    {
        Form_pg_depend dependency = (Form_pg_depend) GETSTRUCT(row);
        ObjectAddress object = {dependency->classid, dependency->objid, 0};

        reject_state(psprintf("the temporary %s", getObjectDescription(&object, false)),
                     "drop it before the commit, create tables with ON COMMIT DROP, ");
    }
    systable_endscan(scan);
    table_close(dependencies, AccessShareLock);
}

static void end_transaction(void)
{
    cursor_names = statement_names = NIL;
    created_object = false;
    same_client = ActivePortal != NULL;
    if (seeded && !same_client)
    {
        seeded = false;
        DirectFunctionCall1(setseed, Float8GetDatum(pg_prng_double(&pg_global_prng_state)));
    }
}

static void on_transaction_event(XactEvent event, void *argument)
{
    switch (event)
    {
        case XACT_EVENT_PRE_COMMIT:
        case XACT_EVENT_PRE_PREPARE:
            check_parameters();
            check_names();
            check_temporary_objects();
            break;
        case XACT_EVENT_ABORT:
            drop_names();
            end_transaction();
            break;
        case XACT_EVENT_COMMIT:
        case XACT_EVENT_PREPARE:
            end_transaction();
            break;
        default:
            break;
    }
}

static void remember(List **names, const char *name)
{
    MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);

    *names = lappend(*names, pstrdup(name));
    MemoryContextSwitchTo(caller);
}

static void process_utility(PlannedStmt *planned, const char *text, bool read_only_tree, ProcessUtilityContext context,
                            ParamListInfo parameters, QueryEnvironment *environment, DestReceiver *receiver, QueryCompletion *completion)
{
    Node *statement = planned->utilityStmt;

    if (IsA(statement, ListenStmt))
        reject_state("LISTEN", "");
    else if (IsA(statement, DeclareCursorStmt) && castNode(DeclareCursorStmt, statement)->options & CURSOR_OPT_HOLD)
        remember(&cursor_names, castNode(DeclareCursorStmt, statement)->portalname);
    else if (IsA(statement, PrepareStmt))
        remember(&statement_names, castNode(PrepareStmt, statement)->name);
    (next_process_utility ? next_process_utility : standard_ProcessUtility)(planned, text, read_only_tree, context, parameters,
                                                                            environment, receiver, completion);
}

/* nextval() holds a RowExclusiveLock until the transaction ends, but does not always assign a transaction ID. */
static bool may_have_advanced_sequence(void)
{
    LockData *all;
    bool found = false;

    if (same_client || TransactionIdIsValid(GetTopTransactionIdIfAny()))
        return true;
    all = GetLockStatusData();
    for (int i = 0; i < all->nelements; i++)
        found |= all->locks[i].pid == MyProcPid && (all->locks[i].holdMask & LOCKBIT_ON(RowExclusiveLock)) != 0;
    pfree(all->locks);
    return found;
}

/* The server calls this when it prepares an expression, at least once in each transaction that evaluates the expression. */
static void before_function(Oid function)
{
    switch (function)
    {
        case F_PG_ADVISORY_LOCK_INT8:
        case F_PG_ADVISORY_LOCK_INT4_INT4:
        case F_PG_ADVISORY_LOCK_SHARED_INT8:
        case F_PG_ADVISORY_LOCK_SHARED_INT4_INT4:
        case F_PG_TRY_ADVISORY_LOCK_INT8:
        case F_PG_TRY_ADVISORY_LOCK_INT4_INT4:
        case F_PG_TRY_ADVISORY_LOCK_SHARED_INT8:
        case F_PG_TRY_ADVISORY_LOCK_SHARED_INT4_INT4:
            reject_state("a session-level advisory lock", "use pg_advisory_xact_lock or one of its variants in a transaction, ");
            break;
        case F_CURRVAL:
        case F_LASTVAL:
            /* The function then fails as in a new session. A reset after every transaction would waste the values of CACHE. */
            if (!may_have_advanced_sequence())
                ResetSequenceCaches();
            break;
        case F_SETSEED:
            note_seed();
            break;
    }
}

static void object_access(ObjectAccessType access, Oid catalog, Oid object, int column, void *argument)
{
    if (access == OAT_FUNCTION_EXECUTE)
        before_function(object);
    else if (access == OAT_POST_CREATE)
        created_object = true;
    if (next_object_access)
        next_object_access(access, catalog, object, column, argument);
}

/* The roles are separated by commas. */
static bool lists_user(const char *roles)
{
    return strstr(psprintf(",%s,", roles), psprintf(",%s,", GetUserNameFromId(GetAuthenticatedUserId(), false))) != NULL;
}

static bool is_shared(void)
{
    const char *only = GetConfigOption("hapostgres_pooling.only_roles", true, false);
    const char *except = GetConfigOption("hapostgres_pooling.except_roles", true, false);

    return (only == NULL || lists_user(only)) && (except == NULL || !lists_user(except));
}

void _PG_init(void)
{
    /* A parallel worker loads the libraries of its session, but it cannot create session state. */
    if (IsParallelWorker() || !is_shared())
        return;
    init_parameters();
    RegisterXactCallback(on_transaction_event, NULL);
    next_process_utility = ProcessUtility_hook;
    ProcessUtility_hook = process_utility;
    next_object_access = object_access_hook;
    object_access_hook = object_access;
}
