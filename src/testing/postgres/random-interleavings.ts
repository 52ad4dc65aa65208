/**
 * Generated interleavings of two to four sessions, compared with PostgreSQL.
 *
 * Under read committed and repeatable read the transcripts must be equal. The comparison ends early if two sessions
 * wait at once, because PostgreSQL does not grant row locks in order. Serializable aborts other transactions than
 * PostgreSQL does, so the committed ones must have had the answers that it gives when it runs them one after another.
 */

import type { Isolation } from '../../query/transaction/state/transaction.ts'
import { SeededChoices } from '../random-choice.ts'
import {
  type InterleavedStep,
  type Interleaving,
  onKvorum,
  onPostgres,
  transcriptOf,
} from './interleavings.ts'
import type { ReferenceServer } from './reference-server.ts'

const SETUP = [
  'CREATE TABLE p (id int PRIMARY KEY, u int UNIQUE, n int NOT NULL DEFAULT 0)',
  'CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE)',
  'INSERT INTO p VALUES (1, 1), (2, 2), (3, 3)',
  'INSERT INTO c VALUES (1, 1), (2, 2)',
].map((sql) => ({ session: 'Z', sql }))
const FINAL = ['SELECT * FROM p', 'SELECT * FROM c'].map((sql) => ({ session: 'Z', sql }))
const STEPS = 24

function randomStatement(random: SeededChoices, isolation: Isolation): string {
  const [id, other, value] = [1 + random.below(4), 1 + random.below(4), 1 + random.below(5)]
  // Unlike PostgreSQL's, our foreign keys ignore the snapshot. So with one, only unreferenced parents come and go.
  const [changed, referenced] = isolation === 'repeatable read' ? [4, 1 + (id % 3)] : [id, id]
  // With a snapshot, FOR KEY SHARE fails on any changed row, and in PostgreSQL only if its key has changed.
  const mode = random.pick([
    'UPDATE',
    'NO KEY UPDATE',
    'SHARE',
    isolation === 'read committed' ? 'KEY SHARE' : 'SHARE',
  ])
  const serializable = [
    `SELECT * FROM p WHERE id = ${id}`,
    `SELECT id FROM p WHERE u > ${value}`,
    'SELECT count(*) FROM c',
    'SELECT p.id, n, c.id FROM p LEFT JOIN c ON c.p = p.id',
    `UPDATE p SET n = n + ${value} WHERE id = ${id} RETURNING n`,
    `UPDATE p SET n = n + 1 WHERE id = ${id} AND n % 2 = 0`,
    `UPDATE p SET n = n + 1 WHERE id >= ${id} AND n < ${value} RETURNING id, n`,
    `UPDATE p SET n = (SELECT sum(n) + 1 FROM p) WHERE id = ${id} RETURNING n`,
    `UPDATE p SET u = ${value} WHERE id = ${id}`,
    `INSERT INTO p VALUES (${changed}, ${value})`,
    `INSERT INTO p VALUES (${id}, NULL) ON CONFLICT (id) DO UPDATE SET n = p.n + 1 RETURNING n`,
    `MERGE INTO p USING (SELECT ${changed} AS id) s ON p.id = s.id WHEN MATCHED AND n > ${value} THEN DELETE ` +
      `WHEN MATCHED AND n <> 2 THEN UPDATE SET n = n + ${value} WHEN NOT MATCHED THEN INSERT VALUES (s.id)`,
    `DELETE FROM p WHERE id = ${changed}`,
    `INSERT INTO c VALUES (${other}, ${referenced})`,
    `UPDATE c SET p = ${referenced} WHERE id = ${other}`,
    `DELETE FROM c WHERE id = ${other}`,
    `SELECT n FROM p WHERE id = ${id} FOR ${mode}`,
  ]
  if (isolation === 'serializable') return random.pick(serializable)
  return random.pick([
    ...serializable,
    `SELECT n FROM p WHERE id = ${id} FOR ${mode} NOWAIT`,
    `SELECT id FROM p WHERE id > 0 ORDER BY id LIMIT 1 FOR ${mode} SKIP LOCKED`,
    `SELECT id, n FROM p WHERE id > 0 AND n < ${value} ORDER BY id LIMIT 2 FOR UPDATE`,
    'SAVEPOINT s',
    'ROLLBACK TO s',
  ])
}

