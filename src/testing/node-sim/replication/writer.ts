/** The script of the replication workload's writers. */

import type { SeededChoices } from '../../random-choice.ts'
import { type ClientScript, type ClientStatement, StatementFailed } from '../transactions/client.ts'
import type { ClientWorld } from '../workload.ts'
import type { PublishedWrite, ReplicationOracle } from './oracle.ts'
import { DATA_TABLES, noteOf, OUTBOX, outboxInsert, rowWrites, schemaChange } from './statements.ts'

const STEPS = 10
/** A duplicate key, a deadlock, a serialization failure, and a column that has not been added yet. */
const CONFLICTS = ['23505', '40P01', '40001', '42703']
/** D4: a transaction has rewritten a logged table and changed its rows. P23: its staged rows cannot be undone. */
const REFUSALS = [...CONFLICTS, '0A000']

export class PublisherScript {
  readonly #shared: ClientWorld
  readonly #oracle: ReplicationOracle
  readonly #choices: SeededChoices
  readonly #database: string

  constructor(shared: ClientWorld, oracle: ReplicationOracle, choices: SeededChoices, database: string) {
    this.#shared = shared
    this.#oracle = oracle
    this.#choices = choices
    this.#database = database
  }

  *run(): ClientScript {
    for (let step = 0; step < STEPS && !this.#shared.isStopped; step++) {
      const isBlock = this.#choices.chance(35)
      try {
        yield* isBlock ? this.#block() : this.#single()
      } catch (error) {
        if (!(error instanceof StatementFailed)) throw error
        if (isBlock) yield { text: 'ROLLBACK' }
      }
    }
  }

  *#single(): ClientScript {
    const choices = this.#choices
    const table = choices.pick(DATA_TABLES)
    if (choices.chance(10)) return void (yield { text: schemaChange(choices, table), mayFail: CONFLICTS })
    const write = this.#oracle.newWrite(this.#database)
    const note = this.#noteOf(write)
    write.usesOutbox = choices.chance(15)
    const text = write.usesOutbox
      ? `${outboxInsert(write.token, note)}; DELETE FROM ${OUTBOX} WHERE id < ${write.token}`
      : rowWrites(choices, table, note).join('; ')
    yield this.#committing(write, text)
  }

  *#block(): ClientScript {
    const choices = this.#choices
    const write = this.#oracle.newWrite(this.#database)
    const favorite = choices.pick(DATA_TABLES)
    const changesSchema = choices.chance(15)
    const mayFail = changesSchema ? REFUSALS : CONFLICTS
    const table = (): string => (choices.chance(70) ? favorite : choices.pick(DATA_TABLES))
    const part = (of: PublishedWrite): readonly string[] => {
      if (changesSchema && choices.chance(40)) return [schemaChange(choices, table())]
      if (of.usesOutbox || choices.chance(60)) return rowWrites(choices, table(), this.#noteOf(of))
      of.usesOutbox = true
      if (choices.chance(20)) return [`SELECT pg_logical_emit_message(true, 'note', ${this.#noteOf(of)})`]
      return [outboxInsert(of.token, this.#noteOf(of)), `DELETE FROM ${OUTBOX} WHERE id = ${of.token}`]
    }
    yield { text: `BEGIN ISOLATION LEVEL ${choices.chance(80) ? 'READ COMMITTED' : 'REPEATABLE READ'}` }
    for (let parts = 1 + choices.below(3); parts > 0; parts--) {
      if (choices.chance(80)) for (const text of part(write)) yield { text, mayFail }
      else {
        const undone = part(this.#oracle.newWrite(this.#database))
        yield { text: ['SAVEPOINT s', ...undone].join('; '), mayFail }
        yield { text: 'ROLLBACK TO s', mayFail: REFUSALS }
      }
    }
    yield choices.chance(95) ? { ...this.#committing(write, 'COMMIT'), mayFail } : { text: 'ROLLBACK' }
  }

  #noteOf({ token }: PublishedWrite): string {
    return noteOf(this.#choices, this.#database, token)
  }

  #committing(write: PublishedWrite, text: string): ClientStatement {
    const onSuccess = (): void => {
      write.acknowledgedAt = this.#oracle.now()
    }
    return { text, mayFail: CONFLICTS, commits: write.attempt, onSuccess }
  }
}
