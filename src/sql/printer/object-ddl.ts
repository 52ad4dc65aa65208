/**
 * DDL generation for a whole schema: the statements that recreate each object. `system.definitions` shows them to
 * `kvorum export`, and `restore --missing` generates them from a backup.
 */

import { must } from '../../lib/assert.ts'
import { isIntact } from '../binder/view-inputs.ts'
import { DEFAULT_DATABASE, type DialectChoice } from '../environment.ts'
import type { SequenceCounter } from '../expression/sequence-access.ts'
import { printName } from '../names/print-name.ts'
import { databaseName } from '../privileges/stored-settings.ts'
import { C_LOCALE, databaseLocale } from '../schema/collations.ts'
import {
  type CheckDefinition,
  columnType,
  type Definitions,
  type ForeignKeyDefinition,
  foreignKeysOf,
  isOwned,
  liveColumns,
  type NamespaceDefinition,
  type TableDefinition,
  type TriggerDefinition,
  withTriggers,
} from '../schema/definition.ts'
import { definingOid } from '../schema/extensions.ts'
import { isMaterialized } from '../schema/materialized-views.ts'
import { DEFAULT_NAMESPACE, databaseOf, PUBLIC_SCHEMA, schemaName } from '../schema/namespace-names.ts'
import { collationDependencies, neededBy, oidsIn, typeDependency } from '../schema/needed-objects.ts'
import { dependenciesOf } from '../schema/object-kinds.ts'
import { allUsersOf, inDependencyOrder, isIdentitySequence } from '../schema/object-users.ts'
import type {
  CompositeDefinition,
  DatabaseDefinition,
  DomainDefinition,
  EnumDefinition,
  ExtensionDefinition,
  RoutineDefinition,
  SchemaObject,
  SequenceDefinition,
  ViewDefinition,
} from '../schema/objects.ts'
import { DEFAULT_DATABASE_OID, FIRST_OID } from '../schema/oids.ts'
import { parentOf } from '../schema/partitions.ts'
import { type PolicyDefinition, withRowSecurity } from '../schema/policies.ts'
import { isPostgresOnly } from '../types/postgres/cast-rules.ts'
import { declaredCollation, hasPart, isComposite } from '../types/sql-type.ts'
import { type AccessDdl, defaultPrivilegesDdl, roleStatements, roleText } from './access-ddl.ts'
import { clusterDdl } from './cluster-ddl.ts'
import { atomically, routineDdl, triggerDdl, triggersToCreate } from './code-ddl.ts'
import { collationDdl, localeClauses } from './collation-ddl.ts'
import type { DdlScript, ObjectDdl } from './ddl-objects.ts'
import { printText } from './expression.ts'
import { DdlPrinter } from './expression-ddl.ts'
import { foreignKeyText } from './foreign-key-text.ts'
import { indexedQueryView, materializedViewStatements, refreshStatement } from './materialized-view-ddl.ts'
import { type DefaultGrantee, ObjectAccessDdl } from './object-access-ddl.ts'
import { boundText } from './partition-text.ts'
import { rowSecurityDdl, rowSecuritySwitches } from './policy-ddl.ts'
import { publicationDdl } from './publication-ddl.ts'
import { searchConfigDdl } from './search-config-ddl.ts'
import { commentOn, expressionsOf, liveIndexes, sequenceOptionsText, TableDdl } from './table-ddl.ts'
import { compositeStatements, domainStatements, notValidStatements } from './type-ddl.ts'
import { viewStatements } from './view-ddl.ts'

/** M11: shards cannot validate a gateway check. It then stays NOT VALID, and holds for later writes. */
function validation(table: TableDefinition, statement: string): string {
  if (!isOwned(table)) return statement
  return `DO ${printText(`BEGIN ${statement}; EXCEPTION WHEN feature_not_supported THEN NULL; END`)}`
}

/** A NOT VALID check can reject existing rows, and so can one that depends on the time or on other rows. */
function isLateCheck({ state, condition, copyOf }: CheckDefinition): boolean {
  return copyOf === undefined && (state === 'not valid' || condition.gateway?.isMutable === true)
}

/** The value that would be drawn next, if the sequence had no bounds. */
export function nextValueAt({ increment }: SequenceDefinition, { value, isCalled }: SequenceCounter): bigint {
  return isCalled ? value + increment : value
}

