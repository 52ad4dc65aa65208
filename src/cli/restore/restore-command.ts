/** Definition of `kvorum restore`, which restores a backup into new data directories or into a running cluster. */

import type { Command } from 'commander'
import type { MemberRestore } from '../../node/restore/member-restore.ts'
import { DATABASE_COUNT } from '../../protocol/commands.ts'
import { SHARDS_MAX } from '../../protocol/shards.ts'
import { usageError } from '../../remote/cli-error.ts'
import { NODES_MAX } from '../../remote/cluster-layout.ts'
import type { LogPosition } from '../../replica/apply-trace.ts'
import { members as memberList, nodeName } from '../../server/config-values.ts'
import type { MissingFilter } from '../../transfer/restore-missing/copy-missing.ts'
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
  readonly shards?: number
  readonly members?: string
  readonly restoreTime?: string
  readonly nodes?: number
  readonly peerPort?: number
}

export function addRestoreCommand(program: Command): void {
  const restore = program
    .command('restore <backup>')
    .description(
      'Restore a backup into a new data directory. The node starts as a new cluster, and you then add the other ' +
        'nodes. <backup> is a directory, s3://BUCKET/PREFIX or a .backup file. Without --until, a directory or S3 ' +
        'destination is restored to its latest state, and a .backup file is restored without the archived log.',
    )
    .option('--data <DIR>', 'Data directory to restore into. It must be empty or not exist yet.')
    .option(
      '--node-id <NAME>',
      'Name of the restored node (default: the node that the backup was taken from).',
    )
    .option('--key-file <FILE>', 'File with the key that the backups are encrypted with.')
    .option(
      '--until <TIME>',
      `Restore to a point in time, using the archived log. Takes ${TIMESTAMP_FORMATS}.`,
    )
    .addOption(skipOption())
    .option(
      '--shards <COUNT>',
      "Number of shards of the new cluster (default: the backup's). If the backup has shards, a multiple of their number.",
      wholeNumber(1, SHARDS_MAX),
    )
    .option(
      '--members <N1=HOST:PORT,...>',
      'All nodes of a new cluster with shards. Restores only the shards of --node-id, so run it on every node.',
    )
    .option(
      '--restore-time <TIME>',
      'With --members: the current time, which must be the same on every node.',
    )
    .option(
      '--cluster',
      'Restore into a local cluster, which you start with kvorum cluster start --data DIR.',
    )
    .option('--nodes <COUNT>', 'With --cluster: the number of nodes (default: 3).', wholeNumber(1, NODES_MAX))
    .option(
      '--peer-port <PORT>',
      'With --cluster: the peer port of node1, which cannot be changed later (default: a free port from 9091 up).',
      wholeNumber(1, PORT_MAX),
    )
    .action((backup: string, options: Options, command: Command) => restoreBackup(backup, options, command))
  addMissingOptions(restore)
  withExamples(withJson(restore, 'Print a summary of the restore as JSON.'), [
    'kvorum restore /backups/orders --data /var/lib/kvorum/data',
    "kvorum restore /backups/orders --data /var/lib/kvorum/data --until '2026-12-24 14:03'",
    'kvorum restore /backups/orders --data ./sharded --cluster --shards 4',
    'kvorum restore /backups/orders --missing      restore deleted data, for example after an accidental FLUSHALL',
    'kvorum restore /backups/orders/20261224T011100Z-71-3fa9c2d1-9e2f41c7.backup --data ./look --cluster',
  ])
}

