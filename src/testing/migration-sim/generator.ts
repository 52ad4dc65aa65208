/**
 * Session generator: chooses the next statement of a session. Each seed favors other kinds of statements
 * (swarm testing), so that rare combinations are frequent in some seeds.
 */
import type { SeededChoices } from '../random-choice.ts'
import { ALTER_ACTIONS, addKey, alterTable } from './alter-table.ts'
import { ddl, type ModelExecution, type ModeledStatement } from './execution.ts'
import { DatabaseModel, type ModelChanges, ModelRefusal } from './model.ts'
import { addPartition, BOUNDS } from './partitions.ts'
import { CREATE_TENANT, createPolicy, switchSecurity } from './policies.ts'
import { insert, ROW_STATEMENTS, selectThrough } from './row-statements.ts'
import {
  CHECK_DATABASE,
  CREATE_TICKETS,
  createEnum,
  createIndex,
  createTable,
  LIST_CONSTRAINTS,
  SCHEMA_STATEMENTS,
} from './schema-statements.ts'
import { ChoiceScope, type MigrationFeature, TABLE_NAMES, type WeightedGenerators } from './scope.ts'
import { type DirectedStatement, FEATURE_STATEMENTS, type MigrationTheme, THEMES } from './themes.ts'
import { COMMIT, execute, type ModelTransaction, ROLLBACK, type SessionStatement } from './transactions.ts'
import { createAudit, createTrigger, fireTriggers } from './triggers.ts'

type Weighted<T> = WeightedGenerators<T>[string][]

/** How often a session changes the schema, and the weight of BEGIN against 100 for other statements. */
interface Style {
  readonly ddlPercent: number
  readonly begin: number
}

const MIGRATOR: Style = { ddlPercent: 75, begin: 10 }
const APPLICATION: Style = { ddlPercent: 2, begin: 150 }
const SCRIPT: Style = { ddlPercent: 50, begin: 400 }
const MIXED: Style = { ddlPercent: 30, begin: 80 }
const DDL_FACTORS = [1, 1, 5, 5, 30]
const LEVELS = ['READ COMMITTED', 'READ COMMITTED', 'READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE']
const { addCheck, addUnique, setNotNull } = ALTER_ACTIONS

export class SessionGenerator {
  readonly #choices: SeededChoices
  readonly #theme: MigrationTheme
  readonly #features: readonly MigrationFeature[]
  readonly #rowStatements: Weighted<ModeledStatement>
  readonly #ddl: Weighted<ModeledStatement>
  readonly #weights: Readonly<Record<'commit' | 'savepoint', number>>
  readonly #styles: readonly Style[]
  /** The ids of the indexes that a transaction has read completely. */
  readonly #readIndexes = new Set<string>()
  #names = 0

