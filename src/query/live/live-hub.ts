/**
 * The live queries of one node. Whoever has been told everything up to now stands at the end of the queue, and gets
 * each change of a row in the order of the log. All others read what they have missed (subscription.ts): those who
 * begin, who come back, and who were too slow. So nothing is kept for anybody.
 */

import type { EffectsListener, ExecuteOptions } from '../../api/execute.ts'
import type {
  LiveChange,
  LiveFacts,
  LiveQueries,
  LiveRequest,
  LiveSink,
  LiveSubscription,
} from '../../api/live.ts'
import type { Effects, RowEvent } from '../../engine/effects/effects.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Task } from '../../lib/scheduler.ts'
import { limits } from '../../protocol/limits.ts'
import type { QueryHost } from '../host.ts'
import { Reads } from '../reads/reads.ts'
import { LiveFailure } from './live-failure.ts'
import { type LivePlan, LivePlans } from './live-plan.ts'
import type { LiveMember, LiveQuery } from './live-query.ts'
import { LiveTable } from './live-table.ts'
import { liveId } from './statements.ts'
import { Subscription } from './subscription.ts'
import type { SubscriptionHost } from './subscription-host.ts'

/** Members that are notified between two clock reads. */
const MEMBERS_PER_CHECK = 16
/** What an event takes beside its row. */
const EVENT_BYTES = 100

/** schema: tables are defined in another way from here on. */
type Queued = RowEvent | 'schema'

/** Listens to the effects of this node's state. */
export class LiveHub implements EffectsListener, LiveQueries, SubscriptionHost {
  readonly host: QueryHost
  readonly reads: Reads
  readonly plans: LivePlans
  readonly #clock: Clock
  readonly #subscriptions = new Set<Subscription>()
  /** R20: what they keep of their clients' words. */
  #textBytes = 0
  /** By what the places of their rows begin with: each owner has a table of his own. */
  readonly #tables = new Map<ByteString, LiveTable>()
  /** How many of those there are of each table, by its id. */
  readonly #watched = new Map<number, number>()
  #queue: Queued[] = []
  /** The first one that is not told yet. */
  #next = 0
  #bytes = 0
  /** All changes up to it were told to every member. */
  #doneSeq = 0
  /** Tells those of the event that is next who have not heard of it yet. */
  #telling: Iterator<void> | null = null

  constructor(host: QueryHost) {
    this.host = host
    this.#clock = host.clock
    this.reads = new Reads(host)
    this.plans = new LivePlans(host)
  }

  open(asked: LiveRequest, options: ExecuteOptions, sink: LiveSink): LiveSubscription {
    // Behind 0 there is everything.
    const request = asked.from === 0 ? { ...asked, from: null, lastRows: null } : asked
    const subscription = new Subscription(this, request, options, sink)
    this.#subscriptions.add(subscription)
    this.#textBytes += subscription.textBytes
    const isTooMany = this.#subscriptions.size > limits.liveQueries || this.#textBytes > limits.liveTextsBytes
    if (isTooMany) this.#clock.defer(() => subscription.fail(tooMany()))
    else this.host.scheduler.wake(subscription)
    return subscription
  }

