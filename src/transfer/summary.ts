/** The summary of an import or export, as --json output and as text. */

import { bytesText } from '../lib/bytes-text.ts'
import { grouped } from '../lib/grouped.ts'

export type PositionUnit = 'line' | 'row' | 'offset'

interface Summary {
  readonly unit: 'key' | 'row' | 'statement'
  readonly dry_run: boolean
  readonly written: number
  readonly seconds: number
  readonly per_second: number
  readonly warnings: readonly string[]
}

export interface ExportSummary extends Summary {
  readonly file: string
  readonly bytes: number
}

export interface ImportSummary extends Summary {
  readonly source: string
  readonly skipped: number
  readonly expired: number
  readonly changes: number
  /** These two are present for a dump of PostgreSQL or SQLite. */
  readonly rows?: number
  readonly left_out?: readonly { readonly line: number; readonly message: string }[]
  readonly error_count: number
  readonly errors: readonly ({ readonly message: string; readonly remedy: string } & {
    readonly [name in PositionUnit]?: number
  })[]
  /** Null if the input was read to the end. */
  readonly stopped: {
    readonly reason: string
    readonly remedy: string
    /** The unit of the two positions, or null if the input cannot be resumed. */
    readonly place: PositionUnit | null
    /** Everything before this position has been processed. */
    readonly resume_at: number | null
    /** The outcome is unknown from `resume_at` to here. Nothing after it was written. */
    readonly unknown_to: number | null
  } | null
  readonly exit_status: number
}

/** Lines use the file:line form of editors and compilers. */
export function positionText(source: string, name: PositionUnit, position: number): string {
  return name === 'line' ? `${source}:${position}` : `${source}, ${name} ${position}`
}

export function importText(summary: ImportSummary): string {
  const { dry_run, written, skipped, expired, changes, error_count, unit, rows, left_out = [] } = summary
  const what = amount(written, unit) + (rows === undefined ? '' : ` and ${amount(rows, 'row')}`)
  const others = [
    skipped > 0 ? `${grouped(skipped)} already existed` : '',
    expired > 0 ? `${grouped(expired)} expired` : '',
    changes > 0 ? `${amount(changes, 'change')} applied afterward` : '',
    left_out.length > 0 ? `${amount(left_out.length, 'unsupported part')} left out` : '',
    error_count > 0 ? amount(error_count, 'error') : '',
  ].filter((part) => part !== '')
  const head = dry_run
    ? `Dry run, nothing written: ${what} would be imported`
    : `Imported ${what} ${speedText(summary)}`
  return [`${[head, ...others].join('; ')}.`, ...stopText(summary)].join('\n')
}

function stopText(summary: ImportSummary): string[] {
  const { stopped, dry_run, written, changes, skipped, rows = 0, errors } = summary
  if (stopped === null || dry_run) return []
  const { place: unit, resume_at, unknown_to } = stopped
  if (unit === null) return written + changes > 0 || unknown_to !== null ? ['The import is incomplete.'] : []
  const hasGaps = errors.some((error) => (error[unit] ?? Number.NaN) < (resume_at ?? 0))
  const exception = hasGaps ? ', except for the records with errors' : ''
  const before = `Everything before ${unit} ${resume_at} was imported${exception}`
  if (unknown_to !== null) {
    return [
      `${before}. Records from there to ${unit} ${unknown_to} may or may not have been imported, and later ones were not.`,
    ]
  }
  return written + skipped + rows === 0
    ? []
    : [`${before}. To continue from there, use --resume-at ${resume_at}.`]
}

export function exportText(summary: ExportSummary): string {
  const { dry_run, written, unit, file, bytes } = summary
  const what = `${amount(written, unit)} (${bytesText(bytes)})`
  if (dry_run) return `Dry run, nothing written: ${what} would be exported.`
  return `Exported ${what}${file === '-' ? '' : ` to ${file}`} ${speedText(summary)}.`
}

/** The rate is omitted for very short runs, where it is meaningless. */
function speedText({ seconds, per_second, ...others }: Summary & { readonly changes?: number }): string {
  const hasRate = seconds >= 1 && (others.changes ?? 0) === 0
  return `in ${seconds.toFixed(1)} s${hasRate ? ` (${grouped(per_second)} per second)` : ''}`
}

export function amount(count: number, unit: string): string {
  return `${grouped(Math.round(count))} ${unit}${count === 1 ? '' : 's'}`
}
