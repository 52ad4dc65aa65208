/**
 * Code cache: V8's bytecode for a script, stored in a file so that the next process need not parse it. Functions are
 * still compiled at their first call. Most never run, and their bytecode would take 27 MiB in every node.
 *
 * V8 checks that the bytecode is of its own version and flags, but of the source it compares only the length, and it
 * crashes on damaged data. A file therefore ends with a checksum of source and bytecode. The cache is optional: after
 * any failure the script is compiled as usual.
 */
import {
  accessSync,
  constants,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { Script } from 'node:vm'
import { crc32 } from 'node:zlib'

const CHECKSUM_BYTES = 4
/** The start of V8's cached data, which has the hashes of its version and flags. */
const V8_HEADER_BYTES = 16
const WRITABLE_BY_OTHERS = 0o022

/** Compiles a file with the cache in `directory`, whose parent must be as well protected as the file itself. */
export function compileCached(filename: string, directory: string): Script {
  const bytes = readFileSync(filename)
  const source = bytes.toString()
  try {
    // Root must leave no files in a user's installation, because that user could not remove them.
    const isOwner = statSync(dirname(directory)).uid === process.geteuid?.()
    if (isOwner && !existsSync(directory)) mkdirSync(directory, { mode: 0o755 })
    if (!isTrusted(directory)) return new Script(source, { filename })
    const path = join(directory, `${basename(filename)}.${runtimeTag()}`)
    const sourceChecksum = crc32(bytes)
    const cachedData = readBytecode(path, sourceChecksum)
    if (cachedData !== undefined || !isOwner) return new Script(source, { filename, cachedData })
    accessSync(directory, constants.W_OK)
    const script = new Script(source, { filename })
    writeBytecode(path, sourceChecksum, script.createCachedData())
    return script
  } catch {
    return new Script(source, { filename })
  }
}

/** Whoever can write the cache can run code in this process. Windows has no such modes, and thus no cache. */
function isTrusted(path: string): boolean {
  const stats = lstatSync(path, { throwIfNoEntry: false })
  if (stats === undefined || stats.isSymbolicLink() || process.geteuid === undefined) return false
  return (stats.uid === 0 || stats.uid === process.geteuid()) && (stats.mode & WRITABLE_BY_OTHERS) === 0
}

/** v8.cachedDataVersionTag() also depends on the CPU, so the cache in a container image would rarely match. */
function runtimeTag(): string {
  const header = new Script('').createCachedData().subarray(0, V8_HEADER_BYTES)
  return `${process.version}-${process.platform}-${process.arch}-${crc32(header).toString(16)}`
}

function readBytecode(path: string, sourceChecksum: number): Buffer | undefined {
  if (!isTrusted(path)) return undefined
  const stored = readFileSync(path)
  const bytecode = stored.subarray(0, -CHECKSUM_BYTES)
  const isIntact =
    bytecode.length > 0 && stored.readUInt32LE(bytecode.length) === crc32(bytecode, sourceChecksum)
  return isIntact ? bytecode : undefined
}

function writeBytecode(path: string, sourceChecksum: number, bytecode: Buffer): void {
  const stored = Buffer.concat([bytecode], bytecode.length + CHECKSUM_BYTES)
  stored.writeUInt32LE(crc32(bytecode, sourceChecksum), bytecode.length)
  const temporary = `${path}.${process.pid}`
  try {
    writeFileSync(temporary, stored, { flag: 'wx', mode: 0o644 })
    renameSync(temporary, path)
  } finally {
    rmSync(temporary, { force: true })
  }
}
