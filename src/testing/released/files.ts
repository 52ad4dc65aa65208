/**
 * What programs of released versions wrote and answered, as small files of the repository (gzipped JSON), one of each
 * kind for each engine level; backups and programs of SQL from level 6 on. `released-main.ts` makes them.
 */
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gunzipSync, gzipSync } from 'node:zlib'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import type { Contents } from './contents.ts'
import { RELEASED } from './program.ts'
import type { SqlSession } from './programs.ts'
import type { Session } from './replies.ts'

/** The sources' folder: what is no program is not copied to dist/. */
const FOLDER = fileURLToPath(new URL('../../../src/testing/released', import.meta.url))

/** The newest level that has files: the released one, or that of this build once its files are generated. */
export const LAST_STORED_LEVEL = existsSync(pathOf('replies', ENGINE_LEVEL))
  ? ENGINE_LEVEL
  : RELEASED.engineLevel

interface Kinds {
  readonly folder: {
    /** The node's name: a folder belongs to one for ever. */
    readonly node: string
    /** By path inside the folder, in base64. */
    readonly files: Readonly<Record<string, string>>
    readonly contents: Contents
    /** From the level on that has them. */
    readonly tables?: Contents
    /** Sorted sets, lists and streams, likewise. */
    readonly orders?: Contents
    readonly leases?: Contents
  }
  readonly replies: Session
  readonly programs: SqlSession
  /** A place for backups: one backup, and the log behind it. */
  readonly backup: StoredPlace
  /** The same with a key. */
  readonly encrypted: StoredPlace
}

interface StoredPlace {
  /** '' = without encryption. */
  readonly key: string
  readonly files: Readonly<Record<string, string>>
  /** At the end of the log. */
  readonly contents: Contents
  /** From the level on that has them. */
  readonly tables: Contents
  /** Sorted sets, lists and streams, likewise. */
  readonly orders?: Contents
  readonly leases?: Contents
}

/** Which program made it, and what. */
type Made<Kind extends keyof Kinds> = Kinds[Kind] & { readonly writtenBy: string }

export async function readMade<Kind extends keyof Kinds>(kind: Kind, level: number): Promise<Made<Kind>> {
  return JSON.parse(gunzipSync(await readFile(pathOf(kind, level))).toString())
}

export async function writeMade<Kind extends keyof Kinds>(
  kind: Kind,
  level: number,
  made: Made<Kind>,
): Promise<void> {
  await writeFile(pathOf(kind, level), gzipSync(JSON.stringify(made), { level: 9 }))
}

function pathOf(kind: keyof Kinds, level: number): string {
  return join(FOLDER, `${kind}-level-${level}.json.gz`)
}

/** The files of a data folder; locks are of the process, not of the data. */
export async function pack(folder: string): Promise<Record<string, string>> {
  const files: Record<string, string> = {}
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile() || entry.name.startsWith('LOCK')) continue
    const path = join(entry.parentPath, entry.name)
    files[relative(folder, path)] = (await readFile(path)).toString('base64')
  }
  return files
}

export async function unpack(files: Readonly<Record<string, string>>, to: string): Promise<void> {
  for (const [path, bytes] of Object.entries(files)) {
    await mkdir(dirname(join(to, path)), { recursive: true })
    await writeFile(join(to, path), Buffer.from(bytes, 'base64'))
  }
}
