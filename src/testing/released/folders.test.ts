/**
 * Data folders that released programs wrote open whole: every value, lifetime and revision. The clocks stand at the day
 * after they were written: an outage of more than three days prolongs lifetimes (R12).
 */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { ACCOUNTS_LEVEL, ENGINE_LEVEL, FIRST_LEVEL } from '../../engine/level.ts'
import { httpRequest } from '../clients/http-client.ts'
import { withCluster } from '../processes/cluster.ts'
import { type NodeProcess, WRONG_CLOCK_ENTRY } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'
import { heldBy } from './backups.ts'
import { madeMs, withoutFooters } from './contents.ts'
import { readMade, unpack } from './files.ts'
import { RELEASED } from './program.ts'
import { comeBack } from './users.ts'

const DAY_MS = 86_400_000

for (let level = FIRST_LEVEL; level <= RELEASED.engineLevel; level++) {
  test(`R7: a data folder of engine level ${level} opens whole, twice`, async () => {
    const { contents, tables = {}, orders = {}, writtenBy } = await readMade('folder', level)
    const judge = async (node: NodeProcess): Promise<void> => {
      const found = await heldBy(node, level)
      assert.deepEqual(withoutFooters(found.contents), withoutFooters(contents), `written by ${writtenBy}`)
      assert.deepEqual(found.tables, tables, `written by ${writtenBy}`)
      assert.deepEqual(found.orders, orders, `written by ${writtenBy}`)
      if (level >= ACCOUNTS_LEVEL) await comeBack(node)
    }
    await withFolder(level, DAY_MS, async (node) => {
      await judge(node)
      // What this program made of it: a state and tables of its own.
      await node.kill()
      await node.restart()
      await judge(node)
    })
  })

  // Clocks were kept in two forms: from WALL_TIME_LEVEL on in that of today.
  if (level !== FIRST_LEVEL && level !== RELEASED.engineLevel) continue
  test(`R12: what is written to one of engine level ${level} at once, days later, has the day's date`, async () => {
    await withFolder(level, 5 * DAY_MS, async (node, aheadMs) => {
      const path = '/v1/kv/new'
      await httpRequest(node.options.httpPort, path, { method: 'PUT', body: 'value' })
      if (level < ENGINE_LEVEL)
        await until('the highest engine level', () =>
          /engine level of the cluster is raised/.test(node.output),
        )
      const { created_at } = (await httpRequest(node.options.httpPort, `${path}?format=json`)).json<{
        created_at: string
      }>()
      const oldMs = Date.now() + aheadMs - Date.parse(created_at)
      assert.ok(oldMs < DAY_MS, `the key seems to be ${oldMs} ms old`)
    })
  })
}

/** A node on what a released program wrote, on a machine whose clock shows `laterMs` after that. */
async function withFolder(
  level: number,
  laterMs: number,
  use: (node: NodeProcess, aheadMs: number) => Promise<void>,
): Promise<void> {
  const { files, contents } = await readMade('folder', level)
  const folder = await mkdtemp(join(tmpdir(), 'kvorum-data-folder-'))
  await unpack(files, folder)
  const aheadMs = madeMs(contents) + laterMs - Date.now()
  const place = { host: '127.0.0.1', prefix: ['env', `CLOCK_AHEAD_MS=${aheadMs}`] }
  const options = { size: 1, dataFolders: [folder], places: [place], entry: WRONG_CLOCK_ENTRY }
  try {
    await withCluster(options, (cluster) => use(cluster.node(0), aheadMs))
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
