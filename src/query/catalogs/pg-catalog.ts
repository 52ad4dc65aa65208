/** The rows of the tables in pg_catalog (P25). A column that a row omits is false, 0 or NULL, according to its type. */

import { isServedAs } from '../../protocol/postgres-versions.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import { securableDatabase } from '../../sql/privileges/securable.ts'
import { CATALOG_OIDS, type PG_CATALOG_COLUMNS } from '../../sql/schema/catalog-columns.ts'
import { collationsOf } from '../../sql/schema/collations.ts'
import { isLiveColumn, isTable, ownChecks } from '../../sql/schema/definition.ts'
import type { EmptyCatalogName } from '../../sql/schema/empty-catalogs.ts'
import { declaredMethodOf, indexTypes, isDeferrable } from '../../sql/schema/index-keys.ts'
import { isMaterialized } from '../../sql/schema/materialized-views.ts'
import { canonicalDatabase, PG_CATALOG } from '../../sql/schema/namespace-names.ts'
import { viewOptions } from '../../sql/schema/objects.ts'
import { FIRST_OID, TEMPLATE_DATABASE_OID } from '../../sql/schema/oids.ts'
import { isTemporaryObject } from '../../sql/schema/temporary.ts'
import { integerOf } from '../../sql/types/integer.ts'
import { declaredOid, oidOfType } from '../../sql/types/postgres/builtin-types.ts'
import { mayUseSequence, SEQUENCE_USES } from '../privileges/object-access.ts'
import type { SystemRow } from '../system/system-row.ts'
import {
  aclOf,
  aclOfColumn,
  aclOfObject,
  defaultAclRows,
  ownerName,
  schemaSecurable,
  shownOwner,
} from './access.ts'
import { listedType } from './catalog-types.ts'
import { collationOf, collationRows, localeColumns } from './collation-rows.ts'
import { columnStatisticsRows } from './column-statistics.ts'
import { dependencyRows, roleDependencyRows } from './dependencies.ts'
import {
  databaseComment,
  descriptionsOf,
  type ObjectDescription,
  schemaDescriptions,
} from './descriptions.ts'
import { availableExtensionRows, extensionDescriptions, extensionRows } from './extensions.ts'
import type { SchemaLookup } from './lookup.ts'
import { notNullRows } from './not-null-rows.ts'
import {
  type CatalogColumn,
  type CatalogConstraint,
  type CatalogObjects,
  type CatalogRelation,
  columnsOf,
  constrainedColumns,
  databasesOf,
  hasDefault,
  indexesOf,
  nodeTree,
  ROOT_OID,
  seesSession,
} from './objects.ts'
import {
  ACCESS_METHODS,
  accessMethodRows,
  operatorClassOid,
  operatorClassRows,
  operatorFamilyRows,
  rangeRows,
} from './operator-classes.ts'
import { castRows, operatorOid, operatorRows } from './operator-rows.ts'
import {
  inheritanceRows,
  partitionClassColumns,
  partitionConstraintColumns,
  partitionedTableRows,
} from './partition-rows.ts'
import { checkSchemaName } from './portability.ts'
import { PUBLICATION_ROWS, shownPublications } from './publication-rows.ts'
import { groupRows, memberRows, storedSettingRows } from './roles.ts'
import { aggregateRows, languageRows, routineRows } from './routine-rows.ts'
import { policyRows, policyViewRows, triggerConstraintRows, triggerRows } from './table-part-rows.ts'
import { TEXT_SEARCH_ROWS, textSearchDescriptions } from './text-search-rows.ts'
import { zoneAbbreviationRows, zoneNameRows } from './time-zones.ts'
import { declaredModifier, domainChecks, enumRows, storageOf, typeRows } from './type-rows.ts'

/** A row, or several objects that each have some of its columns. Spreading them into one is several times slower. */
export type RowParts = SystemRow | SystemRow[]
export type CatalogRows = (
  objects: CatalogObjects,
  lookup: SchemaLookup,
  context: StatementContext,
) => Iterable<RowParts>

