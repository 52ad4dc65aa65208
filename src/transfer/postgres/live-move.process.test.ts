/** Tests that move a database out of a real PostgreSQL while it is written, and kill the importer and the leader. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import type { PostgresVersion } from '../../protocol/postgres-versions.ts'
import { extendedTest } from '../../testing/extended.ts'
import { lacksPostgres, PostgresMove, type WatchedProcess } from '../../testing/postgres/postgres-move.ts'
import { until } from '../../testing/processes/wait.ts'

/** Each trigger leaves a trace, so one that fires again in the target makes the contents differ. */
const SHOP = `
CREATE TABLE orders (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, ticket int GENERATED ALWAYS AS IDENTITY,
  rank int UNIQUE DEFERRABLE INITIALLY DEFERRED, note text, total numeric DEFAULT 0, version int DEFAULT 0,
  doubled numeric GENERATED ALWAYS AS (total * 2) STORED);
CREATE TABLE items (id serial PRIMARY KEY, order_id bigint REFERENCES orders ON DELETE CASCADE, price numeric);
CREATE INDEX ON items (order_id);
CREATE TABLE audit (id bigserial, subject text, operation text) PARTITION BY LIST (subject);
CREATE TABLE audit_orders PARTITION OF audit FOR VALUES IN ('orders');
CREATE TABLE audit_rest PARTITION OF audit DEFAULT;
ALTER TABLE audit_orders REPLICA IDENTITY FULL;
ALTER TABLE audit_rest REPLICA IDENTITY FULL;
CREATE TABLE counters (name text PRIMARY KEY, fired int NOT NULL);
CREATE FUNCTION next_version() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN NEW.version := OLD.version + 1; RETURN NEW; END $$;
CREATE FUNCTION add_price() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN UPDATE public.orders SET total = total + NEW.price WHERE id = NEW.order_id; RETURN NULL; END $$;
CREATE FUNCTION audited() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN INSERT INTO public.audit (subject, operation) VALUES (TG_TABLE_NAME, TG_OP); RETURN NULL; END $$;
CREATE FUNCTION counted() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN
    INSERT INTO public.counters AS c VALUES (TG_NAME, 1) ON CONFLICT (name) DO UPDATE SET fired = c.fired + 1;
    RETURN NULL;
  END $$;
CREATE TRIGGER versions BEFORE UPDATE ON orders FOR EACH ROW EXECUTE FUNCTION next_version();
CREATE TRIGGER totals AFTER INSERT ON items FOR EACH ROW EXECUTE FUNCTION add_price();
CREATE TRIGGER audits AFTER INSERT OR UPDATE OR DELETE ON orders FOR EACH ROW EXECUTE FUNCTION audited();
CREATE TRIGGER audits AFTER INSERT OR DELETE ON items FOR EACH ROW EXECUTE FUNCTION audited();
ALTER TABLE items ENABLE ALWAYS TRIGGER audits;
CREATE TRIGGER audit_rows AFTER INSERT ON audit FOR EACH ROW EXECUTE FUNCTION counted();
CREATE TRIGGER statements AFTER UPDATE ON orders FOR EACH STATEMENT EXECUTE FUNCTION counted();
CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON orders INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION counted();
CREATE TRIGGER unused AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION counted();
ALTER TABLE orders DISABLE TRIGGER unused;
INSERT INTO orders (rank, note)
  SELECT n, (SELECT string_agg(md5(n || '.' || k), '') FROM generate_series(1, 100) k) FROM generate_series(1, 20) n;`

/** The first orders have notes that are stored out of line, and swap their ranks. */
const SHOP_SCRIPT = `\\set old random(1, 19)
BEGIN;
INSERT INTO orders (note) VALUES ('new');
INSERT INTO items (order_id, price) VALUES (currval('orders_id_seq'), :old / 4.0), (:old, 1);
UPDATE orders o SET rank = (SELECT rank FROM orders WHERE id = 2 * :old + 1 - o.id) WHERE id IN (:old, :old + 1);
DELETE FROM orders WHERE id = currval('orders_id_seq') - :old AND id > 20;
COMMIT;
`
/** The rows of pgbench's scale 1, but only every `step`th account. */
const pgbenchRows = (step: number): string => `ALTER TABLE pgbench_history REPLICA IDENTITY FULL;
  INSERT INTO pgbench_branches VALUES (1, 0);
  INSERT INTO pgbench_tellers SELECT n, 1, 0 FROM generate_series(1, 10) n;
  INSERT INTO pgbench_accounts SELECT n, 1, 0, '' FROM generate_series(1, 100000, ${step}) n`
