/**
 * Backup scenario: backs up a cluster under load, destroys it and recovers it in three ways: undisturbed, with a kill
 * in every step, and into a local cluster on one machine.
 */
import { join } from 'node:path'
import { SeededRandom } from '../../lib/random.ts'
import { freePorts } from '../free-ports.ts'
import { NO_REFUSALS, SMALL_STORAGE, withCluster } from '../processes/cluster.ts'
import { runKvorum, runKvorumOrThrow } from '../processes/kvorum.ts'
import { NodeProcess } from '../processes/node-process.ts'
import { throttled } from '../processes/throttle.ts'
import { RestoreDrill } from './backup-drill.ts'
import { BACKUP, INTERRUPTED_BACKUP, INTERRUPTED_RECOVERY, RECOVERY } from './backup-steps.ts'

export interface BackupDrillOptions {
  /** Each round picks different times for the kills. */
  readonly rounds: number
  readonly writers: number
  readonly seed: number
}

export interface BackupDrillReport extends BackupDrillOptions {
  /** Acknowledged rounds of all writers. */
  readonly turns: number
}

const LOCAL_NODES = 2

export function backupDrill(options: BackupDrillOptions): Promise<BackupDrillReport> {
  return withCluster({ flags: { ...SMALL_STORAGE, ...NO_REFUSALS } }, async (cluster) => {
    const random = new SeededRandom(options.seed)
    const drill = await RestoreDrill.open(cluster, options.writers)
    await drill.run(BACKUP)
    for (let round = 0; round < options.rounds; round++) await drill.run(INTERRUPTED_BACKUP, random)
    await throttled(() => drill.verify())
    await drill.run(RECOVERY)
    await drill.compare()
    for (let round = 0; round < options.rounds; round++) {
      await drill.run(INTERRUPTED_RECOVERY, random)
      await drill.compare()
    }
    await drill.destroy()
    await toOneMachine(drill)
    const turns = drill.ledger.acknowledged.reduce((sum, one) => sum + one, 0)
    return { ...options, turns }
  })
}

/** `restore --cluster`, then `cluster start`. */
async function toOneMachine(drill: RestoreDrill): Promise<void> {
  const port = await freePorts(3 * LOCAL_NODES)
  const cluster = ['--cluster', '--nodes', `${LOCAL_NODES}`, '--peer-port', `${port + 2 * LOCAL_NODES}`]
  const ports = ['--redis-port', `${port}`, '--http-port', `${port + LOCAL_NODES}`]
  const folder = join(drill.cluster.folder, 'local')
  await runKvorumOrThrow('restore', drill.destination, '--data', folder, ...cluster)
  try {
    await runKvorumOrThrow('cluster', 'start', '--data', folder, '--postgres-port=off', ...ports)
    const nodes = Array.from({ length: LOCAL_NODES }, (_, i) => {
      const name = `node${i + 1}`
      const [redisPort, httpPort] = [port + i, port + LOCAL_NODES + i]
      const location = { host: '127.0.0.1', redisPort, httpPort, peerPort: 0, data: join(folder, name) }
      return new NodeProcess({ name, ...location, flags: {} })
    })
    await drill.compareAt(nodes)
  } finally {
    await runKvorum(['cluster', 'stop', '--data', folder])
  }
}
