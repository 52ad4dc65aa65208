/** STORAGE CHECK: tests which operations the gateway node can perform in a storage's directory. */

import type { DirectoryProbe } from '../../parquet/storage-root.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { RunnerOf } from '../call.ts'
import { wait } from '../runtime/driver.ts'
import { answerRows, columnsOf } from '../system/small-answer.ts'
import { filesOf } from './storages.ts'

const COLUMNS = columnsOf({
  storage_id: 'text?',
  status: 'text?',
  readable: 'boolean?',
  writable: 'boolean?',
  listable: 'boolean?',
  deletable: 'boolean?',
  latency_ms: 'bigint?',
  total_bytes: 'bigint?',
  used_bytes: 'bigint?',
  error: 'text?',
  tested_at: 'timestamp?',
})

export const checkStorage: RunnerOf<'check storage'> = function* (call, { storage: name, at }) {
  const { host } = call
  const storage = host.group.state.tables.maintenance.storage(name)
  if (storage === null) throw new SqlFailure('STORAGE_NOT_FOUND', [name], at)
  const { clock } = host
  const startedMs = clock.monotonicMs()
  const destination = filesOf(host).destinationOf(storage.folder)
  const { can, space, error } = yield* wait<DirectoryProbe>((done) => destination.probe(storage.folder, done))
  const all = [can.read, can.written, can.listed, can.removed]
  const status =
    all.every(Boolean) && error === null ? 'healthy' : all.some(Boolean) ? 'degraded' : 'unreachable'
  const latencyMs = Math.round(clock.monotonicMs() - startedMs)
  const total = space?.totalBytes ?? null
  const used = space === null ? null : space.totalBytes - space.freeBytes
  const testedAt = Math.floor(clock.wallMs()) * 1_000
  const row = [storage.name, status, ...all, latencyMs, total, used, error?.message ?? null, testedAt]
  return answerRows(call, COLUMNS, [row])
}
