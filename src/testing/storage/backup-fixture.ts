/**
 * Backup fixture: a backup destination on a simulated disk that outlives processes, and a backup source made from a
 * store.
 */
import type { Clock } from '../../lib/clock.ts'
import { directoryTarget } from '../../storage/backup/directory-target.ts'
import { type BackupListing, listBackups } from '../../storage/backup/list-backups.ts'
import { type TakenBackup, takeBackup } from '../../storage/backup/take-backup.ts'
import type { BackupHeader, BackupSource, BackupTarget } from '../../storage/backup/types.ts'
import { type BackupVerification, verifyBackups } from '../../storage/backup/verify-backups.ts'
import { asCallback, type Callback } from '../../storage/disk.ts'
import { SimClock, SimTime } from '../sim/clock.ts'
import { SimDisk } from '../sim/disk.ts'
import type { SimProcess } from '../sim/process.ts'
import type { SimWorld } from '../sim/world.ts'
import type { StoreFixture } from './store-fixture.ts'

export const DESTINATION_PATH = '/backups'

/** One process's view of the destination. */
export interface DestinationUser {
  readonly process: SimProcess
  readonly clock: Clock
  readonly target: BackupTarget
}

export class DestinationFixture {
  readonly world: SimWorld
  readonly disk: SimDisk

  constructor(world: SimWorld) {
    this.world = world
    this.disk = new SimDisk(world, 'backups')
  }

  /** Starts a new process that uses the destination. */
  user(name = 'taker'): DestinationUser {
    const process = this.world.spawn(name)
    const clock = new SimClock(process, new SimTime(this.world))
    const random = this.world.random.fork(name)
    return {
      process,
      clock,
      target: directoryTarget({ disk: this.disk.mount(process), folder: DESTINATION_PATH, clock, random }),
    }
  }

  /** Runs the world until `action` calls back; throws its error. */
  wait<T>(action: (done: Callback<T>) => void, what = 'answer'): T {
    return this.world.wait(action, what, { timeoutMs: 120_000 })
  }

  /** Takes a backup of the newest durable manifest of `store`. */
  take(store: StoreFixture, { target, clock } = this.user(), damaged = new Set<string>()): TakenBackup {
    const source = backupSource(store)
    try {
      return this.wait((done) => takeBackup({ source, target, clock, damaged }, done), 'backup')
    } finally {
      source.release()
    }
  }

  list(target = this.user().target): BackupListing {
    return this.wait((done) => listBackups(target, done), 'list')
  }

  /** Verifies one backup, or all of them. */
  verify(id: string | null = null, target = this.user('verifier').target): BackupVerification {
    return this.wait((done) => verifyBackups({ target, id }, done), 'verification')
  }

  /** The sorted file names under the destination. */
  files(): string[] {
    return this.disk.folders
      .paths()
      .filter((path) => path.startsWith(`${DESTINATION_PATH}/`))
      .map((path) => path.slice(DESTINATION_PATH.length + 1))
      .toSorted()
  }
}

export const TEST_HEAD: BackupHeader = {
  clusterId: '0123456789abcdef0123456789abcdef',
  node: 'node-1',
  revision: 7,
  index: 0,
  term: 0,
  lastChecksum: null,
  timeMs: Date.parse('2026-12-24T01:00:00Z'),
  engineLevel: 1,
  version: '0.1.0',
  keys: 3,
  rows: 2,
}

/** The newest durable manifest of `from`, held until release(). */
export function backupSource(from: StoreFixture, head: Partial<BackupHeader> = {}): BackupSource {
  const { store } = from
  const snapshot = store.snapshot()
  let isHeld = true
  return {
    head: { ...TEST_HEAD, index: snapshot.index, term: snapshot.term, ...head },
    manifest: snapshot.manifest,
    read: (table, offset, length, done) => store.readFile(table, offset, length, done),
    release: () => {
      if (isHeld) snapshot.release()
      isHeld = false
    },
  }
}

/** Turns a call with a callback into a promise. */
export function call<T>(run: (done: Callback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) =>
    run(asCallback<T>((error, value) => (error === null ? resolve(value) : reject(error)))),
  )
}
