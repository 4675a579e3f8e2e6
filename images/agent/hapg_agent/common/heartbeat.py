"""The heartbeat table. The leader writes a row at each interval, and a verification compares a restored copy with the rows.

Each row has a number, a time, and the SHA-256 of both and of the previous row. A missing, changed or extra row breaks that chain.
"""
# The monitor role and its database have this name in every cluster. No other role can create objects there.
MONITOR = 'hapostgres'
# Seconds between two rows.
INTERVAL = 10
# The rows of one week take about 7 MB with their index.
KEPT = 7 * 86400 // INTERVAL


def chain(previous: str, number: str, time: str) -> str:
    return f"sha256({previous} || convert_to({number} || ' ' || extract(epoch FROM {time}), 'UTF8'))"


CREATE = '''
CREATE TABLE IF NOT EXISTS public.heartbeat (number bigint PRIMARY KEY, at timestamptz NOT NULL, chain bytea NOT NULL);
INSERT INTO public.heartbeat SELECT 0, now(), '' WHERE NOT EXISTS (SELECT FROM public.heartbeat)
'''
WRITE = f'''
WITH last AS (SELECT number, chain FROM public.heartbeat ORDER BY number DESC LIMIT 1),
  expired AS (DELETE FROM public.heartbeat WHERE number <= (SELECT number FROM last) - {KEPT})
INSERT INTO public.heartbeat SELECT number + 1, now(), {chain('chain', '(number + 1)', 'now()')} FROM last
'''
LAST = "SELECT number, encode(chain, 'hex') FROM public.heartbeat ORDER BY number DESC LIMIT 1"
# Returns the number of rows and the fault. The variables number and chain are the result of LAST at the time in the variable target.
# A row is committed shortly after its time, so a row of the last seconds before the target may be missing.
COMPARE = f'''
WITH beat AS (
  SELECT number, at, chain, lag(number) OVER before + 1 AS next, {chain('lag(chain) OVER before', 'number', 'at')} AS computed
  FROM public.heartbeat WINDOW before AS (ORDER BY number)
), found AS (
  SELECT min(at) FILTER (WHERE number <> next OR chain <> computed) AS broken,
    max(number) FILTER (WHERE at <= :'target'::timestamptz - interval '5 s') AS least,
    max(number) FILTER (WHERE at <= :'target'::timestamptz) AS most,
    count(*) FILTER (WHERE number <= :number) AS rows,
    count(*) FILTER (WHERE number = :number AND encode(chain, 'hex') = :'chain') AS same,
    max(at) AS last
  FROM beat
)
SELECT rows, CASE
  WHEN broken IS NOT NULL THEN format('the heartbeat at %s was modified, or an earlier heartbeat is missing', broken)
  WHEN :number < least THEN format('%s heartbeats are missing', least - :number)
  WHEN :number > coalesce(most, -1) THEN format('found %s more heartbeats than expected', :number - coalesce(most, -1))
  WHEN same = 0 AND :number >= 0 THEN 'the last heartbeat does not match'
  WHEN last < pg_last_xact_replay_timestamp() - interval '5 min' THEN format('the leader wrote no heartbeat after %s', last)
END FROM found
'''
