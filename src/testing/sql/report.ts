/** sqllogictest report: a table of the outcomes of all files, the missed targets, and the failures by cause. */

import type { RecordOutcome } from './run-records.ts'

export interface FileOutcomes {
  readonly name: string
  /** Records that the file itself skips. */
  readonly skipped: number
  readonly outcomes: readonly RecordOutcome[]
}

/** The percentages of records that must pass. */
export const TARGETS = { total: 99.5, file: 96 } as const

function totalOf(files: readonly FileOutcomes[]): FileOutcomes {
  const skipped = files.reduce((sum, file) => sum + file.skipped, 0)
  return { name: 'All files', skipped, outcomes: files.flatMap((file) => file.outcomes) }
}

/** Formats the outcomes as a Markdown table. */
export function markdownOf(files: readonly FileOutcomes[]): string {
  return [
    '| File | Records | Failed | Passed | Skipped by the file |',
    '|---|---:|---:|---:|---:|',
    ...[...files, totalOf(files)].map(rowOfFile),
  ].join('\n')
}

export function rowOfFile({ name, skipped, outcomes }: FileOutcomes): string {
  const passed = `${percentPassed(outcomes).toFixed(2)}%`
  const cells = [name, outcomes.length, failuresOf(outcomes).length, passed, skipped]
  return `| ${cells.join(' | ')} |`
}

export function failuresOf(outcomes: readonly RecordOutcome[]): RecordOutcome[] {
  return outcomes.filter(({ problem }) => problem !== '')
}

/** It is rounded down, so that 100 means all. */
export function percentPassed(outcomes: readonly RecordOutcome[]): number {
  const counted = outcomes.length
  return counted === 0 ? 100 : Math.floor(((counted - failuresOf(outcomes).length) * 10_000) / counted) / 100
}

/** One line for each target that was missed. */
export function missedTargets(files: readonly FileOutcomes[]): string[] {
  const check = ({ name, outcomes }: FileOutcomes, target: number): string[] => {
    const percent = percentPassed(outcomes)
    return percent < target ? [`${name}: ${percent}% passed; the target is ${target}%`] : []
  }
  return [...files.flatMap((file) => check(file, TARGETS.file)), ...check(totalOf(files), TARGETS.total)]
}

/** Failures by cause, the most frequent first, each with its shortest example. */
export function causesOf(files: readonly FileOutcomes[], most: number): string {
  const causes = new Map<string, { count: number; example: string; location: string; problem: string }>()
  for (const { name, outcomes } of files) {
    for (const { record, problem } of failuresOf(outcomes)) {
      const cause = causeOf(problem)
      const known = causes.get(cause)
      const isShorter = known === undefined || record.sql.length < known.example.length
      causes.set(cause, {
        count: (known?.count ?? 0) + 1,
        example: isShorter ? record.sql : known.example,
        location: isShorter ? `${name}:${record.line}` : known.location,
        problem: isShorter ? problem : known.problem,
      })
    }
  }
  return [...causes]
    .sort(([, a], [, b]) => b.count - a.count)
    .slice(0, most)
    .map(([cause, { count, example, location, problem }]) => {
      const shown = problem.length > 300 ? `${problem.slice(0, 300)}…` : problem
      return `${count} ${cause}\n    ${location}: ${example.replace(/\s+/g, ' ').slice(0, 300)}\n    ${shown}`
    })
    .join('\n')
}

/** The message with its names and numbers replaced by placeholders. */
function causeOf(problem: string): string {
  if (problem.startsWith('expected ')) return 'different result'
  return problem
    .replace(/^Statement \d+ failed: /, '')
    .replace(/'[^']*'|"[^"]*"/g, '…')
    .replace(/\d+/g, 'n')
    .slice(0, 120)
}
