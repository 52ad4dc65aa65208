/** Parquet export helpers: read the exported files of simulated machines and wait for flushes to end. */
import { parquetReadObjects } from 'hyparquet'
import type { KvEngine } from '../../engine/engine.ts'
import type { Row } from '../../engine/state/store.ts'
import { decodeFile } from '../../engine/tables/maintenance/job-steps.ts'
import { OwnerRecords, ownerOfRecord } from '../../engine/tables/maintenance/owner-records.ts'
import { fileName, ownerDirectory } from '../../parquet/paths.ts'
import type { StorageKeyRange } from '../../sql/rows/storage-keys.ts'
import type { Machine } from './machine.ts'
import type { SmallCluster } from './small-cluster.ts'

/** The export root in a node's data directory. */
export const STORAGE = '/data/storage/'

/** The sorted file names under a directory of the export root. */
export function exportFilesIn(machine: Machine, folder: string): string[] {
  const prefix = `${STORAGE}${folder}/`
  const paths = machine.sim.disk.folders.paths().filter((path) => path.startsWith(prefix))
  return paths.map((path) => path.slice(prefix.length)).sort()
}

/** The records that describe the exports of USER tables. */
export function exportRecordRanges({ definitions }: KvEngine['tables']): StorageKeyRange[] {
  const all = definitions.tables.filter(({ kind }) => kind === 'user').map(({ id }) => new OwnerRecords(id))
  return all.map((records) => ({ from: records.range('file').from, to: records.range('due').to }))
}

/** The paths of the files that a group's records list for a USER table. */
export function recordedExportFiles(
  { tables, sharding }: KvEngine,
  tableId: number,
  range: (from: string, to: string) => Row[],
): string[] {
  const folder = tables.maintenance.directoryOf(tableId)?.folder ?? ''
  const { from, to } = new OwnerRecords(tableId).range('file')
  return range(from, to).map(
    ({ key, value }) =>
      `${STORAGE}${ownerDirectory(folder, ownerOfRecord(key), sharding.count)}/${fileName(decodeFile(value).number)}`,
  )
}

/** The contents of an exported file. */
export function exportFileBytes(machine: Machine, path: string): Buffer {
  const file = machine.sim.disk.jobDisk().open(`${STORAGE}${path}`, 'read')
  const bytes = file.read(0, file.size())
  file.close()
  return bytes
}

/** A directory's `id` and `column` as external readers see them: the newest version of each key, unless deleted. */
export async function exportedRows(
  machine: Machine,
  folder: string,
  column: string,
): Promise<[number, string][]> {
  const newest = new Map<number, { seq: bigint; value: string; isDeleted: boolean }>()
  const { segments } = JSON.parse(exportFileBytes(machine, `${folder}/manifest.json`).toString())
  for (const { path } of segments) {
    const file = new Uint8Array(exportFileBytes(machine, `${folder}/${path}`)).buffer
    for (const { id, [column]: value, _seq, _deleted } of await parquetReadObjects({ file })) {
      const known = newest.get(Number(id))
      if (known === undefined || known.seq < _seq)
        newest.set(Number(id), { seq: _seq, value, isDeleted: _deleted })
    }
  }
  const live = [...newest].filter(([, { isDeleted }]) => !isDeleted)
  return live.map(([id, { value }]): [number, string] => [id, value]).sort(([a], [b]) => a - b)
}

/** Waits until no flush is in progress, and then until `stateOf` is equal for all machines. */
export function settleFlushes(cluster: SmallCluster, stateOf: (machine: Machine) => string): void {
  const { machines } = cluster
  cluster.until('the flush to end everywhere', () =>
    machines.every(({ node }) => {
      const maintenance = node?.engine.tables.maintenance
      return maintenance !== undefined && maintenance.jobs.length > 0 && maintenance.nextFlush === null
    }),
  )
  cluster.until('every node to have the same files', () => new Set(machines.map(stateOf)).size === 1)
}
