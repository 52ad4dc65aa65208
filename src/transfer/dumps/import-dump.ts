/**
 * The import of SQL files, which recognizes the dumps of PostgreSQL and SQLite. A restore begins with a rehearsal, so
 * that a dump which cannot be restored completely changes nothing.
 */
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { BadInput, type RecordBatches } from '../bad-input.ts'
import { onScratchCopy, type PlannedStatement } from '../dry-run/scratch-copy.ts'
import { type ImportInput, prepend } from '../files/input.ts'
import { TemporaryFile } from '../files/spool.ts'
import { linesOf, textOf } from '../files/text.ts'
import { Loader } from '../loader.ts'
import type { ImportOptions } from '../options.ts'
import { amount } from '../summary.ts'
import { withBulkLoads } from '../tables/bulk-load.ts'
import { ForwardReferenceSink } from '../tables/forward-references.ts'
import { importStatements } from '../tables/import-statements.ts'
import { TransferStats, type TransferTask, unlessStopped } from '../task.ts'
import type { DumpCaveats } from './dump-caveats.ts'
import { DumpLexer, type DumpSystem } from './dump-lexer.ts'
import { type DumpFormat, type DumpReader, type DumpRecord, recordsOf } from './dump-records.ts'
import { DumpSink } from './dump-sink.ts'
import { plannedStatements } from './planned-statements.ts'
import {
  DUMP_HEADER,
  type DumpDestination,
  EMPTY_SEARCH_PATH,
  isCopyFromStdin,
  postgresDump,
} from './postgres-dump.ts'
import { Rehearsal } from './rehearsal.ts'
import { definesObject, type Omission, OmittedObjects, SchemaRestorer } from './schema-restorer.ts'
import { sqliteDump } from './sqlite-dump.ts'

const SPOOL_READ_BYTES = 512 * 1024
const SQLITE_HEADER = /^(?:\/\*.*\*\/\r?\n)?PRAGMA foreign_keys=OFF;/
/** PostgreSQL's names that differ from those of TextDecoder. SQL_ASCII says nothing about the bytes. */
const ENCODINGS: Readonly<Record<string, string>> = {
  SQL_ASCII: 'utf-8',
  LATIN9: 'iso-8859-15',
  KOI8R: 'koi8-r',
}

const UNCHECKED =
  'foreign keys, duplicates within the dump, rows against the constraints that follow them, ' +
  'changes to existing tables, or any query or write other than a COPY or an INSERT with one row of constants per line'

type Chunks = () => AsyncGenerator<Buffer>

export async function importSql(
  task: TransferTask,
  loader: Loader,
  input: ImportInput,
  options: ImportOptions,
  destination?: DumpDestination,
): Promise<void> {
  const stream = input.chunks()
  const { value: head = Buffer.alloc(0) } = await unlessStopped(stream.next(), task.stop)
  const start = head.toString(head[0] === 0xff ? 'utf16le' : 'utf8').replace(/^\uFEFF/, '')
  const system = options.dialect === 'classic' ? null : systemOf(start)
  if (system === null && options.skipUnsupported)
    throw new CliError(
      exitCodes.failed,
      '--skip-unsupported applies only to dumps of PostgreSQL and SQLite',
      'use --max-errors',
    )
  const formatOf = (from: DumpSystem): DumpFormat =>
    from === 'SQLite' ? sqliteDump(task.tally) : postgresDump(task.tally, destination)
  const load = (chunks: Chunks): Promise<void> =>
    system === null
      ? importStatements(task, loader, chunks, options)
      : restore(task, loader, input, formatOf(system), chunks, { ...encodingIn(start), ...options })
  if (input.size > 0 || (system === null && !task.isDryRun && options.dialect !== undefined)) {
    // The first pass continues the stream that has been opened, because a pipe can be read only once.
    const opened = [prepend(head, stream)]
    return load(() => opened.pop() ?? input.chunks())
  }
  const copy = new TemporaryFile()
  try {
    const fill = async (): Promise<void> => {
      for await (const chunk of prepend(head, stream)) {
        copy.append(chunk)
        task.listener.progress('Receiving', copy.size, 0)
      }
    }
    await unlessStopped(fill(), task.stop)
    input.size = copy.size
    const chunks: Chunks = async function* () {
      for (let at = 0; at < copy.size; at += SPOOL_READ_BYTES) {
        input.position = at
        yield copy.read(at, SPOOL_READ_BYTES)
      }
    }
    await load(chunks)
  } finally {
    copy.close()
  }
}

/** A part of a dump has no header, and is recognized by statements that only psql can run. */
function systemOf(start: string): DumpSystem | null {
  if (SQLITE_HEADER.test(start)) return 'SQLite'
  if (/^(?:PGDMP|toc\.dat)/.test(start)) return null
  const lexer = new DumpLexer('PostgreSQL')
  for (const line of start.split('\n')) {
    if (lexer.pendingLine === null && line.startsWith('\\')) {
      if (/^\\(?:dialect|database)\b/.test(line)) return null
    } else if (lexer.pendingLine === null && DUMP_HEADER.test(line)) return 'PostgreSQL'
    else if (lexer.add(line, 0).some((one) => isCopyFromStdin(one) || EMPTY_SEARCH_PATH.test(one.text)))
      return 'PostgreSQL'
  }
  return null
}

