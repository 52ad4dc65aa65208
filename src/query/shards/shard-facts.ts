/**
 * ShardFacts (M16): what one statement knows about every group, for system tables. Local replicas are read when the
 * rows are, and the other shards are asked beforehand. Both answer with their applied state, which needs no quorum.
 */

import { StatementFailure } from '../../api/command-error.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QueryHost } from '../host.ts'
import { inParallel } from '../runtime/driver.ts'
import { absentShard, failed } from '../runtime/outcome.ts'
import { type ShardCall, type ShardCaller, type ShardOutcome, tryShard } from './shard-call.ts'

/** The request names the only account whose data is wanted, or is null. */
export interface ShardFact<Fact> extends ShardCall<string | null, Fact> {
  of(host: QueryHost, account: string | null): Fact
}

/** A shard that is down must not hold up the views in which an operator looks for the reason. */
const GATHER_MS = 2_000

export function shardFact<Fact>(name: string, of: ShardFact<Fact>['of']): ShardFact<Fact> {
  return { name, of, run: of }
}

/** By table id, without the empty tables. */
export const ROW_COUNTS = shardFact('row counts', ({ group }): Record<number, number> => {
  const { tables } = group.state
  const counts = tables.definitions.tables.map(({ id }) => [id, tables.rowsOf(id)])
  return Object.fromEntries(counts.filter(([, rows]) => rows !== 0))
})

export class ShardFacts {
  /** The size of the answers. */
  bytes = 0
  readonly #host: QueryHost
  readonly #only: { readonly user: string; readonly owner: string } | null
  /** Indexed by shard. */
  readonly #fetched = new Map<ShardFact<unknown>, ShardOutcome<unknown>[]>()

  /** With `only`, it leaves out the shards of other nodes, except that account's own. */
  constructor(host: QueryHost, only: { readonly user: string; readonly owner: string } | null = null) {
    this.#host = host
    this.#only = only
  }

  /** A failure is reported only when its fact is read. */
  *gather(facts: readonly ShardFact<unknown>[], caller: ShardCaller): Pauses {
    const host = this.#host
    const deadlineMs = Math.min(caller.options.deadlineMs, host.clock.monotonicMs() + GATHER_MS)
    const limited = { ...caller, options: { ...caller.options, deadlineMs } }
    const shards = this.#groups.filter((id) => host.shardMap.localState(id) !== 'serving')
    for (const fact of facts) this.#fetched.set(fact, [])
    yield* inParallel(facts.flatMap((fact) => shards.map((shard) => this.#fetch(fact, shard, limited))))
  }

  *#fetch(fact: ShardFact<unknown>, shard: number, caller: ShardCaller): Pauses {
    const outcome = yield* tryShard(this.#host, shard, fact, this.#only?.user ?? null, caller)
    must(this.#fetched.get(fact), 'outcomes of a fact')[shard] = this.#counted(outcome)
  }

  /** In the order of the groups. Throws StatementFailure rather than leave one out. */
  all<Fact>(fact: ShardFact<Fact>): Fact[] {
    return this.outcomes(fact).map((outcome) => {
      if (outcome.kind === 'error') throw new StatementFailure(outcome.error)
      return outcome.answer
    })
  }

  outcomes<Fact>(fact: ShardFact<Fact>): ShardOutcome<Fact>[] {
    return this.#groups.map((id) => {
      const host = this.#host.hosts.serving(id)
      return host
        ? { kind: 'answer', answer: fact.of(host, this.#only?.user ?? null) }
        : this.#remote(fact, id)
    })
  }

  /** Only those of the shards that this node lacks. */
  remote<Fact>(fact: ShardFact<Fact>): ShardOutcome<Fact>[] {
    return this.#groups.filter((id) => !this.#host.hosts.serving(id)).map((id) => this.#remote(fact, id))
  }

  /** The rows of a table in all groups; null if a shard's count is unknown. */
  rowsOf(table: number): number | null {
    let rows = 0
    for (let id = 0; id <= this.#host.group.state.sharding.count; id++) {
      const source = this.#host.hosts.serving(id) ?? this.#remote(ROW_COUNTS, id)
      if ('error' in source) return null
      rows += 'answer' in source ? (source.answer[table] ?? 0) : source.group.state.tables.rowsOf(table)
    }
    return rows
  }

  get #groups(): number[] {
    const { hosts, group } = this.#host
    const own = this.#only && hosts.idOfOwner(this.#only.owner)
    const ids = Array.from({ length: 1 + group.state.sharding.count }, (_, id) => id)
    return ids.filter((id) => own === null || id === own || hosts.serving(id))
  }

  #remote<Fact>(fact: ShardFact<Fact>, shard: number): ShardOutcome<Fact> {
    const fetched = this.#fetched.get(fact)?.[shard] as ShardOutcome<Fact> | undefined
    return fetched ?? { kind: 'error', error: absentShard(shard) }
  }

  #counted(outcome: ShardOutcome<unknown>): ShardOutcome<unknown> {
    const bytes = this.bytes + (outcome.kind === 'answer' ? (outcome.bytes ?? 0) : 0)
    if (bytes > limits.queryBytes)
      return failed(new SqlFailure('QUERY_TOO_LARGE', ['The state of the shards', `${limits.queryBytes}`]))
    this.bytes = bytes
    return outcome
  }
}
