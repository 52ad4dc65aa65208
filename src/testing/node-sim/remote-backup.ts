/**
 * Remote backup source: a node's backup as a process on another machine reads it. Every response is delayed, and none
 * arrives once either process has ended. The node notices when the reader is gone and releases its SSTables.
 */
import { codedError } from '../../lib/coded-error.ts'
import type { BackupHeader, BackupSource } from '../../storage/backup/types.ts'
import type { Callback, ValueCallback } from '../../storage/disk.ts'
import type { SimProcess } from '../sim/process.ts'
import type { Machine } from './machine.ts'
import { optionsOf } from './small-cluster.ts'

const WIRE_MS = 0.3

/** Opens a backup on the running node of `machine`, to be read by `reader`. */
export function openRemotely(machine: Machine, reader: SimProcess, done: Callback<BackupSource>): void {
  new Wire(machine.sim.process, reader).open(machine, done)
}

class Wire {
  readonly #server: SimProcess
  readonly #reader: SimProcess
  readonly #waiting = new Set<(error: Error) => void>()

  constructor(server: SimProcess, reader: SimProcess) {
    this.#server = server
    this.#reader = reader
    server.onExit(() => reader.schedule(WIRE_MS, 'connection is reset', () => this.#reset()))
  }

  open(machine: Machine, done: Callback<BackupSource>): void {
    this.#ask<BackupSource>((answer) => {
      const { node } = machine
      if (node === null) return answer(codedError('NOT_READY', 'the node is starting'), undefined)
      node.backups.open(optionsOf(machine, node), (error, source) => {
        if (error !== null) return answer(error, source)
        const release = (): void => source.release()
        if (!this.#reader.alive) return release()
        this.#reader.onExit(() => this.#server.schedule(WIRE_MS, 'nobody reads', release))
        answer(null, this.#remote(source))
      })
    }, done)
  }

  #remote(source: BackupSource): BackupSource {
    const { head, manifest } = source
    return {
      head: JSON.parse(JSON.stringify(head)) as BackupHeader,
      manifest: Buffer.from(manifest),
      read: (table, offset, length, done) =>
        this.#ask((answer) => source.read(table, offset, length, answer), done),
      release: () => this.#server.schedule(WIRE_MS, 'release', () => source.release()),
    }
  }

  #ask<T>(run: (answer: ValueCallback<T>) => void, done: ValueCallback<T>): void {
    const fail = (error: Error): void => answer(error, undefined)
    const answer: ValueCallback<T> = (...completion) => {
      if (this.#waiting.delete(fail)) done(...completion)
    }
    this.#waiting.add(fail)
    if (!this.#server.alive) this.#reader.schedule(WIRE_MS, 'connection is refused', () => this.#reset())
    this.#server.schedule(WIRE_MS, 'backup', () =>
      run((...completion) => this.#reader.schedule(WIRE_MS, 'backup', () => answer(...completion))),
    )
  }

  #reset(): void {
    for (const fail of [...this.#waiting]) fail(codedError('ECONNRESET', 'the node has gone'))
  }
}
