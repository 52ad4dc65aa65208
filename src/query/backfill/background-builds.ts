/**
 * Background builds (D33): indexes that no statement has asked for. A gateway node proposes one as a pending change,
 * and the leader's job fills it (Q18). It yields to users: it waits only briefly for the table's lock, and whoever
 * would have to wait for the job cancels it instead (transaction/table-wait.ts).
 */

import { actorOf } from '../../api/actor.ts'
import { ROOT } from '../../api/execute.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { type IndexDefinition, nextVersion, type TableDefinition } from '../../sql/schema/definition.ts'
import { droppedIndex } from '../../sql/schema/index-keys.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { encodeSchemaChange } from '../../sql/schema/schema-change.ts'
import type { QueryHost } from '../host.ts'
import { Holder } from '../locks/holder.ts'
import { drive, wait } from '../runtime/driver.ts'
import { thrownError } from '../runtime/outcome.ts'
import { RunControl } from '../runtime/run-control.ts'
import { heldWrite } from '../waits.ts'

/** Returns the companion that the table needs, or undefined if it needs none any longer. The build gives it an id. */
export type PlanIndex = (table: TableDefinition) => IndexDefinition | undefined

/** Writers queue behind a request for the exclusive lock. */
const LOCK_TIMEOUT_MS = 100
/** A build starts only after the table has not been altered for this long, so it does not race with a migration. */
const BACKOFF: Backoff = { initialMs: 500, maxMs: 60_000 }

export class BackgroundBuilds {
  readonly #host: QueryHost
  /** By table id, and by the name of the request. */
  readonly #requests = new Map<number, Map<string, PlanIndex>>()

  constructor(host: QueryHost) {
    this.#host = host
  }

  isWaiting(id: number): boolean {
    return this.#requests.has(id)
  }

  /** The request is kept until its build begins. A canceled build changes the schema, and must be requested again. */
  request(id: number, name: string, plan: PlanIndex): void {
    const known = this.#requests.get(id)
    const plans = (known ?? new Map()).set(name, plan)
    if (known !== undefined) return
    this.#requests.set(id, plans)
    const { scheduler, onBug } = this.#host
    const end = (): void => void this.#requests.delete(id)
    drive(scheduler, this.#begin(id, plans), end, (thrown) => {
      end()
      onBug(thrown as Error)
    })
  }

  *#begin(id: number, plans: ReadonlyMap<string, PlanIndex>): Pauses {
    const { clock, group, holders } = this.#host
    const current = (): TableDefinition | null => group.state.tables.definitions.tableById(id)
    for (let retries = 0; ; retries++) {
      const before = current()
      yield* wait((done) => clock.setTimer(backoffMs(BACKOFF, retries), done))
      const table = current()
      if (table === null || holders.isLeaving) return
      let last = Math.max(0, ...table.indexes.map((index) => index.id))
      const added = [...plans.values()]
        .flatMap((plan) => plan(table) ?? [])
        .map((index): IndexDefinition => ({ ...index, id: ++last, state: 'filling', isBackground: true }))
      if (added.length === 0) return
      if (table === before && !isBeingChanged(table) && (yield* this.#propose(table, added))) return
    }
  }

  /** Returns whether the change is now pending. */
  *#propose(table: TableDefinition, added: readonly IndexDefinition[]): Pauses<boolean> {
    const { group, holders, scheduler, transactionMemory } = this.#host
    // A companion that is replaced serves until the change commits.
    const kept = table.indexes.map((index) =>
      added.some(({ companionOf }) => companionOf === index.companionOf) ? droppedIndex(index) : index,
    )
    const pending = { ...nextVersion(table), indexes: [...kept, ...added] }
    const change = { id: table.id, before: table.version, after: { ...table, pending } }
    const tables = [{ ...change, isEmptied: false, isEmpty: false }]
    const args = [encodeSchemaChange({ namespaces: [], tables, epoch: group.state.tables.definitions.epoch })]
    const holder = new Holder(holders, {
      processId: 0,
      scheduler,
      memory: transactionMemory.open(ROOT, Number.POSITIVE_INFINITY),
      lockTimeoutMs: () => LOCK_TIMEOUT_MS,
      beforeLock: (then) => then(),
      terminate: () => {},
      onLockWait: () => {},
    })
    const actor = must(actorOf(ROOT), 'root')
    const caller = { options: group.ownReadOptions('linearizable'), control: new RunControl(), actor }
    try {
      yield* heldWrite(holder, caller, { spec: internalCommands.changeSchema, database: 0, args })
    } catch (thrown) {
      if (thrownError(thrown) === undefined) throw thrown
    } finally {
      holder.close()
    }
    return group.state.tables.definitions.tableById(table.id)?.pending?.indexes.at(-1)?.isBackground === true
  }
}
