/**
 * Event publisher: sends the changes of the topology to the subscribers of the Sentinel port, at once.
 *
 * There is one exception. With `failoverDetector`, ioredis closes for good if +switch-master arrives while it is asking
 * for the master. After a crash it asks within 50 ms, which is also about when the election ends. Its detectors
 * therefore get that event late. By then they have reconnected without it, and have closed the old subscription.
 */
import type { Clock } from '../../lib/clock.ts'
import type { RedisClient } from '../connection/client.ts'
import type { Broker } from '../push/pubsub/broker.ts'
import { eventsBetween, type SentinelTopology } from './topology.ts'

const DETECTOR_DELAY_MS = 3_000

/** Every ioredis connection begins with INFO, unless it is a detector or its application has turned that off. */
const haveSentInfo = new WeakSet<RedisClient>()

export function noteInfoFrom(client: RedisClient): void {
  haveSentInfo.add(client)
}

function isDetector(client: RedisClient): boolean {
  return client.libName.startsWith('ioredis') && !haveSentInfo.has(client)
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
    const detectors = new Set(this.#broker.subscriptions.clients().filter(isDetector))
    this.#send(channel, message, (client) => !detectors.has(client))
    this.#delayed++
    this.#clock.setTimer(DETECTOR_DELAY_MS, () => {
      this.#delayed--
      this.#send(channel, message, (client) => detectors.has(client))
    })
  }

  #send(channel: string, message: string, isReceiver?: (client: RedisClient) => boolean): void {
    this.#broker.begin(1, isReceiver)
    this.#broker.send(Buffer.from(channel), Buffer.from(message))
  }
}