const DEFAULT_TABLESPACE = 1_663
const STORAGE_LETTERS = { plain: 'p', external: 'e', extended: 'x', main: 'm' } as const

/** These come from the activity of all nodes (reads/activity.ts), or from the stored accounts (roles.ts). */
type OtherCatalogName =
  | `pg_stat_${'activity' | 'bgwriter' | 'database' | 'replication' | 'statements'}`
  | `pg_stat_progress_${'copy' | 'create_index' | 'write'}`
  | `pg_${'locks' | 'replication_slots' | 'roles' | 'authid' | 'shadow' | 'user'}`

export const pgCatalogRows: Readonly<
  Record<Exclude<keyof typeof PG_CATALOG_COLUMNS, OtherCatalogName | EmptyCatalogName>, CatalogRows>
> = {
  pg_aggregate: aggregateRows,
  pg_am: accessMethodRows,
  pg_auth_members: memberRows,
  pg_available_extensions: availableExtensionRows,
  pg_cast: castRows,
  pg_cursors: ({ reader }) =>
    (seesSession(reader.actor) ? [...(reader.session.connection.portals()?.named ?? [])] : []).map(
      ([name, { portal, openedMs }]) => ({
        name,
        statement: portal.text,
        is_holdable: portal.isHoldable === true,
        creation_time: openedMs * 1000,
      }),
    ),
  pg_db_role_setting: storedSettingRows,
  pg_default_acl: defaultAclRows,
  pg_depend: dependencyRows,
  pg_enum: enumRows,
  pg_extension: extensionRows,
  pg_group: groupRows,
  pg_inherits: inheritanceRows,
  pg_language: languageRows,
  pg_opclass: operatorClassRows,
  pg_operator: operatorRows,
  pg_opfamily: operatorFamilyRows,
  pg_partitioned_table: partitionedTableRows,
  pg_policies: policyViewRows,
  pg_policy: policyRows,
  pg_proc: routineRows,
  pg_range: rangeRows,
  ...PUBLICATION_ROWS,
  pg_shdepend: roleDependencyRows,
  pg_stat_all_indexes: indexStatistics,
  pg_stat_all_tables: tableStatistics,
  // The log archive has no WAL files to count, so every column is NULL.
  pg_stat_archiver: () => [{}],
  pg_stat_user_indexes: indexStatistics,
  pg_stat_user_tables: tableStatistics,
  pg_statio_all_indexes: indexStatistics,
  pg_statio_all_tables: tableStatistics,
  pg_statio_user_indexes: indexStatistics,
  pg_statio_user_tables: tableStatistics,
  pg_stats: columnStatisticsRows,
  pg_tablespace: () => [{ oid: DEFAULT_TABLESPACE, spcname: 'pg_default', spcowner: ROOT_OID }],
  pg_timezone_abbrevs: (_objects, _lookup, context) => zoneAbbreviationRows(context),
  pg_timezone_names: (_objects, _lookup, context) => zoneNameRows(context),
  pg_trigger: triggerRows,
  ...TEXT_SEARCH_ROWS,
  pg_type: typeRows,

  *pg_attrdef(objects) {
    for (const member of objects.tablesAndViews()) {
      const { oid: adrelid = 0 } = member
      for (const { id } of columnsOf({ member }).filter(hasDefault))
        yield {
          oid: objects.defaultOid(member, id),
          adrelid,
          adnum: id,
          adbin: nodeTree('default', adrelid, id),
        }
    }
  },

  *pg_attribute(objects) {
    // An older pg_dump would take the expression of a virtual column for a default.
    const showsVirtual = isServedAs(objects.reader.environment, 18)
    const hasNullTarget = isServedAs(objects.reader.environment, 17)
    for (const relation of objects.relations()) {
      const isInherited = relation.kind === 'r' && 'partitionOf' in relation.member
      for (const column of withDropped(relation)) {
        const { id, name, type, isNullable, identity, generated, droppedIn = 0, tuning = {} } = column
        const noTarget = hasNullTarget ? null : droppedIn === 0 ? -1 : 0
        const { length, isByValue, alignment, storage } = storageOf(type)
        yield {
          attrelid: relation.oid,
          attname: name,
          atttypid: droppedIn === 0 ? declaredOid(type) : 0,
          attstattarget: (droppedIn === 0 ? tuning.statistics : undefined) ?? noTarget,
          attlen: length,
          attnum: id,
          attndims: type.kind === 'array' && !type.domain ? (column.dimensions ?? 1) : 0,
          attcacheoff: -1,
          atttypmod: declaredModifier(type),
          attbyval: isByValue,
          attalign: alignment,
          attstorage: tuning.storage ? STORAGE_LETTERS[tuning.storage] : storage,
          attcompression: tuning.compression?.charAt(0) ?? '',
          attoptions: tuning.parameters ?? null,
          attnotnull: isNullable === false,
          atthasdef: hasDefault(column),
          attidentity: identity === undefined ? '' : identity === 'always' ? 'a' : 'd',
          attgenerated: generated === undefined ? '' : column.isVirtual && showsVirtual ? 'v' : 's',
          attisdropped: droppedIn !== 0,
          attislocal: !isInherited,
          attinhcount: isInherited ? 1 : 0,
          attcollation: collationOf(type),
          attacl: relation.kind === 'i' ? null : aclOfColumn(objects, relation.member, id),
        }
      }
    }
  },

  *pg_class(objects) {
    for (const relation of objects.relations()) {
      const { oid, name, namespace, kind, member, index } = relation
      const hasRows = kind === 'r' || kind === 'm'
      const table = hasRows && isTable(member) && member.kind !== 'system' ? member : null
      yield {
        oid,
        relname: name,
        relnamespace: objects.namespaceOid(namespace),
        reltype: kind === 'i' ? 0 : (listedType(member)?.oid ?? 0),
        relowner: shownOwner(member),
        relacl: kind === 'i' || kind === 'c' ? null : aclOfObject(objects, member),
        relam: hasRows ? ACCESS_METHODS.heap : index ? ACCESS_METHODS[declaredMethodOf(index)] : 0,
        relfilenode: table?.kind === 'shared' ? table.id : 0,
        reloptions: optionsOf(relation),
        relhasindex: table !== null && indexesOf(table).length > 0,
        relpersistence:
          kind !== 'c' && isTemporaryObject(member)
            ? 't'
            : isTable(member) && member.tuning?.isUnlogged
              ? 'u'
              : 'p',
        relkind: kind,
        relnatts: table?.columns.length ?? columnsOf(relation).length,
        relchecks: table === null ? 0 : ownChecks(table).length,
        relhasrules: kind === 'v' || kind === 'm',
        relhastriggers:
          member.kind === 'view'
            ? member.triggers !== undefined
            : table !== null && objects.hasTriggers(table),
        relrowsecurity: table?.rowSecurity?.isEnabled === true,
        relforcerowsecurity: table?.rowSecurity?.isForced === true,
        relispopulated: table?.materialized?.isPopulated ?? true,
        relreplident: table === null ? 'n' : (table.tuning?.replicaIdentity?.charAt(0) ?? 'd'),
        ...partitionClassColumns(objects, relation),
      }
    }
  },

  pg_collation: collationRows,

  *pg_constraint(objects) {
    const common = {
      confupdtype: ' ',
      confdeltype: ' ',
      confmatchtype: ' ',
      conislocal: true,
      conenforced: true,
    }
    for (const row of notNullRows(objects)) yield [common, row]
    for (const { domain, oid, namespace, name, isValid } of domainChecks(objects)) {
      const names = {
        oid,
        conname: name,
        connamespace: objects.namespaceOid(namespace),
        contypid: domain.oid,
      }
      yield [common, names, { contype: 'c', convalidated: isValid, conbin: nodeTree('check', oid) }]
    }
    for (const row of triggerConstraintRows(objects)) yield { ...common, ...row }
    for (const constraint of objects.constraints()) {
      const { oid, name, kind, table } = constraint
      yield {
        oid,
        conname: name,
        connamespace: objects.namespaceOid(table.namespace),
        contype: kind,
        conrelid: table.oid ?? 0,
        ...common,
        conkey: constrainedColumns(constraint),
        ...ownColumns(objects, constraint),
        ...partitionConstraintColumns(objects, constraint),
      }
    }
  },

  *pg_database({ reader }) {
    const rest = { datallowconn: true, datconnlimit: -1, dattablespace: DEFAULT_TABLESPACE }
    for (const { oid, name } of databasesOf(reader)) {
      const database = securableDatabase(reader.definitions, canonicalDatabase(name))
      const locale = localeColumns(reader.definitions, name, reader.environment.postgresVersion)
      const owned = { datdba: database.owner, datacl: aclOf(reader, database, true) }
      yield { oid, datname: name, datistemplate: oid === TEMPLATE_DATABASE_OID, ...owned, ...locale, ...rest }
    }
  },

  *pg_description(objects) {
    const rowOf = ({ catalog, oid, column, text }: ObjectDescription): SystemRow => {
      return { objoid: oid, classoid: CATALOG_OIDS[catalog], objsubid: column, description: text }
    }
    yield* textSearchDescriptions.map(rowOf)
    yield* extensionDescriptions(objects).map(rowOf)
    for (const name of objects.namespaces()) yield* schemaDescriptions(objects, name).map(rowOf)
    for (const member of objects.members()) yield* descriptionsOf(member).map(rowOf)
    for (const { oid, comment } of objects.searchConfigs())
      if (comment !== undefined) yield rowOf({ catalog: 'pg_ts_config', oid, column: 0, text: comment })
    for (const { oid, comment } of collationsOf(objects.reader))
      if (comment !== undefined) yield rowOf({ catalog: 'pg_collation', oid, column: 0, text: comment })
    for (const { oid, comment } of shownPublications(objects))
      if (comment !== undefined) yield rowOf({ catalog: 'pg_publication', oid, column: 0, text: comment })
    for (const { oid, comment } of objects.routines())
      if (comment !== undefined) yield { objoid: oid, classoid: CATALOG_OIDS.pg_proc, description: comment }
  },

  *pg_index(objects) {
    for (const relation of objects.relations()) {
      const { oid, index } = relation
      if (index === undefined) continue
      const { columns, included = [], keys, state } = index
      const types = columnsOf(relation)
        .slice(0, columns.length)
        .map(({ type }) => type)
      yield {
        indexrelid: oid,
        indrelid: index.table.oid ?? 0,
        indnatts: columns.length + included.length,
        indnkeyatts: columns.length,
        indisunique: index.isUnique,
        indnullsnotdistinct: index.isNullUnique === true,
        indisprimary: index.isPrimary,
        indisexclusion: index.isExclusion === true,
        indimmediate: !isDeferrable(index),
        // An index that is still being backfilled was validated by its transaction (P22).
        indisvalid:
          state !== 'failed' &&
          state !== 'computing' &&
          !(index.isPrimary && index.table.partitioning?.isKeyInvalid),
        indisready: state !== 'computing',
        indislive: true,
        indisclustered: index.isClustered === true,
        indisreplident: index.isReplicaIdentity === true,
        indkey: [...columns, ...included],
        indcollation: types.map(collationOf),
        indclass: types.map((type, at) => operatorClassOid(index, at, type)),
        indoption: columns.map(
          (_, at) => (keys?.[at]?.isDescending ? 1 : 0) | (keys?.[at]?.isNullsFirst ? 2 : 0),
        ),
        indexprs: columns.includes(0) ? nodeTree('keys', oid) : null,
        indpred: index.predicate === undefined ? null : nodeTree('predicate', oid),
      }
    }
  },

  *pg_indexes(objects, lookup) {
    for (const { oid, namespace, name, member } of objects.relations('i')) {
      const indexdef = lookup.indexText(oid, 0, false)
      yield { schemaname: objects.schemaName(namespace), tablename: member.name, indexname: name, indexdef }
    }
  },

  *pg_matviews(objects, lookup) {
    for (const view of objects.members()) {
      if (!isMaterialized(view)) continue
      yield {
        schemaname: objects.schemaName(view.namespace),
        matviewname: view.name,
        matviewowner: ownerName(objects, view),
        hasindexes: indexesOf(view).length > 0,
        ispopulated: view.materialized.isPopulated,
        definition: lookup.viewText(view.oid ?? 0, false),
      }
    }
  },

  *pg_namespace(objects) {
    for (const name of objects.namespaces()) {
      const nspname = objects.schemaName(name)
      if (name !== PG_CATALOG) checkSchemaName(objects.reader.session, nspname)
      const schema = schemaSecurable(objects, name)
      const owned = { nspowner: schema?.owner ?? ROOT_OID, nspacl: schema && aclOf(objects.reader, schema) }
      yield { oid: objects.namespaceOid(name), nspname, ...owned }
    }
  },

  /** In PostgreSQL, the query of a view is a rule on SELECT. */
  *pg_rewrite(objects) {
    for (const { kind, oid } of objects.relations())
      if ((kind === 'v' && oid >= FIRST_OID) || kind === 'm')
        yield { oid, rulename: '_RETURN', ev_class: oid, ev_type: '1', ev_enabled: 'O', is_instead: true }
  },

  *pg_sequence(objects) {
    for (const member of objects.membersOfKind('sequence')) {
      yield {
        seqrelid: member.oid,
        seqtypid: oidOfType(member.type),
        seqstart: integerOf(member.start),
        seqincrement: integerOf(member.increment),
        seqmax: integerOf(member.max),
        seqmin: integerOf(member.min),
        seqcache: integerOf(member.cache),
        seqcycle: member.isCyclic,
      }
    }
  },

  /** As in PostgreSQL, last_value is NULL before the first draw, and for a user who may not read the sequence. */
  *pg_sequences(objects) {
    const { actor, definitions, tables } = objects.reader
    for (const member of objects.membersOfKind('sequence')) {
      const { value, isCalled } = tables.sequences.counterOf(member)
      yield {
        schemaname: objects.schemaName(member.namespace),
        sequencename: member.name,
        sequenceowner: ownerName(objects, member),
        data_type: oidOfType(member.type),
        start_value: integerOf(member.start),
        min_value: integerOf(member.min),
        max_value: integerOf(member.max),
        increment_by: integerOf(member.increment),
        cycle: member.isCyclic,
        cache_size: integerOf(member.cache),
        last_value:
          isCalled && mayUseSequence(actor, definitions, member, SEQUENCE_USES.currval)
            ? integerOf(value)
            : null,
      }
    }
  },

  *pg_settings({ reader }) {
    for (const setting of reader.session.listSettings())
      yield {
        name: setting.name,
        setting: setting.value,
        unit: setting.unit,
        short_desc: setting.description,
        context: setting.isReadOnly ? 'internal' : 'user',
        vartype: setting.type,
        source: setting.source,
        min_val: setting.range?.[0] ?? null,
        max_val: setting.range?.[1] ?? null,
        enumvals: setting.choices,
        boot_val: setting.bootValue,
        reset_val: setting.resetValue,
      }
  },

  *pg_shdescription(objects) {
    for (const { oid } of databasesOf(objects.reader)) {
      const description = databaseComment(objects, oid)
      if (description !== null) yield { objoid: oid, classoid: CATALOG_OIDS.pg_database, description }
    }
  },

  /** Only a standby server has these conflicts, and no node is one. */
  *pg_stat_database_conflicts({ reader }) {
    const none = {
      confl_tablespace: 0,
      confl_lock: 0,
      confl_snapshot: 0,
      confl_bufferpin: 0,
      confl_deadlock: 0,
      confl_active_logicalslot: 0,
    }
    for (const { oid, name } of databasesOf(reader)) yield { datid: oid, datname: name, ...none }
  },

  *pg_tables(objects) {
    for (const { namespace, name, member } of objects.relations('r')) {
      yield {
        schemaname: objects.schemaName(namespace),
        tablename: name,
        tableowner: ownerName(objects, member),
        hasindexes: indexesOf(member).length > 0,
        hastriggers: isTable(member) && objects.hasTriggers(member),
        rowsecurity: isTable(member) && member.rowSecurity?.isEnabled === true,
      }
    }
  },

  *pg_views(objects, lookup) {
    for (const { oid, namespace, name, member } of objects.relations('v')) {
      yield {
        schemaname: objects.schemaName(namespace),
        viewname: name,
        viewowner: ownerName(objects, member),
        definition: lookup.viewText(oid, false),
      }
    }
  },
}

