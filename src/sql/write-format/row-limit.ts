/** The row limit (Q8, O16): how many rows one statement or commit may change in place. Replicas use it too. */

import { LARGE_COMMITS_LEVEL } from '../../engine/history/versions.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { limits } from '../../protocol/limits.ts'
import type { SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'

export type RowLimitName = 'sqlChangedRows' | 'sqlCommitRows'

export function rowLimitOf({
  dialect,
  clusterVersion,
}: Pick<SqlEnvironment, 'dialect' | 'clusterVersion'>): RowLimitName {
  const level = dialect === 'postgres' ? LARGE_COMMITS_LEVEL : RELEASE_19_LEVEL
  return clusterVersion >= level ? 'sqlCommitRows' : 'sqlChangedRows'
}

export function tooManyRows(
  limit: RowLimitName,
  count: number | string = `more than ${limits[limit]}`,
): SqlFailure {
  const code = limit === 'sqlCommitRows' ? 'TOO_MANY_COMMIT_ROWS' : 'TOO_MANY_ROWS'
  return new SqlFailure(code, [`${count}`, `${limits[limit]}`])
}

/** Whether only the higher limit admits so many rows. If they prove too expensive, batches can take them. */
export function isLargeCommit(limit: RowLimitName, rows: number): boolean {
  return limit === 'sqlCommitRows' && rows > limits.sqlChangedRows
}

export function tooExpensive(rows: number): SqlFailure {
  return new SqlFailure('COMMIT_TOO_EXPENSIVE', [`${rows}`])
}
