/**
 * Interleavings: statements of several sessions in a fixed order, and a transcript of their answers. After each
 * statement, the run waits until every session is either idle or waiting for a lock.
 *
 * The files in testing/postgres/interleavings/ are such transcripts, which `npm run tool -- postgres-record` has taken
 * from PostgreSQL. A case starts with `==` and its title. A step is the letter of a session, a colon and one line of
 * SQL.
 */

import { readdirSync, readFileSync } from 'node:fs'
import { setImmediate, setTimeout } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { SqlNode } from '../queries/sql-node.ts'
import { LocalSession } from './local-session.ts'
import type { ReferenceServer } from './reference-server.ts'
import { answerLines, type ScriptSession } from './scripts.ts'
import type { WireAnswer, WireClient } from './wire-client.ts'

export const INTERLEAVINGS = fileURLToPath(new URL('./interleavings/', import.meta.url))

export interface InterleavedStep {
  readonly session: string
  readonly sql: string
}

export interface InterleavingCase {
  readonly title: string
  readonly steps: readonly InterleavedStep[]
  readonly transcript: readonly string[]
}

interface InterleavingServer {
  open(): Promise<ScriptSession>
  /** Lets the server work. With `isBlocked`, it must also have had the time to detect a deadlock. */
  pause(isBlocked: boolean): Promise<unknown>
}

interface OpenSession {
  readonly client: ScriptSession
  readonly processId: string
  /** The statement in progress, and its answer once there is one. */
  pending: { readonly sql: string; readonly sentAt: number; answer: WireAnswer | null } | null
}

const SETTLE_MS = 30_000

export class Interleaving {
  readonly transcript: string[] = []
  /** `sentAt` is the position of the statement in the transcript. */
  readonly answers: (InterleavedStep & { readonly lines: readonly string[]; readonly sentAt: number })[] = []
  /** Where in the transcript a session first began to wait while another one was waiting. */
  racesFrom = Number.POSITIVE_INFINITY
  readonly #server: InterleavingServer
  readonly #sessions = new Map<string, OpenSession>()
  #monitor: ScriptSession | null = null

  constructor(server: InterleavingServer) {
    this.#server = server
  }

  isWaiting(name: string): boolean {
    return this.#sessions.get(name)?.pending != null
  }

  async run({ session: name, sql }: InterleavedStep): Promise<void> {
    this.transcript.push(`${name}: ${sql}`)
    const session = this.#sessions.get(name) ?? (await this.#open(name))
    if (session.pending !== null) return void this.transcript.push('--> not sent: the session is waiting')
    const pending: OpenSession['pending'] = { sql, sentAt: this.transcript.length, answer: null }
    session.pending = pending
    void session.client.query(sql).then((answer) => {
      pending.answer = answer
    })
    await this.#settle()
    if (pending.answer === null) this.transcript.push('--> waits')
    else this.#report(name, session)
    for (const [other, resumed] of this.#sessions) {
      if (resumed.pending?.answer == null) continue
      this.transcript.push(`--> ${other} continues`)
      this.#report(other, resumed)
    }
    if ([...this.#sessions.keys()].filter((other) => this.isWaiting(other)).length > 1)
      this.racesFrom = Math.min(this.racesFrom, pending.sentAt)
  }

  async #open(name: string): Promise<OpenSession> {
    const client = await this.#server.open()
    const [processId = ''] = firstColumn(await client.query('SELECT pg_backend_pid()'))
    const session = { client, processId, pending: null }
    this.#sessions.set(name, session)
    return session
  }

  #report(name: string, session: OpenSession): void {
    const { sql, sentAt, answer } = session.pending as { sql: string; sentAt: number; answer: WireAnswer }
    const isRolledBack = 'tag' in answer && answer.tag === 'ROLLBACK' && /COMMIT$/.test(sql)
    const lines = isRolledBack ? ['--> ROLLBACK'] : answerLines(sql, answer)
    // The names and types of columns are the subject of the dialect scripts.
    const shown = 'columns' in answer && answer.columns !== null ? lines.slice(1) : lines
    this.transcript.push(...shown)
    this.answers.push({ session: name, sql, lines: shown, sentAt })
    session.pending = null
  }

