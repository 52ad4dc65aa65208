/** The set of open SSTables, by name. It opens those that a manifest lists and deletes unreferenced files. */

import { errorCode } from '../../lib/coded-error.ts'
import type { LogFields } from '../../lib/logger.ts'
import type { Callback } from '../disk.ts'
import { openSSTable, type SSTable, type SSTableContext } from './sstable.ts'
import type { SSTableInfo } from './sstable-format.ts'

/** How many SSTables are opened concurrently. */
const OPENS_AT_ONCE = 8

export interface SSTableSetOptions extends Omit<SSTableContext, 'onUnused'> {
  readonly warn: (message: string, fields: LogFields) => void
}

export class SSTableSet {
  readonly #options: SSTableSetOptions
  readonly #tables = new Map<string, SSTable>()
  #closing = false
  /** The number of file removals in flight. */
  #removing = 0
  #waiting: (() => void)[] = []

  constructor(options: SSTableSetOptions) {
    this.#options = options
  }

  get byName(): ReadonlyMap<string, SSTable> {
    return this.#tables
  }

  /** Opens those of `infos` that are not open yet. On an error it closes them again and keeps their files. */
  open(infos: readonly SSTableInfo[], done: Callback<readonly SSTable[]>): void {
    const unopened = infos.filter((info) => !this.#tables.has(info.name))
    const opened: SSTable[] = []
    let failure: Error | null = null
    let next = 0
    let opening = 0
    const context = { ...this.#options, onUnused: this.#onUnused }
    const finish = (): void => {
      if (failure !== null) return this.#closeAll(opened, () => done(failure, []))
      for (const table of opened) this.#tables.set(table.info.name, table)
      done(null, opened)
    }
    const advance = (): void => {
      while (next < unopened.length && opening < OPENS_AT_ONCE && failure === null) {
        opening++
        openSSTable(context, unopened[next++] as SSTableInfo, (error, table) => {
          opening--
          if (error === null) opened.push(table)
          else failure ??= error
          advance()
        })
      }
      if (opening === 0 && (next === unopened.length || failure !== null)) finish()
    }
    advance()
  }

  /** Closes SSTables whose manifest did not become durable, and keeps their files. */
  forget(tables: readonly SSTable[]): void {
    for (const table of tables) this.#tables.delete(table.info.name)
    this.#closeAll(tables, () => {})
  }

  /** Removes files by name. Failures are logged, and the next startup removes what is left. */
  removeFiles(names: readonly string[]): void {
    for (const name of names) this.#removeFile(name)
  }

  /** Calls `done` when no removal is in flight. Only then may a name be reused. */
  whenRemoved(done: () => void): void {
    if (this.#removing === 0) done()
    else this.#waiting.push(done)
  }

  /** Closes every SSTable and keeps the files. */
  close(done: () => void): void {
    this.#closing = true
    const tables = [...this.#tables.values()]
    this.#tables.clear()
    this.#closeAll(tables, done)
  }

  #closeAll(tables: readonly SSTable[], done: () => void): void {
    let left = tables.length
    if (left === 0) return done()
    for (const table of tables) {
      table.close(() => {
        if (--left === 0) done()
      })
    }
  }

  readonly #onUnused = (table: SSTable): void => {
    if (this.#closing) return
    const { name } = table.info
    this.#tables.delete(name)
    this.#removing++
    table.close(() => {
      this.#removing--
      this.#removeFile(name)
    })
  }

  #removeFile(name: string): void {
    const { disk, folder, warn } = this.#options
    this.#removing++
    disk.remove(`${folder}/${name}`, (error) => {
      this.#removing--
      if (error !== null && errorCode(error) !== 'ENOENT') {
        warn('Cannot remove an obsolete file', {
          event: 'file_removal_failed',
          file: name,
          error: error.message,
        })
      }
      if (this.#removing > 0) return
      const waiting = this.#waiting
      this.#waiting = []
      for (const done of waiting) done()
    })
  }
}
