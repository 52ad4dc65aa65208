/** The rows of the statement table for the statements that change or show the schema. */

import type { QualifiedName } from '../../../sql/names/object-name.ts'
import type { Name } from '../../../sql/parser/query-syntax.ts'
import { maskOf } from '../../../sql/privileges/securable.ts'
import type { NamedUse } from '../../authorization.ts'
import type { SyntaxOf } from '../../call.ts'
import { alterPolicy, createPolicy, dropPolicy } from '../../policies/policy-ddl.ts'
import { withNamedOwner, withOwnerAction } from '../../roles/named-owner.ts'
import { createMaterializedView, refreshMaterializedView } from '../../routines/materialized-views.ts'
import { alterRoutine, createRoutine, dropRoutine } from '../../routines/routine-ddl.ts'
import { truncateWithTriggers } from '../../routines/truncate-triggers.ts'
import { alterIndex, alterTable, createIndex, dropIndex, reindex } from '../../schema/alter-table.ts'
import { createCollation, dropCollation } from '../../schema/collations.ts'
import { comment } from '../../schema/comments.ts'
import { createDatabase, dropDatabase, setDatabaseLocale } from '../../schema/databases.ts'
import { alterExtension, createExtension, dropExtension } from '../../schema/extensions.ts'
import { alterNamespace, createNamespace, dropNamespace, renameNamespace } from '../../schema/namespaces.ts'
import { withNotNullNames } from '../../schema/not-null-constraints.ts'
import { dropObjects } from '../../schema/objects.ts'
import { repeatedOnPartitions } from '../../schema/partitioned-ddl.ts'
import { attachIndex, attachPartition, detachPartition } from '../../schema/partitions.ts'
import { alterPublication, createPublication, dropPublication } from '../../schema/publications.ts'
import { alterSearchConfig, createSearchConfig, dropSearchConfig } from '../../schema/search-configs.ts'
import { alterSequence, createSequence } from '../../schema/sequences.ts'
import { describe, show } from '../../schema/show.ts'
import { createAnyTable } from '../../schema/table-as.ts'
import { dropTable } from '../../schema/tables.ts'
import { mayBeTemporary } from '../../schema/temporary-objects.ts'
import { alterTrigger, createTrigger, dropTrigger } from '../../schema/triggers.ts'
import { alterDomain, alterType, createDomain, createType } from '../../schema/types.ts'
import { alterView, createView, dropView } from '../../schema/views.ts'
import { alterTopic, clearTopic, createTopic, dropTopic } from '../../topic-statements/topic-ddl.ts'
import { BY_NAME } from '../audit-notes.ts'
import type { StatementRows, StatementSpec } from '../spec.ts'
import {
  alterSequenceUses,
  alterTableUses,
  createTableUses,
  ownerUses,
  signatureUses,
} from './schema-uses.ts'

type TablePart = { readonly table: QualifiedName; readonly name: Name }

const GRANTABLE = { changes: 'schema', byGrants: 'in database' } as const

/** Triggers and policies are parts of their table. */
const TABLE_PART = {
  ...GRANTABLE,
  audit: { targets: ({ table }: TablePart) => [table], details: ({ name }: TablePart) => name.text },
  uses: ({ table }: TablePart): NamedUse[] => [{ name: table, use: 'alter' }],
}
const TRIGGER = { ...TABLE_PART, role: ['service', 'change triggers'] } as const
const POLICY = { ...TABLE_PART, role: ['service', 'change policies'] } as const

const DATABASE = {
  changes: 'schema',
  byGrants: 'anywhere',
  transaction: 'forbidden',
  audit: BY_NAME,
} as const
const NAMESPACE = {
  ...GRANTABLE,
  role: ['dba', 'namespace operations'],
  audit: { ...BY_NAME, of: 'schema' },
} as const
const NEW_OBJECT = { ...GRANTABLE, audit: { ...BY_NAME, of: 'new object' } } as const
const DROP_OBJECTS = {
  ...GRANTABLE,
  audit: { targets: ({ names }: SyntaxOf<'drop type' | 'drop domain' | 'drop sequence'>) => names },
  run: dropObjects,
}
const PUBLICATION = { ...GRANTABLE, role: ['dba', 'changing publications'], audit: BY_NAME } as const
const TOPIC = { changes: 'schema', audit: { ...BY_NAME, of: 'topic' } } as const

