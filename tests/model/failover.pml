/*
 * A model of synchronous replication, the early release and promotion: hapostgres_synchronous.py, release.py, hapostgres_promotion.py
 * and hapostgres_voters.py.
 *
 * The model follows one commit, which any primary can write at any time. A member's position is its timeline and whether it has that
 * commit. Any step can be delayed without limit, and the lock can expire at any time. That covers lag, partitions, frozen processes and
 * hosts that stay down. The leader can want any replicas and one or two copies, which covers both modes and every change between them.
 * Any standby can take the lock, so the result does not depend on Patroni's own comparison.
 *
 * A vote for the early release does not change what a replica receives, and a false alarm can occur at any time. The votes therefore need
 * no state: the lock can be released at any time, and any number of times. The former leader keeps running, and may never notice.
 *
 * -DN sets the number of members. -DCLAIMS, -DCHANGES and -DWIPES limit the promotions, the changes of the wanted replicas and the lost
 * disks. -DATTEMPTS also limits how often a standby takes the lock. Each -DWITHOUT_... removes one safeguard.
 */
#define NONE       N
#define BIT(m)     (1 << (m))
#define ALL        (BIT(N) - 1)
#define COUNT(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1) + ((set) >> 3 & 1) + ((set) >> 4 & 1))
#define MIN(a, b)  ((a) < (b) -> (a) : (b))
#define IN(m, set) ((set) & BIT(m))

mtype = { Standby, Comparing, Claimed, Primary, Joined, Configured, Marked, CaughtUp };
#define IS_PRIMARY(m) (state[m] != Standby && state[m] != Comparing && state[m] != Claimed)

/* etcd. Each acknowledged commit is on the leader and on 'copies' of the voters. */
byte lock = 0, leader = 0, voters = ALL - 1, copies = (N - 1) / 2;
/* Whether the lock and the voters are unchanged since the holder of the lock read them. */
bool is_current;
/* The former leaders whose lease is valid and whose watch is stalled. Each still sees its lock, and these voters. */
byte stale, seen[N], seen_copies[N];

mtype state[N] = Standby;
byte timeline[N], source[N];
/* synchronous_standby_names, and its next value. */
byte awaited[N], awaited_copies[N], wanted[N], wanted_copies[N];

/* The progress of the lock's holder. It is discarded when is_current is cleared, because the holder's next write would fail. */
bool needs_commit, has_stopped;
byte covered;

/* The commit: the members that have it, the primary that waits for it, and the replicas that have confirmed it. */
byte holders, writer = NONE, confirmed, commit_timeline;
bool is_acknowledged;

byte timelines, claims, changes, wipes;

#ifdef WITHOUT_FENCING
#define IS_FENCED(m) (state[m] == Configured || state[m] == Marked)
#else
#define IS_FENCED(m) (state[m] == Configured || state[m] == Marked || state[m] == CaughtUp)
#endif

inline invalidate() {
    is_current = false; needs_commit = false; has_stopped = false; covered = 0;
    if
    :: lock != NONE && IS_FENCED(lock) -> state[lock] = Primary
    :: lock != NONE && state[lock] == Comparing -> state[lock] = Standby
    :: else
    fi
}

#define record(names, count) voters = ((count) > 0 -> (names) : 0); copies = (count)

inline refresh(m) { stale = stale & ~BIT(m); seen[m] = 0; seen_copies[m] = 0 }

/* Selects the replicas for which commits are to wait. */
inline want() {
    select(set : 0 .. ALL); set = set & ~BIT(me);
    /* The first leader's replicas are interchangeable, so its first change needs only one set of each size. */
    if :: changes == 0 && claims == 0 -> set = BIT(COUNT(set) + 1) - 2 :: else fi;
    if :: count = MIN(1, COUNT(set)) :: count = MIN(2, COUNT(set)) fi
}

/* A stale view has no effect after the last change. Discarding it reduces the number of states. */
inline begin_change() {
    changes++; state[me] = Joined; wanted[me] = set; wanted_copies[me] = count;
    if :: changes == CHANGES -> d_step { for (set : 0 .. N - 1) { refresh(set) }; skip } :: else fi
}

