/** Implementation of `kvorum top`: prints one sample to a pipe, or refreshes a full-screen view on a terminal. */
import { setTimeout as pause } from 'node:timers/promises'
import { printResult } from '../exit.ts'
import { isJsonOutput } from '../output/json.ts'
import { bytesText } from '../progress.ts'
import { visibleText } from '../sql/text-width.ts'
import { formatTable } from '../table.ts'
import type { TargetOptions } from '../target.ts'
import { ClusterObserver } from './observer.ts'
import { type NodeStats, sampleOf, type TopSample } from './sample.ts'
import { openScreen } from './screen.ts'

type Column = readonly [head: string, cell: (node: NodeStats) => string]

const shown = (text: (value: number) => string) => (value: number | null) =>
  value === null ? '-' : text(value)
const count = shown((value) => String(Math.round(value)))
const time = shown((ms) => `${ms.toFixed(ms < 10 ? 1 : 0)} ms`)
const size = shown(bytesText)

/** Two tables, so that each fits 80 columns. */
const TABLES: readonly (readonly Column[])[] = [
  [
    ['ROLE', (node) => node.role],
    ['LAG', (node) => count(node.lag_entries)],
    ['CLIENTS', (node) => count(node.clients)],
    ['CPU %', (node) => count(node.cpu_percent)],
    ['MEMORY', (node) => size(node.memory_bytes)],
    ['DATA', (node) => size(node.data_bytes)],
    ['DISK FREE', (node) => size(node.disk_free_bytes)],
  ],
  [
    ['READS/S', (node) => count(node.reads_per_second)],
    ['P99', (node) => time(node.read_p99_ms)],
    ['WRITES/S', (node) => count(node.writes_per_second)],
    ['P50', (node) => time(node.write_p50_ms)],
    ['P99', (node) => time(node.write_p99_ms)],
    ['FSYNC P99', (node) => time(node.fsync_p99_ms)],
    ['ERRORS/S', (node) => count(node.errors_per_second)],
  ],
]

export async function runTop(target: TargetOptions, intervalMs: number): Promise<void> {
  const observer = await ClusterObserver.open(target)
  let before = await observer.pollAll()
  const next = async (): Promise<TopSample> => {
    await pause(intervalMs)
    const now = await observer.pollAll()
    const sample = sampleOf(before, now)
    before = now
    return sample
  }
  if (process.stdout.isTTY && !isJsonOutput()) {
    const draw = openScreen()
    for (let sample = sampleOf([], before); ; sample = await next()) draw(linesOf(sample, '; q ends'))
  }
  const sample = await next()
  observer.close()
  printResult(sample, ...linesOf(sample))
}

function linesOf({ time, leader, term, keys, nodes, commands }: TopSample, hint = ''): string[] {
  const up = nodes.filter(({ role }) => role !== 'down').length
  const led = leader === null ? 'NO LEADER' : `leader ${leader}, term ${term}`
  const tables = TABLES.map((columns) =>
    table(
      ['NODE', ...columns.map(([head]) => head)],
      nodes.map((node) => [node.name, ...columns.map(([, cell]) => cell(node))]),
    ),
  )
  const parts = [
    [
      visibleText(
        `${time.slice(11, 19)} UTC: ${up} of ${nodes.length} up, ${led}, ${count(keys)} keys${hint}`,
      ),
    ],
    ...tables,
    nodes.flatMap(({ name, problem }) => (problem === null ? [] : visibleText(`${name}: ${problem}`))),
    commands.length === 0
      ? []
      : table(
          ['COMMAND', 'PER SECOND'],
          commands.map((one) => [one.name, count(one.per_second)]),
        ),
  ]
  return parts.flatMap((lines) => (lines.length === 0 ? [] : ['', ...lines])).slice(1)
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string[] {
  return formatTable(
    head,
    rows.map((row) => row.map(visibleText)),
  ).split('\n')
}