/** Chooses each step among the sessions that are not waiting, and at the end commits what is open. */
async function generate(run: Interleaving, seed: number, isolation: Isolation): Promise<InterleavedStep[]> {
  const random = new SeededChoices(seed)
  const sessions = ['A', 'B', 'C', 'D'].slice(0, 2 + random.below(3))
  const open = new Set<string>()
  const steps: InterleavedStep[] = []
  const add = (step: InterleavedStep): Promise<void> => {
    steps.push(step)
    return run.run(step)
  }
  for (const step of SETUP) await add(step)
  for (let count = 0; count < STEPS || open.size > 0; count++) {
    const ready = sessions.filter((name) => !run.isWaiting(name) && (count < STEPS || open.has(name)))
    if (ready.length === 0) throw new Error(`Seed ${seed}: all sessions wait\n${run.transcript.join('\n')}`)
    const session = random.pick(ready)
    const hasFailed = run.answers
      .findLast((answer) => answer.session === session)
      ?.lines[0]?.includes('error')
    if (!open.has(session)) {
      open.add(session)
      await add({ session, sql: `BEGIN ISOLATION LEVEL ${isolation.toUpperCase()}` })
    } else if (count >= STEPS || random.below(hasFailed === true ? 1 : 5) === 0) {
      open.delete(session)
      await add({ session, sql: random.below(6) === 0 ? 'ROLLBACK' : 'COMMIT' })
      continue
    }
    await add({ session, sql: randomStatement(random, isolation) })
  }
  for (const step of FINAL) await add(step)
  return steps
}

type Answer = Interleaving['answers'][number]

/** A transaction that changes rows takes effect at its commit, and any other at its first statement. */
function inSerialOrder(run: Interleaving): Answer[] {
  const placed: { at: number; answers: Answer[] }[] = []
  const open = new Map<string, Answer[]>()
  for (const answer of run.answers) {
    const { session, sql, lines, sentAt } = answer
    const answers = open.get(session) ?? []
    if (session === 'Z') placed.push({ at: sentAt, answers: [answer] })
    else if (sql.startsWith('BEGIN')) open.set(session, [])
    else if (sql !== 'COMMIT') answers.push(answer)
    else if (lines.length === 0)
      placed.push({ at: answers.some(changesRows) ? sentAt : (answers[0]?.sentAt ?? 0), answers })
  }
  return placed.sort((a, b) => a.at - b.at).flatMap(({ answers }) => answers)
}

function changesRows({ sql, lines }: Answer): boolean {
  return !sql.startsWith('SELECT') && lines.length > 0 && !/^--> [A-Z]+( 0)+$/.test(lines[0] as string)
}

/** One server may report a duplicate key or a serialization failure before a wait, and the other after it. */
function isErrorOrWait(...lines: readonly (string | undefined)[]): boolean {
  return (
    lines.includes('--> waits') && (lines.includes('--> error 23505') || lines.includes('--> error 40001'))
  )
}

/** PostgreSQL lets a transaction insert a key that its snapshot still has, and then shows it both rows. */
function isReusedKey(transcript: readonly string[], at: number): boolean {
  const step = transcript.slice(0, at).findLast((line) => line.includes(': INSERT'))
  const table = /INTO (\w+)/.exec(step ?? '')?.[1]
  const isDeleted = transcript.slice(0, at).some((line) => line.includes(`DELETE FROM ${table}`))
  return (
    transcript[at] === '--> error 40001' && isDeleted && /: INSERT|continues$/.test(transcript[at - 1] ?? '')
  )
}

/** Returns a description of the first difference, or null. */
export async function interleavingDifference(
  server: ReferenceServer,
  seed: number,
  isolation: Isolation,
): Promise<string | null> {
  const [ours, steps] = await onKvorum(async (run) => [run, await generate(run, seed, isolation)] as const)
  const serial = isolation === 'serializable' ? inSerialOrder(ours) : null
  const replayed = serial?.map(({ sql }) => ({ session: 'Z', sql })) ?? steps
  const found = serial?.flatMap(({ sql, lines }) => [`Z: ${sql}`, ...lines]) ?? ours.transcript
  const expected = await onPostgres(server, (run) => transcriptOf(run, replayed))
  const at = expected.findIndex((line, index) => line !== found[index])
  if (at < 0 && expected.length === found.length) return null
  if (
    serial === null &&
    (at >= ours.racesFrom || isErrorOrWait(expected[at], found[at]) || isReusedKey(found, at))
  )
    return null
  const context = serial === null ? [] : [...ours.transcript, 'in serial order:']
  const [theirs, own] = [expected, found].map((lines) => lines.slice(at, at + 3).join(' '))
  return [
    `Seed ${seed}, ${isolation}:`,
    ...context,
    ...found.slice(0, at),
    `PostgreSQL: ${theirs}`,
    `Kvorum: ${own}`,
  ].join('\n')
}