inline stop(m) {
    state[m] = Standby; awaited[m] = 0; awaited_copies[m] = 0; wanted[m] = 0; wanted_copies[m] = 0; refresh(m);
    if :: writer == m -> writer = NONE; confirmed = 0 :: else fi;
    if :: lock == m -> invalidate() :: else fi
}

#define HOLDS_LOCK    (lock == me && is_current)
#define HAS(m)        (IN(m, holders) != 0)
#define IS_AHEAD(m)   (timeline[m] > timeline[me] || timeline[m] == timeline[me] && HAS(m) && !HAS(me))
#define STREAMS(m)    (source[m] == me && timeline[m] == timeline[me] && (HAS(m) || !needs_commit))
#define STREAMING(m)  (m < N && STREAMS(m % N) -> BIT(m) : 0)
#define CAUGHT_UP     (STREAMING(0) | STREAMING(1) | STREAMING(2) | STREAMING(3) | STREAMING(4))

#ifdef ATTEMPTS
byte attempts;
#define MAY_ATTEMPT   (attempts < ATTEMPTS)
#define COUNT_ATTEMPT attempts++
#else
#define MAY_ATTEMPT   true
#define COUNT_ATTEMPT skip
#endif

#ifdef WITHOUT_DETACHING
#define HAS_LEFT(m)   (state[m] == Standby)
#else
#define HAS_LEFT(m)   (state[m] == Standby && (source[m] == NONE || source[m] == lock))
#endif

#ifdef WITHOUT_SCREENING
#define MAY_FOLLOW    true
#else
#define MAY_FOLLOW    (lock == leader || !IS_PRIMARY(lock))
#endif

#ifdef WITHOUT_SUPERSEDING
#define MAY_LEAD      true
#else
#define MAY_LEAD      (leader == me)
#endif

