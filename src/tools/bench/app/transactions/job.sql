-- A worker claims the oldest job. The job moves to the end of the queue, so that the queue keeps its length.
WITH next AS (SELECT id FROM jobs WHERE queue = 'default' AND run_at <= now() ORDER BY run_at, id LIMIT 1 FOR UPDATE SKIP LOCKED)
  UPDATE jobs SET run_at = now(), attempts = attempts + 1, worker = :client_id FROM next WHERE jobs.id = next.id RETURNING jobs.id, jobs.args;
