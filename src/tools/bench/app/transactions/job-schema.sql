-- A job queue.
CREATE TABLE jobs (
  id bigserial PRIMARY KEY, queue text NOT NULL, run_at timestamptz NOT NULL, attempts int NOT NULL DEFAULT 0, worker int, args jsonb NOT NULL);
CREATE INDEX ON jobs (queue, run_at, id);

INSERT INTO jobs (queue, run_at, args)
  SELECT CASE WHEN i % 20 = 0 THEN 'mail' ELSE 'default' END, now() - i * interval '1 second', jsonb_build_object('order', i) FROM generate_series(1, 4000) i;
ANALYZE;
