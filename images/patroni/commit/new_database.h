#ifndef HAPOSTGRES_NEW_DATABASE_H
#define HAPOSTGRES_NEW_DATABASE_H

extern void close_new_database(char *name);

#endif
