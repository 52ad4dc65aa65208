/**
 * One database of the isolation comparison: its users, their results and their live query messages. Everything is the
 * text that an HTTP client receives, normalized where databases legitimately differ: generated numbers are replaced by
 * the order in which the user first saw them, and durations are omitted.
 */
import { ROOT } from '../../api/execute.ts'
import type { LiveSubscription } from '../../api/live.ts'
import type { ParameterValue, ResultColumn, RowSink, SqlRunResult } from '../../api/sql.ts'
import { LiveFeed } from '../../frontends/http/live/feed.ts'
import { errorEnvelope, successChunks } from '../../frontends/http/sql/envelope.ts'
import { JsonRows } from '../../frontends/http/sql/json-rows.ts'
import { failureIn } from '../../frontends/http/sql/routes.ts'
import { LiveStats } from '../../frontends/stats/stats.ts'
import type { Value } from '../../sql/types/value.ts'
import { SqlNode } from '../queries/sql-node.ts'

/** Refers to a generated number that the user has seen, by its index modulo the count of such numbers. */
export interface SeenNumber {
  readonly column: '_seq' | 'no'
  readonly index: number
}

export interface IsolationRequest {
  readonly text: string
  readonly parameters: readonly (ParameterValue | SeenNumber)[]
  /** It names a table that the role user may not read. */
  readonly isPrivate?: boolean
}

/** Columns whose values each database generates differently. */
const GENERATED: ReadonlySet<string> = new Set(['_seq', 'no'])
const GENERATED_IN_JSON = /"(_seq|no)":"(\d+)"/g
const TRANSACTION = /\(b1-\d+\)/g
const CHECKPOINT = /,"last_seq_id":\d+/g
/** After this many event-loop iterations without a message, nothing is in flight. */
const QUIET_ITERATIONS = 3

/** The generated numbers that one user has seen, by column. */
class GeneratedNumbers {
  readonly #columns = new Map<string, Map<string, number>>()

  ordinalOf(column: string, value: Value): number | null {
    if (value === null) return null
    const ordinals = this.#ordinalsIn(column)
    const position = ordinals.get(String(value)) ?? ordinals.size
    ordinals.set(String(value), position)
    return position
  }

  at({ column, index }: SeenNumber): string {
    const all = [...this.#ordinalsIn(column).keys()]
    return all[index % all.length] ?? '0'
  }

  #ordinalsIn(column: string): Map<string, number> {
    const ordinals = this.#columns.get(column) ?? new Map<string, number>()
    this.#columns.set(column, ordinals)
    return ordinals
  }
}

/** Formats rows as the HTTP frontend does, but normalizes generated numbers. */
class ComparedRows implements RowSink {
  readonly schema: string
  readonly #rows: JsonRows
  /** The indexes and names of the generated columns. */
  readonly #given: readonly (readonly [number, string])[]
  readonly #numbers: GeneratedNumbers

  constructor(columns: readonly ResultColumn[], numbers: GeneratedNumbers) {
    this.#rows = new JsonRows(columns, () => true)
    this.schema = this.#rows.schema
    this.#given = columns.flatMap(({ name }, at) => (GENERATED.has(name) ? [[at, name] as const] : []))
    this.#numbers = numbers
  }

  add(row: readonly Value[]): number {
    const shown = [...row]
    for (const [at, name] of this.#given) shown[at] = this.#numbers.ordinalOf(name, row[at] ?? null)
    return this.#rows.add(shown)
  }

  chunks(): Iterable<string | Buffer> {
    return this.#rows.chunks()
  }
}

export class ComparedDatabase {
  readonly #node = new SqlNode()
  /** Keyed by the owner of the rows. */
  readonly #numbers = new Map<string, GeneratedNumbers>()
  readonly #messages = new Map<string, string[]>()
  readonly #live = new Map<string, LiveSubscription>()
  /** The number of statements run so far. */
  statements = 0