/** The fields of a request that runs the statements. */
export function dialectOf({ dialect, database }: Pick<ObjectDdl, 'dialect' | 'database'>): DialectChoice {
  return dialect === 'postgres' ? { dialect, database } : {}
}

/** Built-in roles need not be created. */
function roleOids(roles: readonly (number | undefined)[]): number[] {
  return roles.flatMap((oid = 0) => (oid >= FIRST_OID ? oid : []))
}

const WITHOUT_LOGIN =
  "it cannot log in until you run ALTER ROLE … LOGIN PASSWORD '…', unless its account exists"
const CIRCULAR = 'it depends on itself, so its statement fails in an empty database'

export class SchemaDdl {
  readonly #definitions: Definitions
  readonly #postgres: DdlPrinter
  readonly #access: ObjectAccessDdl
  /** Keyed by the OID of the table that owns them. */
  readonly #owned = new Map<number, SequenceDefinition[]>()

  /** `defaults` are in force where the statements will run. */
  constructor(definitions: Definitions, defaults: readonly DefaultGrantee[] = []) {
    this.#definitions = definitions
    this.#access = new ObjectAccessDdl(definitions, defaults)
    this.#postgres = new DdlPrinter(definitions, 'postgres')
    for (const sequence of this.#all('sequence')) {
      const oid = sequence.owner?.oid
      if (oid !== undefined) this.#owned.set(oid, [...(this.#owned.get(oid) ?? []), sequence])
    }
  }

