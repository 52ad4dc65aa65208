/** Statement dispatch: maps each kind of statement to the function that executes it. */

import { SqlFailure } from '../sql/errors/failure.ts'
import type { StatementSyntax } from '../sql/parser/syntax.ts'
import { accountRunners } from './accounts/users.ts'
import {
  type RunnerOf,
  type RunStatement,
  type RunTransaction,
  type StatementKind,
  withNewestSchema,
} from './call.ts'
import { checkRunner } from './check/database-check.ts'
import { checkStorage } from './export-statements/check-storage.ts'
import { compact, flush, killJob } from './export-statements/flush.ts'
import { alterStorage, createStorage, dropStorage } from './export-statements/storages.ts'
import { exportUserData, showExport } from './export-statements/user-exports.ts'
import type { QueryHost } from './host.ts'
import { liveRunners } from './live/statements.ts'
import { backupDatabase } from './maintenance/backup-database.ts'
import { cluster } from './maintenance/cluster.ts'
import { explainRunner } from './reads/explain.ts'
import { selectPlans, selectRunner } from './reads/select.ts'
import { SqlReads } from './scans/reads.ts'
import { alterIndex, alterTable, createIndex, dropIndex } from './schema/alter-table.ts'
import { bindRunners } from './schema/change-schema.ts'
import { comment, owner } from './schema/comments.ts'
import { createDatabase, dropDatabase } from './schema/databases.ts'
import { alterType, createType } from './schema/enums.ts'
import { createExtension, dropExtension } from './schema/extensions.ts'
import { alterNamespace, createNamespace, dropNamespace, renameNamespace } from './schema/namespaces.ts'
import { dropObjects } from './schema/objects.ts'
import { alterSequence, createSequence } from './schema/sequences.ts'
import { set } from './schema/session-settings.ts'
import { describe, show } from './schema/show.ts'
import { subscribe } from './schema/subscribe.ts'
import { createTableRunner } from './schema/table-as.ts'
import { dropTable, truncate } from './schema/tables.ts'
import { alterView, createView, dropView } from './schema/views.ts'
import { lockTable } from './session-statements/lock-table.ts'
import { runSessionStatement } from './session-statements/parameters.ts'
import { setConstraints } from './session-statements/set-constraints.ts'
import { consumerRunners } from './topic-statements/consumer-statements.ts'
import { alterTopic, clearTopic, createTopic, dropTopic } from './topic-statements/topic-ddl.ts'
import { SqlWrites } from './writes/writes.ts'

const schemaRunners: { readonly [K in StatementKind]?: RunnerOf<K> } = {
  'create namespace': createNamespace,
  'alter namespace': alterNamespace,
  'drop namespace': dropNamespace,
  'alter schema': renameNamespace,
  'create database': createDatabase,
  'drop database': dropDatabase,
  'create view': createView,
  'alter view': alterView,
  'drop view': dropView,
  comment,
  owner,
  'create extension': createExtension,
  'drop extension': dropExtension,
  'drop table': dropTable,
  truncate,
  'lock table': lockTable,
  'create index': createIndex,
  'drop index': dropIndex,
  'alter index': alterIndex,
  'create sequence': createSequence,
  'alter sequence': alterSequence,
  'drop sequence': dropObjects,
  'create type': createType,
  'alter type': alterType,
  'drop type': dropObjects,
  'create topic': createTopic,
  'alter topic': alterTopic,
  'clear topic': clearTopic,
  'drop topic': dropTopic,
  describe,
  show,
  set,
  'set constraints': setConstraints,
  session: runSessionStatement,
  subscribe,
  'create storage': createStorage,
  'alter storage': alterStorage,
  'drop storage': dropStorage,
  'check storage': checkStorage,
  flush,
  compact,
  'backup database': backupDatabase,
  cluster,
  'kill job': killJob,
  'export user data': exportUserData,
  'show export': showExport,
}

export interface Runners {
  readonly statements: ReadonlyMap<StatementKind, RunStatement>
  readonly transaction: RunTransaction
  readonly reads: SqlReads
}

export function makeRunners(host: QueryHost): Runners {
  const refuse: RunStatement = ({ parsed: { statement } }) => {
    const { what, hint } = statement as Extract<StatementSyntax, { readonly kind: 'unsupported' }>
    throw new SqlFailure('NOT_SUPPORTED', [what, hint], statement.at)
  }
  const reads = new SqlReads(host)
  const selects = selectPlans(host)
  const writes = new SqlWrites(host, reads, selects)
  return {
    statements: new Map([
      ['unsupported', refuse],
      ['select', writes.select(selectRunner(host, reads, selects))],
      ['insert', writes.run],
      ['update', writes.run],
      ['delete', writes.run],
      ['explain', writes.explain(explainRunner(host, reads, selects))],
      ['check', checkRunner(host, reads)],
      ['create table', createTableRunner({ host, reads, selects })],
      ['alter table', (call, done) => alterTable(host, reads, withNewestSchema(call), done)],
      ...bindRunners(host, schemaRunners),
      ...accountRunners(host),
      ...bindRunners(host, liveRunners),
      ...bindRunners(host, consumerRunners),
    ]),
    transaction: writes.transaction,
    reads,
  }
}
