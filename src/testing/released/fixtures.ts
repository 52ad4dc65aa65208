/**
 * Compatibility fixtures: what released versions wrote and replied, stored in the repository as small gzipped JSON
 * files. There is one of each kind per cluster version; backups and SQL write plans exist from version 6 on, and
 * sharded data from version 17 on. The tool `released-record` generates them.
 */
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gunzipSync, gzipSync } from 'node:zlib'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import type { FixtureContents } from './contents.ts'
import type { RecordedSession } from './replies.ts'
import type { RecordedSqlSession } from './write-plans.ts'

const FOLDER = fileURLToPath(new URL('.', import.meta.url))

/** The first cluster version with backups. */
export const BACKUP_LEVEL = 6
/** The newest cluster version with fixtures: this build's, or the one before while this build's is still open. */
export const LAST_STORED_LEVEL = existsSync(pathOf('replies', ENGINE_LEVEL)) ? ENGINE_LEVEL : ENGINE_LEVEL - 1

interface Kinds {
  readonly folder: {
    /** The node's name, to which a data directory belongs permanently. */
    readonly node: string
    /** File contents in base64, keyed by relative path. */
    readonly files: Readonly<Record<string, string>>
    readonly contents: FixtureContents
    /** Present from the cluster version that introduced SQL tables. */
    readonly tables?: FixtureContents
    /** Sorted sets, lists and streams, likewise. */
    readonly orders?: FixtureContents
    readonly leases?: FixtureContents
  }
  readonly replies: RecordedSession
  readonly programs: RecordedSqlSession & {
    /** Locks and commits, from the cluster version that introduced them. */
    readonly transactions?: RecordedSqlSession
    /** Large transactions, likewise. */
    readonly layers?: RecordedSqlSession
    /** The groups of a sharded cluster, likewise. */
    readonly groups?: readonly RecordedSqlSession[]
  }
  /** A backup destination with one backup and the log after it. */
  readonly backup: StoredBackups
  /** The same, encrypted. */
  readonly encrypted: StoredBackups
  /** The dialect, name and signature of each function. Only version 17 has it: later functions state their version. */
  readonly signatures: { readonly signatures: readonly string[] }
  readonly 'sharded-folder': Kinds['folder']
  readonly 'sharded-backup': StoredBackups
}

export interface FixtureWriter {
  /** The binary that writes the data. It must be at this cluster version. */
  readonly entry: string
  readonly level: number
  readonly writtenBy: string
}

interface StoredBackups {
  /** '' means no encryption. */
  readonly key: string
  readonly files: Readonly<Record<string, string>>
  /** The contents at the end of the log. */
  readonly contents: FixtureContents
  /** Present from the cluster version that introduced SQL tables. */
  readonly tables: FixtureContents
  /** Sorted sets, lists and streams, likewise. */
  readonly orders?: FixtureContents
  readonly leases?: FixtureContents
}

/** A fixture, and the build that wrote it. */
export type Fixture<Kind extends keyof Kinds> = Kinds[Kind] & { readonly writtenBy: string }

export async function readFixture<Kind extends keyof Kinds>(
  kind: Kind,
  level: number,
): Promise<Fixture<Kind>> {
  return JSON.parse(gunzipSync(await readFile(pathOf(kind, level))).toString())
}

export async function writeFixture<Kind extends keyof Kinds>(
  kind: Kind,
  level: number,
  fixture: Fixture<Kind>,
): Promise<void> {
  await writeFile(pathOf(kind, level), gzipSync(JSON.stringify(fixture), { level: 9 }))
}

function pathOf(kind: keyof Kinds, level: number): string {
  return join(FOLDER, `${kind}-level-${level}.json.gz`)
}

/** Reads the files of a data directory, except lock files, which belong to the process. */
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
