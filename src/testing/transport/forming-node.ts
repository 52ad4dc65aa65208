/** Bootstrap fixture: a process on a simulated network and disk that runs only the cluster bootstrap (R8). */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { silentLogger } from '../../lib/logger.ts'
import type { FormationResult } from '../../node/bootstrap/bootstrap.ts'
import { FormationDriver, loadFormation } from '../../node/bootstrap/bootstrap-driver.ts'
import type { ListedNode } from '../../node/bootstrap/bootstrap-record.ts'
import { Discovery } from '../../node/bootstrap/discovery.ts'
import { FormationDirectory } from '../../node/bootstrap/seed-directory.ts'
import type { Member } from '../../protocol/members.ts'
import { FrameType } from '../../transport/types.ts'
import { PEER_PORT, type TransportNode, type TransportWorld } from './transport-world.ts'

const FOLDER = '/data'

export interface FormingOptions {
  readonly world: TransportWorld
  readonly host: string
  readonly self: Member
  /** The nodes configured by name. It is empty if the node has a directory of addresses instead. */
  readonly listed: readonly ListedNode[]
  readonly directory?: FormationDirectory
  /** Alternatively, a DNS name for discovery and the expected number of nodes. */
  readonly found?: { readonly name: string; readonly expect: number }
}

export class FormingNode {
  readonly self: Member
  readonly node: TransportNode
  /** What it logged as a warning. */
  readonly warnings: string[] = []
  result: FormationResult | null = null
  #driver: FormationDriver | null = null

  constructor({ world, host, self, listed, directory, found }: FormingOptions) {
    this.self = self
    this.node = world.start(host, { hello: { name: self.name, incarnation: self.incarnation } })
    const { disk, clock, network } = this.node.seams
    const looked = found && {
      directory: new FormationDirectory(self.name, [], '', found.expect),
      discovery: new Discovery({ network, clock, name: found.name, port: PEER_PORT }),
    }
    disk.makeFolder(FOLDER, () => {
      loadFormation(disk, FOLDER, self, (error, record) => {
        if (error !== null) throw error
        this.#begin(
          new FormationDriver({
            self,
            listed,
            ...(directory && { directory }),
            ...looked,
            record,
            disk,
            clock,
            dataFolder: FOLDER,
            transport: this.node.transport,
            logger: { ...silentLogger, warn: (message) => this.warnings.push(message) },
            beginLog: (done) => done(),
            onFormed: (result) => this.#formed(result),
          }),
        )
      })
    })
  }

  /** False until its disk has been read. */
  get isRunning(): boolean {
    return this.#driver !== null
  }

  get isFormed(): boolean {
    return this.result !== null
  }

  get driver(): FormationDriver {
    return must(this.#driver, 'formation')
  }

  /** What the bootstrap is waiting for, as text; '' before it has begun. */
  get reasons(): string {
    return this.#driver?.status().reasons.join('; ') ?? ''
  }

  #begin(driver: FormationDriver): void {
    this.node.user = {
      onPeer: () => driver.peerSeen(),
      onFrame: (from, type, _group, payload) => {
        if (type === FrameType.formation) driver.receive(from, payload)
      },
    }
    this.#driver = driver
    driver.start()
  }

  #formed(result: FormationResult): void {
    assert.equal(this.result, null, 'formed is said once')
    this.result = result
    this.node.transport.setHello({ ...this.node.hello, clusterId: result.clusterId })
    const others = result.members.filter((one) => one.name !== this.self.name)
    this.node.transport.setPeers(others.map((one) => ({ name: one.name, address: one.peerAddress })))
  }
}