const PARTITION: Omit<StatementSpec<'attach partition' | 'detach partition'>, 'run'> = {
  role: ['service', 'change partitions'],
  ...GRANTABLE,
  tag: 'ALTER TABLE',
  audit: { targets: ({ parent, partition }) => [parent, partition] },
  uses: ({ parent, partition }) => [parent, partition].map((name) => ({ name, use: 'alter' })),
}

export const SCHEMA_ROWS = {
  'create database': {
    ...DATABASE,
    role: ['dba', 'CREATE DATABASE'],
    run: (call, statement) =>
      withNamedOwner(call, statement.owner, (own) => createDatabase(call, { ...statement, ...own })),
  },
  'database locale': {
    ...DATABASE,
    byGrants: 'never',
    role: ['dba', 'ALTER DATABASE … LOCALE'],
    tag: 'ALTER DATABASE',
    run: setDatabaseLocale,
  },
  'drop database': { ...DATABASE, role: ['dba', 'DROP DATABASE'], run: dropDatabase },
  'create namespace': {
    ...NAMESPACE,
    tag: 'CREATE SCHEMA',
    run: (call, statement) =>
      withNamedOwner(call, statement.owner, (own) => createNamespace(call, { ...statement, ...own })),
  },
  'alter namespace': { ...NAMESPACE, byGrants: 'never', tag: 'ALTER SCHEMA', run: alterNamespace },
  'alter schema': {
    ...NAMESPACE,
    audit: { targets: ({ name, to }) => [name, to], of: 'schema' },
    run: renameNamespace,
  },
  'drop namespace': {
    ...NAMESPACE,
    tag: 'DROP SCHEMA',
    audit: { targets: ({ name, others = [] }) => [name, ...others], of: 'schema' },
    run: dropNamespace,
  },

  'create table': {
    placement: 'by names',
    role: 'none',
    ...GRANTABLE,
    tag: ({ contents }) => (contents ? 'CREATE TABLE AS' : 'CREATE TABLE'),
    // A notice says that the table already existed.
    countedTag: (result, { contents }) =>
      contents?.hasData && !('notice' in result) ? `SELECT ${result.count}` : null,
    columns: ({ contents }) => (contents ? 'bind' : null),
    takesSnapshot: ({ contents }) => contents !== undefined,
    audit: { targets: ({ table }) => [table], of: 'new object' },
    uses: createTableUses,
    run: mayBeTemporary(({ table }) => table, createAnyTable),
  },
  'alter table': {
    role: 'none',
    ...GRANTABLE,
    tag: ({ isMaterialized, isView }) =>
      `ALTER ${isMaterialized ? 'MATERIALIZED VIEW' : isView ? 'VIEW' : 'TABLE'}`,
    audit: {
      targets: ({ table }) => [table],
      details: ({ changes }) =>
        changes
          .flatMap((it) => {
            if (it.kind === 'no effect' && it.owner) return `owner to ${it.owner.text}`
            return it.kind === 'row security' ? `${it.action} row level security` : []
          })
          .join(', '),
    },
    uses: alterTableUses,
    run: withOwnerAction(withNotNullNames(repeatedOnPartitions<'alter table'>(alterTable))),
  },
  'attach partition': { ...PARTITION, run: attachPartition },
  'detach partition': { ...PARTITION, run: detachPartition },
  'attach index': {
    role: ['service', 'attach indexes'],
    ...GRANTABLE,
    tag: 'ALTER INDEX',
    audit: { targets: ({ parent, partition }) => [parent, partition] },
    run: attachIndex,
  },
  'drop table': {
    role: ['dba', 'DROP TABLE'],
    ...GRANTABLE,
    tag: ({ isMaterialized }) => (isMaterialized ? 'DROP MATERIALIZED VIEW' : 'DROP TABLE'),
    audit: { targets: ({ tables }) => tables },
    run: dropTable,
  },
  truncate: {
    role: ['dba', 'TRUNCATE'],
    ...GRANTABLE,
    tag: 'TRUNCATE TABLE',
    audit: { targets: ({ tables }) => tables },
    uses: ({ tables }) => tables.map((name) => ({ name, use: 'alter', privileges: maskOf('truncate') })),
    run: truncateWithTriggers,
  },
  'create index': {
    role: 'none',
    ...GRANTABLE,
    audit: { targets: ({ table }) => [table] },
    uses: ({ table }) => [{ name: table, use: 'alter' }],
    run: repeatedOnPartitions<'create index'>(createIndex),
  },
  reindex: { role: ['service', 'rebuild indexes'], ...GRANTABLE, audit: BY_NAME, run: reindex },
  'alter index': { role: ['service', 'rename indexes'], ...GRANTABLE, audit: BY_NAME, run: alterIndex },
  'drop index': {
    role: 'none',
    ...GRANTABLE,
    audit: { targets: ({ indexes }) => indexes },
    run: dropIndex,
  },

  'create trigger': {
    ...TRIGGER,
    uses: ({ table }) => [{ name: table, use: 'alter', privileges: maskOf('trigger') }],
    run: createTrigger,
  },
  'alter trigger': { ...TRIGGER, run: alterTrigger },
  'drop trigger': { ...TRIGGER, run: dropTrigger },

  'create policy': { ...POLICY, run: createPolicy },
  'alter policy': { ...POLICY, run: alterPolicy },
  'drop policy': { ...POLICY, run: dropPolicy },

  'create view': {
    role: ['service', 'create views'],
    ...GRANTABLE,
    audit: { targets: ({ view }) => [view], of: 'new object' },
    uses: ({ view, isReplace }) => (isReplace ? [{ name: view, use: 'alter' }] : []),
    run: mayBeTemporary(({ view }) => view, createView),
  },
  'alter view': {
    role: ['service', 'alter views'],
    ...GRANTABLE,
    audit: { targets: ({ view }) => [view] },
    uses: ({ view }) => [{ name: view, use: 'alter' }],
    run: alterView,
  },
  'drop view': {
    role: ['dba', 'DROP VIEW'],
    ...GRANTABLE,
    audit: { targets: ({ views }) => views },
    run: dropView,
  },
  'create materialized view': {
    role: ['service', 'create views'],
    ...GRANTABLE,
    countedTag: (result, { hasData }) => (hasData && !('notice' in result) ? `SELECT ${result.count}` : null),
    takesSnapshot: true,
    audit: { targets: ({ view }) => [view], of: 'new object' },
    run: createMaterializedView,
  },
  'refresh materialized view': {
    role: ['service', 'refresh materialized views'],
    ...GRANTABLE,
    takesSnapshot: true,
    audit: { targets: ({ view }) => [view] },
    uses: ({ view }) => [{ name: view, use: 'alter' }],
    run: refreshMaterializedView,
  },

  'create sequence': {
    ...NEW_OBJECT,
    role: ['service', 'create sequences'],
    uses: ({ settings }) => ownerUses(settings),
    run: mayBeTemporary(({ name }) => name, createSequence),
  },
  'alter sequence': {
    ...GRANTABLE,
    role: ['service', 'alter sequences'],
    audit: BY_NAME,
    uses: alterSequenceUses,
    run: alterSequence,
  },
  'drop sequence': { ...DROP_OBJECTS, role: ['dba', 'DROP SEQUENCE'] },
  'create type': {
    ...NEW_OBJECT,
    role: ['service', 'create types'],
    run: mayBeTemporary(({ name }) => name, createType),
  },
  // It changes every table that uses the type, whatever its access level.
  'alter type': { ...GRANTABLE, role: ['dba', 'ALTER TYPE'], audit: BY_NAME, run: alterType },
  'drop type': { ...DROP_OBJECTS, role: ['dba', 'DROP TYPE'] },
  'create domain': {
    ...NEW_OBJECT,
    role: ['service', 'create domains'],
    run: mayBeTemporary(({ name }) => name, createDomain),
  },
  'alter domain': { ...GRANTABLE, role: ['dba', 'ALTER DOMAIN'], audit: BY_NAME, run: alterDomain },
  'drop domain': { ...DROP_OBJECTS, role: ['dba', 'DROP DOMAIN'] },
  'create extension': { ...NEW_OBJECT, role: 'none', run: createExtension },
  'alter extension': { ...GRANTABLE, role: ['dba', 'ALTER EXTENSION'], audit: BY_NAME, run: alterExtension },
  'drop extension': {
    ...GRANTABLE,
    role: 'none',
    audit: { targets: ({ names }) => names },
    run: dropExtension,
  },

  'create search config': {
    ...NEW_OBJECT,
    role: ['service', 'create text search configurations'],
    tag: 'CREATE TEXT SEARCH CONFIGURATION',
    run: createSearchConfig,
  },
  // It changes what the indexes and generated columns of all tables compute.
  'alter search config': {
    ...GRANTABLE,
    role: ['dba', 'ALTER TEXT SEARCH CONFIGURATION'],
    tag: 'ALTER TEXT SEARCH CONFIGURATION',
    audit: BY_NAME,
    run: alterSearchConfig,
  },
  'drop search config': {
    ...GRANTABLE,
    role: ['dba', 'DROP TEXT SEARCH CONFIGURATION'],
    tag: 'DROP TEXT SEARCH CONFIGURATION',
    audit: { targets: ({ names }) => names },
    run: dropSearchConfig,
  },

  'create collation': { ...NEW_OBJECT, role: ['service', 'create collations'], run: createCollation },
  'drop collation': {
    ...GRANTABLE,
    role: ['dba', 'DROP COLLATION'],
    audit: { targets: ({ names }) => names },
    run: dropCollation,
  },

  'create publication': { ...PUBLICATION, run: createPublication },
  'alter publication': { ...PUBLICATION, run: alterPublication },
  'drop publication': { ...PUBLICATION, audit: { targets: ({ names }) => names }, run: dropPublication },

  'create routine': {
    ...NEW_OBJECT,
    role: ['service', 'create functions'],
    tag: ({ word }) => `CREATE ${word.toUpperCase()}`,
    uses: signatureUses,
    run: createRoutine,
  },
  'alter routine': {
    ...GRANTABLE,
    role: ['service', 'alter functions'],
    tag: ({ word }) => `ALTER ${word.toUpperCase()}`,
    audit: { targets: ({ target }) => [target.name], of: 'routine', details: ({ change }) => change.kind },
    uses: signatureUses,
    run: alterRoutine,
  },
  'drop routine': {
    ...GRANTABLE,
    // Any account may drop a routine that does not exist.
    role: ({ ifExists }) => (ifExists ? 'none' : ['service', 'drop functions']),
    tag: ({ word }) => `DROP ${word.toUpperCase()}`,
    audit: { targets: ({ targets }) => targets.map(({ name }) => name), of: 'routine' },
    uses: signatureUses,
    run: dropRoutine,
  },

  'create topic': { ...TOPIC, role: ['dba', 'CREATE TOPIC'], audit: NEW_OBJECT.audit, run: createTopic },
  'alter topic': {
    ...TOPIC,
    role: ['dba', 'ALTER TOPIC'],
    audit: {
      ...TOPIC.audit,
      details: ({ change }) =>
        'op' in change ? `${change.kind} ${change.table.name} on ${change.op}` : change.kind,
    },
    run: alterTopic,
  },
  'clear topic': { ...TOPIC, role: ['dba', 'CLEAR TOPIC'], run: clearTopic },
  'drop topic': { ...TOPIC, role: ['dba', 'DROP TOPIC'], run: dropTopic },

  comment: {
    role: ['service', 'set comments'],
    ...GRANTABLE,
    audit: { targets: ({ target }) => [target.name] },
    uses: ({ target }) =>
      target.kind === 'routine'
        ? signatureUses(target)
        : 'namespace' in target.name
          ? [{ name: target.name, use: 'alter' }]
          : [],
    run: comment,
  },
  describe: {
    role: ['dba', 'DESCRIBE commands'],
    changes: 'nothing',
    columns: 'run',
    isRead: true,
    run: describe,
  },
  show: { role: ['dba', 'SHOW commands'], changes: 'nothing', columns: 'run', isRead: true, run: show },
} satisfies Partial<StatementRows>