  /** Every object, in an order in which they can be created, except as latePrerequisites() says. */
  *objects(): Generator<ObjectDdl> {
    yield* this.#roles()
    yield* this.#databases()
    yield* clusterDdl(this.#definitions)
    for (const namespace of this.#definitions.namespaces)
      yield this.#with(this.#namespace(namespace), this.#access.ofSchema(namespace))
    for (const extension of this.#all('extension')) yield this.#extension(extension)
    for (const collation of this.#all('collation'))
      yield this.#member(collation, ...collationDdl(this.#definitions, collation))
    for (const config of this.#all('search config'))
      yield this.#member(config, ...searchConfigDdl(this.#definitions, config))
    for (const type of this.#all('enum')) yield this.#with(this.#enum(type), this.#access.of(type))
    for (const sequence of this.#all('sequence')) yield this.#sequence(sequence)
    const domains = this.#all('domain')
    const hasFields = ({ base }: DomainDefinition): boolean => hasPart(base, isComposite)
    const tables = this.#definitions.tables.filter((table) => !isMaterialized(table))
    const queries = this.#definitions.tables.filter(isMaterialized).map(indexedQueryView)
    const members = [...this.#all('composite'), ...domains, ...this.#all('routine'), ...this.#all('view')]
    const dependents = new Set(
      allUsersOf(
        this.#definitions,
        [...tables, ...queries, ...this.#all('view')].map(({ oid = 0 }) => oid),
      ),
    )
    // F15: the body of a routine that a table needs may call any other.
    const needsRoutines = [
      ...tables.flatMap((table) => [...neededBy(withRowSecurity(withTriggers(table, []), { policies: [] }))]),
      ...domains.flatMap(dependenciesOf).map(({ oid }) => oid),
    ].some((oid) => this.#definitions.objectByOid(oid)?.kind === 'routine')
    const isEarly = (object: SchemaObject): boolean =>
      needsRoutines ? !dependents.has(object) : object.kind === 'domain' && !hasFields(object)
    yield* this.#ordered(members.filter(isEarly))
    for (const table of tables) {
      const ddl = this.table(table)
      const isCircular =
        needsRoutines &&
        allUsersOf(this.#definitions, [ddl.oid]).some(
          ({ kind, oid }) => kind === 'routine' && ddl.dependsOn.includes(oid),
        )
      yield isCircular ? { ...ddl, warning: CIRCULAR } : ddl
    }
    for (const table of this.#definitions.tables)
      for (const key of foreignKeysOf(table)) yield this.foreignKey(table, key)
    for (const table of this.#definitions.tables) yield* this.lateChecks(table)
    for (const table of tables) yield* this.attachment(table)
    const late = [...members.filter((object) => !isEarly(object)), ...queries]
    yield* this.#ordered(late)
    for (const publication of this.#all('publication')) {
      const ddl = this.#member(publication, ...publicationDdl(this.#definitions, publication))
      yield { ...ddl, namespace: ddl.database }
    }
    for (const domain of domains) yield* this.#notValidDomainChecks(domain)
    for (const table of tables) if (table.rowSecurity) yield rowSecurityDdl(this.#definitions, table)
    if (this.#access.isNeeded) yield* this.#classicPrivileges()
    for (const [table, trigger] of triggersToCreate(this.#definitions)) yield this.trigger(table, trigger)
    yield* this.#defaultPrivileges()
    for (const { oid } of queries.length === 0 ? [] : inDependencyOrder(late)) yield* this.#refresh(oid)
  }

  /** F12: the rows of a materialized view are computed again. Its author needs all privileges for that. */
  *#refresh(oid: number): Generator<ObjectDdl> {
    const view = this.#definitions.tableByOid(oid)
    if (!view?.materialized?.isPopulated) return
    const { namespace, name } = view
    const statements = [refreshStatement(this.#postgres, view)]
    yield { ...this.#member({ kind: 'refresh', namespace, name }, statements), dependsOn: [oid] }
  }

  /** Adds the owner and the grants. The code that checks a table's rows needs them before those are restored. */
  #with(ddl: ObjectDdl, ...parts: readonly AccessDdl[]): ObjectDdl {
    if (ddl.dialect === 'classic') return ddl
    const roles = roleOids(parts.flatMap((part) => part.roles))
    const statements = [...ddl.statements, ...parts.flatMap((part) => part.statements)]
    // A routine or view gives access to data as soon as it exists, so its first grants must never be in force.
    const isAtomic =
      statements.length > ddl.statements.length &&
      (ddl.kind === 'routine' || (ddl.kind === 'view' && this.#definitions.tableByOid(ddl.oid) === null))
    return {
      ...ddl,
      statements: isAtomic ? [atomically(statements)] : statements,
      dependsOn: [...new Set([...ddl.dependsOn, ...roles])],
    }
  }

  *#roles(): Generator<ObjectDdl> {
    const roles = this.#all('role')
    for (const role of roles.filter(({ oid }) => oid >= FIRST_OID)) {
      const warning = role.account === undefined ? '' : WITHOUT_LOGIN
      yield { ...this.#member(role, roleStatements(role)), warning }
    }
    for (const { oid, memberships } of roles)
      for (const { role, isAdmin } of memberships) {
        const name = `${roleText(this.#definitions, role)} TO ${roleText(this.#definitions, oid)}`
        const statement = `GRANT ${name}${isAdmin ? ' WITH ADMIN OPTION' : ''}`
        yield this.#member({ kind: 'membership', namespace: '', name }, [statement], roleOids([role, oid]))
      }
  }

  *#defaultPrivileges(): Generator<ObjectDdl> {
    for (const { oid, name, defaults } of this.#all('role'))
      for (const one of defaults) {
        const database = databaseName(this.#definitions, one.database)
        const access = defaultPrivilegesDdl(this.#definitions, oid, one)
        if (database === undefined || access === null) continue
        const member = this.#member({ kind: 'default privileges', namespace: '', name }, [])
        yield this.#with({ ...member, database, dependsOn: [one.namespace || one.database, oid] }, access)
      }
  }

  *#classicPrivileges(): Generator<ObjectDdl> {
    const { namespaces, tables } = this.#definitions
    const all = [
      ...namespaces.map((one) => [this.#namespace(one), this.#postgresPartOf(one)] as const),
      ...tables.map((one) => [this.table(one), this.#access.of(one)] as const),
      ...this.#all('view').map((one) => [this.#view(one), this.#access.of(one)] as const),
    ]
    for (const [{ kind, dialect, oid, namespace, name, database, statements }, access] of all) {
      if (dialect !== 'classic' || access.statements.length === 0) continue
      if (kind === 'view' && statements.length === 0) continue
      const member = this.#member({ kind: 'privileges', namespace, name }, [])
      yield this.#with({ ...member, database, dependsOn: [oid] }, access)
    }
  }

  table(table: TableDefinition): ObjectDdl {
    const sequences = this.#owned.get(table.oid ?? 0) ?? []
    const [columns, indexes, expressions] = [liveColumns(table), liveIndexes(table), expressionsOf(table)]
    const types = columns.map((column) => typeDependency(columnType(column))).filter((oid) => oid !== 0)
    const collations = [
      ...columns.map(({ type }) => declaredCollation(type)),
      ...indexes.flatMap(({ keys = [] }) => keys.map(({ collation }) => collation)),
    ].filter((collation) => collation !== undefined)
    types.push(...collations.flatMap(collationDependencies).map(({ oid }) => oid))
    const parts = [table, ...columns, ...indexes, ...table.checks]
    const isPostgres =
      parts.some(({ dialect }) => dialect === 'postgres') ||
      columns.some(({ type }) => isPostgresOnly(type) || 'variant' in type || 'modifiers' in type) ||
      expressions.some(({ source }) => source !== undefined) ||
      sequences.length + types.length + collations.length > 0 ||
      table.primaryKeyIncluded !== undefined ||
      databaseOf(table.namespace) !== DEFAULT_DATABASE
    const dialect = isPostgres ? 'postgres' : 'classic'
    const early = { ...table, checks: table.checks.filter((check) => !isLateCheck(check)) }
    const ddl = new TableDdl(
      new DdlPrinter(this.#definitions, dialect, databaseOf(table.namespace)),
      early,
      sequences,
    )
    const needed = [...expressionsOf(early), ...indexes].flatMap(({ dependsOn = [] }) =>
      dependsOn.map(({ oid }) => oid),
    )
    const dependsOn = [...types, ...needed, ...sequences.map(({ oid }) => oid)]
    const isExtended =
      dependsOn.length + ddl.comments().length > 0 ||
      table.primaryKeyName !== undefined ||
      columns.some(({ generated, metric }) => (generated ?? metric) !== undefined) ||
      indexes.some(
        ({ keys, predicate, included, isHash, declaredMethod }) =>
          (keys ?? predicate ?? included ?? isHash ?? declaredMethod) !== undefined,
      )
    // M11: a sharded table can get hidden columns only in the transaction that creates it.
    const isAtomic = isOwned(table) && table.columns.some(({ isHidden, generated }) => isHidden && generated)
    const statements = isAtomic ? [['BEGIN', ...ddl.statements(), 'COMMIT'].join(';\n')] : ddl.statements()
    // The grants follow at once, and must not show the rows that are restored before the policies.
    if (isPostgres) statements.push(...rowSecuritySwitches(this.#definitions, table))
    const isMixed = isPostgres && columns.some((column) => column.dialect !== 'postgres')
    const created: ObjectDdl = {
      ...this.#member({ ...table, kind: 'table' }, statements, [
        ...dependsOn,
        ...roleOids(expressions.map(({ gateway }) => gateway?.author)),
      ]),
      dialect,
      isClassic: !isPostgres && !isExtended,
      warning: isMixed ? 'its columns from the classic dialect get the types and rules of postgres' : '',
    }
    return this.#with(created, ...[table, ...sequences].map((each) => this.#access.of(each)))
  }

  /** It is added after the rows of both tables. Even if some of them violate it, it holds for later writes. */
  foreignKey(table: TableDefinition, key: ForeignKeyDefinition): ObjectDdl {
    const parent = must(this.#definitions.tableByOid(key.parent), 'referenced table')
    const isPostgres = [key, table, parent].some(({ dialect }) => dialect === 'postgres')
    const dialect = isPostgres ? 'postgres' : 'classic'
    const printer = new DdlPrinter(this.#definitions, dialect)
    const [target, name] = [printer.qualified(table), printName(key.name)]
    const text = foreignKeyText({ ...key, state: 'not valid' }, table, this.#definitions, (each) =>
      printer.qualified(each),
    )
    const statements = [
      `ALTER TABLE ${target} ADD CONSTRAINT ${name} ${text}`,
      ...(key.state === 'ready' ? [`ALTER TABLE ${target} VALIDATE CONSTRAINT ${name}`] : []),
      ...commentOn(`CONSTRAINT ${name} ON ${target}`, key.comment),
    ]
    const member = {
      kind: 'foreign key',
      oid: key.oid ?? 0,
      namespace: table.namespace,
      name: key.name,
    } as const
    return { ...this.#member(member, statements), dialect, dependsOn: [table.oid ?? 0, key.parent] }
  }

  /** They are added after the table's rows, which may violate them. */
  lateChecks(table: TableDefinition): ObjectDdl[] {
    const { namespace } = table
    const printer = new DdlPrinter(this.#definitions, 'postgres', databaseOf(namespace))
    return table.checks.filter(isLateCheck).map(({ oid = 0, name, condition, state, comment }) => {
      const [target, constraint] = [printer.qualified(table), `CONSTRAINT ${printName(name)}`]
      const statements = [
        `ALTER TABLE ${target} ADD ${constraint} CHECK (${printer.expression(condition, table)}) NOT VALID`,
        ...(state === 'ready' ? [validation(table, `ALTER TABLE ${target} VALIDATE ${constraint}`)] : []),
        ...commentOn(`${constraint} ON ${target}`, comment),
      ]
      return {
        ...this.#member({ kind: 'check', oid, namespace, name }, statements),
        dependsOn: [
          table.oid ?? 0,
          ...oidsIn(condition).map((each) => definingOid(this.#definitions, databaseOf(namespace), each)),
        ],
      }
    })
  }

  /** F23: a partition is restored as an ordinary table. Attaching it then adopts its indexes and constraints. */
  attachment(table: TableDefinition): ObjectDdl[] {
    const { oid = 0, partitionOf } = table
    const parent = parentOf(this.#definitions, table)
    if (parent === null || partitionOf === undefined) return []
    const [target, name] = [parent, table].map((each) => this.#postgres.qualified(each))
    const statement = `ALTER TABLE ${target} ATTACH PARTITION ${name} ${boundText(partitionOf.bound, parent, 'UTC')}`
    const member = this.#member({ kind: 'partition', namespace: table.namespace, name: table.name }, [
      statement,
    ])
    return [{ ...member, dependsOn: [partitionOf.parent, oid] }]
  }

  /** Gives the table `from`, which is in the same namespace, the name of `table`. */
  rename(from: Pick<TableDefinition, 'namespace' | 'name'>, table: TableDefinition): DdlScript {
    const { dialect, database } = this.table(table)
    const name = new DdlPrinter(this.#definitions, dialect).qualified(from)
    return { dialect, database, statements: [`ALTER TABLE ${name} RENAME TO ${printName(table.name)}`] }
  }

  /** The statement that sets the counter of a sequence, in `postgres`. */
  setCounter(sequence: SequenceDefinition, { value, isCalled }: SequenceCounter): string {
    return `SELECT setval(${printText(this.#postgres.qualified(sequence))}, ${printText(`${value}`)}, ${isCalled})`
  }

  /** OR REPLACE can make a cycle, for which there is no order. */
  *#ordered(
    objects: readonly (ViewDefinition | RoutineDefinition | CompositeDefinition | DomainDefinition)[],
  ): Generator<ObjectDdl> {
    const missing = new Set(objects.map(({ oid }) => oid))
    // The triggers of a view come last, since their functions may use it.
    for (const object of inDependencyOrder(objects.map((each) => ({ ...each, triggers: undefined })))) {
      const created =
        object.kind === 'view'
          ? this.#view(object)
          : object.kind === 'routine'
            ? this.#routine(object)
            : this.#type(object)
      const access = this.#access.of(this.#definitions.tableByOid(object.oid) ?? object)
      const ddl = created.statements.length === 0 ? created : this.#with(created, access)
      const isCircular = ddl.dependsOn.some((oid) => missing.has(oid))
      missing.delete(object.oid)
      yield isCircular ? { ...ddl, warning: CIRCULAR } : ddl
    }
  }

  #all<Kind extends SchemaObject['kind']>(kind: Kind): Extract<SchemaObject, { kind: Kind }>[] {
    return this.#definitions.objects.filter(
      (object): object is Extract<SchemaObject, { kind: Kind }> => object.kind === kind,
    )
  }

  #member(
    {
      kind,
      oid = 0,
      namespace,
      name,
    }: Pick<ObjectDdl, 'kind' | 'namespace' | 'name'> & { readonly oid?: number },
    statements: readonly string[],
    others: readonly number[] = [],
  ): ObjectDdl {
    const parent = this.#definitions.namespace(namespace)?.oid
    const needed = others.map((each) => definingOid(this.#definitions, databaseOf(namespace), each))
    const dependsOn = [...new Set(parent === undefined ? needed : [parent, ...needed])]
    const context = { dialect: 'postgres', database: databaseOf(namespace) } as const
    return { kind, oid, namespace, name, ...context, statements, dependsOn, isClassic: false, warning: '' }
  }

  *#databases(): Generator<ObjectDdl> {
    const own = this.#access.ofDatabase(DEFAULT_DATABASE)
    const builtIn = {
      kind: 'database',
      oid: DEFAULT_DATABASE_OID,
      namespace: '',
      name: DEFAULT_DATABASE,
    } as const
    const locale = localeClauses(databaseLocale(this.#definitions, DEFAULT_DATABASE))
    const located = locale === '' ? [] : [`ALTER DATABASE ${DEFAULT_DATABASE}${locale}`]
    if (own.statements.length + located.length > 0) yield this.#with(this.#member(builtIn, located), own)
    for (const database of this.#all('database')) yield this.#database(database)
  }

  #database(database: DatabaseDefinition): ObjectDdl {
    const target = `DATABASE ${printName(database.name)}`
    // Without a locale, it would take that of the default database.
    const locale = database.locale ?? (databaseLocale(this.#definitions, DEFAULT_DATABASE) && C_LOCALE)
    const statements = [`CREATE ${target}${localeClauses(locale)}`, ...commentOn(target, database.comment)]
    return this.#with(this.#member(database, statements), this.#access.ofDatabase(database.name))
  }

  #namespace({ oid = 0, name, options, dialect, comment }: NamespaceDefinition): ObjectDdl {
    const database = databaseOf(name)
    const parent = this.#definitions.database(database)
    const base = this.#member(
      { kind: 'namespace', oid, namespace: '', name },
      [],
      parent === null ? [] : [parent.oid],
    )
    const pairs = Object.entries(options).map(
      ([option, value]) => `${printText(option)} = ${printText(value)}`,
    )
    const list = `(${pairs.join(', ')})`
    // In the default database, CREATE SCHEMA would take `public` for the namespace `default`.
    const isPostgres =
      parent !== null || (dialect === 'postgres' && name !== PUBLIC_SCHEMA && name !== DEFAULT_NAMESPACE)
    const schema = printName(isPostgres ? schemaName(this.#definitions, name) : name)
    const hasOwnOptions = Object.keys(options).some((option) => !isPostgres || option !== 'compatibility')
    const alter = hasOwnOptions ? [`ALTER NAMESPACE ${schema} SET OPTIONS ${list}`] : []
    const create = isPostgres
      ? [`CREATE SCHEMA IF NOT EXISTS ${schema}`, ...alter]
      : name === DEFAULT_NAMESPACE
        ? alter
        : [`CREATE NAMESPACE IF NOT EXISTS ${schema}${hasOwnOptions ? ` WITH ${list}` : ''}`]
    return {
      ...base,
      dialect: isPostgres ? 'postgres' : 'classic',
      database,
      statements: [...create, ...(isPostgres ? commentOn(`SCHEMA ${schema}`, comment) : [])],
      isClassic: !isPostgres,
    }
  }

  /** `classic` has neither GRANT nor COMMENT. */
  #postgresPartOf(namespace: NamespaceDefinition): AccessDdl {
    const access = this.#access.ofSchema(namespace)
    const target = `SCHEMA ${printName(schemaName(this.#definitions, namespace.name))}`
    return { ...access, statements: [...access.statements, ...commentOn(target, namespace.comment)] }
  }

  #extension(extension: ExtensionDefinition): ObjectDdl {
    const schema = printName(schemaName(this.#definitions, extension.namespace))
    return this.#member(extension, [
      `CREATE EXTENSION IF NOT EXISTS ${printName(extension.name)} SCHEMA ${schema}`,
    ])
  }

  #enum(type: EnumDefinition): ObjectDdl {
    const target = `TYPE ${this.#postgres.qualified(type)}`
    const labels = type.labels.map(({ label }) => printText(label)).join(', ')
    return this.#member(type, [`CREATE ${target} AS ENUM (${labels})`, ...commentOn(target, type.comment)])
  }

  #type(type: CompositeDefinition | DomainDefinition): ObjectDdl {
    const printer = new DdlPrinter(this.#definitions, 'postgres', databaseOf(type.namespace))
    const statements =
      type.kind === 'domain'
        ? domainStatements(type, printer, this.#definitions)
        : compositeStatements(type, printer)
    return this.#member(
      type,
      statements,
      dependenciesOf(type).map(({ oid }) => oid),
    )
  }

  #notValidDomainChecks(domain: DomainDefinition): ObjectDdl[] {
    return domain.checks
      .filter((check) => !check.isValid)
      .map((check) => ({
        ...this.#member(
          { ...check, kind: 'check', namespace: domain.namespace },
          notValidStatements(domain, check, this.#postgres, this.#definitions),
        ),
        dependsOn: [domain.oid],
      }))
  }

  #sequence(sequence: SequenceDefinition): ObjectDdl {
    const { owner, type, comment } = sequence
    const columns = owner === undefined ? [] : (this.#definitions.tableByOid(owner.oid)?.columns ?? [])
    if (columns.some((column) => isIdentitySequence(sequence.oid, column))) return this.#member(sequence, [])
    const target = `SEQUENCE ${this.#postgres.qualified(sequence)}`
    const create = `CREATE ${target} AS ${this.#postgres.type(type)} ${sequenceOptionsText(sequence)}`
    const ddl = this.#member(sequence, [create, ...commentOn(target, comment)])
    return owner === undefined ? this.#with(ddl, this.#access.of(sequence)) : ddl
  }

  #routine(routine: RoutineDefinition): ObjectDdl {
    const { name, statements } = routineDdl(this.#definitions, routine)
    return this.#member(
      { ...routine, name },
      statements,
      routine.dependsOn.map(({ oid }) => oid),
    )
  }

  /** Adds these policies to a table that exists, all or none. */
  policies(table: TableDefinition, policies: readonly PolicyDefinition[]): ObjectDdl {
    return rowSecurityDdl(
      this.#definitions,
      withRowSecurity(table, { isEnabled: false, isForced: false, policies }),
    )
  }

  trigger(table: TableDefinition, trigger: TriggerDefinition): ObjectDdl {
    const { name, statements } = triggerDdl(this.#definitions, table, trigger)
    const { oid = 0, routine, condition } = trigger
    return {
      ...this.#member({ kind: 'trigger', oid, namespace: table.namespace, name }, statements),
      dependsOn: [
        table.oid ?? 0,
        routine,
        ...roleOids([trigger.author]),
        ...(condition?.dependsOn ?? []).map((each) => each.oid),
      ],
    }
  }

  /**
   * The text of a view qualifies its tables, but not its enums and sequences. USE sets a path of one schema, but
   * cannot run in the transaction in which an ordinary view gets its grants.
   */
  #inSearchPath(
    { oid: own, dependsOn, searchPath, namespace, queryDialect }: ViewDefinition,
    create: string,
  ): string {
    const schemas = dependsOn.flatMap(({ oid }) => {
      const object = this.#definitions.objectByOid(definingOid(this.#definitions, databaseOf(namespace), oid))
      return object === null || object.kind === 'view'
        ? []
        : [schemaName(this.#definitions, object.namespace)]
    })
    const schema = searchPath.find((name) => schemas.includes(name)) ?? PUBLIC_SCHEMA
    if (schema === PUBLIC_SCHEMA) return create
    if (queryDialect === 'postgres' && this.#definitions.tableByOid(own) === null)
      return atomically([`SET LOCAL search_path = ${printName(schema)}`, create])
    return `USE ${printName(schema)}; ${create}\n; USE ${PUBLIC_SCHEMA}`
  }

  #view(view: ViewDefinition): ObjectDdl {
    if (!isIntact(this.#definitions, view))
      return {
        ...this.#member(view, [], []),
        warning: 'it is left out, because a view that it reads was dropped',
      }
    const authors = [view.author, ...view.columns.map((column) => column.default?.gateway?.author)]
    const needed = [...dependenciesOf(view).map(({ oid }) => oid), ...roleOids(authors)]
    const table = this.#definitions.tableByOid(view.oid)
    if (table !== null) {
      const [create = '', ...rest] = materializedViewStatements(this.#definitions, table, view)
      return this.#member(view, [this.#inSearchPath(view, create), ...rest], needed)
    }
    const [create = '', ...rest] = viewStatements(this.#definitions, view)
    return {
      ...this.#member(view, [this.#inSearchPath(view, create), ...rest], needed),
      dialect: view.queryDialect,
    }
  }
}
