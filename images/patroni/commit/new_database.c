/*
 * Revokes the privileges of PUBLIC on a new database. PostgreSQL lets every role connect to it, and has neither default privileges nor
 * event triggers for databases.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "nodes/parsenodes.h"
#include "utils/acl.h"
#include "utils/syscache.h"

#include "new_database.h"

static Oid owner_of(const char *name)
{
    HeapTuple tuple = SearchSysCache1(DATABASEOID, ObjectIdGetDatum(get_database_oid(name, false)));
    Oid owner;

    if (!HeapTupleIsValid(tuple))
        elog(ERROR, "cache lookup failed for database \"%s\"", name);
    owner = ((Form_pg_database) GETSTRUCT(tuple))->datdba;
    ReleaseSysCache(tuple);
    return owner;
}

/* Runs in the transaction of CREATE DATABASE, so no other role can connect in between. */
void close_new_database(char *name)
{
    GrantStmt *revoke = makeNode(GrantStmt);
    RoleSpec *everyone = makeNode(RoleSpec);
    Oid user;
    int context;

    /* pg_upgrade restores the privileges of each database relative to PostgreSQL's defaults. */
    if (IsBinaryUpgrade)
        return;
    everyone->roletype = ROLESPEC_PUBLIC;
    everyone->location = -1;
    revoke->is_grant = false;
    revoke->targtype = ACL_TARGET_OBJECT;
    revoke->objtype = OBJECT_DATABASE;
    revoke->objects = list_make1(makeString(name));
    revoke->grantees = list_make1(everyone);
    revoke->behavior = DROP_RESTRICT;

    CommandCounterIncrement();
    /* The creator does not have to inherit the owner's privileges. After an error, the abort restores the user. */
    GetUserIdAndSecContext(&user, &context);
    SetUserIdAndSecContext(owner_of(name), context | SECURITY_LOCAL_USERID_CHANGE);
    ExecuteGrantStmt(revoke);
    SetUserIdAndSecContext(user, context);
}