async function restoreBackup(backup: string, options: Options, command: Command): Promise<void> {
  const { data = '', nodeId = '', keyFile = null, until, cluster = false, nodes, peerPort } = options
  const missing = missingFilterOf(options)
  if (data === '' && missing === null)
    throw usageError(
      'No restore target was given',
      'add --data DIR to restore into a new data directory, or --missing to restore into the running cluster',
    )
  if (nodeId !== '' && nodeName.parse(nodeId) === undefined)
    throw usageError(`Cannot use '${nodeId}' as a name: expected ${nodeName.wanted}`)
  if (!cluster && (nodes ?? peerPort) !== undefined)
    throw usageError(
      '--nodes and --peer-port require --cluster',
      'add --cluster, or restore one node and add the others later with kvorum node add',
    )
  if (cluster && nodeId !== '')
    throw usageError('--node-id cannot be used with --cluster, which names the nodes node1, node2 and so on')
  const untilMs = until === undefined ? null : parseTimestampFlag(until, Date.now())
  if (Number.isNaN(untilMs))
    throw usageError(`Cannot use '${until}' for --until: expected ${TIMESTAMP_FORMATS}`)
  const request = {
    backup,
    keyFile,
    untilMs,
    skips: options.skip ?? [],
    shards: options.shards,
    asMember: memberRestoreOf(options),
  }
  // Imported lazily, so that other subcommands do not load the server code.
  if (missing !== null) {
    const { restoreMissing } = await import('./restore-missing.ts')
    return restoreMissing(request, targetOf(command), missing)
  }
  if (cluster) {
    const { restoreCluster } = await import('./restore-cluster.ts')
    return restoreCluster(request, data, options)
  }
  const { restoreNode } = await import('./restore-node.ts')
  return restoreNode(request, data, nodeId)
}

function memberRestoreOf({ members: list, restoreTime, nodeId }: Options): MemberRestore | undefined {
  if (list === undefined && restoreTime === undefined) return undefined
  if (list === undefined) throw usageError('--restore-time requires --members')
  const members = memberList.parse(list)
  if (members === undefined || members.some(({ name }) => name === ''))
    throw usageError(
      `Cannot use '${list}' for --members: expected name=host:port pairs with unique names and addresses`,
    )
  if (!members.some(({ name }) => name === nodeId))
    throw usageError('--members requires a --node-id that is one of them')
  // A relative or local time would differ between the machines.
  const timeMs = restoreTime?.endsWith('Z') ? parseTimestampFlag(restoreTime, Date.now()) : Number.NaN
  if (Number.isNaN(timeMs))
    throw usageError(
      '--members requires --restore-time, in UTC',
      `add --restore-time ${new Date().toISOString()} on every node`,
    )
  return { members: members.map(({ name, address }) => ({ name, peerAddress: address })), timeMs }
}

/** The options that only apply when restoring into a new data directory. */
const DIRECTORY_OPTIONS = ['data', 'nodeId', 'cluster', 'nodes', 'peerPort', 'shards', 'members'] as const
const MISSING_OPTIONS = ['dryRun', 'match', 'database', 'table'] as const

interface MissingOptions extends Omit<MissingFilter, 'isDryRun'> {
  readonly missing?: boolean
  readonly dryRun?: boolean
}

function addMissingOptions(restore: Command): void {
  restore
    .option(
      '--missing',
      'Restore into the running cluster instead of a directory. Copies only the keys, rows and tables that the ' +
        'cluster lacks, and leaves existing data unchanged.',
    )
    .option('--dry-run', 'With --missing: report what would be restored, and change nothing.')
    .option('--match <PATTERN>', 'With --missing: restore only keys that match a pattern, such as user:*.')
    .option(
      '--database <NUMBER>',
      'With --missing: restore only the keys of this database.',
      wholeNumber(0, DATABASE_COUNT - 1),
    )
    .option('--table <NAME>', 'With --missing: restore only this table, such as shop.items.')
}

/** Returns null without --missing, that is, for a restore into a data directory. */
function missingFilterOf(options: MissingOptions): MissingFilter | null {
  const isGiven = (name: string): boolean => Object.hasOwn(options, name)
  const { missing, dryRun, ...filter } = options
  const foreign = missing === true ? DIRECTORY_OPTIONS : MISSING_OPTIONS
  if (foreign.some(isGiven)) {
    const what =
      missing === true
        ? '--missing restores into the running cluster and cannot be used with --data, --node-id, --members, --cluster, --nodes, --peer-port or --shards'
        : ''
    throw usageError(what || '--dry-run, --match, --database and --table require --missing')
  }
  return missing === true ? { ...filter, isDryRun: dryRun === true } : null
}
