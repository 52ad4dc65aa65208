/**
 * Restore of dropped roles, databases, namespaces, types, sequences, views, routines and triggers, and of the
 * counters of sequences. They are matched by name, and one that exists keeps its definition.
 */

import { foldName } from '../../sql/names/name-match.ts'
import {
  createdAfterTables,
  isAddedAfterRows,
  isTableCode,
  latePrerequisites,
  type ObjectDdl,
  withDependencies,
} from '../../sql/printer/ddl-objects.ts'
import { nextValueAt, type SchemaDdl } from '../../sql/printer/object-ddl.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import {
  ALIAS_OFF,
  aliasMode,
  aliasStatement,
  DEFAULT_NAMESPACE,
  databaseOf,
  isDefaultPublic,
  PUBLIC_SCHEMA,
} from '../../sql/schema/namespace-names.ts'
import type { SequenceDefinition } from '../../sql/schema/objects.ts'
import { policiesOf } from '../../sql/schema/policies.ts'
import { codeNamesOf, lostCodeOf } from './lost-code.ts'
import type { TableTask } from './tasks.ts'

const OBJECTS = `SELECT object_type, namespace_id, object_name, CAST(next_value AS TEXT), CAST(oid AS TEXT)
  FROM system.definitions WHERE object_type <> 'table'`

/** These kinds return only with an object that this run has recreated: one of their first so many dependencies. */
const SUBJECTS: Readonly<Partial<Record<ObjectDdl['kind'], number>>> = {
  privileges: 1,
  'default privileges': 2,
  refresh: 1,
}

/** Returns false if the cluster refused the object. */
type CreateObject = (what: string, ddl: ObjectDdl) => Promise<boolean>

export class MissingObjects {
  readonly #task: TableTask
  readonly #ddl: SchemaDdl
  readonly #create: CreateObject
  readonly #all: readonly ObjectDdl[]
  readonly #late: ReadonlySet<ObjectDdl>
  /** The OIDs that the recreated objects have in the backup. */
  readonly #created = new Set<number>()
  readonly #prerequisites: ReadonlyMap<number, readonly ObjectDdl[]>
  readonly #tables: ReadonlyMap<number, ObjectDdl>
  /** The objects of the running cluster by keyOf(), each with the next value if it is a sequence. */
  readonly #running = new Map<string, string | null>()
  /** Their OIDs. One that differs from the backup's shows that the object was dropped and created again. */
  readonly #runningOids = new Map<string, number>()
  readonly #advanced = new Set<number>()

