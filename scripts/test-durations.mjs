/**
 * Durations of test files, by which the runner starts the longest first. Each run adds what it has measured to a table
 * in .tmp/, and `npm run test:durations` copies that into the committed one. A row has a file's cost in seconds in the
 * gate and in a full run, with a dash for one that is unknown.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './prepare.mjs'

export const COMMITTED = '.ci/test-durations'
export const MEASURED = '.tmp/test-durations'
const ROW = /^ *([\d.]+|-) +([\d.]+|-) +(\S+)$/gm
/** The order of shorter files hardly matters, so the committed table omits them. */
const MIN_COMMITTED_SECONDS = 2

/** `scope` is 'gate' or 'full'. Files of unknown duration come last. */
export function longestFirst(files, scope) {
  const table = readTable(COMMITTED)
  const secondsOf = (file) => table.get(file)?.[scope] ?? longerOf(table.get(file) ?? {})
  return files.toSorted((one, other) => secondsOf(other) - secondsOf(one))
}

export function recordDurations(costs, scope) {
  const table = readTable(MEASURED)
  for (const { file, seconds } of costs) table.set(file, { ...table.get(file), [scope]: seconds })
  writeTable(MEASURED, [...table], 1)
}

/** A duration that has not been measured here keeps its committed value. Returns the number of rows. */
export function commitDurations() {
  const table = readTable(COMMITTED)
  for (const [file, { gate, full }] of readTable(MEASURED))
    table.set(file, { gate: gate ?? table.get(file)?.gate, full: full ?? table.get(file)?.full })
  const rows = [...table].filter(
    ([file, row]) => longerOf(row) >= MIN_COMMITTED_SECONDS && existsSync(join(ROOT, file)),
  )
  writeTable(COMMITTED, rows, 0)
  return rows.length
}

function longerOf({ gate = 0, full = 0 }) {
  return Math.max(gate, full)
}

function readTable(path) {
  const text = existsSync(join(ROOT, path)) ? readFileSync(join(ROOT, path), 'utf8') : ''
  const parse = (cell) => (cell === '-' ? undefined : Number(cell))
  return new Map(
    [...text.matchAll(ROW)].map(([, gate, full, file]) => [file, { gate: parse(gate), full: parse(full) }]),
  )
}

/** Rows are sorted by path, so that an update is easy to review. */
function writeTable(path, rows, decimals) {
  const cell = (seconds) => (seconds?.toFixed(decimals) ?? '-').padStart(6)
  const lines = rows
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    .map(([file, { gate, full }]) => `${cell(gate)} ${cell(full)}  ${file}\n`)
  writeFileSync(join(ROOT, path), `  gate   full  file\n${lines.join('')}`)
}
