/** Bootstrap fixture: a process on a simulated network and disk that runs only the cluster bootstrap (R8). */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { silentLogger } from '../../lib/logger.ts'
import type { BootstrapResult } from '../../node/bootstrap/bootstrap.ts'
import { BootstrapDriver, loadBootstrapRecord } from '../../node/bootstrap/bootstrap-driver.ts'
import type { ListedNode } from '../../node/bootstrap/bootstrap-record.ts'
import { DnsDiscovery } from '../../node/bootstrap/discovery.ts'
import { SeedDirectory } from '../../node/bootstrap/seed-directory.ts'
import type { Member } from '../../protocol/members.ts'
import { FrameType } from '../../transport/types.ts'
import { PEER_PORT, type TransportNode, type TransportWorld } from './transport-world.ts'

const FOLDER = '/data'

export interface BootstrapNodeOptions {
  readonly world: TransportWorld
  readonly host: string
  readonly self: Member
  /** The nodes configured by name. It is empty if the node has a directory of addresses instead. */
  readonly listed: readonly ListedNode[]
  readonly directory?: SeedDirectory
  /** Alternatively, a DNS name for discovery and the expected number of nodes. */
  readonly found?: { readonly name: string; readonly expect: number }
}

export class BootstrapNode {
  readonly self: Member
  readonly node: TransportNode
  /** What it logged as a warning. */
  readonly warnings: string[] = []
  result: BootstrapResult | null = null
  #driver: BootstrapDriver | null = null

  constructor({ world, host, self, listed, directory, found }: BootstrapNodeOptions) {
    this.self = self
    this.node = world.start(host, { hello: { name: self.name, incarnation: self.incarnation } })
    const { disk, clock, network } = this.node.seams
    const discovered = found && {
      directory: new SeedDirectory(self.name, [], '', found.expect),
      discovery: new DnsDiscovery({ network, clock, name: found.name, port: PEER_PORT }),
    }
    disk.makeFolder(FOLDER, () => {
      loadBootstrapRecord(disk, FOLDER, self, (error, record) => {
        if (error !== null) throw error
        this.#begin(
          new BootstrapDriver({
            self,
            listed,
            ...(directory && { directory }),
            ...discovered,
            record,
            disk,
            clock,
            dataFolder: FOLDER,
            transport: this.node.transport,
            logger: { ...silentLogger, warn: (message) => this.warnings.push(message) },
            beginLog: (done) => done(),
            markSharded: (done) => done(null),
            onBootstrapped: (result) => this.#formed(result),
          }),
        )
      })
    })
  }

  /** False until its disk has been read. */
  get isRunning(): boolean {
    return this.#driver !== null
  }

  get isBootstrapped(): boolean {
    return this.result !== null
  }

  get driver(): BootstrapDriver {
    return must(this.#driver, 'formation')
  }

  /** What the bootstrap is waiting for, as text; '' before it has begun. */
  get reasons(): string {
    return this.#driver?.status().reasons.join('; ') ?? ''
  }

  #begin(driver: BootstrapDriver): void {
    this.node.user = {
      onPeer: () => driver.peerSeen(),
      onFrame: (from, type, _group, payload) => {
        if (type === FrameType.formation) driver.receive(from, payload)
      },
    }
    this.#driver = driver
    driver.start()
  }

  #formed(result: BootstrapResult): void {
    assert.equal(this.result, null, 'formed is said once')
    this.result = result
    this.node.transport.setHello({ ...this.node.hello, clusterId: result.clusterId })
    const others = result.members.filter((one) => one.name !== this.self.name)
    this.node.transport.setPeers(others.map((one) => ({ name: one.name, address: one.peerAddress })))
  }
}
