/** The export output: standard output, or a temporary file that is renamed once it is complete on disk. */
import { randomBytes } from 'node:crypto'
import { createWriteStream } from 'node:fs'
import { link, open, realpath, rename, rm, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { Readable, Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { errorCode } from '../../lib/coded-error.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { visibleLines } from '../../remote/text-width.ts'
import { unlessStopped } from '../task.ts'

export type ExportContent = AsyncIterable<string | Buffer>

export interface OutputFile {
  readonly path: string
  readonly isForced: boolean
  readonly isDryRun: boolean
}

/** The same mode as a node's data files. */
const OWNER_ONLY = 0o600

/** Validates the output path before any data is read. */
export async function checkOutput({ path, isForced }: OutputFile): Promise<void> {
  if (path === '-') return
  const existing = await stat(path).catch(() => null)
  if (existing !== null && !existing.isFile()) {
    throw usageError(
      `Cannot write ${path}: it exists and is not a regular file`,
      'to write to a pipe, run kvorum export - --format FORMAT',
    )
  }
  if (existing !== null && !isForced) throw existsError(path)
  const folder = await stat(dirname(path)).catch(() => null)
  if (folder?.isDirectory() !== true) throw usageError(`Cannot write ${path}: the directory does not exist`)
}

/** Returns the number of bytes written. */
export async function writeOutput(
  file: OutputFile,
  content: ExportContent,
  stop: AbortSignal,
): Promise<number> {
  const isGzipped = /\.gz$/i.test(file.path)
  if (file.isDryRun)
    return writeStream(content, isGzipped, new Writable({ write: (_chunk, _as, done) => done() }), stop)
  if (file.path === '-')
    return writeStream(process.stdout.isTTY ? visible(content) : content, false, process.stdout, stop)
  const path = await realpath(file.path).catch(() => file.path)
  const unfinished = `${path}.${randomBytes(4).toString('hex')}.part`
  try {
    await (await open(unfinished, 'wx', OWNER_ONLY)).close()
    const bytes = await writeStream(
      content,
      isGzipped,
      createWriteStream(unfinished, { flags: 'r+', flush: true }),
      stop,
    )
    await (file.isForced ? rename(unfinished, path) : publish(unfinished, path))
    return bytes
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error
    throw new CliError(exitCodes.failed, `Cannot write ${file.path}: ${error.message.split(',')[0]}`)
  } finally {
    await rm(unfinished, { force: true })
  }
}

/** Escapes control characters, so that stored data cannot control the terminal. */
async function* visible(content: ExportContent): ExportContent {
  for await (const piece of content) {
    if (typeof piece !== 'string')
      throw usageError('Cannot write a binary format to a terminal', 'write to a file or a pipe')
    yield piece.split('\t').map(visibleLines).join('\t')
  }
}

async function writeStream(
  content: ExportContent,
  isGzipped: boolean,
  end: Writable,
  stop: AbortSignal,
): Promise<number> {
  let bytes = 0
  async function* counted(pieces: ExportContent): ExportContent {
    for await (const piece of pieces) {
      bytes += Buffer.byteLength(piece)
      yield piece
    }
  }
  const source = Readable.from(content, { highWaterMark: 1 })
  const options = { signal: stop, end: end !== process.stdout }
  const finished = isGzipped
    ? pipeline(source, createGzip(), counted, end, options)
    : pipeline(source, counted, end, options)
  await unlessStopped(finished, stop)
  return bytes
}

/** link() fails if the file was created in the meantime. Not every file system supports links. */
async function publish(unfinished: string, path: string): Promise<void> {
  try {
    await link(unfinished, path)
  } catch (error) {
    if (errorCode(error) === 'EEXIST' || (await stat(path).catch(() => null)) !== null)
      throw existsError(path)
    await rename(unfinished, path)
  }
}

function existsError(path: string): CliError {
  return usageError(`${path} already exists`, 'use --force to overwrite it')
}
