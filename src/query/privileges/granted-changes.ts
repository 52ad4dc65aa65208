/** Authorization of a planned schema change by ownership and grants (F25, F27). */

import type { Actor } from '../../api/actor.ts'
import { hasStorageOptions } from '../../sql/ddl/options.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import { OWNERSHIP, type RolePrivileges } from '../../sql/privileges/role-privileges.ts'
import { maskOf } from '../../sql/privileges/securable.ts'
import {
  changedTriggers,
  type Definitions,
  isOwned,
  type NamespaceDefinition,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { databaseOf } from '../../sql/schema/namespace-names.ts'
import type { SchemaObject } from '../../sql/schema/objects.ts'
import { parentOf } from '../../sql/schema/partitions.ts'
import { routineOf } from '../../sql/schema/routines.ts'
import type {
  NamespaceReplacement,
  ObjectReplacement,
  SchemaChange,
  TableReplacement,
} from '../../sql/schema/schema-change.ts'
import { tableOfView } from '../../sql/schema/view-table.ts'
import { type DeniedRole, databaseDenial, deniedRole, objectDenial, schemaDenial } from './denials.ts'
import { actingRole, allows, isAdministrator, isService } from './holders.ts'
import { authorizeExecution } from './object-access.ts'
import { authorizeDefaults, authorizeOverload } from './schema-changes.ts'

const CREATE = maskOf('create')

/** `onTables` is the mask of privileges that let the statement change a table of another owner. Throws SqlFailure. */
export function authorizeChangeByGrants(
  actor: Actor,
  change: Partial<SchemaChange>,
  definitions: Definitions,
  onTables: number,
  at: number,
): void {
  const { namespaces = [], tables = [], objects = [] } = change
  const check = new GrantedChange(actor, change, definitions, at)
  for (const replacement of objects) check.object(replacement, onTables)
  for (const replacement of namespaces) check.namespace(replacement)
  for (const replacement of tables) check.table(replacement, onTables)
}

class GrantedChange {
  readonly #actor: Actor
  readonly #change: Partial<SchemaChange>
  readonly #definitions: Definitions
  readonly #at: number
  /** The databases that the change creates or drops, with all that is in them. */
  readonly #wholeDatabases: ReadonlySet<string>
  /** The namespaces that it creates or renames. Their owner needs no privilege on their contents. */
  readonly #newNamespaces: ReadonlySet<string>

  constructor(actor: Actor, change: Partial<SchemaChange>, definitions: Definitions, at: number) {
    const { namespaces = [], objects = [] } = change
    this.#actor = actor
    this.#change = change
    this.#definitions = definitions
    this.#at = at
    this.#wholeDatabases = new Set(
      objects.flatMap(({ oid, after }) => {
        const before = definitions.objectByOid(oid)
        const database = before === null ? after : after === null ? before : null
        return database?.kind === 'database' ? database.name : []
      }),
    )
    this.#newNamespaces = new Set(namespaces.flatMap(({ name, before }) => (before === 0 ? name : [])))
  }

  namespace({ name, before: revision }: NamespaceReplacement): void {
    const database = databaseOf(name)
    if (this.#wholeDatabases.has(database)) return
    const before = revision === 0 ? null : this.#definitions.namespace(name, 'postgres')
    // DROP SCHEMA public has only marked `default` as dropped.
    if (before === null || before.isDropped) this.#requireOnDatabase(database, CREATE)
    else this.#requireOnSchema(before, OWNERSHIP)
  }

  object({ oid, after }: ObjectReplacement, onTables: number): void {
    const before = this.#definitions.objectByOid(oid)
    const object = before ?? after
    if (object === null) return
    if (object.kind === 'topic') throw new SqlFailure('ADMIN_ONLY', ['ALTER TOPIC'], this.#at)
    if (object.kind === 'role') throw new SqlFailure('ADMIN_ONLY', ['role operations'], this.#at)
    if (object.kind === 'database')
      return before === null ? this.#requireCreatedb() : this.#requireOnDatabase(object.name, OWNERSHIP)
    const database = databaseOf(object.namespace)
    if (this.#wholeDatabases.has(database)) return
    if (object.kind === 'publication' && before === null) return this.#requireOnDatabase(database, CREATE)
    if (object.kind === 'extension')
      return this.#requireOnDatabase(database, before === null ? CREATE : OWNERSHIP)
    const keepsView = before?.kind === 'view' && after?.kind === 'view'
    this.#member(before, after, keepsView ? onTables : 0)
    if (keepsView) this.#triggers(tableOfView(before), tableOfView(after), database)
    if (after?.kind === 'routine') authorizeOverload(this.#definitions, after, this.#at)
    if (after !== null && 'author' in after)
      this.#author(before && 'author' in before ? before.author : undefined, after.author, database)
  }

  table({ id, after, isEmptied }: TableReplacement, privileges: number): void {
    const before = this.#definitions.tableById(id)
    const table = before ?? after
    if (table === null) return
    const at = this.#at
    if (isOwned(table))
      throw new SqlFailure(
        'ADMIN_ONLY',
        [`this change of the ${table.kind.toUpperCase()} table '${table.name}'`],
        at,
      )
    const database = databaseOf(table.namespace)
    if (this.#wholeDatabases.has(database)) return
    // P12: a new foreign key only raises the version of its parent, and the statement's names have covered that.
    if (
      before !== null &&
      after !== null &&
      !isEmptied &&
      privileges === 0 &&
      isSameButVersion(before, after)
    ) {
      const hasChild = this.#change.tables?.some((other) => other.id !== id)
      if (hasChild) return
    }
    if (before !== null && this.#followsParent(before, after, privileges)) return
    this.#member(before, after, privileges)
    if (after === null) return
    if (hasStorageOptions(before, after) && !isService(this.#actor.role))
      throw new SqlFailure('NOT_PERMITTED', ['set the storage options or the access level of a table'], at)
    authorizeDefaults(this.#actor, this.#definitions, before, after, at)
    if (before !== null) this.#triggers(before, after, database)
  }

  #triggers(before: TableDefinition, after: TableDefinition, database: string): void {
    for (const trigger of changedTriggers(before, after)) {
      if (!after.triggers?.includes(trigger)) continue
      const old = before.triggers?.find(({ oid }) => oid === trigger.oid)
      this.#author(old?.author, trigger.author, database)
      const routine = old?.routine === trigger.routine ? null : routineOf(this.#definitions, trigger.routine)
      if (routine !== null) authorizeExecution(this.#actor, routine)
    }
  }

  /** F23: the privilege to drop or truncate a partitioned table covers its partitions. */
  #followsParent(table: TableDefinition, after: TableDefinition | null, privileges: number): boolean {
    const parent = parentOf(this.#definitions, table)
    const change = parent && this.#change.tables?.find(({ id }) => id === parent.id)
    if (!change) return false
    return after === null ? change.after === null : change.isEmptied && privileges === maskOf('truncate')
  }

  #member(
    before: TableDefinition | SchemaObject | null,
    after: TableDefinition | SchemaObject | null,
    others: number,
  ): void {
    const isMovedWithSchema = before !== null && after !== null && this.#newNamespaces.has(after.namespace)
    if (before !== null && !isMovedWithSchema) {
      const schema = this.#definitions.namespace(before.namespace, 'postgres')
      this.#require(
        (privileges) =>
          (privileges.on(before) & (OWNERSHIP | others)) !== 0 ||
          // As in PostgreSQL, the owner of a schema may drop all that is in it.
          (after === null && schema !== null && (privileges.onSchema(schema) & OWNERSHIP) !== 0),
        (role) => objectDenial(role, before, others || OWNERSHIP, this.#at),
      )
    }
    if (after === null || this.#newNamespaces.has(after.namespace)) return
    const schema = this.#definitions.namespace(after.namespace, 'postgres')
    const takesName = before?.namespace !== after.namespace || before.name !== after.name
    if (schema !== null && takesName) this.#requireOnSchema(schema, CREATE)
  }

  /** F26: nobody writes code in the name of a more privileged author. */
  #author(before: number | undefined, after: number | undefined, database: string): void {
    if (after === before || after === actingRole(this.#actor, database)) return
    throw new SqlFailure('ADMIN_ONLY', ['changing the author of stored code'], this.#at)
  }

  #requireCreatedb(): void {
    this.#require(
      ({ definition }) => definition?.createsDatabases === true,
      ({ name }) => new SqlFailure('CREATEDB_ONLY', [quoteName(name)], this.#at),
    )
  }

  #requireOnDatabase(database: string, needed: number): void {
    this.#require(
      (privileges) => (privileges.onDatabase(database) & needed) !== 0,
      ({ name }) => databaseDenial(name, database, needed, this.#at),
    )
  }

  #requireOnSchema(namespace: NamespaceDefinition, needed: number): void {
    this.#require(
      (privileges) => (privileges.onSchema(namespace) & needed) !== 0,
      (role) => schemaDenial(role, namespace, needed, this.#at),
    )
  }

  #require(
    isGranted: (privileges: RolePrivileges) => boolean,
    denial: (role: DeniedRole) => SqlFailure,
  ): void {
    if (allows(this.#actor, isAdministrator, isGranted)) return
    const role = deniedRole(this.#actor, isAdministrator, isGranted)
    throw role === null ? new SqlFailure('ADMIN_ONLY', ['this change'], this.#at) : denial(role)
  }
}

function isSameButVersion(before: TableDefinition, after: TableDefinition): boolean {
  const keys = new Set([...Object.keys(before), ...Object.keys(after)] as (keyof TableDefinition)[])
  return [...keys].every((key) => key === 'version' || before[key] === after[key])
}
