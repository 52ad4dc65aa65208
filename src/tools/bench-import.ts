/**
 * Import benchmark (npm run tool -- bench-import [--lines N] [--table] [--kill]): imports CSV into three nodes with the
 * real command, as keys or as rows, then counts and samples the result. It prints the rate and the importer's peak
 * memory.
 * --kill kills the leader halfway. With --psql [--rounds N], it instead compares the import of rows with psql's \copy
 * into the same nodes, for a CSV file and for a dump.
 */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { createWriteStream, statSync } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { parseArgs, promisify } from 'node:util'
import { replyText } from '../client/reply.ts'
import { grouped } from '../lib/grouped.ts'
import { HOST, type PortTarget, untilIdle, withKvorum } from '../testing/load/port-targets.ts'
import { type TestCluster, withCluster } from '../testing/processes/cluster.ts'
import type { NodeProcess } from '../testing/processes/node-process.ts'
import { machineInfo } from '../testing/processes/statistics.ts'
import { pause } from '../testing/processes/wait.ts'
import type { ImportSummary } from '../transfer/summary.ts'
import { Workbench } from '../transfer/testing/workbench.ts'
import { interleave } from './bench/interleave.ts'
import { printTable } from './bench/markdown-table.ts'

const SAMPLES = 1_000
const WRITTEN_LINES = 10_000
const TABLE = 'bench.people'
const CREATE_TABLE = `CREATE SCHEMA IF NOT EXISTS bench; DROP TABLE IF EXISTS ${TABLE};
  CREATE TABLE ${TABLE} (id BIGINT PRIMARY KEY, name TEXT, balance DECIMAL(10, 2), seen TIMESTAMP)`
const BUNDLE = new URL('../../dist/program/main.js', import.meta.url).href
/** Runs the CLI and then prints its peak memory in KiB. */
const ENTRY = `import { runCli } from '${BUNDLE}'; await runCli(process.argv)
  console.log(process.resourceUsage().maxRSS)`

const { values: flags } = parseArgs({
  options: {
    lines: { type: 'string', default: '10000000' },
    table: { type: 'boolean' },
    kill: { type: 'boolean' },
    psql: { type: 'boolean' },
    rounds: { type: 'string', default: '3' },
  },
})
const lines = Number(flags.lines)
assert.ok(Number.isSafeInteger(lines) && lines > 0, '--lines wants a number')
const isTable = flags.table === true || flags.psql === true

