/** Fixtures of cluster version 16: topics with consumer groups, files, vectors, and jobs that compact and export. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { httpRequest } from '../clients/http-client.ts'
import { FORM_HEADERS, formOf } from '../clients/multipart-form.ts'
import { rowsOf, runSql } from '../clients/sql-request.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'

/** `early` is in SSTables and the saved state, and `late` only in the log. Each has the schema PART_feed. */
const PARTS = ['early', 'late'] as const
type Part = (typeof PARTS)[number]

const POSTGRES = { dialect: 'postgres' } as const
const STALE = { isStale: true } as const
/** The early file has two chunks. */
const CONTENTS = { early: '0123456789'.repeat(26_300), late: 'late' } as const

/** In the `postgres` dialect. Together they use every kind of source and payload, and every command of a group. */
export function topicStatements(part: Part): readonly string[] {
  const [table, topic] = [`${part}_feed.items`, `${part}_feed.changes`]
  return [
    `CREATE EXTENSION IF NOT EXISTS vector; CREATE SCHEMA ${part}_feed`,
    `CREATE TABLE ${table} (id int PRIMARY KEY, price numeric, tags text[], at date,
      v vector(2) DEFAULT '[1,1]'::vector CHECK (vector_norm(v) > 0), others vector[]);
    CREATE VIEW ${part}_feed.nearest AS SELECT * FROM ${table} ORDER BY v <=> '[1,1]', id LIMIT 3;
    CREATE TOPIC ${topic} WITH (retention_seconds = NULL, retention_max_bytes = 100000);
    CREATE TOPIC ${part}_feed.spread PARTITIONS 3;
    ALTER TOPIC ${topic} ADD SOURCE ${table} ON INSERT WHERE price > 0;
    ALTER TOPIC ${topic} ADD SOURCE ${table} ON UPDATE WITH (payload = 'diff');
    ALTER TOPIC ${topic} ADD SOURCE ${table} ON DELETE WITH (payload = 'key');
    ALTER TOPIC ${part}_feed.spread ADD SOURCE ${table} ON INSERT`,
    `INSERT INTO ${table} VALUES (1, 1, NULL, NULL, '[1,0]', ARRAY['[1]', '[2,3]']::vector[])`,
    `CLEAR TOPIC ${topic}`,
    `INSERT INTO ${table} SELECT n, n - 2.5, ARRAY['a', 'ß"'], '2024-02-29', '[0.1,-2]' FROM generate_series(2, 6) n`,
    `BEGIN; UPDATE ${table} SET v = v + '[3,4]' WHERE id = 2 AND v <-> '[0,0]' < 9; COMMIT`,
    `DELETE FROM ${table} WHERE id = 6`,
    `CONSUME FROM ${topic} GROUP 'slow' FROM EARLIEST LIMIT 3`,
    `ACK ${topic} GROUP 'slow' UPTO OFFSET 1`,
    `RESET CONSUMER GROUP 'gone' ON ${topic} TO 2`,
    `DROP CONSUMER GROUP 'gone' ON ${topic}`,
  ]
}

export async function fillTopicsAndFiles(node: NodeEndpoint, part: Part): Promise<void> {
  for (const sql of topicStatements(part)) await runSql(node, sql, POSTGRES)
  const docs = `${part}_feed.docs`
  await runSql(
    node,
    `CREATE USER TABLE ${docs} (id INT PRIMARY KEY, att FILE, e EMBEDDING(2));
    ALTER TABLE ${docs} CREATE INDEX e USING L2`,
  )
  const sql = `INSERT INTO ${docs} VALUES (1, FILE("att"), '[3,4]')`
  const body = formOf(['sql', sql], ['file:att', CONTENTS[part], 'a.txt', 'text/plain'])
  const request = { method: 'POST', headers: FORM_HEADERS, body }
  const { status, text } = await httpRequest(node.options.httpPort, '/v1/api/sql', request)
  assert.equal(status, 200, text)
  await runSql(node, `INSERT INTO ${docs} (id, att) SELECT 2, att FROM ${docs}`)
  if (part === 'late') return
  await runSql(node, `STORAGE COMPACT TABLE ${docs}; EXPORT USER DATA`)
  await until('the export', () => hasExport(node))
}

/** A data directory keeps the export, but a backup does not. */
export async function hasExport(node: NodeEndpoint): Promise<boolean> {
  return (await rowsOf(node, 'SHOW EXPORT'))[0]?.[1] === 'completed'
}

/** The results of the queries on this node's state, keyed by query, and the digests of the files. */
export async function topicsAndFilesOf(node: NodeEndpoint): Promise<Readonly<Record<string, unknown>>> {
  const found: Record<string, unknown> = {}
  const queries = PARTS.flatMap((part) => [
    `CONSUME FROM ${part}_feed.changes FROM EARLIEST`,
    ...[0, 1, 2].map((partition) => `CONSUME FROM ${part}_feed.spread PARTITION ${partition} FROM EARLIEST`),
    `SELECT * FROM ${part}_feed.docs`,
    `SELECT * FROM vector_search('${part}_feed.docs', 'e', '[0,0]')`,
  ])
  for (const sql of [
    ...queries,
    'SELECT * FROM system.topics',
    'SELECT topic_id, group_id, last_acked_offset, pending_messages FROM system.topic_offsets',
  ])
    found[sql] = await rowsOf(node, sql, STALE)
  for (const part of PARTS) {
    const nearest = `SELECT * FROM ${part}_feed.nearest`
    found[nearest] = await rowsOf(node, nearest, { ...POSTGRES, ...STALE })
    found[`${part} file`] = createHash('sha256')
      .update(await download(node, part))
      .digest('hex')
  }
  return found
}

/** The sources must publish, the claims must have expired, and a shared file must outlive one of its rows. */
export async function useTopicsAndFiles(node: NodeEndpoint): Promise<void> {
  for (const part of PARTS) {
    await runSql(node, `INSERT INTO ${part}_feed.items VALUES (7, 0), (8, 1)`, POSTGRES)
    const keys: unknown[] = []
    await until('the unacknowledged messages', async () => {
      const rows = await rowsOf(node, `CONSUME FROM ${part}_feed.changes GROUP 'slow'`)
      return keys.push(...rows.map(([, , , key]) => key)) >= 6
    })
    assert.deepEqual(keys, ['4', '5', '6', '2', '6', '8'])
    await runSql(node, `DELETE FROM ${part}_feed.docs WHERE id = 1`)
    assert.ok((await download(node, part)) === CONTENTS[part], `the ${part} file differs`)
  }
}

async function download(node: NodeEndpoint, part: Part): Promise<string> {
  const [[reference] = []] = await rowsOf(node, `SELECT att FROM ${part}_feed.docs WHERE id = 2`)
  const { sub, id } = JSON.parse(String(reference))
  return (await httpRequest(node.options.httpPort, `/v1/files/${part}_feed/docs/${sub}/${id}`)).text
}