/** pg_dump requires the numbers of the columns to have no gaps, so a hidden column appears as a dropped one. */
function withDropped(relation: CatalogRelation): readonly CatalogColumn[] {
  const { kind, member } = relation
  const live = columnsOf(relation)
  if (kind === 'i' || !isTable(member) || member.columns.length === live.length) return live
  const dropped = member.columns
    .filter((column) => !isLiveColumn(column))
    .map(({ id, type, addedIn, droppedIn }) => ({
      id,
      name: `........pg.dropped.${id}........`,
      type,
      droppedIn: droppedIn || addedIn,
    }))
  return [...live, ...dropped].sort((a, b) => a.id - b.id)
}

const ACTIONS = {
  'no action': 'a',
  restrict: 'r',
  cascade: 'c',
  'set null': 'n',
  'set default': 'd',
} as const

/** The columns of pg_constraint that depend on the kind. */
function ownColumns(objects: CatalogObjects, constraint: CatalogConstraint): SystemRow {
  if (constraint.kind === 'c')
    return { convalidated: constraint.check.state === 'ready', conbin: nodeTree('check', constraint.oid) }
  if (constraint.kind !== 'f')
    return {
      convalidated: constraint.index.state !== 'failed',
      condeferrable: isDeferrable(constraint.index),
      condeferred: constraint.index.timing === 'deferred',
      conindid: constraint.index.oid,
      conexclop:
        constraint.kind === 'x'
          ? indexTypes(constraint.table, constraint.index).map((type, at) =>
              operatorOid(constraint.index.exclusionOperators?.[at] ?? '=', type),
            )
          : null,
      connoinherit: true,
    }
  const { key } = constraint
  return {
    condeferrable: key.timing !== 'immediate',
    condeferred: key.timing === 'deferred',
    convalidated: key.state === 'ready',
    conindid: objects.referencedIndex(key).oid,
    confrelid: key.parent,
    confupdtype: ACTIONS[key.onUpdate],
    confdeltype: ACTIONS[key.onDelete],
    confmatchtype: key.isMatchFull ? 'f' : 's',
    connoinherit: true,
    confkey: key.parentColumns,
    confdelsetcols: key.deleteColumns ?? null,
  }
}

/** Scans and blocks are not counted, so their columns are NULL. */
function* tableStatistics(objects: CatalogObjects): Generator<SystemRow> {
  for (const member of objects.tables()) {
    if (member.kind === 'system') continue
    const names = { schemaname: objects.schemaName(member.namespace), relname: member.name }
    yield { relid: member.oid ?? 0, ...names, n_live_tup: objects.rowCount(member) }
  }
}

function* indexStatistics(objects: CatalogObjects): Generator<SystemRow> {
  for (const { oid, name, namespace, index } of objects.relations()) {
    if (index === undefined) continue
    const table = { relid: index.table.oid ?? 0, relname: index.table.name }
    yield { ...table, schemaname: objects.schemaName(namespace), indexrelid: oid, indexrelname: name }
  }
}

/** PostgreSQL lists the parameters of long values with their own table, which does not exist here. */
function optionsOf({ member, index }: CatalogRelation): readonly string[] | null {
  if (index !== undefined) return index.storageParameters ?? null
  const ofTable = (isTable(member) && member.tuning?.parameters) || []
  const options =
    member.kind === 'view' ? viewOptions(member) : ofTable.filter((pair) => !pair.startsWith('toast.'))
  return options.length === 0 ? null : options
}
