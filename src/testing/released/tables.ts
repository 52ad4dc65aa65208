/**
 * SQL table fixtures with columns of every type, for the data directories and backups from cluster version 6 on. From
 * version 7 on they also include users, and tables in which each user has separate rows. From version 12 on they
 * include the objects of the `postgres` dialect.
 */
import { ACCOUNTS_LEVEL, POSTGRES_LEVEL, SQL_LEVEL } from '../../engine/history/versions.ts'
import { rowsOf, runSql } from '../clients/sql-request.ts'
import { fillFixtureSchema, fixtureContents } from '../postgres/fixture-schema.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'
import { fillUsers, usersOf } from './users.ts'

const CREATE = `CREATE NAMESPACE shop WITH (compatibility = 'postgresql');
  CREATE TABLE shop.kinds (
    id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, b BOOLEAN, s SMALLINT, i INT DEFAULT (1 + 2), f FLOAT,
    d DOUBLE, n DECIMAL(20, 4) CHECK (n IS NULL OR n > -100), t TEXT, v VARCHAR(12) NOT NULL DEFAULT 'it''s', j JSON,
    x BYTES, ts TIMESTAMP, da DATE, ti TIME, u UUID UNIQUE, e EMBEDDING(3));
  CREATE INDEX kinds_by_text ON shop.kinds (t, i);
  CREATE TABLE shop.pairs (a INT, "order" TEXT, v INT, PRIMARY KEY (a, "order"));
  CREATE TABLE shop.log (line TEXT, n INT);
  INSERT INTO shop.kinds (b, s, f, d, n, t, v, j, x, ts, da, ti, u, e) VALUES
    (true, -32768, 1.5e-7, 'NaN', 12345678901234.5678, 'ä ''"', '', '{"a":1.10, "b":[]}', X'00ff',
      '2024-02-29 12:00:00.123456', '0001-01-01', '23:59:59.999999', '00000000-0000-0000-0000-000000000001',
      '[0.1, -2, 3e10]'),
    (NULL, NULL, 'Infinity', 0.1, NULL, NULL, 'x', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
  INSERT INTO shop.pairs VALUES (1, 'x', 1), (1, 'y', 2), (2, 'x', 3);
  INSERT INTO shop.log VALUES ('same', 1), ('same', 1), ('other', NULL)`

/** The queries include row versions, because subscribers resume from them. */
const SEEN = [
  'SELECT *, _seq FROM shop.kinds ORDER BY id',
  "SELECT id FROM shop.kinds WHERE t = 'ä ''\"'",
  'SELECT *, _seq FROM shop.pairs ORDER BY a, "order"',
  'SELECT *, _seq FROM shop.log ORDER BY _seq',
  'DESCRIBE TABLE shop.kinds',
  "SELECT options FROM system.namespaces WHERE name = 'shop'",
]

export async function fillTables(node: NodeEndpoint, level = SQL_LEVEL): Promise<void> {
  await runSql(node, CREATE)
  if (level >= ACCOUNTS_LEVEL) await fillUsers(node, level)
  if (level >= POSTGRES_LEVEL) await fillFixtureSchema((sql, choice) => runSql(node, sql, choice))
}

/** The results of the queries on this node's local state, keyed by query. */
export async function tablesOf(
  node: NodeEndpoint,
  level = SQL_LEVEL,
): Promise<Readonly<Record<string, unknown>>> {
  const tables: Record<string, unknown> = {}
  for (const sql of SEEN) tables[sql] = await rowsOf(node, sql, { isStale: true })
  if (level >= POSTGRES_LEVEL)
    Object.assign(
      tables,
      await fixtureContents((sql, choice) => rowsOf(node, sql, { ...choice, isStale: true })),
    )
  return level >= ACCOUNTS_LEVEL ? { ...tables, ...(await usersOf(node)) } : tables
}
