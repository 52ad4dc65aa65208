/** The import of Redis' files into an empty node. It stops at the first key or command that cannot be copied. */
import type { Logger } from '../../lib/logger.ts'
import { BadInput } from '../../transfer/bad-input.ts'
import type { ClusterLink } from '../../transfer/cluster-link.ts'
import type { ImportInput } from '../../transfer/files/input.ts'
import { importKeyFile } from '../../transfer/keys/import-keys.ts'
import { Loader } from '../../transfer/loader.ts'
import { SKIP_REMEDY } from '../../transfer/redis/change-translator.ts'
import { AppendOnlyImport } from '../../transfer/redis/import-aof.ts'
import { type TransferReporter, TransferStats } from '../../transfer/task.ts'
import type { RedisData } from './redis-files.ts'

const PROGRESS_MS = 5_000

export interface OpenRedisData {
  readonly kind: RedisData['kind']
  readonly inputs: readonly ImportInput[]
  readonly mayBeTruncated: boolean
}

/** `stop` aborts if the node exits. */
export async function importRedisFiles(
  { kind, inputs, mayBeTruncated }: OpenRedisData,
  link: ClusterLink,
  stop: AbortSignal,
  logger: Logger,
): Promise<void> {
  let current: ImportInput | undefined
  const listener: TransferReporter = {
    progress: () => {},
    note: (text) => logger.warn(text, { event: 'redis_import_waiting' }),
    error: () => {},
  }
  const task = { link, stop, abort: stop, listener, tally: new TransferStats(), isDryRun: false }
  const onError = (error: BadInput): never => {
    throw error
  }
  const loader = new Loader({ errorsMax: 0, resumeAt: 0, onError, onProgress: () => {} })
  const timer = setInterval(() => {
    const { name: file, position: offset, size } = current ?? {}
    logger.info("Still importing Redis' data", { event: 'redis_import_progress', file, offset, size })
  }, PROGRESS_MS)
  try {
    const log = kind === 'append-only' ? new AppendOnlyImport(task, loader) : null
    for (current of inputs) {
      if (log === null) await importKeyFile(task, loader, current, 'rdb keys', {})
      else await log.load(current, mayBeTruncated && current === inputs.at(-1))
    }
    await log?.finish()
  } catch (error) {
    const isBad = error instanceof BadInput
    const offset = isBad && error.position > 0 ? ` at offset ${error.position}` : ''
    const remedy = isBad && error.remedy !== '' && error.remedy !== SKIP_REMEDY ? ` (${error.remedy})` : ''
    const { message } = (stop.aborted ? stop.reason : error) as Error
    throw new Error(`Cannot import ${current?.name}${offset}: ${message}${remedy}`)
  } finally {
    clearInterval(timer)
  }
  for (const warning of task.tally.warnings) logger.warn(warning, { event: 'redis_import_warning' })
}
