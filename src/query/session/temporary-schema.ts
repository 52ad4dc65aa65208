/**
 * TemporarySchema (F11): the name of a session's temporary schema, and the lock that keeps it alive. The namespace is
 * created by the first transaction that needs it, and a rollback undoes that, so it need not exist.
 *
 * The lock has a holder of its own. Advisory unlocks therefore cannot release it, and the session's transactions stay
 * free to lock in a shard.
 */

import type { SqlRole } from '../../engine/accounts/account.ts'
import { dropTemporaryCommand, temporarySchemaLock } from '../../engine/tables/temporary-namespaces.ts'
import type { TemporaryScope } from '../../sql/environment.ts'
import { SERVICE_ROLE } from '../../sql/schema/objects.ts'
import { temporaryNamespaceName } from '../../sql/schema/temporary.ts'
import type { Holder } from '../locks/holder.ts'

export class TemporarySchema {
  readonly name: string
  /** Null for an HTTP request, whose temporary objects are never committed. */
  readonly holder: Holder | null
  /** One for each database in which it was used. Only the routines that `classic` calls can be in several. */
  readonly #namespaces = new Set<string>()

  constructor(name: string, holder: Holder | null) {
    this.name = name
    this.holder = holder
  }

  /** Its tables may be gone, and their names would then mean the permanent tables that they have hidden. */
  get isLost(): boolean {
    return this.holder?.holds(temporarySchemaLock(this.name), 'session') === false
  }

  /** For the environment of the statements that run as `user`. */
  scopeOf(database: string, user: string, role: SqlRole): TemporaryScope {
    const namespace = temporaryNamespaceName(database, this.name)
    this.#namespaces.add(namespace)
    return { namespace, owner: role === 'service' ? SERVICE_ROLE : user }
  }

  /**
   * Drops all that it contains. If that fails, the leader does so when it finds the lock released. A session that is
   * closing keeps this object, so that a statement which is planned again finds it lost.
   */
  drop(done: () => void = () => {}): void {
    const { holder } = this
    if (holder === null) return done()
    const { definitions } = holder.group.state.tables
    const namespaces = [...this.#namespaces].flatMap((name) => definitions.namespace(name, 'postgres') ?? [])
    if (namespaces.length === 0) done()
    else holder.group.submit(dropTemporaryCommand(definitions, namespaces), () => done())
    holder.close()
  }
}
