/** sqllogictest report: a table of the outcomes of all files, and the causes of the failures. */

import type { RecordOutcome } from './run-records.ts'

export interface FileOutcomes {
  readonly name: string
  /** Records that the file itself skips. */
  readonly skipped: number
  readonly outcomes: readonly RecordOutcome[]
}

const PLAIN = (outcome: RecordOutcome) => outcome.subject === 'plain'

/** Formats the outcomes as a Markdown table. */
export function markdownOf(files: readonly FileOutcomes[]): string {
  const lines = files.map(rowOfFile)
  const skipped = files.reduce((sum, file) => sum + file.skipped, 0)
  const all = files.flatMap((file) => file.outcomes)
  return [
    '| file | one table | passed | all records | passed | left out by the file |',
    '|---|---:|---:|---:|---:|---:|',
    ...lines,
    rowOfFile({ name: '**all**', skipped, outcomes: all }),
  ].join('\n')
}

export function rowOfFile({ name, skipped, outcomes }: FileOutcomes): string {
  const plain = outcomes.filter(PLAIN)
  return `| ${[name, plain.length, shareOf(plain), outcomes.length, shareOf(outcomes), skipped].join(' | ')} |`
}

/** Rounded down, so that 100 % means all. */
export function shareOf(outcomes: readonly RecordOutcome[]): string {
  if (outcomes.length === 0) return '–'
  const passed = outcomes.filter(({ problem }) => problem === '').length
  return `${(Math.floor((passed / outcomes.length) * 1000) / 10).toFixed(1)} %`
}

/** Failures by cause, the most frequent first, each with its shortest example. */
export function causesOf(files: readonly FileOutcomes[], isPlain: boolean, most: number): string {
  const causes = new Map<string, { count: number; example: string; location: string; problem: string }>()
  for (const { name, outcomes } of files) {
    for (const { record, subject, problem } of outcomes) {
      if (problem === '' || (subject === 'plain') !== isPlain) continue
      const cause = isPlain ? causeOf(problem) : `${subject}: ${causeOf(problem)}`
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
  if (problem.startsWith('expected ')) return 'another answer'
  return problem
    .replace(/'[^']*'|"[^"]*"/g, '…')
    .replace(/\d+/g, 'n')
    .slice(0, 120)
}
