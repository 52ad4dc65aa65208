/**
 * Owner oracle: the history of every owner's rows, as the logs of all groups produced it. Each written row carries a
 * unique token, which names its author and its transaction. Replicas write the same rows (write-oracle.ts), so only
 * the first one to apply a command is recorded.
 */
import type { KvEngine } from '../../../engine/engine.ts'
import { must } from '../../../lib/assert.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import type { Node } from '../../../node/node.ts'
import { groupOfOwner, META_GROUP } from '../../../protocol/shards.ts'
import { StoredRow } from '../../../sql/rows/row-codec.ts'
import { kindAt, kinds, ownerAt, tableAt } from '../../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import { CommittedPuts } from '../layers/committed-puts.ts'
import type { TransactionAttempt } from '../transactions/oracle.ts'
import { check } from '../violation.ts'

/** The check constraint, while it exists, is `n < BOUND`. */
export const BOUND = 1_000

export interface OwnerLogin {
  readonly name: string
  readonly owner: string
  /** The oracle's time when a revocation of this login was first acknowledged; Infinity until then. */
  revokedAt: number
}

export interface TokenWrite {
  readonly attempt: TransactionAttempt
  /** Null for root. */
  readonly login: OwnerLogin | null
  /** The catalog version of its gateway when it was sent. */
  readonly version: number
  /** It may succeed without finding its row. */
  readonly isOptional: boolean
  /** In a transaction block: the highest version of the table for which its row can have been evaluated. */
  tableVersion?: number
}

interface AppliedWrite {
  readonly time: number
  readonly group: number
  /** '' in the shared table. */
  readonly owner: string
  readonly table: number
}

interface OwnerHistory {
  readonly rows: Map<ByteString, { readonly token: number; readonly n: number }>
  /** The sorted tokens after each command. */
  readonly versions: { readonly time: number; readonly tokens: string }[]
}

export function notesIn({ tables }: KvEngine): TableDefinition | null {
  return tables.definitions.table('default', 'notes')
}

export class OwnerOracle {
  /** Counts the commands that all groups have applied. */
  time = 0
  readonly logins: OwnerLogin[] = []
  /** Indexed by token. */
  readonly writes: TokenWrite[] = []
  readonly #shards: number
  readonly #applied = new Map<number, AppliedWrite>()
  readonly #histories = new Map<string, OwnerHistory>()
  /** The row that got each generated id. */
  readonly #generated = new Map<string, ByteString>()
  readonly #puts = new CommittedPuts()
  /** By group. */
  readonly #revisions: number[] = []
  /** The entry of the meta group that delivered each notification, in the order of delivery. */
  readonly #notified = new Map<number, number>()

  constructor(shards: number) {
    this.#shards = shards
  }

