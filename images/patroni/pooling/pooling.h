#ifndef HAPOSTGRES_POOLING_H
#define HAPOSTGRES_POOLING_H

/* Raises the error. The alternative is empty, or ends with a comma and a space. */
extern void reject_state(const char *state, const char *alternative);

/* Marks that the client has seeded random(). */
extern void note_seed(void);

extern void init_parameters(void);
extern void check_parameters(void);

#endif
