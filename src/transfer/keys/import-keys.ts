/** The key import pipeline for all sources: filters keys, adds the prefix and checks limits. */

import { must } from '../../lib/assert.ts'
import { globMatches } from '../../protocol/glob.ts'
import { BadInput, mapRecords, quoteValue, type RecordBatches } from '../bad-input.ts'
import { openCsv } from '../files/csv.ts'
import type { ImportInput } from '../files/input.ts'
import { openJsonLines } from '../files/json-lines.ts'
import { textOf } from '../files/text.ts'
import type { Loader } from '../loader.ts'
import type { ImportOptions, TransferKind } from '../options.ts'
import { keysInRdbFile } from '../rdb/rdb-file.ts'
import { keyspaceTasksOf, type TransferTask, unlessStopped } from '../task.ts'
import { keysInCsv, POSITIONAL_NAMES } from './csv-keys.ts'
import { keysInJson } from './json-keys.ts'
import type { KeyImportOptions } from './key-columns.ts'
import { KeyCommands } from './key-commands.ts'
import { bytesOf, checkLimits, isLast, type TransferKey } from './key-record.ts'
import { KeySink } from './key-sink.ts'
import { LibrarySink } from './library-sink.ts'
import { ShardSink } from './shard-sink.ts'

export async function importKeyFile(
  task: TransferTask,
  loader: Loader,
  input: ImportInput,
  work: TransferKind,
  options: ImportOptions,
): Promise<void> {
  const nowMs = await new KeyCommands(task.link).clock()
  const keyOptions = { ...options, nowMs }
  let records: RecordBatches<TransferKey>
  if (work === 'rdb keys') {
    const libraries = new LibrarySink(task, options)
    records = keysInRdbFile(task, input, { onLibrary: (code) => libraries.load(code) })
  } else {
    const texts = textOf(input.chunks(), options.encoding)
    const { tally } = task
    const csv = {
      tally,
      nulls: [],
      namesOf: (width: number) => POSITIONAL_NAMES.slice(0, Math.max(2, width)),
    }
    records =
      work === 'csv keys'
        ? keysInCsv(await unlessStopped(openCsv(texts, options, csv), task.stop), keyOptions, tally)
        : keysInJson(openJsonLines(texts, input), keyOptions)
  }
  await loadKeys(task, loader, records, keyOptions)
}

export async function loadKeys(
  task: TransferTask,
  loader: Loader,
  records: RecordBatches<TransferKey>,
  options: KeyImportOptions,
): Promise<void> {
  const { match, database, redisCluster, keyPrefix, onConflict = 'replace', resumeAt = 0, nowMs } = options
  const { tally } = task
  const pattern = match === undefined ? null : Buffer.from(match)
  const selected = mapRecords(records, (record) => {
    const { key, expiresAt } = record
    if (record.position < resumeAt) return null
    if (database !== undefined && record.database !== database) {
      tally.warn(
        `Skipped the keys of database ${record.database}, because only database ${database} was selected`,
      )
      return null
    }
    if (pattern !== null && !globMatches(pattern, bytesOf(key))) return null
    if (expiresAt !== 0 && expiresAt <= nowMs()) {
      if (isLast(record)) tally.expired++
      return null
    }
    const named =
      keyPrefix === undefined ? record : { ...record, key: Buffer.concat([keyPrefix, key].map(bytesOf)) }
    if (redisCluster && record.database !== 0)
      throw new BadInput(
        `key ${quoteValue(key)} is in database ${record.database}, which Redis Cluster lacks`,
        'use --database 0 to skip such keys',
      )
    checkLimits(named)
    return named
  })
  const sinks = (await keyspaceTasksOf(task, options)).map((each) => new KeySink(each, onConflict))
  const sink = redisCluster ? new ShardSink(sinks) : must(sinks[0], 'sink')
  try {
    await loader.load(selected, sink, task.stop)
  } finally {
    if (loader.unknownTo === null) await sink.close()
  }
}