  async #settle(): Promise<void> {
    let wasBlocked = false
    for (const untilMs = performance.now() + SETTLE_MS; ;) {
      if (performance.now() > untilMs) throw new Error(`A statement hangs:\n${this.transcript.join('\n')}`)
      await this.#server.pause(wasBlocked)
      const running = [...this.#sessions.values()].filter(({ pending }) => pending?.answer === null)
      if (running.length === 0) return
      this.#monitor ??= await this.#server.open()
      const waiting = firstColumn(await this.#monitor.query('SELECT pid FROM pg_locks WHERE NOT granted'))
      const isBlocked = running.every(({ processId }) => waiting.includes(processId))
      if (isBlocked && wasBlocked) return
      wasBlocked = isBlocked
    }
  }
}

function firstColumn(answer: WireAnswer): string[] {
  if ('error' in answer) throw new Error(answer.error.M)
  return answer.rows.map(([cell]) => cell ?? '')
}

export async function onKvorum<T>(use: (run: Interleaving) => Promise<T>): Promise<T> {
  const node = new SqlNode().withBackfill()
  const sessions: LocalSession[] = []
  const open = async (): Promise<ScriptSession> => {
    const session = new LocalSession(node, { processId: sessions.length + 1 })
    sessions.push(session)
    return session
  }
  try {
    return await use(new Interleaving({ open, pause: () => setImmediate() }))
  } finally {
    for (const session of sessions) (await session.connection()).close()
  }
}

/** PostgreSQL looks for a deadlock once, this long after a wait began. The last waiter is then the one that fails. */
const DEADLOCK_MS = 5

export function onPostgres<T>(server: ReferenceServer, use: (run: Interleaving) => Promise<T>): Promise<T> {
  return server.withDatabase(async (_client, connect) => {
    const clients: WireClient[] = []
    const open = async (): Promise<ScriptSession> => {
      const client = await connect()
      clients.push(client)
      // Index scans lock rows in the order of their keys, as we do.
      await client.query(
        `SET deadlock_timeout = ${DEADLOCK_MS}; SET enable_seqscan = off; SET enable_bitmapscan = off`,
      )
      return client
    }
    try {
      return await use(
        new Interleaving({ open, pause: (isBlocked) => setTimeout(isBlocked ? 8 * DEADLOCK_MS : 1) }),
      )
    } finally {
      for (const client of clients) client.close()
    }
  })
}

export async function transcriptOf(run: Interleaving, steps: readonly InterleavedStep[]): Promise<string[]> {
  for (const step of steps) await run.run(step)
  return run.transcript
}

export function interleavingNames(): string[] {
  return readdirSync(INTERLEAVINGS)
}

/** The steps before the first title set up every case. */
export function readInterleavings(name: string): {
  readonly setup: readonly InterleavedStep[]
  readonly cases: readonly InterleavingCase[]
} {
  const [setup, ...cases] = `\n${readFileSync(INTERLEAVINGS + name, 'utf8')}`.split('\n== ').map((part) => {
    const [title = '', ...lines] = part.split('\n')
    const transcript = lines.filter((line) => line !== '')
    const steps = transcript
      .filter((line) => !line.startsWith('-->'))
      .map((line) => ({ session: line.slice(0, 1), sql: line.slice(3) }))
    return { title, steps, transcript }
  })
  return { setup: setup?.steps ?? [], cases }
}

export async function caseTranscript(
  run: Interleaving,
  setup: readonly InterleavedStep[],
  steps: readonly InterleavedStep[],
): Promise<string[]> {
  const skipped = (await transcriptOf(run, setup)).length
  return (await transcriptOf(run, steps)).slice(skipped)
}

/** The text of a file with PostgreSQL's answers. */
export async function recordedInterleavings(name: string, server: ReferenceServer): Promise<string> {
  const { setup, cases } = readInterleavings(name)
  const lines = setup.map(({ session, sql }) => `${session}: ${sql}`)
  for (const { title, steps } of cases)
    lines.push('', `== ${title}`, ...(await onPostgres(server, (run) => caseTranscript(run, setup, steps))))
  return `${lines.join('\n')}\n`
}
