-- A PostgreSQL that archives ends its WAL file with zeros when it stops, and sends them to the replicas while clients wait: up to 16 MB.
-- This fills most of the file beforehand, in parts: no other commit waits behind more than one. Only a slot of this database sees them.
DO $$
DECLARE
  size constant bigint := pg_size_bytes(current_setting('wal_segment_size'));
  part constant int := 512 * 1024;
  goal pg_lsn;
BEGIN
  IF pg_is_in_recovery() OR current_setting('archive_mode') = 'off' THEN
    RETURN;
  END IF;
  -- One part at least stays free, for what clients write until the stop.
  SELECT here + (size - (here - '0/0') % size - 2 * part) INTO goal FROM pg_current_wal_insert_lsn() here;
  WHILE pg_current_wal_insert_lsn() < goal LOOP
    PERFORM pg_logical_emit_message(true, 'hapostgres', repeat(' ', part));
    COMMIT;
  END LOOP;
END $$
