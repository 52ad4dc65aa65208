/**
 * Stored function libraries. They are system rows, so they are in snapshots and backups, and FLUSHALL keeps them.
 *
 *   library row    0 u32 | 0x0e | 'l' | name                      ->  owner, usage, functions
 *   code row       0 u32 | 0x0e | 'c' | name                      ->  code
 *   function row   0 u32 | 0x0e | 'f' | lower-case function name  ->  name of the library
 *
 * A node reads a code row only if it has not loaded the library yet, so that read must not be charged.
 */
import { must } from '../../lib/assert.ts'
import { bigEndian32 } from '../../lib/big-endian.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { CostMeter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import type { CommandContext } from '../context.ts'
import { type LibraryUsage, usageOf, writeUsage } from './libraries.ts'
import { loadLibrary } from './load-library.ts'
import type { FunctionInfo, LoadedLibrary } from './loaded-library.ts'

const PREFIX = `${bigEndian32(0)}\x0e`
const LIBRARY = `${PREFIX}l`
const LIBRARIES_END = `${PREFIX}m`
const CODE = `${PREFIX}c`
const FUNCTION = `${PREFIX}f`
/** In units of the cost meter: reading a code row, each of its bytes, and decoding or listing a function. */
const CODE_COST = 5_000
const CODE_BYTE_COST = 10
const FUNCTION_COST = 10_000

export interface StoredLibrary {
  readonly name: string
  /** The account that loaded it (accounts/account.ts); '' for root. */
  readonly owner: string
  readonly usage: LibraryUsage
  readonly functions: readonly FunctionInfo[]
}

export function storedLibrary(context: CommandContext, name: string): StoredLibrary | null {
  const row = name.length > limits.functionNameBytes ? null : context.rows.get(LIBRARY + name)
  return row === null ? null : decode(context, name, row)
}

/** In the order of their names. */
export function storedLibraries(context: CommandContext): StoredLibrary[] {
  const { libraries } = context.libraries.totals
  if (libraries === 0) return []
  const keys = context.rows.range(LIBRARY, LIBRARIES_END, libraries, 0).map(({ key }) => key)
  context.rows.need(keys)
  return keys.map((key) => must(storedLibrary(context, key.slice(LIBRARY.length)), 'a listed library'))
}

/** The code of each library. */
export function storedCodes({ rows, meter }: CommandContext, libraries: readonly StoredLibrary[]): Buffer[] {
  for (const { usage } of libraries) {
    meter.charge(CODE_COST + usage.codeBytes * CODE_BYTE_COST)
    meter.hold(usage.codeBytes)
  }
  const codes: Buffer[] = []
  rows.needEach(libraries, ({ name }) => codes.push(must(rows.getUncharged(CODE + name), 'library code')))
  return codes
}

/** The name of the library that has the function. */
export function libraryOfFunction({ rows }: CommandContext, name: string): string | null {
  return rows.get(functionRow(name))?.toString('latin1') ?? null
}

/**
 * A stored library, ready to be called. Loading it again is not charged, because only some nodes have to. The limits
 * on all libraries together bound that work.
 */
export function loadedLibrary({ rows, libraries }: CommandContext, name: string): LoadedLibrary {
  return libraries.get(name, () => {
    const code = must(rows.getUncharged(CODE + name), 'library code')
    return loadLibrary(code, new CostMeter(), Number.POSITIVE_INFINITY)
  })
}

/** The caller updates the totals. */
export function storeLibrary(
  { rows, libraries }: CommandContext,
  stored: StoredLibrary,
  loaded: LoadedLibrary,
  code: Buffer,
): void {
  rows.put(LIBRARY + stored.name, encode(stored))
  rows.put(CODE + stored.name, Buffer.from(code))
  const reference = Buffer.from(stored.name, 'latin1')
  for (const { name } of stored.functions) rows.put(functionRow(name), reference)
  libraries.stage(stored.name, loaded)
}

export function removeLibrary({ rows, libraries }: CommandContext, stored: StoredLibrary): void {
  rows.put(LIBRARY + stored.name, null)
  rows.put(CODE + stored.name, null)
  for (const { name } of stored.functions) rows.put(functionRow(name), null)
  libraries.stage(stored.name, null)
}

function functionRow(name: string): string {
  return FUNCTION + name.toLowerCase()
}

function encode({ owner, usage, functions }: StoredLibrary): Buffer {
  const writer = new ByteWriter()
  writer.byteString(owner)
  writeUsage(writer, usage)
  writer.list(functions, ({ name, description, flags }) => {
    writer.byteString(name)
    writer.list(description === null ? [] : [description], (text) => writer.byteString(text))
    writer.list(flags, (flag) => writer.byteString(flag))
  })
  return Buffer.from(writer.finish())
}

function decode({ meter }: CommandContext, name: string, row: Buffer): StoredLibrary {
  const reader = new ByteReader(row)
  const owner = reader.byteString()
  const usage = usageOf(() => reader.u64())
  meter.charge(usage.functions * FUNCTION_COST + row.length * CODE_BYTE_COST)
  const texts = (): string[] => reader.list(() => reader.byteString())
  const functions = reader.list(() => {
    return { name: reader.byteString(), description: texts()[0] ?? null, flags: texts() }
  })
  return { name, owner, usage, functions }
}