function encodingIn(start: string): Pick<ImportOptions, 'encoding'> {
  const name = /^SET client_encoding = '(\w+)';/m.exec(start)?.[1]
  if (name === undefined) return {}
  return { encoding: ENCODINGS[name] ?? name.replace(/^WIN/, 'windows-').replace('_', '-') }
}

async function restore(
  task: TransferTask,
  loader: Loader,
  input: ImportInput,
  format: DumpFormat & { readonly caveats?: DumpCaveats },
  chunks: Chunks,
  { encoding, skipUnsupported = false, maxErrors, resumeAt }: ImportOptions,
): Promise<void> {
  const { tally, listener, stop, isDryRun } = task
  tally.isDump = true
  const read = (reader: DumpReader): RecordBatches<DumpRecord> =>
    recordsOf(linesOf(textOf(chunks(), encoding)), reader)
  for await (const _ of read(format.survey)) {
    listener.progress('Reading', input.position, input.size)
    await unlessStopped(Promise.resolve(), stop)
  }
  if (resumeAt === undefined) await format.caveats?.announce(task)
  const leaveOut = ({ line, message, consequence }: Omission): boolean => {
    if (skipUnsupported) tally.dump.left_out.push({ line, message: `${message}; ${consequence}` })
    return skipUnsupported
  }
  const omittedBefore = async (own: TransferTask): Promise<OmittedObjects> =>
    skipUnsupported && resumeAt !== undefined
      ? recallOmitted(own, read(format.reader()), resumeAt)
      : new OmittedObjects()
  /** A check continues after an omission, so that it lists all of them. */
  const listOmission = (omission: Omission): boolean => {
    const { line, message, consequence } = omission
    if (!skipUnsupported)
      loader.reportError(new BadInput(message, `with --skip-unsupported, ${consequence}`, line))
    else if (isDryRun) leaveOut(omission)
    return true
  }
  const check = async (own: TransferTask, ownLoader: Loader): Promise<void> => {
    const omitted = await omittedBefore(own)
    const rehearsal = own.isScratch ? null : new Rehearsal(own)
    await ownLoader
      .load(read(format.reader()), new DumpSink(own, rehearsal, listOmission, omitted), stop)
      .finally(() => rehearsal?.close())
    if (own.isScratch) await format.caveats?.checkRoutines(own)
  }
  if (isDryRun) {
    const statements = (): AsyncIterable<PlannedStatement> => plannedStatements(read(format.reader()))
    return onScratchCopy(task, { statements, unchecked: UNCHECKED }, (own) => check(own, loader))
  }
  if (maxErrors === undefined && resumeAt === undefined) {
    const checker = new Loader({
      errorsMax: Number.POSITIVE_INFINITY,
      resumeAt: 0,
      onError: (error) => loader.reportError(error),
      onProgress: () => listener.progress('Checking', input.position, input.size),
    })
    await check({ ...task, tally: new TransferStats() }, checker)
    if (loader.errors > 0) {
      const remedy =
        checker.errors > 0
          ? 'fix them, or use --max-errors N to continue past them'
          : 'use --skip-unsupported to restore the rest'
      throw new CliError(
        exitCodes.failed,
        `Stopped before changing anything, because the dump has ${amount(loader.errors, 'problem')}`,
        remedy,
      )
    }
  }
  const sink = new DumpSink(task, null, leaveOut, await omittedBefore(task))
  const outer = new ForwardReferenceSink(task, loader, sink, sink.stageable())
  const copyable = sink.copyable(() => read(format.reader()))
  // A bulk load must not overtake the rows of an earlier table that are still held back.
  const tableOf: typeof copyable.tableOf = (record) =>
    outer.unfinishedAt === null ? copyable.tableOf(record) : null
  const rows = { ...copyable, tableOf }
  await loader.load(read(format.reader()), outer, stop, (all) => withBulkLoads(task, loader, all, rows))
  await format.caveats?.checkRoutines(task)
}

/** Finds what an earlier run has left out, by rehearsing its definitions. Those that it has made fail as duplicates. */
async function recallOmitted(
  task: TransferTask,
  records: RecordBatches<DumpRecord>,
  resumeAt: number,
): Promise<OmittedObjects> {
  const omitted = new OmittedObjects()
  const rehearsal = new Rehearsal(task)
  const restorer = new SchemaRestorer(rehearsal, { tally: new TransferStats() }, () => true, omitted)
  try {
    for await (const batch of records) {
      for (const record of batch) {
        if (record.position < resumeAt && 'context' in record && definesObject(record))
          await unlessStopped(restorer.run(record), task.stop)
      }
    }
  } finally {
    await rehearsal.close()
  }
  return omitted
}
