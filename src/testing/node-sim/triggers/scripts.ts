/** The scripts of the trigger workload: writers, and an administrator who keeps changing the code that they run. */

import type { SeededChoices } from '../../random-choice.ts'
import type { ClientScript, ClientStatement } from '../transactions/client.ts'
import type { ClientWorld } from '../workload.ts'
import type { TriggeredWrite, TriggerOracle } from './oracle.ts'
import { AUDIT_TRIGGER, functionsOf, orderDeletion, orderWrite, refill, tokenWrite } from './statements.ts'

const STEPS = 8
/** A deadlock, and a line whose order is missing. */
const CONFLICTS = ['40P01', '23503']
const SERIALIZATION = '40001'

/** It outlives its connections, so that it can repeat a request at another node. */
export class TriggerScripts {
  readonly #shared: ClientWorld
  readonly #oracle: TriggerOracle
  readonly #choices: SeededChoices
  /** A request with an idempotency key whose answer has not arrived. */
  #unanswered: readonly [TriggeredWrite, ClientStatement] | null = null

  constructor(shared: ClientWorld, oracle: TriggerOracle, choices: SeededChoices) {
    this.#shared = shared
    this.#oracle = oracle
    this.#choices = choices
  }

  *administer(): ClientScript {
    if (this.#shared.params.triggerMix === 'functions') return yield* this.#replaceFunctions()
    const choices = this.#choices
    const oracle = this.#oracle
    const mayFail = CONFLICTS
    for (let step = 0; step < STEPS / 4 && !this.#shared.isStopped; step++) {
      const write = oracle.newWrite()
      yield* this.#send(write, { text: refill(write.token), mayFail: [...CONFLICTS, SERIALIZATION] })
      // In a block, it keeps its lock while cascades arrive.
      const enable = choices.pick([AUDIT_TRIGGER, AUDIT_TRIGGER, 'ALTER TABLE lines ENABLE TRIGGER USER'])
      for (const text of choices.chance(50) ? ['BEGIN', enable, 'COMMIT'] : [enable]) yield { text, mayFail }
      yield* this.#replaceFunctions()
      const text = choices.pick([
        'DROP TRIGGER IF EXISTS audit ON lines',
        'ALTER TABLE lines DISABLE TRIGGER USER',
      ])
      yield { text, mayFail }
    }
  }

  *#replaceFunctions(): ClientScript {
    const oracle = this.#oracle
    const generation = oracle.attempts.nextNumber()
    yield {
      text: functionsOf(generation),
      mayFail: CONFLICTS,
      onSuccess: () => oracle.acknowledge(generation),
    }
  }

  *write(): ClientScript {
    const choices = this.#choices
    if (this.#shared.params.triggerMix !== 'all') return yield* this.#planOnce()
    const repeated = this.#unanswered
    this.#unanswered = null
    if (repeated !== null) {
      this.#oracle.attempts.count('repeated requests')
      yield* this.#send(...repeated)
    }
    for (let step = 0; step < STEPS && !this.#shared.isStopped && this.#unanswered === null; step++)
      yield* choices
        .pick([this.#single, this.#single, this.#keyed, this.#block, this.#delete, this.#read])
        .call(this)
  }

  *#planOnce(): ClientScript {
    const choices = this.#choices
    if (this.#shared.params.triggerMix === 'cascades')
      return void (yield { text: orderDeletion(choices, true), mayFail: CONFLICTS })
    if (choices.chance(50)) return yield* this.#read()
    const write = this.#oracle.newWrite()
    yield* this.#send(write, { text: orderWrite(choices, write.token), mayFail: CONFLICTS })
  }

  *#single(): ClientScript {
    const write = this.#oracle.newWrite()
    yield* this.#send(write, { text: tokenWrite(this.#choices, write.token), mayFail: CONFLICTS })
  }

  *#keyed(): ClientScript {
    const choices = this.#choices
    const write = this.#oracle.newWrite()
    const dialect = choices.chance(25) ? 'classic' : 'postgres'
    const text = (dialect === 'classic' ? orderWrite : tokenWrite)(choices, write.token)
    const idempotency = { key: Buffer.from(`${write.token}`), fingerprint: Buffer.alloc(32) }
    this.#unanswered = [write, { text, mayFail: CONFLICTS, isHttp: true, request: { dialect, idempotency } }]
    yield* this.#send(...this.#unanswered)
    // Otherwise the answer counts as lost.
    if (choices.chance(60)) this.#unanswered = null
  }

  *#send(write: TriggeredWrite, statement: ClientStatement): ClientScript {
    const commits = this.#oracle.attempts.begin()
    write.attempts.push(commits)
    write.hasRows = (yield { ...statement, commits }).rows.length > 0
  }

  *#block(): ClientScript {
    const oracle = this.#oracle
    const choices = this.#choices
    const writes = [oracle.newWrite(), oracle.newWrite()]
    const commits = oracle.attempts.begin()
    const mayFail = yield* this.#begin()
    let hasOrder = false
    for (const write of writes) {
      const text = tokenWrite(choices, write.token)
      // An order keeps only its last token.
      const isOrder: boolean = /^(UPDATE|INSERT INTO) orders/.test(text)
      const isUndone = (isOrder && hasOrder) || choices.chance(20)
      hasOrder ||= isOrder
      if (isUndone) yield { text: 'SAVEPOINT s', mayFail }
      write.hasRows = (yield { text, mayFail }).rows.length > 0
      if (isUndone) yield { text: 'ROLLBACK TO s', mayFail }
      else write.attempts.push(commits)
    }
    yield { text: 'COMMIT', mayFail, commits }
  }

  *#delete(): ClientScript {
    const choices = this.#choices
    const text = orderDeletion(choices, choices.chance(50))
    if (choices.chance(65)) return void (yield { text, mayFail: CONFLICTS, isHttp: choices.chance(25) })
    const mayFail = yield* this.#begin()
    yield { text, mayFail }
    yield { text: 'COMMIT', mayFail }
  }

  *#read(): ClientScript {
    const token = this.#oracle.attempts.nextNumber()
    const { rows } = yield { text: 'SELECT generation()' }
    this.#oracle.checkGeneration(Number(rows[0]?.[0]), token, 'a query')
  }

  /** Returns the errors that the block may get. In a shard, a schema change ends open transactions (M8). */
  *#begin(): ClientScript<readonly string[]> {
    const level = this.#choices.pick(['READ COMMITTED', 'READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE'])
    yield { text: `BEGIN ISOLATION LEVEL ${level}` }
    return level === 'READ COMMITTED' && this.#shared.params.shards === 0
      ? CONFLICTS
      : [...CONFLICTS, SERIALIZATION]
  }
}
