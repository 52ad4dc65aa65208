/** Implementation of `kvorum top`: prints one sample to a pipe, or refreshes a full-screen view on a terminal. */
import { setTimeout as pause } from 'node:timers/promises'
import { bytesText } from '../../lib/bytes-text.ts'
import { exitCodes } from '../../remote/cli-error.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { truncateText, visibleText } from '../../remote/text-width.ts'
import { printResult } from '../exit.ts'
import { exitInterrupted, INTERRUPT_SIGNALS } from '../interrupted.ts'
import { isJsonOutput } from '../output/json.ts'
import { formatTable } from '../table.ts'
import { ClusterObserver } from './observer.ts'
import { type NodeStats, sampleOf, type TopSample } from './sample.ts'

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
    for (let sample = sampleOf([], before); ; sample = await next())
      draw(linesOf(sample, '; press q to quit'))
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

/** Switches to the alternate screen and hides the cursor. */
const ENTER = '\x1b[?1049h\x1b[?25l'
const LEAVE = '\x1b[?25h\x1b[?1049l'
const HOME = '\x1b[H'
const REST_OF_LINE = '\x1b[K'
const REST_OF_SCREEN = '\x1b[J'
const CTRL_C = '\x03'

/**
 * Full-screen terminal mode for the rest of the process. q or Ctrl-C exits, and the terminal is restored on exit.
 * Returns a function that draws lines. The lines must already be escaped.
 */
function openScreen(): (lines: readonly string[]) => void {
  const { stdin, stdout } = process
  let shown: readonly string[] = []
  const draw = (lines: readonly string[]): void => {
    shown = lines
    const fitting = lines
      .slice(0, stdout.rows || undefined)
      .map((line) => truncateText(line, (stdout.columns || 80) - 1))
    stdout.write(`${HOME}${fitting.join(`${REST_OF_LINE}\r\n`)}${REST_OF_SCREEN}`)
  }
  const leave = (): void => void stdout.write(LEAVE)
  stdout.write(ENTER)
  stdout.on('resize', () => draw(shown))
  // Node.js resets raw mode by itself.
  process.once('exit', leave)
  for (const signal of INTERRUPT_SIGNALS) process.on(signal, () => exitInterrupted())
  if (stdin.isTTY) {
    stdin.setRawMode(true).on('data', (keys) => {
      if (keys.includes(CTRL_C)) exitInterrupted()
      if (keys.includes('q')) process.exit(exitCodes.ok)
    })
  }
  return draw
}
