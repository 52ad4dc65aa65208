/**
 * Event publisher: sends the changes of the topology to the subscribers of the Sentinel port, at once.
 *
 * There is one exception. With `failoverDetector`, ioredis closes for good if +switch-master arrives while it is asking
 * for the master. After a crash it asks at once, and its query waits for the very election that causes the event. Its
 * detectors therefore get that event late. A client that has reconnected by then has closed its old subscription. One
 * that has not noticed the crash still needs the event, so the event cannot be dropped.
 */
import type { Clock } from '../../lib/clock.ts'
import type { RedisClient } from '../connection/client.ts'
import type { Broker } from '../push/pubsub/broker.ts'
import { eventsBetween, type SentinelTopology } from './topology.ts'

/** Enough for ioredis to reconnect, even if its first query times out on a Sentinel that is down. */
const DETECTOR_DELAY_MS = 3_000
/** Enough for a waiting query to end. Before 5.8, ioredis sends no name, so other clients get this delay too. */
const UNNAMED_DELAY_MS = 250

/** Every ioredis connection begins with INFO, unless it is a detector or its application has turned that off. */
const haveSentInfo = new WeakSet<RedisClient>()

export function noteInfoFrom(client: RedisClient): void {
  haveSentInfo.add(client)
}

export class SentinelEventPublisher {
  readonly #broker: Broker
  readonly #clock: Clock
  /** The last topology that had a master. A leader that is removed is still the old master of the next switch. */
  #published: SentinelTopology
  /** The switches that are being delayed. A later one must not overtake them. */
  #delayed = 0

  constructor(broker: Broker, clock: Clock, initial: SentinelTopology) {
    this.#broker = broker
    this.#clock = clock
    this.#published = initial
  }

  publish(topology: SentinelTopology): void {
    if (topology.master === null) return
    const before = this.#published
    this.#published = topology
    const hasCrashed = topology.replicas.some(
      ({ peerId, isDown }) => isDown && peerId === before.master?.peerId,
    )
    for (const [channel, message] of eventsBetween(before, topology)) {
      if (channel === '+switch-master' && (hasCrashed || this.#delayed > 0))
        this.#sendSparingDetectors(channel, message)
      else this.#send(channel, message)
    }
  }

  #sendSparingDetectors(channel: string, message: string): void {
    const delays = new Map(
      this.#broker.subscriptions.clients().map((client) => [client, this.#delayFor(client)]),
    )
    const sendTo = (delayMs: number): void =>
      this.#send(channel, message, (client) => delays.get(client) === delayMs)
    sendTo(0)
    this.#clock.setTimer(UNNAMED_DELAY_MS, () => sendTo(UNNAMED_DELAY_MS))
    this.#delayed++
    this.#clock.setTimer(DETECTOR_DELAY_MS, () => {
      this.#delayed--
      sendTo(DETECTOR_DELAY_MS)
    })
  }

  /** A detector subscribes to +switch-master and nothing else. */
  #delayFor(client: RedisClient): number {
    const own = this.#broker.subscriptions.of(client)
    if (own?.channel.size !== 1 || own.pattern.size > 0 || haveSentInfo.has(client)) return 0
    if (client.libName === '') return UNNAMED_DELAY_MS
    return client.libName.startsWith('ioredis') ? DETECTOR_DELAY_MS : 0
  }

  #send(channel: string, message: string, isReceiver?: (client: RedisClient) => boolean): void {
    this.#broker.begin(1, isReceiver)
    this.#broker.send(Buffer.from(channel), Buffer.from(message))
  }
}
