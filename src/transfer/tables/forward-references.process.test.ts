/** Tests of imports whose rows reference later rows of the same table. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { NO_REFUSALS, openCluster, type TestCluster } from '../../testing/processes/cluster.ts'
import { errorsOf, Workbench } from '../testing/workbench.ts'

const ROWS = 3_000
let cluster: TestCluster
let bench: Workbench
let tables = 0

before(async () => {
  cluster = await openCluster({ size: 1, flags: NO_REFUSALS })
  bench = new Workbench(cluster.folder, cluster.node(0).options.redisPort)
})
after(() => cluster.close())

async function newTable(): Promise<string> {
  const table = `t${++tables}`
  await bench.sql(`CREATE TABLE ${table} (id INT PRIMARY KEY, next INT REFERENCES ${table},
    note TEXT DEFAULT 'none' CHECK (note <> 'bad'))`)
  return table
}

function lines(lineOf: (id: number) => string, count = ROWS): string {
  return Array.from({ length: count }, (_, at) => `${lineOf(at + 1)}\n`).join('')
}

/** Row `id` is on line `id + 1`. */
function csv(table: string, lineOf: (id: number) => string, count = ROWS): string {
  return bench.write(`${table}.csv`, `id,next,note\n${lines(lineOf, count)}`)
}

/** A ring has no order in which each parent comes first. */
const ring = (id: number): string => `${id},${(id % ROWS) + 1},a`

async function notesOf(table: string): Promise<string> {
  return (await bench.sql(`SELECT note, count(*) FROM ${table} GROUP BY note ORDER BY note`)).join(' ')
}

test('each row references the next, in an empty table and with each rule for existing rows', async () => {
  const empty = await newTable()
  const summary = await bench.import(csv(empty, ring), { table: empty })
  assert.deepEqual([errorsOf(summary), summary.written, await notesOf(empty)], [[], ROWS, 'a,3000'])
  for (const [onConflict, written, skipped, notes] of [
    ['skip', ROWS - 1, 1, 'a,2999 none,2'],
    ['replace', ROWS, 0, 'a,3000 none,1'],
  ] as const) {
    const table = await newTable()
    await bench.sql(`INSERT INTO ${table} (id) VALUES (0), (2500)`)
    const summary = await bench.import(csv(table, ring), { table, onConflict })
    assert.deepEqual([errorsOf(summary), summary.written, summary.skipped], [[], written, skipped])
    assert.equal(await notesOf(table), notes)
  }
})

test('JSON Lines whose rows omit columns, and a dump without its schema', async () => {
  const table = await newTable()
  const json = lines((id) =>
    JSON.stringify({ id, next: (id % ROWS) + 1, ...(id % 3 === 0 && { note: 'a' }) }),
  )
  assert.deepEqual(errorsOf(await bench.import(bench.write('rows.jsonl', json), { table })), [])
  assert.equal(await notesOf(table), 'a,1000 none,2000')
  const [copied, inserted] = [await newTable(), await newTable()]
  const dump = `--\n-- PostgreSQL database dump\n--\n\nCOPY public.${copied} (id, next, note) FROM stdin;
${lines((id) => ring(id).replaceAll(',', '\t'))}\\.
${lines((id) => `INSERT INTO public.${inserted} VALUES (${id}, ${(id % ROWS) + 1}, 'b');`)}
--\n-- PostgreSQL database dump complete\n--\n`
  const summary = await bench.import(bench.write('data.sql', dump))
  assert.deepEqual([errorsOf(summary), summary.rows], [[], 2 * ROWS])
  assert.deepEqual([await notesOf(copied), await notesOf(inserted)], ['a,3000', 'b,3000'])
})

test('only the rows that are really bad are reported, with their lines', async () => {
  const bad: Record<number, string> = {
    1200: '1200,,bad',
    1500: '7,,a',
    1800: '1800,9999,a',
    1900: '1900,1800,a',
  }
  const lineOf = (id: number): string => bad[id] ?? `${id},${id < 10 ? '' : ROWS},a`
  const table = await newTable()
  const path = csv(table, lineOf)
  const stopped = await bench.import(path, { table })
  assert.deepEqual([stopped.errors.map(({ line }) => line), stopped.written], [[1201], 9])
  assert.equal(await notesOf(table), 'a,9')
  const resumed = await bench.import(path, { table, resumeAt: stopped.stopped?.resume_at ?? 0, maxErrors: 4 })
  assert.deepEqual(
    resumed.errors.map(({ line }) => line),
    [1201, 1501, 1801, 1901],
  )
  assert.deepEqual([resumed.stopped, resumed.written, await notesOf(table)], [null, ROWS - 13, 'a,2996'])
})

test('rows are stored as soon as none waits for a later one', async () => {
  const table = await newTable()
  const path = csv(table, (id) => `${id},${id === 1 ? 1500 : ''},${id === 7000 ? 'bad' : 'a'}`, 7_000)
  const summary = await bench.import(path, { table })
  assert.deepEqual([summary.errors.map(({ line }) => line), summary.written], [[7001], 6_999])
})
