/**
 * Subscriber census: answers PUBSUB for the whole cluster, by asking the other nodes through tunnels (M26). Only the
 * node of a subscriber knows of it. Nodes that this one cannot reach are left out.
 */
import { ROOT } from '../../../api/execute.ts'
import type { Executor } from '../../../api/executor.ts'
import { must } from '../../../lib/assert.ts'
import { toByteString } from '../../../lib/bytes.ts'
import type { Clock } from '../../../lib/clock.ts'
import { RELEASE_19_LEVEL } from '../../../protocol/cluster-versions.ts'
import { globMatches } from '../../../protocol/glob.ts'
import { limits } from '../../../protocol/limits.ts'
import type { PeerId } from '../../../protocol/members.ts'
import { arrayReply, bulkReply, errorCodeReply, integerReply } from '../../../protocol/reply.ts'
import { arrayElements, bulkOf } from '../../../protocol/reply-elements.ts'
import { META_GROUP } from '../../../protocol/shards.ts'
import { metered } from '../../commands/metered.ts'
import { type SubscriptionKind, type SubscriptionRegistry, subscribersAt } from './subscriptions.ts'

const SERVICE = 'pubsub'
/** How long a node has to answer. One that has sent nothing at all for this long is left out. */
const WAIT_MS = 1_500
const SILENT_NODE = errorCodeReply('NOT_READY', 'another node has not reported its subscribers')

/** `list` has at most one argument, a pattern. `count` has the names whose subscribers are counted. */
export interface CensusQuestion {
  readonly action: 'list' | 'count'
  readonly kind: SubscriptionKind
  readonly args: readonly Buffer[]
}

export class Census {
  readonly #executor: Executor
  readonly #clock: Clock
  readonly #subscriptions: SubscriptionRegistry
  /** Of the questions and answers that are in transit or wait for others, in both directions. */
  #heldBytes = 0

  constructor(executor: Executor, clock: Clock, subscriptions: SubscriptionRegistry) {
    this.#executor = executor
    this.#clock = clock
    this.#subscriptions = subscriptions
  }

  /** Answers the questions of other nodes from now on. */
  serve(): void {
    this.#executor.tunnels.serve(
      SERVICE,
      ({ tunnel, payload }) => {
        const words = must(arrayElements(payload), 'question').map((word) => must(bulkOf(word), 'word'))
        const question = { action: `${words[0]}`, kind: `${words[1]}`, args: words.slice(2) }
        const answer = this.answerHere(question as CensusQuestion)
        this.#heldBytes += answer.length
        tunnel.onClose(() => {
          this.#heldBytes -= answer.length
        })
        tunnel.send([answer])
        tunnel.end()
      },
      () => this.#isFull,
    )
  }

  /** An array of names or of counts, or an error. With `shard`, it covers only the clients of that shard's port. */
  answerHere({ action, kind, args }: CensusQuestion, shard?: number): Buffer {
    const audiences = this.#subscriptions[kind]
    if (action === 'count')
      return arrayReply(
        args.map((name) => integerReply(subscribersAt(audiences.get(toByteString(name)), shard))),
      )
    const [pattern] = args
    return metered((meter) =>
      arrayReply(
        [...audiences.values()]
          .filter((audience) => subscribersAt(audience, shard) > 0)
          .filter(({ name }) => pattern === undefined || globMatches(pattern, name, meter))
          .map(({ name }) => bulkReply(name)),
      ),
    )
  }

  /** The other nodes that can be asked. Older ones do not know the question. */
  get otherNodes(): PeerId[] {
    const { name, peers, engineLevel } = this.#executor.status()
    if (engineLevel < RELEASE_19_LEVEL) return []
    return peers.flatMap(({ member, reachable }) => (reachable && member.name !== name ? member.peerId : []))
  }

  /** `done` gets the answers of this node and of `nodes`, which must not be empty. */
  ask(question: CensusQuestion, nodes: readonly PeerId[], done: (answers: readonly Buffer[]) => void): void {
    if (this.#isFull) return done([errorCodeReply('OVERLOADED')])
    const executor = this.#executor
    const { action, kind, args } = question
    const payload = arrayReply([Buffer.from(action), Buffer.from(kind), ...args].map(bulkReply))
    const session = executor.openSession()
    const deadlineMs = this.#clock.monotonicMs() + WAIT_MS
    const options = { session, principal: ROOT, consistency: 'linearizable', deadlineMs } as const
    const answers: Buffer[] = []
    let [bytes, pending] = [0, nodes.length]
    const hold = ({ length }: Buffer): void => {
      bytes += length
      this.#heldBytes += length
    }
    const add = (answer: Buffer): void => {
      hold(answer)
      answers.push(answer)
    }
    hold(payload)
    add(this.answerHere(question))
    for (const node of nodes) {
      const request = { service: SERVICE, shard: META_GROUP, node, payload: [payload], isRepeatable: true }
      executor.tunnels.call(request, options, (answer) => {
        if (!('kind' in answer)) add(this.#isFull ? errorCodeReply('OVERLOADED') : answer.message)
        else if (answer.code !== 'NOT_READY') add(errorCodeReply(answer.code))
        // A node that refuses at once has no clients yet, and one that has lost its connection is not reachable.
        else if (this.#clock.monotonicMs() >= deadlineMs && this.#isHeard(node)) add(SILENT_NODE)
        if (--pending > 0) return
        this.#heldBytes -= bytes
        executor.closeSession(session)
        done(answers)
      })
    }
  }

  #isHeard(node: PeerId): boolean {
    const { peers } = this.#executor.status()
    return peers.some(({ member, lastHeardMs }) => member.peerId === node && lastHeardMs < WAIT_MS)
  }

  get #isFull(): boolean {
    return this.#heldBytes > limits.subscriptionBytes
  }
}
