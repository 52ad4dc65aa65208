/** Definition of `kvorum restore`, which restores a backup into new data directories or into a running cluster. */

import type { Command } from 'commander'
import { DATABASE_COUNT } from '../../protocol/commands.ts'
import type { LogPosition } from '../../replica/apply-trace.ts'
import { nodeName } from '../../server/config-values.ts'
import { NODES_MAX } from '../cluster/layout.ts'
import { usageError } from '../exit.ts'
import type { MissingFilter } from '../restore-missing/copy-missing.ts'
import { PORT_MAX, targetOf, wholeNumber, withExamples, withJson } from '../subcommand.ts'
import { parseTimestampFlag, TIMESTAMP_FORMATS } from '../timestamp.ts'
import { skipOption } from './skip-flag.ts'

interface Options extends MissingOptions {
  readonly data?: string
  readonly nodeId?: string
  readonly keyFile?: string
  readonly until?: string
  readonly skip?: readonly LogPosition[]
  readonly cluster?: boolean
  readonly nodes?: number
  readonly peerPort?: number
}

export function addRestoreCommand(program: Command): void {
  const restore = program
    .command('restore <backup>')
    .description(
      'Make the data folder of a node of a backup. It starts as a new cluster, to which others are added. BACKUP ' +
        'is a folder or s3://BUCKET/PREFIX, for the newest state in it, or the file of one backup there.',
    )
    .option('--data <DIR>', 'Where to; empty, or made when it is not there.')
    .option('--node-id <NAME>', 'The name of the node (default: that of the one the backup was read from).')
    .option('--key-file <FILE>', 'The key that the backups are encrypted with.')
    .option('--until <TIME>', `The state of that moment, where the log was kept: ${TIMESTAMP_FORMATS}.`)
    .addOption(skipOption())
    .option('--cluster', 'Make a whole cluster on this machine, for kvorum cluster start --data DIR.')
    .option('--nodes <COUNT>', 'Its nodes (default: 3).', wholeNumber(1, NODES_MAX))
    .option(
      '--peer-port <PORT>',
      'The first of the ports between them, which they keep (default: a free one from 9091 on).',
      wholeNumber(1, PORT_MAX),
    )
    .action((backup: string, options: Options, command: Command) => restoreBackup(backup, options, command))
  addMissingOptions(restore)
  withExamples(withJson(restore, 'what was restored'), [
    'kvorum restore /backups/orders --data /var/lib/kvorum/data',
    "kvorum restore /backups/orders --data /var/lib/kvorum/data --until '2026-12-24 14:03'",
    'kvorum restore /backups/orders --missing      after a mistaken FLUSHALL: brings back what is gone',
    'kvorum restore /backups/orders/20261224T011100Z-71-3fa9c2d1-9e2f41c7.backup --data ./look --cluster',
  ])
}

async function restoreBackup(backup: string, options: Options, command: Command): Promise<void> {
  const { data = '', nodeId = '', keyFile = null, until, cluster = false, nodes, peerPort } = options
  const missing = missingFilterOf(options)
  if (data === '' && missing === null) throw usageError('Say where to restore to', '--data DIR, or --missing')
  if (nodeId !== '' && nodeName.parse(nodeId) === undefined)
    throw usageError(`Cannot use '${nodeId}' as a name: wanted ${nodeName.wanted}`)
  if (!cluster && (nodes ?? peerPort) !== undefined)
    throw usageError('A node is restored alone', '--cluster, or kvorum node add later')
  if (cluster && nodeId !== '')
    throw usageError('The nodes of a cluster on this machine have names of their own')
  const untilMs = until === undefined ? null : parseTimestampFlag(until, Date.now())
  if (Number.isNaN(untilMs))
    throw usageError(`Cannot use '${until}' for --until: wanted ${TIMESTAMP_FORMATS}`)
  const request = { backup, keyFile, untilMs, skips: options.skip ?? [] }
  // Imported lazily, so that other subcommands do not load the server code.
  if (missing !== null) {
    const { restoreMissing } = await import('../restore-missing/restore-missing.ts')
    return restoreMissing(request, targetOf(command), missing)
  }
  if (cluster) {
    const { restoreCluster } = await import('./restore-cluster.ts')
    return restoreCluster(request, data, options)
  }
  const { restoreNode } = await import('./restore-node.ts')
  return restoreNode(request, data, nodeId)
}

/** The options that only apply when restoring into a new data directory. */
const DIRECTORY_OPTIONS = ['data', 'nodeId', 'cluster', 'nodes', 'peerPort'] as const
const MISSING_OPTIONS = ['dryRun', 'match', 'database', 'table'] as const

interface MissingOptions extends Omit<MissingFilter, 'isDryRun'> {
  readonly missing?: boolean
  readonly dryRun?: boolean
}

function addMissingOptions(restore: Command): void {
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
function missingFilterOf(options: MissingOptions): MissingFilter | null {
  const isGiven = (name: string): boolean => Object.hasOwn(options, name)
  const { missing, dryRun, ...filter } = options
  const foreign = missing === true ? DIRECTORY_OPTIONS : MISSING_OPTIONS
  if (foreign.some(isGiven)) {
    const what = missing === true ? '--missing writes into the running cluster and makes no folder' : ''
    throw usageError(what || '--dry-run, --match, --database and --table belong to --missing')
  }
  return missing === true ? { ...filter, isDryRun: dryRun === true } : null
}