  list(): readonly LiveFacts[] {
    return [...this.#subscriptions].map(({ facts }) => facts)
  }

  get count(): number {
    return this.#subscriptions.size
  }

  effects({ rows, schemaChanged, killed }: Effects): void {
    if (killed !== '') this.#clock.defer(() => this.#kill(killed))
    if (this.#tables.size === 0) return
    for (const row of rows) {
      this.#queue.push(row)
      this.#bytes += EVENT_BYTES + (row.before?.length ?? 0) + (row.after?.length ?? 0)
    }
    if (schemaChanged) this.#queue.push('schema')
    if (this.#bytes > limits.liveQueueBytes) this.reset()
    else if (this.#queue.length > 0) this.host.scheduler.wake(this.#delivery, 'high')
  }

  /** What is in the queue is told to nobody: each member reads what it has missed. */
  reset(): void {
    this.#empty()
    this.#giveUp([...this.#tables], this.#doneSeq)
  }

  // --- For subscriptions ---

  /** From now on the member is told of each change; all up to now it knows. */
  join(plan: LivePlan, member: LiveMember): LiveQuery {
    const { table } = plan.form
    const { prefix } = plan.places
    let live = this.#tables.get(prefix)
    if (live?.definition !== table) {
      if (live !== undefined) this.#giveUp([[prefix, live]], this.#toldSeq)
      live = new LiveTable(table)
      this.#tables.set(prefix, live)
      this.#watch(table.id, 1)
    }
    this.#doneSeq = this.#toldSeq
    const query = live.query(plan)
    query.members.add(member)
    return query
  }

  leave(query: LiveQuery, member: LiveMember): void {
    query.members.delete(member)
    if (query.members.size > 0) return
    const { prefix } = query.plan.places
    const live = this.#tables.get(prefix)
    // It may be one of a table that was given up.
    if (live?.forget(query) !== true || !live.isEmpty) return
    this.#tables.delete(prefix)
    this.#watch(live.definition.id, -1)
  }

  /** A member was told everything up to it, and perhaps more. */
  get doneSeq(): number {
    return this.#doneSeq
  }

  forget(subscription: Subscription): void {
    if (this.#subscriptions.delete(subscription)) this.#textBytes -= subscription.textBytes
  }

  #kill(id: string): void {
    const { name } = this.host.status()
    const failure = new LiveFailure('KILLED', 'ended by KILL LIVE QUERY')
    for (const one of [...this.#subscriptions]) if (liveId(name, one.facts) === id) one.fail(failure)
  }

  /** There are `more` owners whose rows in the table somebody wants to hear of. */
  #watch(table: number, more: 1 | -1): void {
    const before = this.#watched.get(table) ?? 0
    if (before + more > 0) this.#watched.set(table, before + more)
    else this.#watched.delete(table)
    if (before === 0 || before + more === 0) this.host.group.wantRows(new Set(this.#watched.keys()))
  }

  /** Where all members stand, as far as the queue tells. */
  get #toldSeq(): number {
    return this.#next === this.#queue.length ? this.host.group.state.tables.lastSeq : this.#doneSeq
  }

  #empty(): void {
    this.#queue = []
    this.#next = 0
    this.#bytes = 0
    this.#telling = null
  }

  /** Q13: delivers the queued changes in their order. */
  readonly #delivery: Task = {
    step: (slice) => {
      for (let next = this.#queue[this.#next]; next !== undefined; next = this.#queue[this.#next]) {
        if (next === 'schema') {
          this.#next++
          this.#adoptSchema()
          continue
        }
        this.#telling ??= this.#tell(next)
        while (this.#telling.next().done !== true) if (!slice.hasTime()) return 'again'
        this.#telling = null
        this.#doneSeq = next.seq
        this.#next++
        if (!slice.hasTime()) return 'again'
      }
      this.#doneSeq = this.#toldSeq
      this.#empty()
      return 'waiting'
    },
  };

  /** Yields wherever the time slice may end. A condition that cannot be evaluated ends its subscriptions. */
  *#tell(event: RowEvent): Generator<void> {
    let told = 0
    for (const query of this.#tables.get(event.prefix)?.concernedBy(event) ?? []) {
      let change: LiveChange | null = null
      try {
        change = query.judge(event)
      } catch (error) {
        for (const member of [...query.members]) member.fail(error as Error)
      }
      yield
      if (change === null) continue
      for (const member of query.members) {
        member.tell(change)
        if (++told % MEMBERS_PER_CHECK === 0) yield
      }
    }
  }

  /** Q5: queries are planned again with the tables that are there now. */
  #adoptSchema(): void {
    const { catalogue } = this.host.group.state.tables
    const isOver = ({ definition }: LiveTable): boolean => catalogue.tableById(definition.id) !== definition
    this.#giveUp(
      [...this.#tables].filter(([, table]) => isOver(table)),
      this.#toldSeq,
    )
  }

  /** Members are told no more, and know all up to `seq`: they are sent to read the rest, some of them in each turn. */
  #giveUp(tables: readonly (readonly [ByteString, LiveTable])[], seq: number): void {
    for (const [prefix, { definition }] of tables) {
      this.#tables.delete(prefix)
      this.#watch(definition.id, -1)
    }
    const leaving = leave(tables, seq)
    this.host.scheduler.wake({
      step: (slice) => {
        while (leaving.next().done !== true) if (!slice.goesOn()) return 'again'
        return 'done'
      },
    })
  }
}

function tooMany(): LiveFailure {
  return new LiveFailure('SUBSCRIPTION_LIMIT_EXCEEDED', 'Maximum subscriptions reached')
}

function* leave(tables: readonly (readonly [ByteString, LiveTable])[], seq: number): Generator<void> {
  for (const [, { queries }] of tables) {
    for (const { members } of queries) {
      for (const member of members) {
        member.fallBehind(seq)
        yield
      }
    }
  }
}
