/**
 * Trigger oracle: sees the rows of each command when the first replica applies it. The command must have one audit
 * record for each change of a line if the trigger is enabled at that point of the log, and otherwise none (F2, F8).
 * No token is stored twice (F6), and no function runs for a write that was sent after its replacement was acknowledged.
 */

import { must } from '../../../lib/assert.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import type { Node } from '../../../node/node.ts'
import { StoredRow } from '../../../sql/rows/row-codec.ts'
import { kindAt, kinds, tableAt } from '../../../sql/rows/storage-keys.ts'
import { type Definitions, isTriggerEnabled } from '../../../sql/schema/definition.ts'
import { CommittedPuts } from '../layers/committed-puts.ts'
import { type TransactionAttempt, TransactionOracle } from '../transactions/oracle.ts'
import { check } from '../violation.ts'

export interface TriggeredWrite {
  /** It is drawn before its transaction begins, so it also stands for that time. */
  readonly token: number
  /** There are several under an idempotency key, and none if a savepoint has undone it. */
  readonly attempts: TransactionAttempt[]
  /** Whether its answer had rows. */
  hasRows?: boolean
}

export class TriggerOracle {
  /** Its numbers are the tokens, the generations and the logical time. */
  readonly attempts = new TransactionOracle()
  readonly #writes: TriggeredWrite[] = []
  /** The command that stored each token. */
  readonly #stored = new Map<number, object>()
  readonly #noted = new Set<number>()
  readonly #lines = new Map<ByteString, { readonly id: number; readonly changes: number }>()
  /** By generation: when it was acknowledged, and when a later one was. */
  readonly #acknowledged = new Map([[0, 0]])
  readonly #replaced = new Map<number, number>()
  readonly #puts = new CommittedPuts()
  /** By group. */
  readonly #revisions: number[] = []

  newWrite(): TriggeredWrite {
    const write = { token: this.attempts.nextNumber(), attempts: [] }
    this.#writes.push(write)
    return write
  }

  /** It has certainly replaced only the generations that were acknowledged before it was sent. */
  acknowledge(generation: number): void {
    const now = this.attempts.nextNumber()
    for (const [earlier, time] of this.#acknowledged)
      if (time < generation && !this.#replaced.has(earlier)) this.#replaced.set(earlier, now)
    this.#acknowledged.set(generation, now)
  }

  checkGeneration(generation: number, token: number, where: string): void {
    const isCurrent = token <= (this.#replaced.get(generation) ?? token)
    check(isCurrent, () => `Token ${token} in ${where} ran the replaced function of generation ${generation}`)
  }

  /** Call it before the process applies anything. */
  follow(node: Node, group: number): void {
    const engine = must(node.engines[group], 'engine')
    let puts = new Map<ByteString, Buffer | null>()
    this.#puts.follow(node, group, (key, value) => puts.set(key, value))
    const executeWrite = engine.executeWrite.bind(engine)
    engine.executeWrite = (...write) => {
      puts = new Map()
      const reply = executeWrite(...write)
      if (engine.revision > (this.#revisions[group] ?? 0)) {
        this.#revisions[group] = engine.revision
        this.#checkCommand(engine.tables.definitions, puts)
      }
      return reply
    }
  }

  /** At the end: every answer was true. */
  verify(): void {
    for (const { token, attempts, hasRows } of this.#writes) {
      const outcomes = attempts.map(({ outcome }) => outcome)
      const isStored = this.#stored.has(token)
      const isTrue = outcomes.includes('committed')
        ? isStored === hasRows
        : !isStored || outcomes.includes('unknown')
      check(
        isTrue,
        () => `Token ${token} is ${isStored ? 'stored' : 'lost'} after the outcomes [${outcomes}]`,
      )
    }
  }

  #checkCommand(definitions: Definitions, puts: ReadonlyMap<ByteString, Buffer | null>): void {
    const changes: string[] = []
    const records: string[] = []
    for (const [key, value] of puts) {
      const table = definitions.tableById(tableAt(key))
      if (table === null || kindAt(key) !== kinds.row) continue
      const row = value && new StoredRow().set(table, key, value)
      if (table.name === 'lines') changes.push(...this.#changesOfLine(key, row, puts))
      else if (row !== null) {
        const [, token, generation, line] = table.columns.map(({ id }) => row.at(id) as number | null)
        if (table.name === 'audit') records.push(`${line}:${token}`)
        if (token == null) continue
        this.#store(token, puts)
        if (generation != null) this.checkGeneration(generation, token, table.name)
        if (table.name !== 'calls') continue
        check(!this.#noted.has(token), () => `Token ${token} was noted twice in one commit`)
        this.#noted.add(token)
      }
    }
    const isAudited = definitions.table('default', 'lines')?.triggers?.some(isTriggerEnabled) === true
    check(
      `${records.sort()}` === `${isAudited ? changes.sort() : []}`,
      () =>
        `With the trigger ${isAudited ? 'on' : 'off'}, the changes [${changes}] have the audit records [${records}]`,
    )
    for (const change of changes)
      this.attempts.count(
        `${isAudited ? 'audited' : 'unaudited'} ${change.endsWith('null') ? 'cascades' : 'changes'}`,
      )
  }

  /** Each change prepends its token. No transaction both writes and deletes lines, so its net changes show all. */
  #changesOfLine(key: ByteString, row: StoredRow | null, command: object): string[] {
    const old = this.#lines.get(key)
    this.#lines.delete(key)
    if (row === null) return [`${old?.id}:null`]
    const [id, tokens] = [row.at(1) as number, row.at(2) as readonly number[]]
    check(new Set(tokens).size === tokens.length, () => `A token took effect twice in line ${id}: ${tokens}`)
    this.#lines.set(key, { id, changes: tokens.length })
    const added = tokens.slice(0, tokens.length - (old?.changes ?? 0))
    for (const token of added) this.#store(token, command)
    return added.map((token) => `${id}:${token}`)
  }

  #store(token: number, command: object): void {
    check((this.#stored.get(token) ?? command) === command, () => `Token ${token} took effect twice`)
    this.#stored.set(token, command)
  }
}
