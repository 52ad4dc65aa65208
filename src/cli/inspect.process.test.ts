/** Tests of `kvorum inspect` on the directories of real nodes, including killed ones, and on unrelated paths. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before } from 'node:test'
import { SeededRandom } from '../lib/random.ts'
import { encodeIdentity, newIdentity } from '../storage/data-directory.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { openCluster, SMALL_STORAGE, type TestCluster } from '../testing/processes/cluster.ts'
import { type KvorumResult, runKvorum } from '../testing/processes/kvorum.ts'
import { until } from '../testing/processes/wait.ts'
import { testDirectory } from '../testing/test-directory.ts'

let cluster: TestCluster
const folder = testDirectory()

/** Everything that an inspection could have changed: names, modification times and contents. */
function stateOf(path: string): string[] {
  const { mtimeMs, ctimeMs } = statSync(path)
  const own = `${path} ${mtimeMs} ${ctimeMs}`
  if (!statSync(path).isDirectory()) {
    const isSocket = !statSync(path).isFile()
    return [own + (isSocket ? '' : createHash('sha256').update(readFileSync(path)).digest('hex'))]
  }
  const names = readdirSync(path).toSorted()
  return [own, ...names.flatMap((name) => stateOf(join(path, name)))]
}

/** Runs the command and asserts that it changed nothing. */
async function inspect(path: string, ...flags: string[]): Promise<KvorumResult> {
  const before = stateOf(path)
  const result = await runKvorum(['inspect', path, ...flags])
  assert.deepEqual(stateOf(path), before)
  return result
}

function flip(path: string, at: number): void {
  const bytes = readFileSync(path)
  bytes[at] = (bytes[at] ?? 0) ^ 1
  writeFileSync(path, bytes)
}

before(async () => {
  cluster = await openCluster({ size: 1, flags: SMALL_STORAGE })
})
after(() => cluster.close())

test('a running node is refused, a killed one is told of and left as it is', async () => {
  const node = cluster.node(0)
  const { data } = node.options
  const running = await runKvorum(['inspect', data])
  assert.equal(running.status, 2)
  assert.match(running.stderr, /is in use by process \d+ on \S+\. Stop that node first/)

  for (let i = 0; i < 300; i++) await node.command('SET', `key ${i}`, 'v'.repeat(5_000))
  await until(
    'two tables',
    () => readdirSync(join(data, 'store')).filter((name) => name.endsWith('.tbl')).length > 1,
  )
  await node.kill()

  const { status, stdout, stderr } = await inspect(data)
  assert.equal(`${status}${stderr}`, '0')
  assert.match(stdout, /: node n1\n/)
  assert.match(stdout, /keys +\d+ in database \d/)
  assert.match(stdout, /log +entries \d+ to \d+, term \d+/)
  assert.match(stdout, /No problems found\./)
  const { nodes } = JSON.parse((await inspect(data, '--json')).stdout)
  assert.equal(nodes[0].whole, true)
  assert.equal(nodes[0].identity.node, 'n1')
})

test('every damage is told of, with what it means and what to do', async () => {
  const { data } = cluster.node(0).options
  const tables = readdirSync(join(data, 'store')).filter((name) => name.endsWith('.tbl'))
  const damaged = tables.slice(0, 2).map((name) => join(data, 'store', name))
  for (const path of damaged) flip(path, 10)
  const { status, stdout, stderr } = await inspect(data)
  assert.equal(status, 1)
  for (const name of tables.slice(0, 2))
    assert.match(
      stdout,
      new RegExp(`✗ store/${name} at offset 0: block checksum mismatch\n +this node has lost keys or rows`),
    )
  assert.match(stdout, /kvorum restore BACKUP --data NEW-DIR/)
  assert.match(stderr, /Found problems in 1 of 1 data directories/)
  for (const path of damaged) flip(path, 10)

  const manifest = readFileSync(join(data, 'store', 'manifest'))
  rmSync(join(data, 'store', 'manifest'))
  const { nodes } = JSON.parse((await inspect(data, '--json')).stdout)
  assert.deepEqual(
    nodes[0].findings.map(({ kind, file, means }: Record<string, string>) => [kind, file, means]),
    [['missing', 'store/manifest', 'the list of SSTables is lost, but the SSTables themselves are not']],
  )
  writeFileSync(join(data, 'store', 'manifest'), manifest)
  assert.equal((await inspect(data)).status, 0)
})

test('whatever else it is given, it says what that is', async () => {
  const make = (name: string, ...files: string[]): string => {
    const path = join(folder, name)
    mkdirSync(path, { recursive: true })
    for (const file of files) writeFileSync(join(path, file), '')
    return path
  }
  const cases: [string, RegExp][] = [
    [make('empty'), /empty is empty\. A node that starts with it has no data/],
    [
      make('backups', '20261224T011100Z-7.backup'),
      /is a backup destination, not a data directory\n {2}try: kvorum backup verify \//,
    ],
    [make('other', 'a\u001b[31mb', 'c'), /is not a Kvorum data directory\. It contains a\\x1b\[31mb, c\n/],
    [join(folder, 'none'), /Directory .* does not exist/],
    [join(folder, 'other', 'c'), /is a file/],
  ]
  for (const [path, text] of cases) {
    const { status, stderr } = await runKvorum(['inspect', path])
    assert.match(stderr, text)
    assert.equal(status, 2)
  }
})

test('an unfinished restore is named, and nothing else of it', async () => {
  const directory = join(folder, 'unfinished')
  mkdirSync(join(directory, 'log'), { recursive: true })
  const identity = newIdentity('n1', new SeededRandom(1), 0, { command: 'restore' })
  writeFileSync(join(directory, 'IDENTITY'), encodeIdentity(identity))
  const { status, stdout } = await inspect(directory)
  assert.equal(status, 1)
  assert.match(stdout, /'kvorum restore' did not finish\n.*\n +Run the interrupted command again\.\n$/)
})

test('a cluster’s folder: each node by itself; names in files stay text, a newer format is no damage', async () => {
  const directory = join(folder, 'nodes')
  mkdirSync(join(directory, 'n1'), { recursive: true })
  mkdirSync(join(directory, 'n2'))
  const newer = { formatVersion: 4, node: 'n2', incarnation: 'a', created: 'b' }
  const hostile = { ...newer, formatVersion: 1, node: '\u001b]0;x\u0007' }
  writeFileSync(join(directory, 'n1', 'IDENTITY'), JSON.stringify(hostile))
  writeFileSync(join(directory, 'n2', 'IDENTITY'), JSON.stringify(newer))
  const { status, stdout, stderr } = await inspect(directory)
  assert.equal(status, 1)
  assert.match(stdout, /n1: unknown node\n/)
  assert.match(stdout, /✗ IDENTITY at offset 0: its checksum does not match/)
  assert.match(stdout, /✗ IDENTITY at offset 0: unknown format version 4\n.*no data is lost/)
  assert.ok(!stdout.includes('\u001b'))
  assert.match(stderr, /2 of 2 data directories/)
})
