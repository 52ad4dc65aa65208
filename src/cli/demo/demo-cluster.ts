/**
 * The cluster that a demo runs on: an existing one that speaks JSON lines on the given port, or a temporary three-node
 * one. It also counts failed checks.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { JsonLines, LineError } from '../../client/compat/json-lines.ts'
import { KVStoreClient } from '../../client/compat/kv-store-client.ts'
import { must } from '../../lib/assert.ts'
import { parseHostPort } from '../../lib/host-port.ts'
import { parseJsonObject } from '../../lib/json.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { type ClusterLayout, HOST, loadLayout } from '../../remote/cluster-layout.ts'
import { clientPassword } from '../../remote/target.ts'
import { launchCluster } from '../cluster/launch.ts'
import { portHolder } from '../cluster/ports.ts'
import { stopNodes } from '../cluster/processes.ts'
import { narrate, printResult } from '../exit.ts'
import { aborted, interruptSignal } from '../interrupted.ts'

const PROBE_MS = 1_000
const NODES = 3
/** The range searched for a temporary cluster's ports, which are three blocks of three. */
const FIRST_PORT = 10_000
const LAST_PORT = 20_000
const BLOCK = 3 * NODES
const ATTEMPTS = 50

export interface DemoNode {
  readonly node_id: string
  readonly address: string
  readonly role: 'primary' | 'secondary'
}

export class DemoCluster {
  readonly host: string
  readonly port: number
  #failures = 0

  constructor(host: string, port: number) {
    this.host = host
    this.port = port
  }

  get failures(): number {
    return this.#failures
  }

  client(): KVStoreClient {
    return new KVStoreClient({ host: this.host, port: this.port, password: clientPassword() })
  }

  /** All members, as reported by the cluster. */
  async nodes(): Promise<DemoNode[]> {
    const reply = parseJsonObject<{ nodes: DemoNode[] }>(await this.ask(`${this.host}:${this.port}`, 'NODES'))
    return reply?.nodes ?? []
  }

  /** Sends one line to one node, whatever its role, and returns the reply line. */
  async ask(address: string, line: string): Promise<string> {
    const { host, port } = must(parseHostPort(address), address)
    const lines = await JsonLines.open(host, port, PROBE_MS)
    try {
      const password = clientPassword()
      if (password !== '') await lines.ask(`AUTH ${password}`, PROBE_MS)
      return await lines.ask(line, 10 * PROBE_MS)
    } finally {
      lines.close()
    }
  }

  /** Prints a step and whether its result is the expected one. */
  check(what: string, result: unknown, wanted: unknown): void {
    const shown = JSON.stringify(result)
    const ok = shown === JSON.stringify(wanted)
    const json = { check: what, ok, result, wanted }
    if (ok) return printResult(json, `  ✓ ${what} -> ${shown}`)
    this.#failures++
    printResult(json, `  ✗ ${what} -> ${shown}, expected ${JSON.stringify(wanted)}`)
  }
}

/**
 * Returns the cluster at the address, or null if nothing listens there. A server that does not reply in JSON is an
 * error only if the user has `chosen` the address.
 */
export async function findDemoCluster(
  host: string,
  port: number,
  chosen: boolean,
): Promise<DemoCluster | null> {
  const stage = new DemoCluster(host, port)
  try {
    const answer = await stage.ask(`${host}:${port}`, 'STATUS')
    if (parseJsonObject(answer) !== null) return stage
  } catch (error) {
    if (!(error instanceof LineError)) throw error
    if (!error.sent) return null
  }
  if (!chosen) return null
  const message = `The server at ${host}:${port} does not reply in JSON`
  throw new CliError(exitCodes.failed, message, 'kvorum cluster start --compat s1, or use another --port')
}

/** Runs `scenes` on a temporary cluster, which is removed afterwards, even after an interrupt. */
export async function onTemporaryCluster(
  scenes: (stage: DemoCluster, layout: ClusterLayout) => Promise<void>,
): Promise<DemoCluster> {
  const folder = await mkdtemp(join(tmpdir(), 'kvorum-demo-'))
  narrate('Starting a temporary cluster, which is removed at the end.')
  const play = async (): Promise<DemoCluster> => {
    const base = await freeBlock()
    const options = {
      redisPort: base,
      httpPort: base + NODES,
      peerPort: base + 2 * NODES,
      postgresPort: 'off' as const,
      compat: 's1' as const,
    }
    const layout = await launchCluster(folder, options, [])
    const stage = new DemoCluster(HOST, base)
    await scenes(stage, layout)
    return stage
  }
  let stage: DemoCluster | undefined
  const interrupted = interruptSignal()
  try {
    stage = await Promise.race([play(), aborted(interrupted)])
  } finally {
    const layout = loadLayout(folder)
    if (layout !== null) await stopNodes(layout, layout.nodes)
    await rm(folder, { recursive: true, force: true })
    narrate('Removed the temporary cluster and its data.')
  }
  // Exit after an interrupt, because the scenes would otherwise keep running.
  return stage ?? process.exit(exitCodes.interrupted)
}

/** Returns the first of nine consecutive free ports. */
async function freeBlock(): Promise<number> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const base = FIRST_PORT + Math.floor((Math.random() * (LAST_PORT - FIRST_PORT)) / BLOCK) * BLOCK
    const ports = Array.from({ length: BLOCK }, (_, index) => base + index)
    const free = await Promise.all(ports.map((port) => portHolder(HOST, port)))
    if (free.every((holder) => holder === null)) return base
  }
  throw new CliError(exitCodes.failed, `Cannot find ${BLOCK} consecutive free ports`)
}