const NEXT_ORDER = "INSERT INTO orders (note) VALUES ('next') RETURNING id, ticket"
const STOPPED_SECONDS_MAX = 10

async function moveLive(t: TestContext, version: PostgresVersion, isFull: boolean): Promise<void> {
  const move = await PostgresMove.open(version, 3)
  t.after(() => move.close())
  const { cluster } = move
  const url = move.sourceUrl('shop')
  move.server.sql('CREATE DATABASE shop')
  await move.start('pgbench', ['-i', '-I', 'dtp', url]).exits(0)
  await move.psql(url, SHOP, pgbenchRows(isFull ? 5 : 100))
  const script = join(cluster.folder, 'shop.sql')
  writeFileSync(script, SHOP_SCRIPT)
  const writers = [
    move.start('pgbench', ['-n', '-T', '3000', '-c', '2', '-R', isFull ? '50' : '20', url]),
    move.start('pgbench', ['-n', '-T', '3000', '-R', '5', '-f', script, url]),
  ]
  const killLeader = async (): Promise<void> => {
    const leader = await cluster.leader()
    await leader.kill()
    await cluster.leader(cluster.running, leader)
    leader.start()
    await cluster.ready()
  }
  const isCopying = (): Promise<unknown> =>
    until(
      'the copy to begin',
      () => move.psql(move.targetUrl('shop'), 'SELECT FROM items').then(() => true),
      600_000,
    )

  let follower: WatchedProcess = move.import(url, ['--follow'])
  if (isFull) {
    await isCopying()
    await follower.kill()
    follower = move.import(url, ['--follow'])
    await follower.printed(/starts over/)
    await until('the first copy to be dropped', () =>
      move.psql(move.targetUrl('shop'), 'SELECT').then(
        () => false,
        () => true,
      ),
    )
    await isCopying()
    await killLeader()
  }
  await follower.printed(/now following changes/)
  for (let round = 0; round < (isFull ? 2 : 1); round++) {
    await killLeader()
    await move.caughtUp('shop', follower)
    await follower.kill()
    follower = await move.follow(url)
    assert.match(follower.output, /^Resumed/)
  }
  assert.match(await move.import(url, ['--compare']).exits(0), /^Equal: [\d,]+ rows in 9 tables/)
  if (isFull) assert.match(await move.import(url, ['--cut-over']).exits(1), /still being written to/)
  await move.caughtUp('shop', follower)

  for (const writer of writers) assert.equal(writer.child.exitCode, null, writer.output)
  const sinceMs = performance.now()
  await Promise.all(writers.map((writer) => writer.kill()))
  const sessions = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'pgbench'"
  await until('the last commits', async () => (await move.psql(url, sessions)) === '0')
  const cutOver = move.import(url, ['--cut-over'])
  await cutOver.printed(/ready for writes/)
  // It uses no sequence, because a write that the validation of a key restarts would skip a value.
  await move.psql(move.targetUrl('shop'), 'UPDATE pgbench_tellers SET tbalance = tbalance')
  const seconds = (performance.now() - sinceMs) / 1000
  await cutOver.exits(0)
  await follower.exits(0)

  const left = 'SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication'
  assert.equal(await move.psql(url, left), '')
  // The same write has the same ids and fires the same triggers on both sides.
  assert.equal(await move.psql(move.targetUrl('shop'), NEXT_ORDER), await move.psql(url, NEXT_ORDER))
  await move.assertEqual('shop')
  const firedOnce = "SELECT fired = (SELECT count(*) FROM audit) FROM counters WHERE name = 'audit_rows'"
  assert.equal(await move.psql(move.targetUrl('shop'), firedOnce), 't')
  const written = await move.psql(url, 'SELECT count(*) FROM pgbench_history', 'SELECT max(id) FROM orders')
  t.diagnostic(
    `${written.replace('\n', ' pgbench transactions and ')} orders; writes stopped for ${seconds.toFixed(1)} s`,
  )
  if (isFull) assert.ok(seconds < STOPPED_SECONDS_MAX, `writes were stopped for ${seconds} s`)
}

test('D8, D9, D10: a small database moves while it is written', { skip: lacksPostgres(15) }, (t) =>
  moveLive(t, 15, false),
)

for (const version of [15, 18] as const) {
  extendedTest(
    `D8, D9, D10: PostgreSQL ${version} moves under pgbench through three kills of the importer and of the leader`,
    { skip: lacksPostgres(version) },
    (t) => moveLive(t, version, true),
  )
}
