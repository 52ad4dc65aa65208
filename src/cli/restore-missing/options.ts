/** The options of `kvorum restore` that belong to --missing. */

import type { Command } from 'commander'
import { DATABASE_COUNT } from '../../protocol/commands.ts'
import { usageError } from '../exit.ts'
import { wholeNumber } from '../subcommand.ts'
import type { MissingFilter } from './copy-missing.ts'

/** The options that only apply when restoring into a new data directory. */
const DIRECTORY_OPTIONS = ['data', 'nodeId', 'cluster', 'nodes', 'peerPort'] as const
const MISSING_OPTIONS = ['dryRun', 'match', 'database', 'table'] as const

export interface MissingOptions extends Omit<MissingFilter, 'isDryRun'> {
  readonly missing?: boolean
  readonly dryRun?: boolean
}

export function addMissingOptions(restore: Command): void {
  restore
    .option(
      '--missing',
      'Make no folder, but bring back into the running cluster what it lacks: keys, rows and tables. What it has ' +
        'stays as it is.',
    )
    .option('--dry-run', 'With --missing: only say how much that is.')
    .option('--match <PATTERN>', 'With --missing: only keys like user:*.')
    .option(
      '--database <NUMBER>',
      'With --missing: only keys of this database.',
      wholeNumber(0, DATABASE_COUNT - 1),
    )
    .option('--table <NAME>', 'With --missing: only this table, like shop.items.')
}

/** Returns null without --missing, that is, for a restore into a data directory. */
export function missingFilterOf(options: MissingOptions): MissingFilter | null {
  const isGiven = (name: string): boolean => Object.hasOwn(options, name)
  const { missing, dryRun, ...filter } = options
  const foreign = missing === true ? DIRECTORY_OPTIONS : MISSING_OPTIONS
  if (foreign.some(isGiven)) {
    const what = missing === true ? '--missing writes into the running cluster and makes no folder' : ''
    throw usageError(what || '--dry-run, --match, --database and --table belong to --missing')
  }
  return missing === true ? { ...filter, isDryRun: dryRun === true } : null
}
