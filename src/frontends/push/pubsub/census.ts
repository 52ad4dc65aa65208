/**
 * Subscriber census: answers PUBSUB for the whole cluster, by asking the other nodes through tunnels (M26). Only the
 * node of a subscriber knows of it. Nodes that this one cannot reach are left out. A question or an answer can have a
 * million names, and every node works on it at once, so all work is done in time slices.
 */
import { ROOT } from '../../../api/execute.ts'
import type { Executor } from '../../../api/executor.ts'
import { costLimitReply } from '../../../engine/state/abort.ts'
import { ByteReader } from '../../../lib/byte-reader.ts'
import { ByteWriter } from '../../../lib/byte-writer.ts'
import type { Clock } from '../../../lib/clock.ts'
import type { LongWork } from '../../../lib/long-work.ts'
import { RELEASE_19_LEVEL } from '../../../protocol/cluster-versions.ts'
import { CostLimitExceeded, CostMeter } from '../../../protocol/cost-meter.ts'
import { globMatches } from '../../../protocol/glob.ts'
import { limits } from '../../../protocol/limits.ts'
import type { PeerId } from '../../../protocol/members.ts'
import { errorCodeReply, isErrorReply } from '../../../protocol/reply.ts'
import { META_GROUP } from '../../../protocol/shards.ts'
import { inSlices } from '../../in-slices.ts'
import { type SubscriptionKind, type SubscriptionRegistry, subscribersAt } from './subscriptions.ts'

const SERVICE = 'pubsub'
/** How long a node has to answer. One that has sent nothing at all for this long is left out. */
const WAIT_MS = 1_500
const SILENT_NODE = errorCodeReply('NOT_READY', 'another node has not reported its subscribers')
const OVERLOADED = errorCodeReply('OVERLOADED')
/** The first byte of an answer that is not an error reply. */
const ANSWERED = 0
/** The names that are handled between two chances to pause. */
export const STEP_NAMES = 64

/** `list` has at most one argument, a pattern. `count` has the names whose subscribers are counted. */
export interface CensusQuestion {
  readonly action: 'list' | 'count'
  readonly kind: SubscriptionKind
  readonly args: readonly Buffer[]
}

/** Makes the reply. An answer has a u32 for each of the `args`, or a list of names as bytes(). */
export type CensusMerge = (answers: readonly ByteReader[], args: ByteReader) => LongWork<Buffer>

/** Counts more bytes as held, and returns whether they fit. */
type Hold = (bytes: number) => boolean

export class Census {
  readonly #executor: Executor
  readonly #clock: Clock
  readonly #subscriptions: SubscriptionRegistry
  /** Of the questions and answers that are being made, are in transit or wait for others, in both directions. */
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
        const closed = new Promise((resolve) => tunnel.onClose(() => resolve(null)))
        void this.#holding(async (hold) => {
          tunnel.send([await inSlices(this.#executor.scheduler, this.#answerHere(payload, hold))])
          tunnel.end()
          await closed
        })
      },
      () => this.#heldBytes > limits.subscriptionBytes,
    )
  }

  /** Clients add up the replies of the shards' ports, so with `shard` it covers only the clients of that port (M17). */
  ask(
    { action, kind, args }: CensusQuestion,
    shard: number | undefined,
    merge: CensusMerge,
  ): Promise<Buffer> {
    const writer = new ByteWriter()
    for (const word of [action, kind]) writer.shortText(word)
    const argsAt = writer.size
    for (const arg of args) writer.bytes(arg)
    const question = writer.finish()
    return this.#holding(async (hold) => {
      const own = await inSlices(this.#executor.scheduler, this.#answerHere(question, hold, shard))
      if (isErrorReply(own)) return own
      const nodes = shard === undefined ? this.#otherNodes : []
      const others = await Promise.all(nodes.map((node) => this.#answerOf(node, question, hold)))
      const answers = [own, ...others.filter((answer) => answer !== null)]
      const readers = answers.map((answer) => new ByteReader(answer, 1))
      return (
        answers.find(isErrorReply) ??
        inSlices(this.#executor.scheduler, merge(readers, new ByteReader(question, argsAt)))
      )
    })
  }

  async #holding<Result>(use: (hold: Hold) => Promise<Result>): Promise<Result> {
    let held = 0
    try {
      return await use((bytes) => {
        held += bytes
        this.#heldBytes += bytes
        return this.#heldBytes <= limits.subscriptionBytes
      })
    } finally {
      this.#heldBytes -= held
    }
  }

  *#answerHere(question: Buffer, hold: Hold, shard?: number): LongWork<Buffer> {
    if (!hold(question.length)) return OVERLOADED
    const args = new ByteReader(question)
    const action = args.shortText()
    const audiences = this.#subscriptions[args.shortText() as SubscriptionKind]
    const answer = new ByteWriter()
    answer.u8(ANSWERED)
    if (action === 'count') {
      for (let done = 1; !args.isAtEnd; done++) {
        answer.u32(subscribersAt(audiences.get(args.byteString()), shard))
        if (done % STEP_NAMES === 0) yield
      }
      return answer.finish()
    }
    const pattern = args.isAtEnd ? null : args.bytes()
    const meter = new CostMeter()
    meter.begin(true)
    try {
      for (const [at, audience] of [...audiences.values()].entries()) {
        const { name } = audience
        if (subscribersAt(audience, shard) > 0 && (pattern === null || globMatches(pattern, name, meter))) {
          if (!hold(name.length)) return OVERLOADED
          answer.bytes(name)
        }
        if (at % STEP_NAMES === STEP_NAMES - 1) yield
      }
    } catch (error) {
      if (error instanceof CostLimitExceeded) return costLimitReply(error.resource)
      throw error
    }
    return answer.finish()
  }

  /** The other nodes that can be asked. Older ones do not know the question. */
  get #otherNodes(): PeerId[] {
    const { name, peers, engineLevel } = this.#executor.status()
    if (engineLevel < RELEASE_19_LEVEL) return []
    return peers.flatMap(({ member, reachable }) => (reachable && member.name !== name ? member.peerId : []))
  }

  /** Null if the node is left out. */
  #answerOf(node: PeerId, question: Buffer, hold: Hold): Promise<Buffer | null> {
    const [executor, clock] = [this.#executor, this.#clock]
    const session = executor.openSession()
    const deadlineMs = clock.monotonicMs() + WAIT_MS
    const options = { session, principal: ROOT, consistency: 'linearizable', deadlineMs } as const
    const request = { service: SERVICE, shard: META_GROUP, node, payload: [question], isRepeatable: true }
    return new Promise((resolve) =>
      executor.tunnels.call(request, options, (answer) => {
        executor.closeSession(session)
        if (!('kind' in answer)) resolve(hold(answer.message.length) ? answer.message : OVERLOADED)
        else if (answer.code !== 'NOT_READY') resolve(errorCodeReply(answer.code))
        // A node that refuses at once has no clients yet, and one that has lost its connection is not reachable.
        else resolve(clock.monotonicMs() >= deadlineMs && this.#isHeard(node) ? SILENT_NODE : null)
      }),
    )
  }

  #isHeard(node: PeerId): boolean {
    const { peers } = this.#executor.status()
    return peers.some(({ member, lastHeardMs }) => member.peerId === node && lastHeardMs < WAIT_MS)
  }
}