  /** Sets the timestamp of all later writes. */
  setTime(ms: number): void {
    this.#node.executor.engine.beginEntry(ms)
  }

  /** `owner` is the user whose rows are accessed. It differs from `user` when one user acts as another. */
  async ask(user: string, owner: string, { text, parameters }: IsolationRequest): Promise<string> {
    const numbers = this.#numbersOf(owner)
    const values = parameters.map((value) =>
      typeof value === 'object' && value !== null && 'index' in value ? numbers.at(value) : value,
    )
    const rows = (columns: readonly ResultColumn[]): RowSink => new ComparedRows(columns, numbers)
    const principal = await this.#principal(user)
    if (principal === null) return `${user} is not there`
    const answer = await this.#node.answer(text, values, { principal }, { rows })
    this.statements += Math.max(1, answer.statements)
    return answerText(answer, text)
  }

  /** Opens a live query, replacing the user's previous one. */
  async listen(user: string, sql: string, from: SeenNumber | null, lastRows: number | null): Promise<void> {
    const heard = this.#messagesOf(user)
    this.#live.get(user)?.close()
    const principal = await this.#principal(user)
    if (principal === null) return
    const feed = new LiveFeed(
      {
        hasRoom: true,
        send: (message) => heard.push(message.toString()),
        settled: () => {},
        over: (_code, message) => heard.push(message.toString()),
      },
      'live',
      new LiveStats(),
    )
    const position = from === null ? null : Number(this.#numbersOf(user).at(from))
    const request = { id: 'live', connection: user, sql, from: position, lastRows, batchRows: 7 }
    this.#live.set(user, this.#node.executor.live.open(request, this.#node.options({ principal }), feed))
  }

  /** Returns the messages of the user's live query since the last call. */
  takeMessages(user: string): string {
    const numbers = this.#numbersOf(user)
    const messages = this.#messagesOf(user).splice(0).join('\n')
    return messages
      .replace(
        GENERATED_IN_JSON,
        (_all, name: string, value: string) => `"${name}":${numbers.ordinalOf(name, value)}`,
      )
      .replace(CHECKPOINT, '')
  }

  /** Resets the state for this name, so that its next user has seen nothing. */
  forget(user: string): void {
    this.#live.get(user)?.close()
    for (const known of [this.#live, this.#messages, this.#numbers]) known.delete(user)
  }

  /** Waits until live queries have delivered all pending messages. */
  async settle(): Promise<void> {
    if (this.#live.size === 0) return
    const received = (): number => [...this.#messages.values()].reduce((sum, { length }) => sum + length, 0)
    for (let quiet = 0; quiet < QUIET_ITERATIONS; quiet++) {
      const before = received()
      await new Promise((resolve) => setImmediate(resolve))
      const isCurrent = this.#node.executor.live.list().every((facts) => facts.isCurrent)
      if (received() > before || !isCurrent) quiet = -1
    }
  }

  #numbersOf(owner: string): GeneratedNumbers {
    const numbers = this.#numbers.get(owner) ?? new GeneratedNumbers()
    this.#numbers.set(owner, numbers)
    return numbers
  }

  #messagesOf(user: string): string[] {
    const heard = this.#messages.get(user) ?? []
    this.#messages.set(user, heard)
    return heard
  }

  #principal(name: string): Promise<typeof ROOT | null> {
    if (name === 'root') return Promise.resolve(ROOT)
    const { accounts } = this.#node.executor
    return new Promise((resolve) =>
      accounts.find(name, this.#node.options(), (account) =>
        resolve(account === null ? null : { name, account }),
      ),
    )
  }
}

function answerText(answer: SqlRunResult, text: string): string {
  const failure = failureIn(answer, text)
  if (failure !== null) return `${failure.status} ${errorEnvelope(failure.error, 0)}`
  // Only admins may run EXPLAIN, and it shows the size of the whole table.
  if (/^explain/i.test(text)) return 'explained'
  return [...successChunks(answer, 0)].join('').replace(TRANSACTION, '()')
}
