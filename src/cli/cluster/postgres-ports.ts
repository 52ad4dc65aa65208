/**
 * The PostgreSQL ports of a local cluster. Many machines run a PostgreSQL server on 5432, or get one later, so ports
 * that the user did not choose are replaced when they are in use.
 */

import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { type ClusterLayout, HOST, type LocalNode, portsOf } from '../../remote/cluster-layout.ts'
import { note } from '../exit.ts'
import { canListen } from './ports.ts'

/** The first ports of the blocks that are tried instead: 15432, 15442 and so on. */
const OTHER_PORTS = Array.from({ length: 100 }, (_, block) => 15_432 + 10 * block)

/** Gives the nodes in `down` other ports if one of theirs is in use. The layout keeps them for later starts. */
export async function withFreePostgresPorts(
  layout: ClusterLayout,
  down: ReadonlySet<string>,
): Promise<ClusterLayout> {
  const taken = layout.canMovePostgres === true ? await takenPort(layout.nodes, down) : null
  if (taken === null) return layout
  for (const first of OTHER_PORTS) {
    const nodes = layout.nodes.map((node, index) =>
      down.has(node.name) ? { ...node, postgresPort: first + index } : node,
    )
    if ((await takenPort(nodes, down)) !== null) continue
    const chosen = nodes.filter(({ name }) => down.has(name)).map(({ postgresPort }) => postgresPort)
    note(`Port ${taken} is in use, so PostgreSQL clients connect to ${chosen.join(', ')} instead.`)
    return { ...layout, nodes }
  }
  throw new CliError(
    exitCodes.failed,
    `Port ${taken} is in use`,
    'use --postgres-port PORT or --postgres-port off',
  )
}

async function takenPort(nodes: readonly LocalNode[], down: ReadonlySet<string>): Promise<number | null> {
  const all = nodes.flatMap((node) => portsOf(node))
  for (const { name, postgresPort: port } of nodes) {
    if (port === undefined || !down.has(name)) continue
    if (all.indexOf(port) !== all.lastIndexOf(port) || !(await canListen(HOST, port))) return port
  }
  return null
}

/** Null if the port is off. */
export function postgresUrl({ postgresPort }: LocalNode): string | null {
  return postgresPort === undefined ? null : `postgres://root@${HOST}:${postgresPort}/postgres`
}

/** They go to standard error, because scripts parse the nodes' lines on standard output. */
export function notePostgresUrls({ nodes }: ClusterLayout): void {
  for (const node of nodes) {
    const url = postgresUrl(node)
    if (url !== null) note(`PostgreSQL on ${node.name}: ${url}`)
  }
}
