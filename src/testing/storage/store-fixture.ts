/**
 * LSM tree fixture on a simulated disk that outlives processes. Its methods run the simulation until the operation is
 * done, so tests read as sequential code.
 */
import { assert, must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Callback } from '../../storage/disk.ts'
import { storeJobs } from '../../storage/lsm/compaction.ts'
import { openStore } from '../../storage/lsm/lsm-tree.ts'
import { MISS, type Pin, type Row, type Store, type StoreOptions } from '../../storage/lsm/types.ts'
import { SimClock, SimTime } from '../sim/clock.ts'
import { SimDisk, type SimDiskOptions } from '../sim/disk.ts'
import { SimJobs } from '../sim/jobs.ts'
import type { SimProcess } from '../sim/process.ts'
import { SimWorld } from '../sim/world.ts'

export const STORE_DIRECTORY = '/data/store'

/** Keys that sort like their numbers. */
export const numberedKey = (i: number): string => `key-${String(i).padStart(6, '0')}`

export interface StoreFixtureOptions {
  readonly seed?: number
  /** Several fixtures may share one world. */
  readonly world?: SimWorld
  readonly name?: string
  readonly disk?: SimDiskOptions
  readonly memtableBytes?: number
  readonly blockCacheBytes?: number
  readonly tableBytes?: number
}

export class StoreFixture {
  readonly world: SimWorld
  readonly disk: SimDisk
  readonly options: StoreFixtureOptions
  /** What onFatal got, in order. */
  readonly fatals: Error[] = []
  readonly warnings: string[] = []
  /** What onDamage got, as 'FILE OFFSET' with the file's name. */
  readonly damage: string[] = []
  #process: SimProcess | null = null
  #store: Store | null = null

  constructor(options: StoreFixtureOptions = {}) {
    this.options = options
    this.world = options.world ?? new SimWorld(options.seed ?? 1)
    this.disk = new SimDisk(this.world, options.name ?? 'disk', options.disk)
  }

  get store(): Store {
    return must(this.#store, 'open store')
  }

  /** Starts a process that opens the store. Throws if that fails. The previous process must be gone. */
  open(overrides: Partial<StoreOptions> = {}): Store {
    assert(this.#process === null || !this.#process.alive, 'The process before is gone')
    const process = this.world.spawn('store')
    this.#process = process
    this.#store = null
    const {
      memtableBytes = 64 * 1024,
      tableBytes = 32 * 1024,
      blockCacheBytes = 96 * 1024,
      name,
    } = this.options
    const options: StoreOptions = {
      memtableBytes,
      tableBytes,
      blockCacheBytes,
      folder: STORE_DIRECTORY,
      disk: this.disk.mount(process),
      jobs: new SimJobs(process, this.disk, storeJobs),
      clock: new SimClock(process, new SimTime(this.world)),
      filePrefix: name ?? 'a1',
      pendingInstall: null,
      onFatal: (error) => this.fatals.push(error),
      onDamage: (file, offset) => this.damage.push(`${file.slice(STORE_DIRECTORY.length + 1)} ${offset}`),
      log: (_level, message) => this.warnings.push(message),
      ...overrides,
    }
    this.#store = this.wait((done) => openStore(options, done), 'store is open')
    return this.store
  }

  /** Runs the world until `action` calls back; throws its error. */
  wait<T>(action: (done: Callback<T>) => void, what = 'answer'): T {
    return this.world.wait(action, what)
  }

  /** Applies one entry at `index`: its puts (null deletes), then endEntry(). */
  entry(index: number, changes: Readonly<Record<ByteString, string | null>>, term = 1): void {
    for (const [key, value] of Object.entries(changes)) {
      this.store.put(key, value === null ? null : Buffer.from(value, 'latin1'))
    }
    this.store.endEntry(index, term)
  }

  /** Seals and waits for the manifest that follows. */
  flush(index: number, meta = ''): void {
    this.store.seal(Buffer.from(meta))
    this.world.runUntil(() => this.store.manifestIndex === index, `manifest ${index}`)
  }

  /** Ends the entry at `index`, in term 1, and flushes it. */
  commit(index: number, meta = ''): void {
    this.store.endEntry(index, 1)
    this.flush(index, meta)
  }

  /** Waits until no sealed memtable, no job and no retry is left. */
  settle(): void {
    this.world.runUntil(() => this.store.status().sealedMemtables === 0, 'no sealed memtable')
    this.world.runFor(2_000)
  }

  /** The value of `key`, fetched from disk if necessary. */
  read(key: ByteString): string | null {
    const pin = this.fetch([key])
    const value = this.store.get(key)
    pin.release()
    return value === null ? null : value.toString('latin1')
  }

  /** True when get() needs a block that is not in memory. */
  misses(key: ByteString): boolean {
    try {
      this.store.get(key)
      return false
    } catch (error) {
      if (error === MISS) return true
      throw error
    }
  }

  fetch(keys: readonly ByteString[]): Pin {
    return this.wait((done) => this.store.fetch(keys, [], done), 'keys are fetched')
  }

  rows(from: ByteString = '', to: ByteString | null = null, limit = Number.POSITIVE_INFINITY): Row[] {
    return this.wait((done) => this.store.fetchRange(from, to, limit, done), 'range is read')
  }

  /** Everything in the store, as text. */
  dump(): Record<string, string> {
    return Object.fromEntries(this.rows().map(({ key, value }) => [key, value.toString('latin1')]))
  }

  close(): void {
    this.wait<void>((done) => this.store.close(() => done(null, undefined)), 'store is closed')
    this.kill()
  }

  /** kill -9: what was written stays, durable or not. */
  kill(): void {
    this.#process?.kill()
  }

  /** Simulates a power loss. */
  crash(...keep: Parameters<SimDisk['crash']>): void {
    this.disk.crash(...keep)
  }

  /** The sorted file names in the store's directory. */
  files(): string[] {
    return this.disk.folders
      .paths()
      .filter((path) => path.startsWith(`${STORE_DIRECTORY}/`))
      .map((path) => path.slice(STORE_DIRECTORY.length + 1))
      .toSorted()
  }
}

/** A fixture whose store is open. */
export function openedStore(options: StoreFixtureOptions = {}): StoreFixture {
  const fixture = new StoreFixture(options)
  fixture.open()
  return fixture
}
