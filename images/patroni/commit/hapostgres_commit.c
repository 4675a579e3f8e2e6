/*
 * Prevents a cancel request from ending the wait for synchronous replication.
 *
 * If a commit is cancelled while it waits for a synchronous standby, PostgreSQL reports success with a warning and makes the rows
 * visible, although a failover can still lose them. Every cancellation reaches a backend as SIGINT: a driver's timeout,
 * pg_cancel_backend() and statement_timeout. This module holds that signal from just before the commit record is written until the
 * transaction has ended.
 *
 * The wait still ends if synchronous_standby_names is cleared. It also ends if the backend is terminated; the client then gets a
 * connection error.
 *
 * A canceled BEGIN ends the session. Npgsql sends the first statement of a transaction without waiting for the result of BEGIN, so that
 * statement would otherwise commit by itself, although the application receives an error.
 *
 * The parameter hapostgres_commit.waits shows whether commits wait for a synchronous standby. After synchronous_standby_names was empty,
 * they do so only when the checkpointer has processed the reload, which can be much later.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "replication/walsender_private.h"
#include "tcop/pquery.h"
#include "tcop/tcopprot.h"
#include "tcop/utility.h"
#include "utils/guc.h"

#include "new_database.h"
#include "oom_score.h"

PG_MODULE_MAGIC;

void _PG_init(void);

static ProcessUtility_hook_type next_process_utility;
static emit_log_hook_type next_emit_log;
static struct sigaction server_handler;
static bool allow_cancellation;
static bool holding;
static volatile sig_atomic_t cancel_requested;

static void note_cancel(int signal_number)
{
    cancel_requested = true;
}

static void hold_cancels(void)
{
    struct sigaction action = {.sa_handler = note_cancel, .sa_flags = SA_RESTART};

    if (holding || allow_cancellation || synchronous_commit <= SYNCHRONOUS_COMMIT_LOCAL_FLUSH)
        return;
    cancel_requested = false;
    sigemptyset(&action.sa_mask);
    if (sigaction(SIGINT, &action, &server_handler) != 0)
        elog(ERROR, "could not hold cancel requests during commit: %m");
    holding = true;

    /* A request that arrived just before would also end the wait. */
    if (QueryCancelPending)
    {
        QueryCancelPending = false;
        cancel_requested = true;
    }
}

static void release_cancels(void)
{
    if (!holding)
        return;
    holding = false;
    sigaction(SIGINT, &server_handler, NULL);

    /*
     * A statement that commits internally, such as CALL or CREATE INDEX CONCURRENTLY, continues and can be cancelled now. Otherwise the
     * request is discarded: an error would tell the client that a committed transaction had failed.
     */
    if (cancel_requested && ActivePortal != NULL)
        raise(SIGINT);
}

static void on_transaction_event(XactEvent event, void *argument)
{
    switch (event)
    {
        case XACT_EVENT_PRE_COMMIT:
            /* A transaction without an ID writes no commit record and does not wait. */
            if (TransactionIdIsValid(GetTopTransactionIdIfAny()))
                hold_cancels();
            break;
        case XACT_EVENT_PRE_PREPARE:
            hold_cancels();
            break;
        case XACT_EVENT_COMMIT:
        case XACT_EVENT_PREPARE:
        case XACT_EVENT_ABORT:
            release_cancels();
            break;
        default:
            break;
    }
}

/* The second phase of a two-phase commit waits inside the statement, before any transaction callback. */
static void process_utility(PlannedStmt *planned, const char *text, bool read_only_tree, ProcessUtilityContext context,
                            ParamListInfo parameters, QueryEnvironment *environment, DestReceiver *receiver, QueryCompletion *completion)
{
    /* COMMIT and ROLLBACK can free the statement, so it must not be read after it has run. */
    char *new_database = IsA(planned->utilityStmt, CreatedbStmt) ? castNode(CreatedbStmt, planned->utilityStmt)->dbname : NULL;

    if (IsA(planned->utilityStmt, TransactionStmt))
    {
        TransactionStmtKind kind = castNode(TransactionStmt, planned->utilityStmt)->kind;

        /* Inside a transaction block the statement fails, and its error may end only a subtransaction. */
        if ((kind == TRANS_STMT_COMMIT_PREPARED || kind == TRANS_STMT_ROLLBACK_PREPARED) && !IsTransactionBlock())
            hold_cancels();
    }
    (next_process_utility ? next_process_utility : standard_ProcessUtility)(planned, text, read_only_tree, context, parameters,
                                                                            environment, receiver, completion);
    if (new_database != NULL)
        close_new_database(new_database);
}

/* The cancellation can precede every hook for statements. In a message with several statements, the error skips the others. */
static void emit_log(ErrorData *error)
{
    const char *text = debug_query_string;

    if (error->sqlerrcode == ERRCODE_QUERY_CANCELED && text != NULL && pg_strncasecmp(text, "BEGIN", 5) == 0 && strchr(text, ';') == NULL)
        raise(SIGTERM);
    if (next_emit_log)
        next_emit_log(error);
}

static const char *show_waits(void)
{
    return WalSndCtl->sync_standbys_status & SYNC_STANDBY_DEFINED ? "on" : "off";
}

void _PG_init(void)
{
    static bool unused;

    DefineCustomBoolVariable("hapostgres_commit.waits", "Shows whether commits wait for a synchronous standby.", NULL, &unused, false,
                             PGC_INTERNAL, GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE, NULL, NULL, show_waits);
    DefineCustomBoolVariable("hapostgres_commit.allow_cancellation", "Lets a cancel request end the wait for a synchronous standby.", NULL,
                             &allow_cancellation, false, PGC_SIGHUP, GUC_NOT_IN_SAMPLE, NULL, NULL, NULL);
    RegisterXactCallback(on_transaction_event, NULL);
    next_process_utility = ProcessUtility_hook;
    ProcessUtility_hook = process_utility;
    next_emit_log = emit_log_hook;
    emit_log_hook = emit_log;
    raise_oom_score();
}
