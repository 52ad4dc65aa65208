/**
 * Power-loss scenario: all nodes are killed at once under load, once per round. Every acknowledged write must survive.
 */
import { type TestCluster, withCluster } from '../processes/cluster.ts'
import { CounterLoad } from '../processes/counter-load.ts'
import { KeyWriter } from '../processes/writer.ts'

export interface PowerLossOptions {
  readonly rounds: number
  /** The number of counting clients. Each node also has one pipelining writer. */
  readonly clients: number
}

export interface PowerLossReport extends PowerLossOptions {
  readonly increments: number
  readonly keys: number
}

const ANSWERS = 20
const VALUE_BYTES = 100

export function powerLoss(options: PowerLossOptions): Promise<PowerLossReport> {
  return withCluster({}, async (cluster) => {
    const load = await CounterLoad.start(cluster.nodes, options.clients)
    const writers: KeyWriter[] = []
    for (let round = 0; round < options.rounds; round++)
      writers.push(...(await losePower(cluster, load, round)))
    await load.stop()
    for (const writer of writers) await writer.verify(cluster.node(0))
    await load.verify(cluster.node(1), (counter) => counter.mayAdd)
    const keys = writers.reduce((sum, writer) => sum + writer.acknowledged, 0)
    return { ...options, increments: load.acknowledged, keys }
  })
}

async function losePower(cluster: TestCluster, load: CounterLoad, round: number): Promise<KeyWriter[]> {
  const writers: KeyWriter[] = []
  for (const node of cluster.nodes) {
    const writer = new KeyWriter({
      prefix: `power:${round}:${node.name}`,
      count: Infinity,
      valueBytes: VALUE_BYTES,
    })
    writer.start(await node.connect())
    writers.push(writer)
  }
  load.mark()
  await load.answers(cluster.nodes, ANSWERS)
  for (const node of cluster.nodes) node.signal('SIGKILL')
  await Promise.all(cluster.nodes.map((node) => node.exited()))
  await Promise.all(writers.map((writer) => writer.done()))
  await cluster.start()
  // Also verify right away, so that a later round cannot hide a loss by repairing it.
  for (const [i, writer] of writers.entries())
    await writer.verify(cluster.node((i + 1) % cluster.nodes.length))
  return writers
}