  get counts(): Record<string, number> {
    return { rowsWritten: this.#applied.size, notifications: this.#notified.size }
  }

  /** Call it before the process applies anything. */
  follow(node: Node, name: string, group: number): void {
    const engine = must(node.engines[group], 'engine')
    let puts: [ByteString, Buffer | null][] = []
    this.#puts.follow(node, group, (key, value) => puts.push([key, value]))
    const executeWrite = engine.executeWrite.bind(engine)
    engine.executeWrite = (...write) => {
      puts = []
      const before = notesIn(engine)
      const reply = executeWrite(...write)
      if (engine.revision > (this.#revisions[group] ?? 0)) {
        this.#revisions[group] = engine.revision
        this.#record(engine, puts, before?.id !== notesIn(engine)?.id)
      }
      return reply
    }
    if (group === META_GROUP) this.#listen(node, name)
  }

  /** M8: the transaction of this write must not commit if the table's columns change from now on. */
  noteEvaluated(token: number, gateway: Node): void {
    must(this.writes[token], 'write').tableVersion = must(notesIn(gateway.engine), 'table').version
  }

  tokensOf(owner: string): number[] {
    return [...this.#historyOf(owner).rows.values()].map(({ token }) => token)
  }

  /** M10: a login sees only its own rows, and none that was written after its revocation was acknowledged. */
  checkVisible({ name, owner, revokedAt }: OwnerLogin, token: number, how: string): void {
    const applied = this.#applied.get(token)
    check(applied?.owner === owner, () => `${how} shows ${name} token ${token} of ${applied?.owner}`)
    check(
      applied.time <= revokedAt,
      () => `${how} shows ${name} token ${token}, written after the revocation`,
    )
  }

  /** The tokens must be all of the owner's, at some time from `since` on. */
  checkRows(owner: string, tokens: readonly number[], since: number, how: string): void {
    const { versions } = this.#historyOf(owner)
    const valid = versions.slice(versions.findLastIndex(({ time }) => time <= since)).map((one) => one.tokens)
    const found = String(tokens.toSorted())
    check(
      valid.includes(found),
      () => `${how} shows ${owner} the tokens [${found}], not [${valid.join('] or [')}]`,
    )
  }

  /** At the end: every answer was true, and `topic` and the notifications are those of the applied writes. */
  verify(topic: readonly number[], hasLayers: boolean): void {
    const times = new Map<TransactionAttempt, number | undefined>()
    for (const [token, { attempt, isOptional }] of this.writes.entries()) {
      const time = this.#applied.get(token)?.time
      const isTrue =
        time === undefined ? attempt.outcome !== 'committed' || isOptional : attempt.outcome !== 'refused'
      check(isTrue, () => `The outcome of token ${token} was false: ${attempt.outcome}`)
      check(
        !times.has(attempt) || times.get(attempt) === time,
        () => `The transaction of token ${token} is not atomic`,
      )
      times.set(attempt, time)
    }
    const owned = [...this.#applied].flatMap(([token, { owner }]) => (owner === '' ? [] : token))
    const notifying = owned.filter((token) => this.writes[token]?.attempt.notifications.includes(`${token}`))
    this.#checkDelivery('Topic message', topic, owned, hasLayers)
    this.#checkDelivery('Notification', [...this.#notified.keys()], notifying, false)
  }

  /** M13: each item arrives once, and in the order of its group. L10: layers keep only the order of each keyspace. */
  #checkDelivery(
    what: string,
    found: readonly number[],
    expected: readonly number[],
    isByOwner: boolean,
  ): void {
    const missing = new Set(expected)
    const times = new Map<string | number, number>()
    for (const token of found) {
      check(missing.delete(token), () => `${what} ${token} is repeated, or was never committed`)
      const { group, owner, table, time } = must(this.#applied.get(token), 'write')
      const sender = isByOwner ? `${table} ${owner}` : group
      check(time >= (times.get(sender) ?? 0), () => `${what} ${token} is out of order`)
      times.set(sender, time)
    }
    check(missing.size === 0, () => `${what} ${[...missing]} is lost`)
  }

  #listen(node: Node, name: string): void {
    const heard = new Set<number>()
    node.listen({
      effects: ({ notified }) => {
        for (const { payload } of notified.flatMap(({ messages }) => messages)) {
          const [token, index] = [Number(payload), node.group.cluster.appliedIndex]
          const isNew = !heard.has(token) && (this.#notified.get(token) ?? index) === index
          check(isNew, () => `Notification ${token} is repeated at ${name}`)
          heard.add(token)
          this.#notified.set(token, index)
        }
      },
      reset() {},
    })
  }

  #record(engine: KvEngine, puts: readonly [ByteString, Buffer | null][], isTruncated: boolean): void {
    this.time++
    for (const [key, value] of puts) {
      const table = engine.tables.definitions.tableById(tableAt(key))
      if (table === null || kindAt(key) !== kinds.row) continue
      if (value === null) this.#historyOf(ownerAt(key)).rows.delete(key)
      else this.#recordRow(engine, table, key, value)
    }
    for (const [owner, { rows, versions }] of this.#histories) {
      if (groupOfOwner(owner, this.#shards) !== engine.sharding.group) continue
      if (isTruncated) rows.clear()
      const tokens = String(this.tokensOf(owner).sort())
      if (tokens !== versions.at(-1)?.tokens) versions.push({ time: this.time, tokens })
      checkConstraints(
        notesIn(engine),
        owner,
        [...rows.values()].map(({ n }) => n),
      )
    }
  }

  #recordRow({ sharding }: KvEngine, table: TableDefinition, key: ByteString, value: Buffer): void {
    const row = new StoredRow().set(table, key, value)
    const [written, generated, n] = table.columns.slice(0, 3).map(({ id }) => String(row.at(id)))
    const [token, owner, { group }] = [Number(written), ownerAt(key), sharding]
    const layout = Math.max(...table.columns.flatMap(({ addedIn, droppedIn }) => [addedIn, droppedIn]))
    const { login, version, tableVersion = layout } = must(this.writes[token], `write of token ${token}`)
    const home = owner === '' ? META_GROUP : groupOfOwner(owner, this.#shards)
    check(group === home, () => `Token ${token} of '${owner}' is in group ${group}, not in ${home}`)
    check(tableVersion >= layout, () => `Token ${token} was written for an outdated definition`)
    check(!this.#applied.has(token), () => `Token ${token} was written twice`)
    check(login === null || login.owner === owner, () => `${login?.name} wrote token ${token} for ${owner}`)
    check(
      this.time <= (login?.revokedAt ?? Infinity),
      () => `${login?.name} wrote token ${token} after the revocation`,
    )
    // M20: the gateway may have acknowledged a write that follows this record in another group.
    check(
      sharding.version >= version,
      () => `Restore point ${version} has token ${token}, which was sent after it`,
    )
    check(
      (this.#generated.get(`${generated}`) ?? key) === key,
      () => `The id ${generated} was generated twice`,
    )
    this.#generated.set(`${generated}`, key)
    this.#applied.set(token, { time: this.time, group, owner, table: table.id })
    if (owner !== '') this.#historyOf(owner).rows.set(key, { token, n: Number(n) })
  }

  #historyOf(owner: string): OwnerHistory {
    const history = this.#histories.get(owner) ?? { rows: new Map(), versions: [{ time: 0, tokens: '' }] }
    this.#histories.set(owner, history)
    return history
  }
}

/** M8, M11, M12: `values` are those of the column `n`. */
function checkConstraints(table: TableDefinition | null, owner: string, values: readonly number[]): void {
  const isBounded = table?.checks.some(({ state }) => state === 'ready')
  const isUnique = table?.indexes.some((index) => index.isUnique && index.state === 'ready')
  check(
    !(isBounded && values.some((n) => n >= BOUND)) && !(isUnique && new Set(values).size < values.length),
    () => `The values ${values} of ${owner} violate a validated constraint`,
  )
}
