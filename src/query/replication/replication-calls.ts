/**
 * ReplicationCalls: the functions of slots and of logical messages in one query (D5). No rollback undoes a change of a
 * slot, so a statement that has made one never starts again. Reading changes nothing until the query has succeeded.
 */

import { replicate, replicationArguments } from '../../engine/replication/commands.ts'
import type { ReplicationSlot } from '../../engine/replication/replication-log.ts'
import { integerOf } from '../../protocol/reply-elements.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type {
  ChangesRequest,
  ReplicationAccess,
  SlotChanges,
} from '../../sql/expression/replication-access.ts'
import { canonicalDatabase, databaseOid } from '../../sql/schema/namespace-names.ts'
import { positionText } from '../../sql/types/kinds/lsn.ts'
import type { StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { refreshed, sharesByGrants, sharesDatabase } from '../privileges/holders.ts'
import { thrownError } from '../runtime/outcome.ts'
import type { QueryRequests } from '../runtime/query-requests.ts'
import { warning } from '../runtime/reports.ts'
import { withMessage } from '../transaction/state/notifications.ts'
import { execute, readBarrier } from '../waits.ts'
import { requireReplication } from './access.ts'
import { LogReader } from './log-reader.ts'
import { PgOutput } from './pgoutput.ts'
import { PagedChanges } from './slot-changes.ts'
import { SessionSlots } from './slots.ts'

/** The queries of a session that use each slot. A cursor's query may still be open, or closing, while the next runs. */
const usersBySession = new WeakMap<object, Map<string, number>>()

export class ReplicationCalls implements ReplicationAccess {
  readonly #call: StatementCall
  readonly #host: QueryHost
  readonly #requests: QueryRequests
  readonly #slots: SessionSlots
  /** The slots that the query keeps until it ends. */
  readonly #acquired = new Set<string>()
  /** By slot: the position to confirm if the query succeeds. */
  readonly #consumed = new Map<string, number>()
  #hasEffect = false
  #isFresh = false

  constructor(call: StatementCall, requests: QueryRequests) {
    this.#call = call
    this.#host = call.host.hosts.meta
    this.#requests = requests
    this.#slots = new SessionSlots(this.#host, call)
  }

  /** Throws SqlFailure if an earlier attempt of the query cannot be undone. */
  beginAttempt(): void {
    if (this.#hasEffect) throw new SqlFailure('REPLICATION_CALL_MADE')
    this.#consumed.clear()
  }

  createSlot(name: string, plugin: string, isTemporary: boolean): Pauses<number> {
    this.#requireConnection('creating a replication slot')
    return this.#requests.perform(this.#create(name, plugin, isTemporary))
  }

  dropSlot(name: string): Pauses {
    this.#requireConnection('dropping a replication slot')
    return this.#requests.perform(this.#drop(name))
  }

  advanceSlot(name: string, position: number): Pauses<number> {
    return this.#requests.perform(this.#advance(name, position))
  }

  *openChanges({ slot: name, upTo, maxChanges, options, consumes }: ChangesRequest): Pauses<SlotChanges> {
    if (consumes) this.#requireConnection('consuming the changes of a replication slot')
    const slot = yield* this.#requests.perform(this.#acquire(name))
    const { group } = this.#host
    const output = new PgOutput(this.#call, options)
    output.checkPublications()
    return new PagedChanges({
      reader: new LogReader(group, slot, this.#consumed.get(name) ?? 0, output.filter),
      output,
      requests: this.#requests,
      upTo: Math.min(upTo, group.state.replication.readableEnd),
      maxChanges,
      onEnd: (position) => {
        if (consumes && position > (this.#consumed.get(name) ?? slot.confirmed))
          this.#consumed.set(name, position)
      },
    })
  }

  *emit(isTransactional: boolean, prefix: string, content: Buffer): Pauses<number> {
    const { actor, environment, executor, options } = this.#call
    const transaction = this.#call.transaction ?? executor.ownTransaction
    const { group } = this.#host
    // F27: this node may not have applied a REVOKE.
    if (sharesByGrants(actor)) yield* this.#requests.perform(this.#catchUp())
    if (
      !sharesDatabase(refreshed(actor, executor.newestDefinitions), canonicalDatabase(environment.database))
    )
      throw new SqlFailure('NOT_PERMITTED', ['emit a logical message without CONNECT on the database'])
    // It ends with a NUL in the stream. Text from the other dialect can contain one.
    if (prefix.includes('\0')) throw new SqlFailure('INVALID_ARGUMENT', ['a prefix cannot contain NUL'])
    const message = { database: this.#database, prefix, content }
    if (isTransactional) {
      if (transaction === null) throw notSupported('a transactional message at this point')
      transaction.update({ messages: withMessage(transaction.state.messages, message) })
      return group.state.replication.end
    }
    this.#requireConnection('a message that is not transactional')
    const { heldBytes } = withMessage(null, message)
    const args = replicationArguments('emit', message.database, prefix, content)
    this.#noteEffect()
    const sent = execute(group, { spec: replicate, database: 0, args }, options)
    return integerOf(yield* this.#requests.perform(sent, heldBytes))
  }

  /** Follows the query's last row. If this fails, the client must still get the rows, which may be consumed. */
  *consume(): Pauses {
    for (const [name, position] of this.#consumed) {
      this.#noteEffect()
      try {
        yield* this.#slots.confirm(name, position)
      } catch (thrown) {
        if (!thrownError(thrown)) throw thrown
        const text = `replication slot "${name}" may not have advanced, and may return these changes again`
        this.#call.session.connection.notice(warning('01000', text))
      }
    }
  }

  *close(): Pauses {
    for (const name of this.#acquired) if (this.#countUsers(name, -1) === 0) yield* this.#slots.release(name)
  }

  #countUsers(name: string, change: number): number {
    const { session } = this.#call.options
    const users = usersBySession.get(session) ?? new Map<string, number>()
    usersBySession.set(session, users)
    const count = (users.get(name) ?? 0) + change
    if (count === 0) users.delete(name)
    else users.set(name, count)
    return count
  }

  *#create(name: string, plugin: string, isTemporary: boolean): Pauses<number> {
    yield* this.#authorize()
    if (plugin !== 'pgoutput') throw notSupported(`the output plugin "${plugin}"`, 'use pgoutput')
    this.#noteEffect()
    yield* this.#slots.create(name, this.#database, isTemporary)
    try {
      // No snapshot goes with it, so it can start where the logging has.
      const start = this.#slot(name).confirmed
      yield* this.#slots.confirm(name, start)
      return start
    } finally {
      yield* this.#slots.release(name)
    }
  }

  *#drop(name: string): Pauses {
    yield* this.#authorize()
    this.#noteEffect()
    yield* this.#slots.drop(this.#call.actor, name)
    this.#consumed.delete(name)
  }

  *#advance(name: string, position: number): Pauses<number> {
    const { confirmed } = yield* this.#acquire(name)
    if (position < confirmed)
      throw new SqlFailure('SLOT_IS_AHEAD', [positionText(position), positionText(confirmed)])
    this.#noteEffect()
    yield* this.#slots.confirm(name, Math.min(position, this.#host.group.state.replication.end))
    return this.#slot(name).confirmed
  }

  *#acquire(name: string): Pauses<ReplicationSlot> {
    yield* this.#authorize()
    if (!this.#acquired.has(name)) this.#countUsers(name, 1)
    this.#acquired.add(name)
    const slot = yield* this.#slots.acquire(name)
    if (slot.database !== this.#database) throw new SqlFailure('SLOT_OF_OTHER_DATABASE', [name])
    if (slot.state === 'lost') throw new SqlFailure('SLOT_LOST', [name])
    return slot
  }

  /** This node may have missed a change of the role, and the lock of a temporary slot does not bring it up to date. */
  *#authorize(): Pauses {
    yield* this.#catchUp()
    requireReplication({ actor: refreshed(this.#call.actor, this.#call.executor.newestDefinitions) })
  }

  *#catchUp(): Pauses {
    if (!this.#isFresh)
      yield* readBarrier(this.#host.group, { ...this.#call.options, consistency: 'linearizable' })
    this.#isFresh = true
  }

  #slot(name: string): ReplicationSlot {
    const slot = this.#host.group.state.replication.slot(name)
    if (slot === null) throw new SqlFailure('LOCKS_LOST')
    return slot
  }

  get #database(): number {
    const { definitions, environment } = this.#call
    return databaseOid(definitions, environment.database)
  }

  /** A client sends an HTTP request again if it gets no answer, and so does this node after a conflict. */
  #requireConnection(what: string): void {
    if (this.#call.executor.isRequest)
      throw notSupported(`${what} in an HTTP request`, "use PostgreSQL's protocol")
  }

  #noteEffect(): void {
    this.#hasEffect = true
    this.#call.executor.forbidRestart()
  }
}