/* The search ends where no assertion can fail: the commit will never be acknowledged, or it was and no promotion is left. */
proctype Member(byte me) provided ((is_acknowledged -> claims < CLAIMS : writer != NONE || !holders)) {
    byte set, count;
end:
    do
    /* Failures. The connection of a lost disk's server ends before a new copy is made. */
    :: d_step { state[me] != Standby -> stop(me) }
    :: d_step { state[me] == Standby && leader != me && wipes < WIPES ->
            wipes++; holders = holders & ~BIT(me); confirmed = confirmed & ~BIT(me); timeline[me] = 0; source[me] = NONE;
#ifndef WITHOUT_WITHDRAWAL
            if :: IN(me, voters) -> record(voters & ~BIT(me), copies - 1) :: else fi;
            invalidate()
#endif
        }

    /* The early release. An expired lease is the case in which the former leader makes no use of its stale view. */
    :: d_step { lock == me ->
            invalidate(); lock = NONE;
            if
            :: leader == me && state[me] != Standby && changes < CHANGES ->
                stale = stale | BIT(me); seen[me] = voters; seen_copies[me] = copies
            :: else
            fi
        }

    /* The commit. An empty synchronous_standby_names acknowledges it immediately. */
    :: d_step { IS_PRIMARY(me) && !holders && !is_acknowledged -> holders = BIT(me); writer = me; commit_timeline = timeline[me] }
    :: d_step { writer == me && COUNT(confirmed & awaited[me]) >= awaited_copies[me] ->
            is_acknowledged = true; writer = NONE; confirmed = 0;
            assert(HAS(leader))
        }

    /* Replication. Only the primary that holds the lock causes a rewind. */
    :: d_step { state[me] == Standby && lock != NONE && lock != me && source[me] != lock && MAY_FOLLOW -> source[me] = lock }
    :: d_step { state[me] == Standby && source[me] != NONE && source[me] != lock -> source[me] = NONE }
    /* While the lock is free, a replica follows a primary whose POST /failsafe it has accepted, unless that primary is superseded. */
#ifdef WITHOUT_FAILSAFE_SCREENING
    :: d_step { state[me] == Standby && lock == NONE && IS_PRIMARY(0) && source[me] != 0 -> source[me] = 0 }
#endif
    :: d_step { state[me] == Standby && lock == NONE && IS_PRIMARY(leader) && source[me] != leader -> source[me] = leader }
    :: d_step { state[me] == Standby && source[me] != NONE && HAS(source[me]) && !HAS(me) && timeline[me] == commit_timeline ->
            holders = holders | BIT(me);
            if :: writer == source[me] -> confirmed = confirmed | BIT(me) :: else fi
        }
    :: d_step { state[me] == Standby && source[me] != NONE && timeline[me] < timeline[source[me]] &&
                (!HAS(me) || HAS(source[me]) || source[me] == lock && IS_PRIMARY(lock)) ->
            timeline[me] = timeline[source[me]];
            if
            :: HAS(source[me]) && commit_timeline < timeline[me] -> holders = holders | BIT(me)
            :: else -> holders = holders & ~BIT(me)
            fi
        }

    /* A running primary takes a free lock without a comparison, even if it has not yet seen its successor. */
    :: d_step { IS_PRIMARY(me) && lock == NONE -> lock = me; refresh(me) }

    /* The leader's two writes of the voters */
    :: atomic { IS_PRIMARY(me) && lock == me && MAY_LEAD && changes < CHANGES ->
            want(); invalidate(); is_current = true; leader = me;
            record(voters | set, MIN(copies, count));
            begin_change(); set = 0; count = 0
        }
    /* A former leader skips the first write if the voters that it sees already hold for the wanted replicas. Otherwise, the write fails. */
    :: atomic { IS_PRIMARY(me) && IN(me, stale) ->
            want();
            if
            :: seen_copies[me] == 0 || !(set & ~seen[me]) && count >= seen_copies[me] -> begin_change()
#ifdef WITHOUT_CONDITIONS
            :: else -> invalidate(); leader = me; record(seen[me] | set, MIN(seen_copies[me], count)); begin_change()
#else
            :: else
#endif
            fi;
            set = 0; count = 0
        }
    :: d_step { state[me] == Joined ->
            awaited[me] = wanted[me]; awaited_copies[me] = wanted_copies[me];
            wanted[me] = 0; wanted_copies[me] = 0; state[me] = (HOLDS_LOCK -> Configured : Primary)
        }
    :: d_step { state[me] == Configured -> needs_commit = HAS(me); state[me] = Marked }
#ifdef WITHOUT_CATCHING_UP
    :: d_step { state[me] == Marked -> state[me] = CaughtUp }
#else
    :: d_step { state[me] == Marked && COUNT(CAUGHT_UP & awaited[me]) >= awaited_copies[me] -> state[me] = CaughtUp }
#endif
    :: d_step { state[me] == CaughtUp -> leader = me; record(awaited[me], awaited_copies[me]); invalidate(); state[me] = Primary }

    /* The election */
    :: d_step { state[me] == Standby && (lock == NONE || lock == me) && claims < CLAIMS && MAY_ATTEMPT ->
            COUNT_ATTEMPT; lock = me; source[me] = NONE; is_current = true; covered = BIT(me); state[me] = Comparing
        }
    :: d_step { state[me] == Comparing && !has_stopped && HAS_LEFT(leader) -> has_stopped = true }
    :: atomic { state[me] == Comparing ->
            select(set : 0 .. N - 1);
            if
            :: IN(set, voters | BIT(leader)) && !IS_PRIMARY(set) && (has_stopped || HAS_LEFT(set)) && !IS_AHEAD(set) ->
                covered = covered | BIT(set)
            :: else
            fi;
            set = 0
        }
    :: d_step { state[me] == Comparing && (IN(leader, covered) || COUNT(voters & ~covered) < copies) ->
            assert(!is_acknowledged || HAS(me));
            record((voters | BIT(leader)) & ~BIT(me), copies);
            claims++; leader = me; invalidate(); awaited[me] = voters; awaited_copies[me] = copies; state[me] = Claimed
        }
    :: d_step { state[me] == Claimed -> timelines++; timeline[me] = timelines; state[me] = Primary }
    od
}

init {
    byte m;
    atomic {
        state[0] = Primary; source[0] = NONE; awaited[0] = voters; awaited_copies[0] = copies;
        for (m : 0 .. N - 1) { run Member(m) }
        m = 0
    }
}
