/**
 * RemoteTransactions (M26): the interactive transactions that this node's clients have open on other nodes. The tunnel
 * of the first request stays open for as long as its transaction, so either node can end it for both.
 */

import { actorOf } from '../../api/actor.ts'
import type { ExecuteOptions, Principal } from '../../api/execute.ts'
import type { InteractiveClient, SqlRequest, SqlRunResult } from '../../api/sql.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { Tunnel } from '../../transport/tunnel.ts'
import { remoteShardOf } from './destination.ts'
import { type ForwardingDeps, runRemotely } from './remote-run.ts'

const MAY_COMMIT = /\b(commit|end)\b/i

export class RemoteTransactions {
  readonly #deps: ForwardingDeps
  /** By owner and id. */
  readonly #open = new Map<string, Tunnel>()

  constructor(deps: ForwardingDeps) {
    this.#deps = deps
  }

  /** Returns null if the request is to run on this node. */
  *run(request: SqlRequest, client: InteractiveClient, options: ExecuteOptions): Pauses<SqlRunResult | null> {
    const { principal } = options
    const key = JSON.stringify([actorOf(principal)?.owner, client.id])
    const first = this.#open.get(key)
    // A later request needs only the node, where the transaction knows whether it has lost a replica that it used.
    const shard = client.isNew ? remoteShardOf(this.#deps.host, principal) : first ? META_GROUP : null
    if (shard === null) return null
    const mayWrite = (): boolean => MAY_COMMIT.test(request.text)
    const { answer, source } = yield* runRemotely(this.#deps, {
      shard,
      node: first?.peer,
      request,
      options,
      mayWrite,
    })
    if (typeof source === 'object') {
      if (client.isNew && answer.transaction) this.#keep(key, source, client, principal)
      return answer
    }
    if (client.isNew && source === 'unavailable') return null
    // The transaction must not commit without the statements of this request.
    this.#open.delete(key)
    first?.destroy()
    return { ...answer, transaction: null }
  }

  #keep(key: string, tunnel: Tunnel, client: InteractiveClient, principal: Principal): void {
    const { host, reviews } = this.#deps
    const release = principal.account?.hold(() => {})
    this.#open.set(key, tunnel)
    const endReviews = reviews.add(() => {
      if (client.isGone() || host.holders.isLeaving || actorOf(principal) === null) tunnel.destroy()
    })
    tunnel.onClose(() => {
      if (this.#open.get(key) === tunnel) this.#open.delete(key)
      endReviews()
      release?.()
    })
  }
}
