/**
 * R13 for statements that are not one command, as those of the schema and of users: under an idempotency key each is
 * run at most once. It leaves marks among the idempotency keys: that a try has begun, and then that it is done, or has
 * failed without effect. A repeat that finds a try which has only begun cannot know, and says so.
 */
import { internalCommands } from '../../engine/commands/command-table.ts'
import { type ErrorCode, errors } from '../../protocol/errors.ts'
import { encodeKv, type KvIdempotency } from '../../protocol/kv.ts'
import { decodeKvReply, isKvFailure } from '../../protocol/kv-reply.ts'
import type { ExecuteOptions } from '../execute.ts'
import type { QueryHost } from './host.ts'
import type { StatementError } from './request.ts'

/** Kinds of statements that change something, and not by a program. */
const MARKED = /^(create|alter|drop|truncate|flush|kill)\b/
const TRIES_MAX = 100
const BEGUN = 'an earlier request with this idempotency key has begun the statement'

/** `run`: now, and then call end(). `done`: an earlier request has. */
export type Begun = (verdict: 'run' | 'done' | StatementError) => void

export function needsMarks(kind: string): boolean {
  return MARKED.test(kind)
}

export class StatementMarks {
  readonly #host: QueryHost
  readonly #options: ExecuteOptions
  readonly #idempotency: KvIdempotency
  #try = 0

  constructor(host: QueryHost, options: ExecuteOptions, idempotency: KvIdempotency) {
    this.#host = host
    this.#options = { ...options, consistency: 'linearizable' }
    this.#idempotency = idempotency
  }

  begin(done: Begun): void {
    const refuse = (code: ErrorCode, detail = ''): void => done({ kind: 'cluster', code, detail })
    const next = (then: (wasThere: boolean) => void) => (found: boolean | ErrorCode) =>
      typeof found === 'boolean' ? then(found) : refuse(found)
    const whenFailed = next((hasFailed) => {
      if (!hasFailed) return refuse('UNKNOWN_OUTCOME', BEGUN)
      if (++this.#try < TRIES_MAX) this.begin(done)
      else refuse('IDEMPOTENCY_REUSED', `the statement has failed ${TRIES_MAX} times with this key`)
    })
    const whenDone = next((isDone) => (isDone ? done('done') : this.#mark('look', 'failed', whenFailed)))
    this.#mark(
      'put',
      'begun',
      next((wasBegun) => (wasBegun ? this.#mark('look', 'done', whenDone) : done('run'))),
    )
  }

  /** A mark that cannot be put leaves repeats without an answer, and this request its own. */
  end(error: StatementError | null, done: () => void): void {
    if (error?.kind === 'cluster' && errors[error.code].effect !== 'none') done()
    else this.#mark('put', error === null ? 'done' : 'failed', () => done())
  }

  /** Tells whether it was there before. */
  #mark(act: 'put' | 'look', name: string, done: (found: boolean | ErrorCode) => void): void {
    const { key, fingerprint } = this.#idempotency
    const idempotency = { key: Buffer.concat([key, Buffer.from(`#${name[0]}${this.#try}`)]), fingerprint }
    const args = encodeKv({ compares: [], then: [], otherwise: [], idempotency })
    const spec = act === 'put' ? internalCommands.kv : internalCommands.kvRefused
    this.#host.execute({ spec, database: 0, args }, this.#options, ({ error, reply }) => {
      const told = error === null ? decodeKvReply(reply) : { error, text: '' }
      if (!isKvFailure(told)) return done(told.replayed)
      // A key whose reply found no room is known all the same; and to a look one that is not is a write to refuse.
      if (told.error === 'REPLY_NOT_KEPT') return done(true)
      done(act === 'look' && told.error === 'DISK_FULL' ? false : told.error)
    })
  }
}
