/**
 * The import of Redis' append-only files: each is an optional snapshot, followed by commands. These are applied like a
 * replication stream, with TTLs suspended, because a later command may renew a key whose first TTL has long ended.
 */
import { BadInput, mapRecords, withInputPosition } from '../bad-input.ts'
import type { ImportInput } from '../files/input.ts'
import { loadKeys } from '../keys/import-keys.ts'
import { KeyCommands } from '../keys/key-commands.ts'
import { LibrarySink } from '../keys/library-sink.ts'
import type { Loader } from '../loader.ts'
import { ByteSource } from '../rdb/byte-source.ts'
import { keysInRdb } from '../rdb/rdb-file.ts'
import type { TransferTask } from '../task.ts'
import { ChangeSink, translatedChanges } from './change-sink.ts'
import { ChangeTranslator } from './change-translator.ts'
import type { ReplicatedCommand } from './redis-replica.ts'
import { SuspendedTtls } from './suspended-ttls.ts'

const BATCH_COMMANDS = 2_000
const BATCH_BYTES = 512 * 1024
/** Redis' default limit, so a larger length means that the file is damaged. */
const ARGUMENT_BYTES_MAX = 512 * 1024 * 1024
const REPAIR = 'repair a copy with redis-check-aof --fix'

/** After a failure, the keys that were written keep TTLs that are too long, so the caller must discard them. */
export class AppendOnlyImport {
  readonly #task: TransferTask
  readonly #loader: Loader
  readonly #ttls: SuspendedTtls

  constructor(task: TransferTask, loader: Loader) {
    this.#task = task
    this.#loader = loader
    this.#ttls = new SuspendedTtls(task)
  }

  /** With `mayBeTruncated`, an incomplete last command or transaction is left out, as Redis does after a crash. */
  async load(input: ImportInput, mayBeTruncated: boolean): Promise<void> {
    const task = this.#task
    const nowMs = await new KeyCommands(task.link).clock()
    const libraries = new LibrarySink(task, {})
    const source = new ByteSource(input.chunks())
    if (/^(?:REDIS|VALKE)/.test(`${await source.peek(5)}`)) {
      const keys = keysInRdb(source, task.tally, { onLibrary: (code) => libraries.load(code) })
      const suspended = mapRecords(keys, (record) => this.#ttls.record(record))
      await loadKeys(task, this.#loader, suspended, { nowMs })
    }
    const onTruncated = (position: number): void => {
      if (!mayBeTruncated) throw new BadInput('the file ends within a command', REPAIR, position)
      task.tally.warn(`${input.name} ends within a command, which was left out`)
    }
    const translator = new ChangeTranslator(this.#ttls, task.tally, nowMs)
    const changes = translatedChanges(commandsInAof(source, onTruncated), translator)
    await this.#loader.load(changes, new ChangeSink(task, null, libraries), task.stop)
  }

  /** Restores the real TTLs, after the last file. */
  finish(): Promise<void> {
    return this.#ttls.resume()
  }
}

/** Yields whole transactions. A position is the offset at which the command begins. */
export async function* commandsInAof(
  source: ByteSource,
  onTruncated: (position: number) => void,
): AsyncGenerator<readonly ReplicatedCommand[]> {
  let batch: ReplicatedCommand[] = []
  let [database, isOpen, from] = [0, false, source.offset]
  while (await source.has(1)) {
    const position = source.offset
    const words = await nextCommand(source).catch((error) => {
      throw withInputPosition(error, position)
    })
    if (words === null) {
      if (!isOpen) onTruncated(position)
      break
    }
    const [first, ...args] = words
    if (first === undefined) continue
    const name = first.toString().toUpperCase()
    if (name === 'SELECT') database = Number(args[0])
    if (name === 'MULTI' || name === 'EXEC') isOpen = name === 'MULTI'
    batch.push({ position, database, name, args, isOpen })
    if (isOpen || (batch.length < BATCH_COMMANDS && position - from < BATCH_BYTES)) continue
    yield batch
    batch = []
    from = position
  }
  if (isOpen) onTruncated(source.offset)
  yield batch.slice(0, batch.findLastIndex((command) => !command.isOpen) + 1)
}

/** Returns no words for an annotation, and null if the file ends first. */
async function nextCommand(source: ByteSource): Promise<Buffer[] | null> {
  const head = await source.lineIfWhole()
  if (head === null) return null
  const words: Buffer[] = []
  for (let count = head.startsWith('#') ? 0 : lengthIn(head, '*'); count > 0; count--) {
    const line = await source.lineIfWhole()
    if (line === null) return null
    const length = lengthIn(line, '$')
    if (!(await source.has(length + 2))) return null
    const bytes = await source.take(length + 2)
    if (bytes.toString('latin1', length) !== '\r\n') throw damaged()
    words.push(bytes.subarray(0, length))
  }
  return words
}

function lengthIn(line: string, sign: string): number {
  const length = Number(line.slice(1))
  if (line[0] !== sign || !/^.\d+$/.test(line) || length > ARGUMENT_BYTES_MAX) throw damaged()
  return length
}

function damaged(): BadInput {
  return new BadInput('the append-only file is damaged', REPAIR)
}