/** Keys have 16 bytes and are unordered. Rows are in id order, as in an export from another database. */
function cellsOf(line: number): readonly string[] {
  const mixed = (Math.imul(line, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0')
  if (!isTable) return [`user:${mixed}:${mixed.slice(0, 2)}`, `value ${line} of ${mixed}`.padEnd(32, '.')]
  return [`${line}`, `name ${mixed}`, `${line % 1_000}.25`, `2024-01-${10 + (line % 20)} 12:00:00`]
}

/** A dump has only the rows, so that psql runs nothing but the COPY. */
function* content(isDump = false): Generator<string> {
  if (isDump) yield `COPY ${TABLE} (id, name, balance, seen) FROM stdin;\n`
  else yield isTable ? 'id,name,balance,seen\n' : 'key,value\n'
  for (let from = 0; from < lines; from += WRITTEN_LINES) {
    const length = Math.min(WRITTEN_LINES, lines - from)
    yield Array.from({ length }, (_, at) => `${cellsOf(from + at).join(isDump ? '\t' : ',')}\n`).join('')
  }
  if (isDump) yield '\\.\n'
}

async function imported(
  bench: Workbench,
  path: string,
): Promise<{ summary: ImportSummary; peakKiB: number }> {
  const words = [
    '-u',
    ...(bench.target.url ?? []),
    'import',
    path,
    '--json',
    ...(isTable && path.endsWith('.csv') ? ['--table', TABLE] : []),
  ]
  const child = spawn(process.execPath, ['--input-type=module', '-e', ENTRY, 'kvorum', ...words], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const [summary = '', peak] = `${Buffer.concat(await child.stdout.toArray())}`.split('\n')
  return { summary: JSON.parse(summary), peakKiB: Number(peak) }
}

async function countAt(node: NodeProcess, bench: Workbench): Promise<number> {
  if (!isTable) return Number(replyText(await node.command('DBSIZE')))
  return Number((await bench.sql(`SELECT COUNT(*) FROM ${TABLE}`))[0]?.[0])
}

async function verify(node: NodeProcess, bench: Workbench): Promise<void> {
  assert.equal(await countAt(node, bench), lines)
  const sampled = Array.from({ length: SAMPLES }, (_, at) =>
    cellsOf(Math.round((at * (lines - 1)) / (SAMPLES - 1))),
  )
  for (const [key = '', ...expected] of sampled) {
    const found = isTable
      ? (await bench.sql(`SELECT name, balance, CAST(seen AS TEXT) FROM ${TABLE} WHERE id = $1`, key))[0]
      : [replyText(await node.command('GET', key))]
    assert.deepEqual(found, expected)
  }
}

async function measure(cluster: TestCluster): Promise<void> {
  const leader = await cluster.leader()
  const follower = cluster.others(leader)[0] as NodeProcess
  const [bench, witness] = [leader, follower].map(
    ({ options }) => new Workbench(cluster.folder, options.redisPort),
  )
  assert.ok(bench !== undefined && witness !== undefined)
  const path = bench.path('lines.csv')
  await pipeline(content(), createWriteStream(path))
  if (isTable) await bench.sql(CREATE_TABLE)
  const { cores, load1 } = machineInfo()
  let isOver = false
  const running = imported(bench, path).finally(() => {
    isOver = true
  })
  while (flags.kill === true && leader.isRunning && !isOver) {
    if ((await countAt(follower, witness)) >= lines / 2) await leader.kill()
    else await pause(200)
  }
  const { summary, peakKiB } = await running
  assert.equal(summary.exit_status, 0, JSON.stringify(summary))
  await verify(follower, witness)
  const megabytes = (bytes: number): string => `${Math.round(bytes / 1e6)} MB`
  console.log(
    `${grouped(lines)} lines of CSV (${megabytes(statSync(path).size)}) as ${summary.unit}s into three nodes`,
  )
  console.log(`  ${summary.seconds.toFixed(1)} s, ${grouped(summary.per_second)} lines a second`)
  console.log(`  the importer's peak memory: ${megabytes(peakKiB * 1024)}`)
  if (!leader.isRunning) console.log('  the leader, to which it talked, was killed halfway')
  console.log(
    `  counted, and ${SAMPLES} of them compared, at another node; ${cores} cores, load ${load1} before`,
  )
}

async function compare(target: PortTarget, cluster: TestCluster): Promise<void> {
  const leader = await cluster.leader()
  const bench = new Workbench(cluster.folder, leader.options.redisPort)
  const [csv, dump] = [bench.path('lines.csv'), bench.path('lines.sql')]
  await pipeline(content(), createWriteStream(csv))
  await pipeline(content(true), createWriteStream(dump))
  const to = ['-X', '-v', 'ON_ERROR_STOP=1', '-h', HOST, '-p', `${target.port}`, '-U', target.user, 'kvorum']
  const psql = (...words: string[]): Promise<unknown> => promisify(execFile)('psql', [...words, ...to])
  const loads = [
    () => psql('-c', `\\copy ${TABLE} FROM '${csv}' CSV HEADER`),
    () => imported(bench, csv),
    () => psql('-f', dump),
    () => imported(bench, dump),
  ]
  const measured = await interleave(Number(flags.rounds), loads, async (load) => {
    await bench.sql(CREATE_TABLE)
    await untilIdle(target)
    const beganMs = performance.now()
    await load()
    const seconds = (performance.now() - beganMs) / 1_000
    assert.equal(await countAt(leader, bench), lines)
    return { seconds }
  })
  await verify(leader, bench)
  const rows = ['CSV', 'Dump'].map((format, at) => {
    const [byPsql = 0, byImport = 0] = measured.slice(2 * at).map(([, { seconds }]) => seconds)
    return [format, `${byPsql.toFixed(2)} s`, `${byImport.toFixed(2)} s`, (byImport / byPsql).toFixed(2)]
  })
  printTable([`${grouped(lines)} rows`, 'psql', 'kvorum import', 'Import ÷ psql'], rows, console.log)
}

await (flags.psql === true ? withKvorum(3, compare) : withCluster({}, measure))
