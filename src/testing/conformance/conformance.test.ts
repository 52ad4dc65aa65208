/** Conformance tests of the simulated seams. The real seams run the same suites in src/server/seams. */
import { SeededRandom } from '../../lib/random.ts'
import { SimNetwork } from '../sim/network.ts'
import { SimNode } from '../sim/node.ts'
import { SimWorld } from '../sim/world.ts'
import { clockConformance } from './clock.ts'
import { diskConformance } from './disk.ts'
import { dnsConformance } from './dns.ts'
import { simWaiter } from './harness.ts'
import { jobsConformance } from './jobs.ts'
import { networkConformance } from './network.ts'
import { randomConformance } from './random.ts'
import { testJobs } from './test-jobs.ts'

let seed = 100
const warmth = { warm: 0.5, cold: 0.2 }

function node(): { node: SimNode; world: SimWorld } {
  const world = new SimWorld(seed++)
  return { world, node: new SimNode(new SimNetwork(world), 'a', { catalog: testJobs, disk: { warmth } }) }
}

clockConformance('simulated', () => {
  const { world, node: machine } = node()
  return { clock: machine.start().clock, ...simWaiter(world) }
})

randomConformance('seeded', () => new SeededRandom(seed++))

diskConformance('simulated', async () => {
  const { world, node: machine } = node()
  const { disk } = machine.start()
  machine.disk.folders.makeFolder('data')
  const otherDisk = machine.disk.mount(world.spawn('other'))
  const jobDisk = machine.disk.jobDisk()
  return { disk, otherDisk, jobDisk, folder: 'data', close: async () => {}, ...simWaiter(world) }
})

jobsConformance('simulated', async () => {
  const { world, node: machine } = node()
  const { disk, jobs } = machine.start()
  machine.disk.folders.makeFolder('data')
  return { disk, jobs, folder: 'data', close: async () => {}, ...simWaiter(world) }
})

networkConformance('simulated', async () => {
  const { world, node: machine } = node()
  return { network: machine.start().network, host: 'a', close: async () => {}, ...simWaiter(world) }
})

dnsConformance('simulated', async () => {
  const { world, node: machine } = node()
  const { network } = machine.start()
  const { names } = machine.network
  return {
    network,
    host: 'a',
    setRecords: (name, records) => names.set(name, records),
    fail: () => {
      names.failure = 'ESERVFAIL'
    },
    close: async () => {},
    ...simWaiter(world),
  }
})
