/**
 * Planner tests: the files in scripts/ contain queries and their expected plans. With UPDATE_PLANS=1 in the
 * environment, the test writes the current plans into the files instead of comparing them.
 *
 * A script consists of blocks that blank lines separate, and starts with the tables of schema.txt. After its comments
 * (#), a block has statements, or lines of the form `ROWS table count`, or a query, `----` and the output of EXPLAIN.
 */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const SCRIPTS = new URL('../../testing/sql/planner-scripts/', import.meta.url)
const SCHEMA = 'schema.txt'

function blocksOf(name: string): string[] {
  return readFileSync(new URL(name, SCRIPTS), 'utf8').trimEnd().split('\n\n')
}

/** Returns the blocks with the plans that their queries have now. */
async function runScript(blocks: readonly string[]): Promise<string[]> {
  const node = new SqlNode()
  const rowCounts = new Map<number, number>()
  node.executor.engine.tables.rowsOf = (table) => rowCounts.get(table) ?? 0
  const run = async (block: string): Promise<string> => {
    const [given = '', plan] = block.split('\n----')
    const text = given.replace(/^#.*$/gm, '').trim()
    if (plan !== undefined) return [given, '----', ...(await node.rows(`EXPLAIN ${text}`))].join('\n')
    const counts = [...text.matchAll(/^ROWS (\w+) ([\d,]+)$/gm)]
    for (const [, table = '', count = ''] of counts)
      rowCounts.set(node.table(table).id, Number(count.replaceAll(',', '')))
    if (counts.length === 0 && text !== '') await node.rows(text)
    return block
  }
  for (const block of blocksOf(SCHEMA)) await run(block)
  const results: string[] = []
  for (const block of blocks) results.push(await run(block))
  return results
}

for (const name of readdirSync(SCRIPTS).filter((name) => name !== SCHEMA)) {
  test(`P9, O3: the queries in ${name} have the expected plans`, async () => {
    const expected = blocksOf(name)
    const found = await runScript(expected)
    if (process.env.UPDATE_PLANS === '1')
      return writeFileSync(new URL(name, SCRIPTS), `${found.join('\n\n')}\n`)
    const changed = (blocks: readonly string[]): string =>
      blocks.filter((_, at) => found[at] !== expected[at]).join('\n\n')
    assert.equal(changed(found), changed(expected))
  })
}
