/** Tests of reading a backup for `restore --missing` while it has a layer (L11). */

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { must } from '../../lib/assert.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { OWNER, outcomeIn, ROWS, withLayerCluster } from '../../testing/node-sim/layers/layer-cluster.ts'
import { backUp, ONE_NODE, restore } from '../../testing/node-sim/layers/scenarios.ts'
import { DATA_DIRECTORY } from '../../testing/node-sim/machine.ts'
import { OfflineNode, type RowPage } from './offline-node.ts'

for (const shards of [undefined, 2]) {
  for (const phase of ['staging', 'committed', 'merging'] as const) {
    test(`L11: a backup from the phase ${phase}${shards ? ' in a shard' : ''} shows whole transactions`, (t) =>
      withLayerCluster({ ...ONE_NODE, shards }, async (it) => {
        const root = mkdtempSync(join(tmpdir(), 'kvorum-layer-'))
        t.after(() => rmSync(root, { recursive: true }))
        it.reach(phase)
        const { disk } = restore(it, backUp(it)).sim
        for (const path of disk.folders.paths()) {
          mkdirSync(dirname(join(root, path)), { recursive: true })
          writeFileSync(join(root, path), must(disk.peek(path), path))
        }
        // The fixture also keeps this node from merging.
        const node = await OfflineNode.open(join(root, DATA_DIRECTORY), realClock)
        try {
          const table = must(node.definitions.table('default', 't'), 'table')
          const ids = table.columns.map(({ id }) => id)
          const values: (string | null)[] = []
          for (let from: string | null = ''; from !== null;) {
            const page: RowPage = await node.rows(
              table,
              shards ? OWNER : '',
              from,
              { rows: 7, bytes: 1e6 },
              (row) => [`${row.at(ids[2] as number)}`],
            )
            values.push(...page.rows.flat())
            from = page.next
          }
          assert.deepEqual(values, Array(ROWS).fill(outcomeIn(phase)))
        } finally {
          await node.close()
        }
      }))
  }
}