  constructor(choices: SeededChoices, theme: MigrationTheme, features: readonly MigrationFeature[]) {
    this.#features = features
    this.#choices = choices
    this.#theme = theme
    const favored: readonly string[] = THEMES[theme]
    const swarm = <T>(
      generators: WeightedGenerators<T>,
      factors: readonly number[],
      boost: number,
    ): Weighted<T> =>
      Object.entries(generators).map(([name, [weight, generate]]) => [
        weight * (favored.includes(name) ? boost : choices.pick(factors)),
        generate,
      ])
    this.#rowStatements = swarm(ROW_STATEMENTS, [1, 1, 3], 12)
    this.#ddl = swarm(SCHEMA_STATEMENTS, DDL_FACTORS, 500)
    for (const [weight, generate] of swarm(ALTER_ACTIONS, DDL_FACTORS, 500))
      this.#ddl.push([
        weight,
        (scope) => {
          const actions = [generate(scope)]
          // An action that needs validation keeps the other one pending too.
          if (choices.chance(30)) actions.push(choices.pick([addCheck, addUnique, setNotNull])[1](scope))
          return alterTable(scope, ...actions)
        },
      ])
    for (const feature of features) {
      const statements = FEATURE_STATEMENTS[feature]
      this.#rowStatements.push(...swarm(statements?.rows ?? {}, [12], 12))
      this.#ddl.push(...swarm(statements?.ddl ?? {}, theme === 'none' ? [30] : [150, 500], 500))
    }
    this.#styles = choices.pick([
      [MIXED],
      [APPLICATION, MIGRATOR, MIXED],
      [MIXED, MIGRATOR],
      [APPLICATION, MIGRATOR],
      [SCRIPT, APPLICATION],
    ])
    this.#weights = { commit: choices.pick([15, 30]), savepoint: choices.pick([0, 6, 20]) }
  }

  /** The first statements. `current` returns the state after those so far. */
  *setUp(current: () => DatabaseModel): Generator<ModeledStatement> {
    const features = this.#features
    if (features.includes('policies')) yield* CREATE_TENANT
    if (features.includes('triggers')) yield createAudit(this.#scope(current()))
    if (features.includes('userTables')) yield ddl('CREATE USER TABLE anchor (n int PRIMARY KEY)', () => {})
    yield CREATE_TICKETS
    yield createEnum(this.#scope(current()))
    const rows = this.#choices.pick([3, 8, 8, 15])
    const hasKey = this.#theme === 'deferral' || this.#choices.chance(20)
    const names = TABLE_NAMES.slice(0, hasKey || this.#theme === 'keys' ? 2 : this.#choices.pick([1, 1, 2]))
    for (const name of names) {
      yield createTable(this.#scope(current()), name)
      if (current().named('table', name).isPartitioned)
        for (const bound of BOUNDS.slice(0, 3)) yield addPartition(this.#scope(current()), bound)
      const alone = current().entries.filter((entry) => entry.kind !== 'table' || entry.name === name)
      yield insert(this.#scope(DatabaseModel.of(alone)), rows, 1)
    }
    const scope = this.#scope(current())
    if (hasKey) yield alterTable(scope, addKey(scope))
    if (scope.uses('triggers', 70)) yield createTrigger(scope)
    if (scope.uses('gin', 50)) yield createIndex(scope, true)
    if (scope.uses('policies', 80)) yield* [createPolicy(scope), switchSecurity(scope)]
  }

  next(session: number, committed: DatabaseModel, transaction: ModelTransaction | null): SessionStatement {
    const choices = this.#choices
    const { begin, ddlPercent } = this.#styles[session % this.#styles.length] ?? MIXED
    const { commit, savepoint } = this.#weights
    const statement = (): ModeledStatement =>
      this.#statement(choices.chance(ddlPercent) ? this.#ddl : this.#rowStatements, committed, transaction)
    if (transaction === null)
      return choices.weighted<SessionStatement>(
        [100, statement],
        [begin, () => this.#begin()],
        [3, () => CHECK_DATABASE],
        [1, () => LIST_CONSTRAINTS],
      )
    const depth = transaction.savepoints.length
    const toSavepoint = (kind: 'release' | 'rollback to'): SessionStatement => {
      const position = choices.chance(70) ? depth - 1 : choices.below(depth)
      return { kind, position, sql: `${kind.toUpperCase()} s${position}` }
    }
    if (transaction.hasFailed) return depth > 0 && choices.chance(85) ? toSavepoint('rollback to') : ROLLBACK
    // CHECK DATABASE does not see uncommitted entries, so transactions compare each new index with their rows.
    const { changes } = transaction.work
    const model = committed.with(changes)
    // The oracle may be assuming that a lost statement has indexed a column that this transaction has dropped.
    const unread = model
      .all('index')
      .find(
        ({ id, partOf = [] }) => !this.#readIndexes.has(id) && partOf.every((column) => model.get(column)),
      )
    if (unread !== undefined && changes.size > 0 && choices.chance(75)) {
      this.#readIndexes.add(unread.id)
      return selectThrough(model, unread)
    }
    return choices.weighted<SessionStatement>(
      [100, statement],
      [commit, () => COMMIT],
      [3, () => ROLLBACK],
      [savepoint, () => ({ kind: 'savepoint', sql: `SAVEPOINT s${depth}` })],
      [depth > 0 ? 8 : 0, () => toSavepoint(choices.chance(70) ? 'rollback to' : 'release')],
      [
        committed.all('key').length > 0 ? 5 : 0,
        () => setConstraints(choices.pick(['DEFERRED', 'IMMEDIATE'] as const)),
      ],
    )
  }

  /** Returns null if there is no such statement in this state. */
  directed(
    name: DirectedStatement,
    committed: DatabaseModel,
    transaction: ModelTransaction | null,
  ): SessionStatement | null {
    if (transaction?.hasFailed) return ROLLBACK
    if (name === 'begin' || name === 'snapshot')
      return transaction === null
        ? this.#begin(name === 'begin' ? 'READ COMMITTED' : 'REPEATABLE READ')
        : null
    if (name === 'defer') return transaction && setConstraints('DEFERRED')
    if (name === 'commit') return transaction && COMMIT
    const scope = this.#scope(transaction === null ? committed : committed.with(transaction.work.changes))
    try {
      const generated = { ...ROW_STATEMENTS, ...SCHEMA_STATEMENTS, ...ALTER_ACTIONS }[name][1](scope)
      return 'kind' in generated ? generated : alterTable(scope, generated)
    } catch (error) {
      if (!(error instanceof ModelRefusal)) throw error
      return null
    }
  }

  #begin(level = this.#choices.pick(LEVELS)): SessionStatement {
    const isRepeatable = level !== 'READ COMMITTED'
    // The query takes the snapshot, so that the oracle knows its time.
    const table = this.#features.includes('userTables') ? 'anchor' : 'tickets'
    const sql = `BEGIN ISOLATION LEVEL ${level}${isRepeatable ? `; SELECT FROM ${table} WHERE n = 0` : ''}`
    return { kind: 'begin', isRepeatable, sql }
  }

  /** Most statements that would fail are discarded, because an error ends the work of a transaction. */
  #statement(
    generators: Weighted<ModeledStatement>,
    committed: DatabaseModel,
    transaction: ModelTransaction | null,
  ): ModeledStatement {
    const model = transaction === null ? committed : committed.with(transaction.work.changes)
    if (model.all('table').length === 0) return createTable(this.#scope(model))
    for (;;) {
      const scope = this.#scope(model, transaction?.work.changes)
      try {
        const statement = this.#choices.weighted(
          ...generators.map(
            ([weight, generate]) => [weight, () => withFeatures(scope, generate(scope))] as const,
          ),
        )
        if (
          this.#choices.chance(30) ||
          execute(statement, committed, transaction).execution.errors.size === 0
        )
          return statement
      } catch (error) {
        if (!(error instanceof ModelRefusal)) throw error
      }
    }
  }

  #scope(model: DatabaseModel, changes: ModelChanges | null = null): ChoiceScope {
    return new ChoiceScope(
      this.#choices,
      model,
      changes,
      (prefix) => `${prefix}${++this.#names}`,
      this.#features,
    )
  }
}

/** Chooses the role of a query or write, and lets a write fire its triggers. */
function withFeatures(scope: ChoiceScope, statement: ModeledStatement): ModeledStatement {
  const { kind, apply } = statement
  const isRestricted = (kind === 'query' || kind === 'write') && scope.uses('policies', 60)
  if (kind !== 'write' || !scope.features.includes('triggers')) return { ...statement, isRestricted }
  const id = scope.fresh('write')
  return {
    ...statement,
    isRestricted,
    apply(execution: ModelExecution) {
      const result = apply(execution)
      fireTriggers(execution, id)
      return result
    },
  }
}

function setConstraints(mode: 'DEFERRED' | 'IMMEDIATE'): SessionStatement {
  return { kind: 'set constraints', mode, sql: `SET CONSTRAINTS ALL ${mode}` }
}