  constructor(task: TableTask, ddl: SchemaDdl, create: CreateObject) {
    this.#task = task
    this.#ddl = ddl
    this.#create = create
    this.#all = [...ddl.objects()]
    this.#late = createdAfterTables(this.#all)
    this.#prerequisites = latePrerequisites(this.#all, this.#late)
    this.#tables = new Map(
      this.#all.flatMap((object) => (object.kind === 'table' ? [[object.oid, object]] : [])),
    )
  }

  /** Creates what is missing and can precede the tables. With `isNamed`, only what those in `gone` need. */
  async beforeTables(gone: readonly TableDefinition[], isNamed: boolean): Promise<void> {
    const { sql, node } = this.#task
    const schemas = (await sql.rows('SELECT schema_name FROM information_schema.schemata')).map(
      ([name]) => name ?? '',
    )
    if (node.definitions.objects.length > 0) await this.#read()
    // A recreated account still lacks the attributes and memberships of its role.
    for (const { kind, name } of this.#all)
      if (kind === 'role' && this.#task.made.includes(`user ${name}`))
        this.#running.delete(keyOf({ kind, namespace: '', name }))
    const needed = this.#neededBy(gone)
    for (const object of this.#all) {
      const { kind, name } = object
      if (kind === 'namespace') {
        const isWanted = !isNamed || needed.has(object) || gone.some(({ namespace }) => namespace === name)
        const isThere = schemas.some(
          (one) => one === name || (object.dialect === 'classic' && foldName(one) === foldName(name)),
        )
        // P3: as an alias, `public` would put its rows into the tables of `default`.
        const isPublic = object.dialect === 'classic' && foldName(name) === PUBLIC_SCHEMA
        const statements = isPublic ? [aliasStatement(ALIAS_OFF), ...object.statements] : object.statements
        if (isWanted && !isThere) {
          this.#created.add(object.oid)
          await this.#create(`namespace ${name}`, { ...object, statements })
        }
        if (isWanted && name === DEFAULT_NAMESPACE) await this.#revivePublic()
      } else if (kind === 'membership' || kind === 'dropped schema') {
        // Between roles or in a database that still exist, it was undone on purpose.
        const isNew = object.dependsOn.some((oid) => this.#created.has(oid))
        if (isNew && !isNamed) await this.#create(`${kind} ${name}`, object)
      } else if (kind !== 'table' && !this.#late.has(object) && !isAddedAfterRows(object)) {
        // The sequence of a column belongs to its table, which may exist under another name.
        const sequence = this.#sequence(object.oid)
        if (!needed.has(object) && (isNamed || sequence?.owner !== undefined)) continue
        const isCreated = await this.#createIfMissing(object)
        if (sequence !== null && isCreated) await this.#advance(sequence)
      }
    }
  }

  /** Moves a table whose routines need other tables after those. */
  inCreationOrder(tables: Iterable<TableDefinition>): TableDefinition[] {
    const rank = ({ oid = -1 }: TableDefinition): number => this.#prerequisites.get(oid)?.length ?? 0
    return [...tables].sort((a, b) => rank(a) - rank(b))
  }

  /** Creates what the table needs, and what could not precede all tables. */
  async beforeTable({ oid = -1 }: TableDefinition): Promise<void> {
    for (const object of this.#prerequisites.get(oid) ?? [])
      if (this.#late.has(object)) await this.#createIfMissing(object)
  }

  noteCreated({ oid = -1 }: TableDefinition): void {
    this.#created.add(oid)
  }

  /** P6: call it before the rows are written, so that a concurrent INSERT cannot draw the key of a restored row. */
  async advanceCounters({ oid = -1 }: TableDefinition): Promise<void> {
    for (const needed of this.#tables.get(oid)?.dependsOn ?? []) {
      const sequence = this.#sequence(needed)
      if (sequence !== null) await this.#advance(sequence)
    }
  }

  /**
   * The tables in `recreated` get all their triggers and policies back, and those in `surviving`, which have their
   * current names, the ones that went with another object. With `isNamed`, it creates only what these need.
   */
  async afterTables(
    recreated: readonly TableDefinition[],
    surviving: readonly TableDefinition[],
    isNamed: boolean,
  ): Promise<void> {
    const { sql } = this.#task
    const dropped = this.#dropped(recreated, isNamed)
    const lost: ObjectDdl[] = []
    for (const table of dropped.size === 0 ? [] : surviving)
      lost.push(...(await lostCodeOf(sql, this.#ddl, table, dropped)))
    // An interrupted run has enabled row-level security, but created no policy.
    for (const table of recreated)
      if (policiesOf(table).length > 0 && (await codeNamesOf(sql, table, 'policy')).length === 0)
        this.#running.delete(keyOf({ ...table, kind: 'row security' }))
    const needed = this.#neededBy(recreated, lost)
    for (const object of this.#all) {
      // A NOT VALID check of a domain must follow the rows too.
      const [subject = 0] = object.dependsOn
      if (object.kind === 'check' && this.#created.has(subject) && !this.#tables.has(subject))
        await this.#create(`check ${object.name}`, object)
      const subjects = object.dependsOn.slice(0, SUBJECTS[object.kind] ?? 0)
      if (subjects.some((oid) => this.#created.has(oid)) && (!isNamed || object.kind === 'privileges'))
        await this.#create(`${object.kind} of ${object.name}`, object)
      const isWanted = needed.has(object) || (!isNamed && !isTableCode(object))
      if (isWanted && (this.#late.has(object) || isTableCode(object))) await this.#createIfMissing(object)
    }
    for (const code of lost) await this.#create(`${code.kind} ${code.namespace}.${code.name}`, code)
    for (const table of surviving) this.#noteLostParts(table)
  }

  /** The OIDs of the objects that were dropped since the backup. With `isNamed`, those that went with the tables. */
  #dropped(recreated: readonly TableDefinition[], isNamed: boolean): ReadonlySet<number> {
    const oids = new Set([...this.#created, ...recreated.map(({ oid = -1 }) => oid)])
    for (const object of this.#all) {
      const { kind, oid, dependsOn } = object
      if (['table', 'namespace', 'membership', 'dropped schema'].includes(kind) || isAddedAfterRows(object))
        continue
      const isDropped = this.#runningOids.get(keyOf(object)) !== oid
      if (isDropped && (!isNamed || dependsOn.some((needed) => oids.has(needed)))) oids.add(oid)
    }
    return oids
  }

  /** An existing table keeps its definition, so these parts are only reported. */
  #noteLostParts({ oid = -1, namespace, name }: TableDefinition): void {
    const { node, notes } = this.#task
    const needed = (this.#tables.get(oid)?.dependsOn ?? []).flatMap((each) => {
      const object = this.#created.has(each) ? node.definitions.objectByOid(each) : null
      return object === null || object.kind === 'role' ? [] : object.name
    })
    if (needed.length > 0)
      notes.push(
        `Table ${namespace}.${name} used ${needed.join(', ')}, which had been dropped. A column, default, check or ` +
          'index that was dropped with that is not restored',
      )
  }

  /** The tables, their triggers and checks, and all that these and `others` depend on. */
  #neededBy(tables: readonly TableDefinition[], others: readonly ObjectDdl[] = []): ReadonlySet<ObjectDdl> {
    const oids = new Set(tables.map(({ oid = -1 }) => oid))
    const own = this.#all.filter(({ kind, oid, dependsOn: [table = 0] }) =>
      oids.has(isTableCode({ kind }) || kind === 'check' || kind === 'privileges' ? table : oid),
    )
    return new Set(withDependencies(this.#all, [...own, ...others]))
  }

  /** A cluster that is too old for these objects refuses the query, and then each of them with its own message. */
  async #read(): Promise<void> {
    const outcome = await this.#task.sql.run(OBJECTS)
    const rows = outcome.kind === 'done' ? (outcome.results[0]?.rows ?? []) : []
    for (const [kind, namespace, name, next, oid] of rows as readonly (readonly string[])[]) {
      const key = JSON.stringify([kind, namespace, name])
      this.#running.set(key, next ?? null)
      this.#runningOids.set(key, Number(oid))
    }
  }

  /** DROP SCHEMA public leaves `default` in place, but `postgres` can create nothing in it. */
  async #revivePublic(): Promise<void> {
    const { sql, node, isDryRun } = this.#task
    const isUsed = this.#all.some(
      ({ namespace, dialect }) => namespace === DEFAULT_NAMESPACE && dialect === 'postgres',
    )
    if (isUsed && isDefaultPublic(node.definitions) && !isDryRun)
      await sql.run('CREATE SCHEMA IF NOT EXISTS public', [], '', { dialect: 'postgres' })
    const mode = aliasMode(node.definitions, PUBLIC_SCHEMA)
    if (mode === undefined || isDryRun) return
    // SHOW NAMESPACES lists the alias only if it was declared.
    if (!(await sql.rows('SHOW NAMESPACES')).some(([name]) => foldName(name ?? '') === PUBLIC_SCHEMA))
      await sql.run(aliasStatement(mode === 'postgresql' ? mode : 'kalamdb'))
  }

  async #createIfMissing(object: ObjectDdl): Promise<boolean> {
    const { kind, namespace, name, statements } = object
    if (statements.length === 0 || this.#running.has(keyOf(object))) return false
    if (this.#late.has(object) && this.#created.has(object.oid)) return false
    this.#created.add(object.oid)
    return this.#create(`${kind} ${namespace === '' ? name : `${namespace}.${name}`}`, object)
  }

  #sequence(oid: number): SequenceDefinition | null {
    const object = this.#task.node.definitions.objectByOid(oid)
    return object?.kind === 'sequence' ? object : null
  }

  /** Moves a counter up to the backup's. One that has passed it stays where it is. */
  async #advance(sequence: SequenceDefinition): Promise<void> {
    const { node, sql, notes, isDryRun } = this.#task
    if (isDryRun || this.#advanced.has(sequence.oid)) return
    this.#advanced.add(sequence.oid)
    const counter = node.counterOf(sequence)
    const isBehind = (): boolean => {
      const next = this.#running.get(keyOf(sequence)) ?? null
      return next === null || (nextValueAt(sequence, counter) - BigInt(next)) * sequence.increment > 0n
    }
    // The counter may have moved on since it was read.
    if (this.#running.has(keyOf(sequence)) && isBehind()) await this.#read()
    if (!isBehind()) return
    const context = { dialect: 'postgres', database: databaseOf(sequence.namespace) } as const
    const outcome = await sql.run(this.#ddl.setCounter(sequence, counter), [], '', context)
    if (outcome.kind === 'done') return
    notes.push(
      `Could not advance the sequence ${sequence.namespace}.${sequence.name} to ${counter.value}, so new rows may ` +
        `get the keys of restored ones: ${outcome.reason}`,
    )
  }
}

function keyOf({ kind, namespace, name }: Pick<ObjectDdl, 'kind' | 'namespace' | 'name'>): string {
  return JSON.stringify([kind, namespace, name])
}
