/**
 * Log tail source (M21): serves a range of one group's entries as if it were a file. It reads them once for their size
 * and checksum, and again when they are copied, so that no tail is ever held in memory.
 */
import type { RetainedLog } from '../api/group.ts'
import { must } from '../lib/assert.ts'
import { codedError, errorCode } from '../lib/coded-error.ts'
import { crc32 } from '../lib/crc32.ts'
import type { Entry } from '../protocol/entry.ts'
import type { LogTail } from '../storage/backup/sharded-manifest.ts'
import type { Callback } from '../storage/disk.ts'

const READ_BYTES = 256 * 1024

export class LogTailSource implements LogTail {
  readonly name: string
  readonly lastIndex: number
  /** These three are valid after measure(). */
  size = 0
  crc = 0
  lastTerm = 0
  readonly #log: RetainedLog
  /** The offsets of some entries, in order. */
  readonly #marks: { readonly index: number; readonly offset: number }[] = []

  constructor(name: string, log: RetainedLog, lastIndex: number) {
    this.name = name
    this.#log = log
    this.lastIndex = lastIndex
  }

  /** The tail begins with entry `index`. */
  measure(index: number, done: Callback): void {
    if (index > this.lastIndex) return done(null)
    this.#marks.push({ index, offset: this.size })
    this.#entries(index, (error, entries) => {
      if (error !== null) return done(error)
      for (const { frame, term } of entries) {
        this.size += frame.length
        this.crc = crc32(frame, this.crc)
        this.lastTerm = term
      }
      this.measure(index + entries.length, done)
    })
  }

  /** The log is released when its end has been read, because copying the SSTables may take hours. */
  read(offset: number, length: number, done: Callback<Buffer>): void {
    const bytes = Buffer.alloc(Math.max(0, Math.min(length, this.size - offset)))
    const end = Math.min(offset + length, this.size)
    const fill = (index: number, start: number): void =>
      this.#entries(index, (error, entries) => {
        if (error !== null) return done(error, bytes)
        let at = start
        for (const { frame } of entries) {
          if (at < end && at + frame.length > offset)
            frame.copy(bytes, Math.max(0, at - offset), Math.max(0, offset - at))
          at += frame.length
        }
        if (at < end) return fill(index + entries.length, at)
        if (end === this.size) this.#log.release()
        done(null, bytes)
      })
    const mark = must(
      this.#marks.findLast((one) => one.offset <= offset),
      'start of the tail',
    )
    fill(mark.index, mark.offset)
  }

  #entries(index: number, done: Callback<readonly Entry[]>): void {
    this.#log.read(index, this.lastIndex + 1, READ_BYTES, (error, entries) => {
      if (error === null) return done(null, entries)
      const isGone = errorCode(error) === 'COMPACTED'
      done(
        isGone ? codedError('GONE', 'the node discarded its log before the backup had copied it') : error,
        undefined,
      )
    })
  }
}
