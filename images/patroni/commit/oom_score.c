/*
 * Makes client sessions the first choice of the kernel's OOM killer.
 *
 * The kernel kills the process with the most resident memory, plus oom_score_adj thousandths of the limit. Resident memory includes the
 * shared buffers that a process has touched, so the checkpointer or a replica's startup process can be larger than any session. The
 * postmaster restarts the server after the loss of a session, but exits after the loss of the startup process.
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/parallel.h"
#include "replication/walsender.h"
#include "utils/fmgrprotos.h"

#include "oom_score.h"

/* Patroni and the election use the Unix socket. */
static bool has_network_client(void)
{
    LOCAL_FCINFO(call, 0);

    InitFunctionCallInfoData(*call, NULL, 0, InvalidOid, NULL, NULL);
    inet_client_port(call);
    return !call->isnull;
}

void raise_oom_score(void)
{
    static const char highest[] = "1000";
    int file;

    if (am_walsender || !(IsParallelWorker() || has_network_client()))
        return;
    file = open("/proc/self/oom_score_adj", O_WRONLY);
    if (file < 0 || write(file, highest, strlen(highest)) < 0)
        elog(LOG, "could not raise the session's OOM score: %m");
    if (file >= 0)
        close(file);
}
