/** Administrator script: changes and flushes the owners' table, and revokes their accounts. */
import { jobId } from '../../../engine/tables/maintenance/definitions.ts'
import { liveColumns, type TableDefinition } from '../../../sql/schema/definition.ts'
import { pick, pickIfAny } from '../../random-choice.ts'
import type { ClientScript, ClientStatement } from '../transactions/client.ts'
import type { ClientConnection } from '../transactions/client-connection.ts'
import { PASSWORD } from '../user-oracle.ts'
import { type AdminAction, OWNER_MIXES } from './mixes.ts'
import { BOUND, notesIn } from './oracle.ts'
import type { OwnerScriptDeps } from './owner-script.ts'
import { creationOf } from './setup.ts'

/** Another administrator came first or has killed the job, or the rows fail the validation. */
const RACES = [
  '42710',
  '40000',
  '42704',
  '22023',
  '42701',
  '42703',
  '42P07',
  '55006',
  '55P03',
  '55000',
  '40001',
  '40P01',
  '57014',
  '23505',
  '23514',
]

/** What the administrators share. */
export class OwnerAdmins {
  readonly #deps: OwnerScriptDeps
  /** The names whose DROP USER has been sent but not acknowledged, and those that must be created again. */
  readonly #dropping = new Set<string>()
  readonly #dropped = new Set<string>()

  constructor(deps: OwnerScriptDeps) {
    this.#deps = deps
  }

  *run(connection: ClientConnection): ClientScript {
    const { shared, random, attempts } = this.#deps
    const table = notesIn(connection.node.engine)
    if (!attempts.isReady || table === null || shared.isStopped) return
    // A repeated DROP USER usually finds nothing to do, and must wait all the same (M9).
    for (const name of this.#dropping) yield* this.#dropUser(connection, name)
    for (const name of this.#dropped) {
      yield* this.#change(connection, classic(creationOf(name, this.#deps.shared)))
      this.#dropped.delete(name)
    }
    const action = pick<AdminAction>(random, OWNER_MIXES[shared.params.ownerMix].admins)
    yield* this.#act(connection, action, table)
    attempts.count(`admin ${action}`)
  }

  *#act(connection: ClientConnection, action: AdminAction, table: TableDefinition): ClientScript {
    const { random, names } = this.#deps
    const name = pick(random, names)
    if (action === 'dropUser') yield* this.#dropUser(connection, name)
    else if (action === 'password')
      yield* this.#revoke(connection, name, `ALTER USER ${name} SET PASSWORD '${PASSWORD}'`)
    else if (action === 'flush')
      yield classic(`STORAGE ${pick(random, ['FLUSH', 'FLUSH', 'COMPACT'])} TABLE notes`)
    else if (action === 'killJob') {
      const jobs = connection.node.engines.flatMap(({ tables }) => tables.maintenance.jobs)
      const job = pickIfAny(
        random,
        jobs.filter(({ state }) => state === 'running'),
      )
      if (job !== undefined) yield classic(`KILL JOB '${jobId(job)}'`)
    } else {
      const text = SCHEMA_CHANGES[action](table)
      // The semicolon selects a simple query. An Execute without its Sync is a transaction, which M11 restricts.
      yield* this.#change(
        connection,
        random.below(2) === 0 ? classic(text) : { text: `${text};`, mayFail: RACES },
      )
    }
  }

  *#dropUser(connection: ClientConnection, name: string): ClientScript {
    this.#dropping.add(name)
    yield* this.#revoke(
      connection,
      name,
      `DROP USER IF EXISTS ${name}${pick(this.#deps.random, ['', ' PURGE'])}`,
    )
    this.#dropping.delete(name)
    this.#dropped.add(name)
  }

  /** The statement invalidates every login that preceded it. */
  *#revoke(connection: ClientConnection, name: string, text: string): ClientScript {
    const { oracle } = this.#deps
    const logins = oracle.logins.filter((login) => login.name === name)
    yield* this.#change(connection, classic(text), () => {
      for (const login of logins) login.revokedAt = Math.min(login.revokedAt, oracle.time)
    })
  }

  *#change({ node }: ClientConnection, statement: ClientStatement, then = (): void => {}): ClientScript {
    const { version } = node.engine.sharding
    const onSuccess = (): void => {
      this.#deps.catalog.noteAnswer(statement.text, version)
      then()
    }
    yield { ...statement, onSuccess }
  }
}

/** Each adds its object if the gateway's definition lacks it, and otherwise drops it. */
const SCHEMA_CHANGES = {
  check: ({ checks }: TableDefinition) =>
    checks.length > 0
      ? 'ALTER TABLE notes DROP CONSTRAINT bounded'
      : `ALTER TABLE notes ADD CONSTRAINT bounded CHECK (n < ${BOUND})`,
  index: ({ indexes }: TableDefinition) =>
    indexes.some(({ state }) => state === 'ready')
      ? 'DROP INDEX by_n'
      : 'CREATE UNIQUE INDEX by_n ON notes (n)',
  column: (table: TableDefinition) =>
    liveColumns(table).at(-1)?.name === 'extra'
      ? 'ALTER TABLE notes DROP COLUMN extra'
      : 'ALTER TABLE notes ADD COLUMN extra INT DEFAULT 7',
  truncate: () => 'TRUNCATE notes',
}

function classic(text: string): ClientStatement {
  return { text, isHttp: true, request: { dialect: 'classic' }, mayFail: RACES }
}
