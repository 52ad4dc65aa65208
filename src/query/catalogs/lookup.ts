/** SchemaLookup: names, comments and definitions as PostgreSQL's catalog functions print them. */

import { must } from '../../lib/assert.ts'
import { bindQuery } from '../../sql/binder/bind-query.ts'
import { refuseMissingCatalog } from '../../sql/binder/missing-catalogs.ts'
import { possibleWrites, WRITE_BITS } from '../../sql/binder/updatable-views.ts'
import { valueTable } from '../../sql/ddl/domains.ts'
import { withoutOrders } from '../../sql/ddl/partition-bounds.ts'
import type { SqlEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type {
  CatalogLookup,
  PartitionTree,
  PrivilegeQuestion,
  RoutinePart,
  SizePart,
  VisibleVariant,
} from '../../sql/expression/catalog-lookup.ts'
import { columnsOf as columnsUsedBy } from '../../sql/expression/expression.ts'
import { isRelationType, visibleBuiltin } from '../../sql/expression-binder/named-type.ts'
import { quoteIdentifier } from '../../sql/functions/postgres/strings.ts'
import { findConfig, storedConfigNamed } from '../../sql/functions/postgres/text-search/find-config.ts'
import {
  findSearchObject,
  searchKindOf,
  searchObject,
} from '../../sql/functions/postgres/text-search/search-objects.ts'
import { UUID_FUNCTIONS } from '../../sql/functions/postgres/uuids.ts'
import { parseObjectName, type QualifiedName } from '../../sql/names/object-name.ts'
import { parseTypeName } from '../../sql/parser/name-text.ts'
import { withMark, withViewMark } from '../../sql/printer/author-marks.ts'
import { direction } from '../../sql/printer/deparse/calls.ts'
import { printPolicyCondition } from '../../sql/printer/deparse/policy-text.ts'
import { printView, type ViewStyle } from '../../sql/printer/deparse/view-text.ts'
import { foreignKeyText, TIMINGS } from '../../sql/printer/foreign-key-text.ts'
import { nullsClause, operatorClassClause, storageClause } from '../../sql/printer/index-clauses.ts'
import { boundText, partitionKeyText } from '../../sql/printer/partition-text.ts'
import { type PrintedTriggerParts, triggerText } from '../../sql/printer/trigger-text.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import { builtInTriggerName } from '../../sql/schema/built-in-triggers.ts'
import {
  isTable,
  type NamespaceDefinition,
  type NamespaceMember,
  type StoredExpression,
  type TableDefinition,
  type TriggerDefinition,
  triggersOf,
} from '../../sql/schema/definition.ts'
import { type ExtensionName, extensionOfOid, extensionOfType } from '../../sql/schema/extensions.ts'
import { declaredMethodOf, indexTypes } from '../../sql/schema/index-keys.ts'
import { isMaterialized, queryView } from '../../sql/schema/materialized-views.ts'
import type { DomainDefinition } from '../../sql/schema/objects.ts'
import { parentOf } from '../../sql/schema/partitions.ts'
import { policiesOf } from '../../sql/schema/policies.ts'
import {
  isVisible,
  lookUp,
  lookUpIndex,
  lookUpNamespace,
  lookUpPrimaryKey,
  lookUpRelation,
  searchedFor,
} from '../../sql/schema/resolver.ts'
import { routineOf } from '../../sql/schema/routines.ts'
import { printedSchema } from '../../sql/schema/temporary.ts'
import { typeOwnerOf } from '../../sql/schema/user-types.ts'
import { tableOfView } from '../../sql/schema/view-table.ts'
import { integerOf } from '../../sql/types/integer.ts'
import {
  declaredOid,
  modifierOf,
  postgresTypeText,
  typeOfOid,
  withModifier,
} from '../../sql/types/postgres/builtin-types.ts'
import { missingTypeText } from '../../sql/types/postgres/missing-types.ts'
import { mayBeHidden } from '../../sql/types/postgres/type-names.ts'
import type { SqlType, TypeVariant } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'
import { mayUseSequence, SEQUENCE_USES } from '../privileges/object-access.ts'
import { isUnderPolicies } from '../privileges/row-security.ts'
import { unlessFailed } from '../runtime/outcome.ts'
import type { SystemRow } from '../system/system-row.ts'
import type { AccountDirectory } from './account-directory.ts'
import { catalogOfType, listedType } from './catalog-types.ts'
import { collationName, isCollationVisible, keyCollateClause } from './collation-rows.ts'
import { descriptionOf } from './description-lookup.ts'
import { extensionNamespace } from './extensions.ts'
import { indexKeyProperty } from './index-properties.ts'
import { notNullText } from './not-null-rows.ts'
import { type CatalogIndex, CatalogObjects, indexesOf, nodeTree, relationsOf } from './objects.ts'
import { isOperatorVisible } from './operator-rows.ts'
import { partitionTreeOf } from './partition-rows.ts'
import { PrivilegeInquiry } from './privileges.ts'
import { identityIndexOid, isPublishableRelation, publicationTableRows } from './publication-rows.ts'
import { RoleDirectory } from './role-directory.ts'
import { RoutineLookup } from './routine-lookup.ts'
import { databaseSize, estimatedSize } from './sizes.ts'
import { printStored, printTriggerCondition } from './stored-text.ts'
import { typeOidNamed } from './type-lookup.ts'

export type PlacedName = Pick<NamespaceMember, 'namespace' | 'name'>

export class SchemaLookup implements CatalogLookup {
  readonly #objects: CatalogObjects
  readonly #routines: RoutineLookup
  readonly #accounts: (() => AccountDirectory | undefined) | undefined
  #directory: RoleDirectory | undefined
  #inquiry: PrivilegeInquiry | undefined
  /** Where unqualified names are looked up. */
  #searched: readonly NamespaceDefinition[] | undefined

  constructor(objects: CatalogObjects, accounts?: () => AccountDirectory | undefined) {
    this.#accounts = accounts
    this.#objects = objects
    this.#routines = new RoutineLookup(objects, this)
  }

  oidNamed(variant: TypeVariant, text: string): number {
    if (/^(\d{1,10}|-)$/.test(text) && !(Number(text) > 0xffff_ffff)) return Number(text) || 0
    const objects = this.#objects
    const { reader } = objects
    const searchKind = searchKindOf(variant)
    if (searchKind === 'configuration') return findConfig(reader, text).oid
    if (searchKind !== null) return searchObject(searchKind, text).oid
    if (variant === 'regtype') return typeOidNamed(this.#objects.reader, text)
    if (variant === 'regproc' || variant === 'regprocedure') return this.#routines.oidNamed(variant, text)
    const name = parseObjectName(text)
    if (variant === 'regclass') {
      const oid =
        lookUpRelation(reader, name)?.oid ??
        lookUpIndex(reader, name)?.index.oid ??
        this.#primaryKeyNamed(name) ??
        this.#compositeNamed(name)
      if (oid !== undefined && objects.relation(oid) !== undefined) return oid
      refuseMissingCatalog(reader, name)
      const written = name.namespace === '' ? name.name : `${name.namespace}.${name.name}`
      throw new SqlFailure('TABLE_NOT_FOUND', [name.namespace, name.name, '', written])
    }
    if (name.namespace !== '') throw new SqlFailure('INVALID_NAME', ['invalid name syntax'])
    if (variant === 'regnamespace') {
      const found = lookUpNamespace(reader, name.name)
      if (found !== null && [...objects.namespaces()].includes(found.name))
        return objects.namespaceOid(found.name)
      throw new SqlFailure('SCHEMA_NOT_FOUND', [name.name])
    }
    const oid = this.#roles.oidOf(name.name)
    if (oid !== undefined) return oid
    throw new SqlFailure('ROLE_NOT_IN_CATALOG', [name.name])
  }

  get #roles(): RoleDirectory {
    this.#directory ??= new RoleDirectory(this.#objects.reader)
    return this.#directory
  }

  roleName(oid: number): string | null {
    return this.#roles.nameOf(oid)
  }

  #compositeNamed(name: QualifiedName): number | undefined {
    const type = lookUp(this.#objects.reader, name, ({ kind }) => kind === 'composite')
    return type === null ? undefined : relationsOf(type)[0]?.oid
  }

  #primaryKeyNamed(name: QualifiedName): number | undefined {
    const table = lookUpPrimaryKey(this.#objects.reader, name)
    return table === null ? undefined : indexesOf(table)[0]?.oid
  }

  nameOf(variant: TypeVariant, oid: number): string | null {
    const objects = this.#objects
    const searchKind = searchKindOf(variant)
    const config =
      variant === 'regconfig' ? objects.searchConfigs().find((each) => each.oid === oid) : undefined
    if (config !== undefined) {
      const name = quoteIdentifier(config.name)
      return storedConfigNamed(objects.reader, name) === config
        ? name
        : `${quoteIdentifier(objects.schemaName(config.namespace))}.${name}`
    }
    if (searchKind !== null) {
      const found = findSearchObject(searchKind, oid)
      return found ? this.#extensionQualifier(extensionOfOid(oid)) + found.name : null
    }
    switch (variant) {
      case 'regclass': {
        const relation = objects.relation(oid)
        return relation === undefined ? null : this.#qualified(relation)
      }
      case 'regtype':
        return this.typeText(oid, null)
      case 'regnamespace': {
        const found = objects.namespaceByOid(oid)
        return found === undefined ? null : quoteIdentifier(objects.schemaName(found))
      }
      case 'regproc':
      case 'regprocedure':
        return this.#routines.nameOf(variant, oid)
      default: {
        const name = this.roleName(oid)
        return name && quoteIdentifier(name)
      }
    }
  }

  #isOnPath(object: PlacedName): boolean {
    const { reader } = this.#objects
    this.#searched ??= searchedFor(reader, { namespace: '', name: object.name, at: -1 })
    return isVisible(reader, object, this.#searched)
  }

  #qualified(object: PlacedName, isAlways = false): string {
    const name = quoteIdentifier(object.name)
    if (!isAlways && this.#isOnPath(object)) return name
    return `${quoteIdentifier(printedSchema(this.#objects.reader.definitions, object.namespace))}.${name}`
  }

  typeText(oid: number, modifier: number | null, isOfColumn = false): string | null {
    const builtin = typeOfOid(oid)
    if (builtin !== null) {
      const text = postgresTypeText(withModifier(builtin, modifier ?? -1))
      if (extensionOfOid(oid) !== undefined) {
        const extension = this.#typeOwner(oid)
        return (
          extension &&
          text.replace(/\w+/, (name) =>
            this.#isOnPath(extension) ? name : this.#qualified({ ...extension, name }, true),
          )
        )
      }
      if (this.#isHidden(builtin, text, isOfColumn)) return `pg_catalog.${text}`
      // Without a length, `character` would be read as character(1), and `bit` as bit(1).
      return modifier === -1
        ? text.replace(/^character(?! varying)/, 'bpchar').replace(/^bit(?! varying)/, '"bit"')
        : text
    }
    const owner = this.#typeOwner(oid)
    if (owner === null) return missingTypeText(oid)
    return `${this.#qualified(owner)}${oid === listedType(owner)?.arrayOid ? '[]' : ''}`
  }

  /** F47: whether `text` would be read as another type than `builtin`. */
  #isHidden(builtin: SqlType, text: string, isOfColumn: boolean): boolean {
    if (!mayBeHidden(builtin) || this.#objects.reader.environment.dialect !== 'postgres') return false
    const syntax = { ...parseTypeName(text), isArray: false }
    const { reader } = this.#objects
    if (visibleBuiltin(syntax, reader) !== null) return false
    return !isOfColumn || !isRelationType(syntax, reader)
  }

  #typeOwner(oid: number): NamespaceMember | null {
    if (extensionOfOid(oid) !== undefined && typeOfOid(oid) !== null)
      return this.#objects.extension(extensionOfOid(oid))
    const owner = catalogOfType(oid) ?? typeOwnerOf(this.#objects.reader.definitions, oid)
    return owner !== null && this.#objects.maySee(owner) ? owner : null
  }

  isVisible(variant: VisibleVariant, oid: number): boolean | null {
    if (variant === 'regcollation') return isCollationVisible(this.#objects, oid)
    if (variant === 'regoperator') return isOperatorVisible(this.#objects, oid)
    if (variant === 'regproc') return this.#routines.isVisible(oid)
    const isBuiltin =
      missingTypeText(oid) !== null || (typeOfOid(oid) !== null && extensionOfOid(oid) === undefined)
    if (variant === 'regtype' && isBuiltin) return true
    const found = variant === 'regclass' ? this.#objects.relation(oid) : this.#typeOwner(oid)
    return found === undefined || found === null ? null : this.#isOnPath(found)
  }

  description(oid: number, catalog: string | null, column: number): string | null {
    return descriptionOf(this.#objects, oid, catalog, column)
  }

  /** The columns of pg_type for the default of a domain. */
  domainDefault(domain: DomainDefinition): SystemRow {
    const typdefaultbin = nodeTree('default', domain.oid)
    return domain.default ? { typdefaultbin, typdefault: this.expressionText(typdefaultbin, false) } : {}
  }

  expressionText(tree: string, isPretty: boolean): string | null {
    const [, kind, oid, column] = /^\{(\w+) (\d{1,10}) (\d{1,5})\}$/.exec(tree) ?? []
    if (kind === 'defaults') return this.routineText(Number(oid), 'defaults')
    const owner = this.#objects.owner(Number(oid ?? 0))
    const table = owner?.kind === 'view' ? tableOfView(owner) : owner
    if (table?.kind === 'domain') {
      const stored =
        kind === 'default' ? table.default : table.checks.find((each) => each.oid === Number(oid))?.condition
      return stored
        ? this.storedText(stored, valueTable(table, this.#objects.reader.definitions), isPretty)
        : null
    }
    if (table === null || !isTable(table)) return null
    if (kind === 'bound') {
      const { definitions, environment } = this.#objects.reader
      const parent = parentOf(definitions, table)
      return parent && table.partitionOf
        ? boundText(table.partitionOf.bound, parent, environment.timeZone)
        : null
    }
    const trigger = triggersOf(table).find((each) => each.oid === Number(oid))
    if (trigger !== undefined) return this.triggerParts(trigger, table, isPretty).condition
    const policy = policiesOf(table).find((each) => each.oid === Number(oid))
    const condition = kind === 'using' ? policy?.using : policy?.check
    if (condition !== undefined) {
      const { reader, meter } = this.#objects
      const text = printPolicyCondition(condition, table, reader, meter, this.#style(isPretty))
      return this.#marksAuthors ? withMark(text, reader.definitions, condition.author) : text
    }
    const index = indexesOf(table).find((each) => each.oid === Number(oid))
    const defaulted = table.columns.find(({ id }) => id === Number(column))
    const stored = {
      default: [defaulted?.generated ?? defaulted?.default],
      check: [table.checks.find((each) => each.oid === Number(oid))?.condition],
      keys: index?.keys?.map(({ expression }) => expression),
      predicate: [index?.predicate],
    }[kind as 'check']
    const texts = Array.from(stored ?? []).flatMap((each) =>
      each ? [this.storedText(each, table, isPretty)] : [],
    )
    return texts.length === 0 ? null : texts.join(', ')
  }

  partitionText(oid: number, part: 'key' | 'constraint'): string | null {
    const table = this.#objects.owner(oid)
    if (table?.oid !== oid || !isTable(table)) return null
    if (part === 'key')
      return table.partitioning
        ? partitionKeyText(table, table.partitioning, this.#objects.reader.definitions, quoteIdentifier)
        : null
    const check = table.partitionOf && table.checks.find(({ isBound }) => isBound)
    const keys = check ? [...columnsUsedBy(check.condition.expression)] : []
    if (!check || keys.length === 0) return null
    const { parent, bound } = must(table.partitionOf, 'bound of a partition')
    const names = keys.map((id) => quoteIdentifier(columnOf(table, id).name))
    if (bound.kind === 'hash')
      return `satisfies_hash_partition('${parent}'::oid, ${bound.modulus}, ${bound.remainder}, ${names.join(', ')})`
    // A bound expression has no IS NOT NULL. These tests precede all constants.
    return names.reduce(
      (text, name) => text.replace(`(NOT (${name} IS NULL))`, () => `(${name} IS NOT NULL)`),
      this.storedText(
        { ...check.condition, expression: withoutOrders(check.condition.expression) },
        table,
        false,
      ),
    )
  }

  publicationTables(name: string): readonly (readonly Value[])[] {
    return publicationTableRows(this.#objects, name)
  }

  isPublishable(oid: number): boolean | null {
    return isPublishableRelation(this.#objects, oid)
  }

  identityIndex(oid: number): number | null {
    return identityIndexOid(this.#objects, oid)
  }

  partitionTree(oid: number): PartitionTree | null {
    return partitionTreeOf(this.#objects, oid)
  }

  #style(isPretty: boolean): ViewStyle {
    return {
      isPretty,
      type: (type) => this.typeText(declaredOid(type), modifierOf(type)) ?? postgresTypeText(type),
      relation: (oid) => this.nameOf('regclass', oid) ?? `${oid}`,
      collation: (oid) => collationName(this.#objects, oid),
      object: (name, type, environment) => this.#objectName(name, type, environment) ?? name,
      input: (input, isHidden) => this.#qualified(input, isHidden),
      function: (name, extension) =>
        UUID_FUNCTIONS.includes(name)
          ? this.#qualified({ namespace: extensionNamespace(this.#objects), name })
          : this.#extensionQualifier(extension) + quoteIdentifier(name),
      routine: (routine) => this.#routines.calledName(routine),
      operator: (symbol, extension) => {
        const qualifier = this.#extensionQualifier(extension)
        return qualifier === '' ? symbol : `OPERATOR(${qualifier}${symbol})`
      },
    }
  }

  /** Null if the name means nothing in `environment`, or needs no schema anywhere. */
  #objectName(name: string, type: SqlType, environment: SqlEnvironment): string | null {
    if (type.kind !== 'oid' || type.variant === undefined) return null
    const { reader, meter } = this.#objects
    const there = new SchemaLookup(new CatalogObjects({ ...reader, environment }, meter))
    const { variant } = type
    return unlessFailed(() => this.nameOf(variant, there.oidNamed(variant, name))) ?? null
  }

  /** A schema and a dot if the search path would not find the names of the extension; otherwise empty. */
  #extensionQualifier(name: ExtensionName | undefined): string {
    const extension = this.#objects.extension(name)
    return extension === null ? '' : this.#qualified(extension).slice(0, -extension.name.length)
  }

  storedText(stored: StoredExpression, table: TableDefinition, isPretty: boolean): string {
    return printStored(stored, table, this.#objects, this.#style(isPretty)).text
  }

  /** The keys, followed by the included columns. */
  #keyTexts({ table, columns, included = [], keys }: CatalogIndex, isPretty: boolean): string[] {
    return [...columns, ...included].map((id, at) => {
      const stored = keys?.[at]?.expression
      if (stored === undefined) return quoteIdentifier(columnOf(table, id).name)
      const { text, kind } = printStored(stored, table, this.#objects, this.#style(isPretty))
      return kind === 'call' || kind === 'keyword' ? text : `(${text})`
    })
  }

  /** The keys among `texts`, with their operator classes and directions. */
  #withKeyOptions(index: CatalogIndex, texts: readonly string[]): string[] {
    return texts.slice(0, index.columns.length).map((text, at) => {
      const { isDescending = false, isNullsFirst: nullsFirst = false } = index.keys?.[at] ?? {}
      const operatorClass = operatorClassClause(index, at, (extension) => this.#extensionQualifier(extension))
      const collate = keyCollateClause(this.#objects, index, at)
      return `${text}${collate}${operatorClass}${direction({ isDescending, nullsFirst })}`
    })
  }

  #exclusionText(index: CatalogIndex, isPretty: boolean): string {
    const { table, predicate } = index
    const texts = this.#keyTexts(index, isPretty)
    const types = indexTypes(table, index)
    const keys = this.#withKeyOptions(index, texts).map(
      (key, at) =>
        `${key} WITH ${this.#style(isPretty).operator(index.exclusionOperators?.[at] ?? '=', extensionOfType(types[at] as SqlType))}`,
    )
    const where = predicate === undefined ? '' : ` WHERE (${this.storedText(predicate, table, isPretty)})`
    return `EXCLUDE USING ${declaredMethodOf(index)} ${keyList(keys, texts)}${storageClause(index)}${where}`
  }

  indexText(oid: number, key: number, isPretty: boolean): string | null {
    const index = this.#objects.relation(oid)?.index
    if (index === undefined) return null
    const texts = this.#keyTexts(index, isPretty)
    if (key !== 0) return texts[key - 1] ?? ''
    const keys = this.#withKeyOptions(index, texts)
    const { name, table, isUnique, predicate } = index
    const on = (table.partitioning ? 'ONLY ' : '') + this.#qualified(table, !isPretty)
    const head = `CREATE ${isUnique ? 'UNIQUE ' : ''}INDEX ${quoteIdentifier(name)} ON ${on}`
    const where = predicate === undefined ? '' : ` WHERE ${this.storedText(predicate, table, isPretty)}`
    const options = nullsClause(index) + storageClause(index)
    return `${head} USING ${declaredMethodOf(index)} ${keyList(keys, texts)}${options}${where}`
  }

  indexKeyProperty(oid: number, key: number, property: string): boolean | null {
    const index = this.#objects.relation(oid)?.index
    return index === undefined ? null : indexKeyProperty(index, key, property.toLowerCase())
  }

  get postgresVersion(): CatalogLookup['postgresVersion'] {
    return this.#objects.reader.environment.postgresVersion
  }

  sequenceData(oid: number): readonly Value[] {
    const { actor, definitions, tables } = this.#objects.reader
    const sequence = this.#objects.owner(oid)
    if (sequence?.kind !== 'sequence' || !mayUseSequence(actor, definitions, sequence, SEQUENCE_USES.currval))
      return [null, null]
    const { value, isCalled } = tables.sequences.counterOf(sequence)
    return [integerOf(value), isCalled]
  }

  constraintText(oid: number, isPretty: boolean): string | null {
    const owner = this.#objects.owner(oid)
    const check = owner?.kind === 'domain' ? owner.checks.find((each) => each.oid === oid) : undefined
    if (check !== undefined)
      return `CHECK (${this.expressionText(nodeTree('check', oid), isPretty)})${check.isValid ? '' : ' NOT VALID'}`
    const trigger =
      owner !== null && isTable(owner) ? triggersOf(owner).find((each) => each.oid === oid) : undefined
    if (trigger?.constraintTiming) return `TRIGGER${TIMINGS[trigger.constraintTiming]}`
    const found =
      owner === null ? undefined : this.#objects.constraintsOf(owner).find((each) => each.oid === oid)
    if (found === undefined) return notNullText(this.#objects, oid)
    if (found.kind === 'c') {
      const { condition, state } = found.check
      return `CHECK (${this.storedText(condition, found.table, isPretty)})${state === 'ready' ? '' : ' NOT VALID'}`
    }
    if (found.kind === 'f') {
      const { definitions } = this.#objects.reader
      const nameOf = (parent: PlacedName): string => this.#qualified(parent)
      return foreignKeyText(found.key, found.table, definitions, nameOf, quoteIdentifier)
    }
    const texts = this.#keyTexts(found.index, isPretty)
    const keys = texts.slice(0, found.index.columns.length)
    const timing = TIMINGS[found.index.timing ?? 'immediate']
    if (found.kind === 'x') return this.#exclusionText(found.index, isPretty) + timing
    const kind = found.kind === 'p' ? 'PRIMARY KEY' : `UNIQUE${nullsClause(found.index)}`
    return `${kind} ${keyList(keys, texts)}${timing}`
  }

  triggerText(oid: number, isPretty: boolean): string | null {
    const owner = this.#objects.owner(oid)
    const table = owner?.kind === 'view' ? tableOfView(owner) : owner
    if (table === null || !isTable(table)) return null
    const trigger = triggersOf(table).find((each) => each.oid === oid)
    if (trigger === undefined) return null
    const marksIn = this.#marksAuthors ? this.#objects.reader.definitions : undefined
    return triggerText(trigger, table, this.triggerParts(trigger, table, isPretty), marksIn)
  }

  /** pg_dump empties its search path. Other tools compare a text with their own, so they get PostgreSQL's. */
  get #marksAuthors(): boolean {
    return this.#objects.reader.environment.searchPath.length === 0
  }

  triggerParts(
    { routine: oid, condition }: TriggerDefinition,
    table: TableDefinition,
    isPretty: boolean,
  ): PrintedTriggerParts {
    const { reader } = this.#objects
    return {
      table: this.#qualified(table, !isPretty),
      routine:
        builtInTriggerName(oid) ??
        this.#routines.calledName(must(routineOf(reader.definitions, oid), 'function of a trigger')),
      condition: condition
        ? printTriggerCondition(condition, table, this.#objects, this.#style(isPretty))
        : null,
    }
  }

  hasPrivilege(question: PrivilegeQuestion): boolean | null {
    this.#inquiry ??= new PrivilegeInquiry(this.#objects, this.#roles, (objects) => new SchemaLookup(objects))
    return this.#inquiry.answer(question, this.#accounts?.())
  }

  possibleWrites(oid: number, withTriggers: boolean, column?: number): number {
    const { reader, meter } = this.#objects
    const found = this.#objects.relation(oid)
    if (found?.kind !== 'r' && found?.kind !== 'v') return 0
    if (found.member.kind === 'system' && found.kind === 'v') return 0
    const { definitions, environment } = reader
    return possibleWrites(
      found.member,
      { definitions, environment, meter, bindQuery },
      withTriggers,
      column === undefined ? undefined : [column],
    )
  }

  isColumnUpdatable(oid: number, column: number, withTriggers: boolean): boolean {
    const needed = WRITE_BITS.update | WRITE_BITS.delete
    return column > 0 && (this.possibleWrites(oid, withTriggers, column) & needed) === needed
  }

  hasActivePolicies(oid: number): boolean {
    const { actor, definitions } = this.#objects.reader
    const table = this.#objects.owner(oid)
    return table?.kind === 'shared' && table.oid === oid && isUnderPolicies(actor, definitions, table)
  }

  viewText(oid: number, isPretty: boolean): string | null {
    const owner = this.#objects.owner(oid)
    const view = owner?.oid === oid && isMaterialized(owner) ? queryView(owner) : owner
    const { reader, meter } = this.#objects
    if (view?.kind !== 'view' || view.oid !== oid) return null
    const text = `${printView(view, reader, meter, this.#style(isPretty))};`
    return this.#marksAuthors ? withViewMark(text, reader.definitions, view) : text
  }

  routineText(oid: number, part: RoutinePart): string | null {
    return this.#routines.text(oid, part, this.#style(false))
  }

  databaseSize(database: string | number): number | null {
    return databaseSize(this.#objects, database)
  }

  size(oid: number, part: SizePart): number | null {
    return estimatedSize(this.#objects, oid, part)
  }
}

/** `columns` are those of the index: its keys, and then the included ones. */
function keyList(keys: readonly string[], columns: readonly string[]): string {
  const included = columns.slice(keys.length)
  return `(${keys.join(', ')})${included.length === 0 ? '' : ` INCLUDE (${included.join(', ')})`}`
}
