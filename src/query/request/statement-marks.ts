/**
 * Idempotency marks (R13): make statements on users, storages and jobs run at most once under an idempotency key, and
 * also schema changes below the `keyLevel` of their rows.
 * An attempt stores marks in the dedupe table: first that it has begun, and then that it is done or has failed without
 * effect. A retry that finds an attempt which has only begun cannot know the outcome, and reports that.
 */

import type { ExecuteOptions } from '../../api/execute.ts'
import type { StatementError } from '../../api/sql.ts'
import { clusterError } from '../../api/sql.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { encodeKv, type KvIdempotency } from '../../protocol/kv.ts'
import { decodeKvReply, isKvFailure } from '../../protocol/kv-reply.ts'
import type { QueryHost } from '../host.ts'

const TRIES_MAX = 100
const BEGUN = 'an earlier request with this idempotency key already started the statement'

/** The reply stored under a key, null if there is none, or the error that prevented the lookup. */
export type StoredReply = Buffer | null | StatementError

type Recall = (key: KvIdempotency, done: (stored: StoredReply) => void) => void
type Mark = 'begun' | 'done' | 'failed'

export class StatementMarks {
  readonly #host: QueryHost
  readonly #options: ExecuteOptions
  readonly #idempotency: KvIdempotency
  readonly #recall: Recall
  #try = 0

  constructor(host: QueryHost, options: ExecuteOptions, idempotency: KvIdempotency, recall: Recall) {
    this.#host = host
    this.#options = { ...options, consistency: 'linearizable' }
    this.#idempotency = idempotency
    this.#recall = recall
  }

  keyOf(mark: Mark): KvIdempotency {
    const { key, fingerprint } = this.#idempotency
    return { key: Buffer.concat([key, Buffer.from(`#${mark[0]}${this.#try}`)]), fingerprint }
  }

  /** `done` gets null when the statement is to run now, or the reply in the `done` mark of an earlier attempt. */
  begin(done: (stored: StoredReply) => void): void {
    const refuse = (code: ErrorCode, detail = ''): void => done(clusterError(code, detail))
    const whenFailed = (failed: StoredReply): void => {
      if (failed === null) refuse('UNKNOWN_OUTCOME', BEGUN)
      else if (!Buffer.isBuffer(failed)) done(failed)
      else if (++this.#try < TRIES_MAX) this.begin(done)
      else refuse('IDEMPOTENCY_REUSED', `the statement has failed ${TRIES_MAX} times with this key`)
    }
    this.put('begun', (wasBegun) => {
      if (typeof wasBegun === 'string') return refuse(wasBegun)
      if (!wasBegun) return done(null)
      this.#recall(this.keyOf('done'), (stored) => {
        if (stored === null) this.#recall(this.keyOf('failed'), whenFailed)
        else done(stored)
      })
    })
  }

  /** `done` gets whether the mark already existed. */
  put(mark: Mark, done: (found: boolean | ErrorCode) => void): void {
    const args = encodeKv({ compares: [], then: [], otherwise: [], idempotency: this.keyOf(mark) })
    this.#host.group.execute(
      { spec: internalCommands.kv, database: 0, args },
      this.#options,
      ({ error, reply }) => {
        const decoded = error === null ? decodeKvReply(reply) : { error, text: '' }
        // A key counts as present even if its reply was not stored.
        if (isKvFailure(decoded)) done(decoded.error === 'REPLY_NOT_KEPT' || decoded.error)
        else done(decoded.replayed)
      },
    )
  }
}
