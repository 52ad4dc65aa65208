/**
 * Corruption scenario: the leader's SSTables are truncated while it runs. It must report this in its log, readiness and
 * metrics, hand over leadership, and refuse to restart. Following its printed advice word for word must yield a healthy
 * cluster.
 */
import assert from 'node:assert/strict'
import { readdir, rename, stat, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { errorCode } from '../../lib/coded-error.ts'
import { SMALL_STORAGE, withCluster } from '../processes/cluster.ts'
import { askKvorum } from '../processes/kvorum.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { writeAll } from '../processes/writer.ts'

export interface DamageReport {
  readonly writes: number
  readonly shortened: number
  readonly places: number
  readonly handOverMs: number
}

const VALUE_BYTES = 1_000

export function damage({ writes }: { readonly writes: number }): Promise<DamageReport> {
  return withCluster({ flags: SMALL_STORAGE }, async (cluster) => {
    const leader = await cluster.leader()
    const data = await writeAll(leader, { prefix: 'key', count: writes, valueBytes: VALUE_BYTES })
    await cluster.settled()
    const shortened = await truncateSSTables(leader)
    const startMs = performance.now()
    // Its clients get an error, never a wrong or missing value.
    await assert.rejects(data.verify(leader), /stored data is damaged and is not served/)
    await cluster.leader(cluster.running, leader)
    const handOverMs = Math.round(performance.now() - startMs)

    assert.match(
      await textOf(leader, '/readyz'),
      /^\[-\]data failed: stored data is damaged: store\/.*\.tbl at offset/m,
    )
    const places = Number(/^kvorum_damaged_places (\d+)$/m.exec(await textOf(leader, '/metrics'))?.[1])
    assert.ok(places > 0)
    const others = cluster.others(leader)
    for (const node of others) await data.verify(node)

    const command = adviceOf(leader)
    await leader.kill()
    leader.start()
    assert.equal(await leader.exited(), 1, 'a table without its end cannot be opened')
    assert.equal(adviceOf(leader), command)
    await rename(leader.options.data, `${leader.options.data}-damaged`)
    leader.start()
    const [other] = others as [NodeProcess]
    await askKvorum(other, ...command.split(' '))
    await cluster.ready()
    for (const node of cluster.nodes) await data.verify(node)
    return { writes, shortened, places, handOverMs }
  })
}

/** Halves every SSTable, including those that compaction creates in the meantime. Returns their number. */
async function truncateSSTables({ options }: NodeProcess): Promise<number> {
  const folder = join(options.data, 'store')
  const shortened = new Set<string>()
  for (;;) {
    const names = (await readdir(folder)).filter((name) => name.endsWith('.tbl') && !shortened.has(name))
    if (names.length === 0) break
    for (const name of names) {
      shortened.add(name)
      await halve(join(folder, name))
    }
  }
  assert.ok(shortened.size > 0, 'it has tables')
  return shortened.size
}

/** A missing file is fine, because compaction removes its inputs. */
async function halve(path: string): Promise<void> {
  try {
    await truncate(path, (await stat(path)).size >> 1)
  } catch (error) {
    if (errorCode(error) !== 'ENOENT') throw error
  }
}

async function textOf({ options }: NodeProcess, path: string): Promise<string> {
  const response = await fetch(`http://${options.host}:${options.httpPort}${path}`)
  return response.text()
}

/** The command that the node's last log line about corruption recommends. */
function adviceOf({ output }: NodeProcess): string {
  const line = output.split('\n').findLast((text) => text.includes('Stored data is damaged')) ?? ''
  const { advice } = JSON.parse(line) as { readonly advice: string }
  const [, command = ''] = /'kvorum ([^']+)'/.exec(advice) ?? []
  assert.notEqual(command, '', line)
  return command
}
