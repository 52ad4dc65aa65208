/**
 * Benchmark of triggers and PL/pgSQL (`npm run bench -- --routines`): pgbench with prepared statements on PostgreSQL
 * and on one Kvorum node. Workloads are compared with each other too, so all of them are interleaved.
 */

import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { ask, type PortTarget, withKvorum, withPostgresTarget } from '../../testing/load/port-targets.ts'
import { interleave } from './interleave.ts'
import { entryOf } from './interleaved-bench.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { runPgbench } from './pgbench.ts'
import type { PgbenchOptions } from './pgbench-bench.ts'

interface RoutinesOptions extends PgbenchOptions {
  /** Another built checkout, which runs the workloads that need no trigger. */
  readonly other: string | undefined
}

const CLIENTS = 16
/** The JIT compiler needs several seconds of each workload. */
const WARM_UP_ROUNDS = 4
const ROWS = 5_000
const ADDITIONS = 1_000_000

const TABLES = [
  ...['plain', 'stamped', 'audited', 'logged'].flatMap((table) => [
    `CREATE TABLE ${table} (id int PRIMARY KEY, n int NOT NULL, updated_at timestamptz NOT NULL)`,
    `INSERT INTO ${table} SELECT id, 0, '2000-01-01' FROM generate_series(1, ${ROWS}) id`,
  ]),
  ...['audit', 'log'].map((table) => `CREATE TABLE ${table} (id bigserial PRIMARY KEY, item int, delta int)`),
]
const ROUTINES = [
  'CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.updated_at := now(); RETURN NEW; END $$',
  'CREATE TRIGGER stamp BEFORE UPDATE ON stamped FOR EACH ROW EXECUTE FUNCTION stamp()',
  `CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN INSERT INTO audit (item, delta) VALUES (NEW.id, NEW.n - OLD.n); RETURN NULL; END $$`,
  'CREATE TRIGGER note AFTER UPDATE ON audited FOR EACH ROW EXECUTE FUNCTION note()',
  `CREATE FUNCTION add_up(n int) RETURNS bigint LANGUAGE plpgsql AS $$
    DECLARE total bigint := 0; BEGIN FOR i IN 1..n LOOP total := total + i; END LOOP; RETURN total; END $$`,
]
const HAVE_FIRED = `SELECT (SELECT bool_and((n > 0) = (updated_at > '2000-01-01')) FROM stamped),
  (SELECT sum(n) FROM audited) = (SELECT count(*) FROM audit)`

interface Workload {
  readonly name: string
  readonly script: string
  /** For a trigger: the workload without it. */
  readonly baseline?: Workload
}

const update = (table: string): string => `UPDATE ${table} SET n = n + 1 WHERE id = :id;`
const PLAIN = { name: 'UPDATE', script: update('plain') }
const EXPLICIT = {
  name: 'UPDATE and INSERT in a transaction',
  script: `BEGIN;\n${update('logged')}\nINSERT INTO log (item, delta) VALUES (:id, 1);\nCOMMIT;`,
}
const WORKLOADS: readonly Workload[] = [
  PLAIN,
  { name: 'UPDATE with an `updated_at` trigger', script: update('stamped'), baseline: PLAIN },
  EXPLICIT,
  { name: 'UPDATE with an audit trigger', script: update('audited'), baseline: EXPLICIT },
]

export function routinesBench(options: RoutinesOptions, print: Print): Promise<object[]> {
  const { other } = options
  return withPostgresTarget((postgres) =>
    withKvorum(1, (node) => {
      const targets = [postgres, node]
      const run = async (others: readonly PortTarget[]): Promise<object[]> => {
        for (const target of targets) await ask(target, ...TABLES, ...ROUTINES)
        for (const target of others) await ask(target, ...TABLES)
        const writes = await compareWrites(targets, others, options, print)
        for (const target of targets) assert.equal(await ask(target, HAVE_FIRED), 't,t')
        return [...writes, ...(await compareLoops(targets, options, print))]
      }
      if (other === undefined) return run([])
      return withKvorum(1, (target) => run([{ ...target, name: other }]), {}, { entry: entryOf(other) })
    }),
  )
}

async function compareWrites(
  targets: readonly PortTarget[],
  others: readonly PortTarget[],
  { rounds, seconds }: PgbenchOptions,
  print: Print,
): Promise<object[]> {
  const runs = WORKLOADS.flatMap((workload) =>
    [...targets, ...(workload.baseline ? [] : others)].map((target) => ({ workload, target })),
  )
  const args = ['-M', 'prepared', '-c', `${CLIENTS}`, '-T', `${seconds}`]
  const measure = ({ workload, target }: (typeof runs)[number]) =>
    runPgbench(target, args, `\\set id random(1, ${ROWS})\n${workload.script}`)
  await interleave(Math.min(rounds, WARM_UP_ROUNDS), runs, measure)
  const measured = await interleave(rounds, runs, measure)
  const rateOf = (workload: Workload | undefined, target: PortTarget | undefined): number | undefined =>
    measured.find(([run]) => run.workload === workload && run.target === target)?.[1].perSecond
  const rows = measured.map(([{ workload, target }, { perSecond, serverCpuUs }]) => [
    workload.name,
    target.name,
    withCommas(perSecond),
    ...[rateOf(workload.baseline, target), rateOf(workload, targets[0])].map((base) =>
      base === undefined ? '' : (perSecond / base).toFixed(2),
    ),
    `${serverCpuUs}`,
  ])
  printTable(['Workload', 'Server', 'Per second', '÷ no trigger', '÷ PostgreSQL', 'CPU, µs'], rows, print)
  return measured.map(([{ workload, target }, stats]) => ({
    workload: workload.name,
    target: target.name,
    ...stats,
  }))
}

async function compareLoops(
  targets: readonly PortTarget[],
  { rounds }: PgbenchOptions,
  print: Print,
): Promise<object[]> {
  const loop = `SELECT add_up(${ADDITIONS})`
  for (const target of targets) assert.equal(await ask(target, loop), `${(ADDITIONS * (ADDITIONS + 1)) / 2}`)
  const measured = await interleave(rounds, targets, (target) => runPgbench(target, ['-t', '3'], loop))
  const base = must(measured[0], 'result of PostgreSQL')[1].meanMs
  const rows = measured.map(([{ name }, { meanMs }]) => [name, meanMs.toFixed(0), (meanMs / base).toFixed(2)])
  printTable(['A million additions', 'ms', '÷ PostgreSQL'], rows, print)
  return measured.map(([{ name }, { meanMs }]) => ({ workload: 'loop', target: name, meanMs }))
}
