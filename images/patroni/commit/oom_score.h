#ifndef HAPOSTGRES_OOM_SCORE_H
#define HAPOSTGRES_OOM_SCORE_H

extern void raise_oom_score(void);

#endif
