/**
 * Restore of a local cluster, in which every node starts from the same state. The layout is saved first, so that a
 * premature start finds the nodes and they report the unfinished restore.
 */

import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { isIgnoredName } from '../../node/restore/target-directory.ts'
import { usageError } from '../../remote/cli-error.ts'
import {
  adaptLayout,
  DEFAULT_NODES,
  DEFAULT_PORTS,
  dataDirectory,
  HOST,
  type LayoutOptions,
  layoutFile,
  loadLayout,
  newLayout,
  saveLayout,
} from '../../remote/cluster-layout.ts'
import { visibleText } from '../../remote/text-width.ts'
import { withLock } from '../cluster/lock.ts'
import { portHolder } from '../cluster/ports.ts'
import { narrate } from '../exit.ts'
import { shellQuote } from '../shell-quote.ts'
import type { RestoreRequest } from './choose-backup.ts'
import { requireOwner } from './directory-owner.ts'
import { printRestored, restoreDirectories } from './restore-node.ts'

/** Distance between candidate ranges of peer ports. */
const PORT_STRIDE = 100
const ROWS = 50

export async function restoreCluster(
  request: RestoreRequest,
  data: string,
  options: LayoutOptions,
): Promise<void> {
  const folder = resolve(data)
  const isNew = !existsSync(folder)
  requireOwner(folder, 'restore')
  await withLock(folder, () => restoreNodes(request, folder, options)).finally(() => {
    if (isNew && readdirSync(folder).length === 0) rmdirSync(folder)
  })
  narrate(`To start the cluster, run: kvorum cluster start --data ${shellQuote(folder)}`)
}

async function restoreNodes(request: RestoreRequest, folder: string, options: LayoutOptions): Promise<void> {
  const saved = loadLayout(folder)
  if (saved === null) requireEmpty(folder)
  const layout =
    saved === null
      ? newLayout(folder, { ...options, peerPort: options.peerPort ?? (await freePeerPort(options.nodes)) })
      : adaptLayout(saved, options)
  if (saved === null) saveLayout(layout)
  const initialMembers = layout.nodes.map((node) => {
    return { name: node.name, folder: dataDirectory(layout, node), peerAddress: `${HOST}:${node.peerPort}` }
  })
  try {
    // This rejects directories that contain anything but an unfinished restore.
    const restored = await restoreDirectories(request, folder, initialMembers)
    // Without --shards, only the backup knows the number. Ports that were saved for another one no longer fit.
    const shards = restored.shards || undefined
    if (shards !== layout.shards) saveLayout(adaptLayout({ ...layout, shards }, { redisClusterPort: 'off' }))
    printRestored(restored, folder, `${initialMembers.length} nodes`)
  } catch (error) {
    if (saved === null) rmSync(layoutFile(layout), { force: true })
    throw error
  }
}

function requireEmpty(folder: string): void {
  const names = readdirSync(folder).filter((name) => name !== 'lock' && !isIgnoredName(name))
  if (names.length === 0) return
  const what = `${visibleText(folder)} is not empty: it contains ${visibleText(names.sort().slice(0, 3).join(', '))}`
  throw usageError(what, 'use a directory that is empty or does not exist yet')
}

/** Peer ports are permanent, so they must not be in use by another cluster on this machine. */
async function freePeerPort(nodes = DEFAULT_NODES): Promise<number> {
  for (let row = 0; row < ROWS; row++) {
    const first = DEFAULT_PORTS.peer + row * PORT_STRIDE
    const holders = await Promise.all(Array.from({ length: nodes }, (_, i) => portHolder(HOST, first + i)))
    if (holders.every((holder) => holder === null)) return first
  }
  return DEFAULT_PORTS.peer
}
