/** The dispatch table for DDL, DESCRIBE, SHOW, SET and SUBSCRIBE TO. */

import type { QueryHost, RunStatement } from '../host.ts'
import { alterTable, createIndex, dropIndex } from './alter-table.ts'
import { alterNamespace, createNamespace, dropNamespace } from './namespaces.ts'
import { bindRunners, type SchemaRunner, type StatementKind } from './runner.ts'
import { set } from './session-settings.ts'
import { describe, show } from './show.ts'
import { subscribe } from './subscribe.ts'
import { createTable, dropTable, truncate } from './tables.ts'

const runners: { readonly [K in StatementKind]?: SchemaRunner<K> } = {
  'create namespace': createNamespace,
  'alter namespace': alterNamespace,
  'drop namespace': dropNamespace,
  'create table': createTable,
  'drop table': dropTable,
  'alter table': alterTable,
  truncate,
  'create index': createIndex,
  'drop index': dropIndex,
  describe,
  show,
  set,
  subscribe,
}

export function schemaRunners(host: QueryHost): [StatementKind, RunStatement][] {
  return bindRunners(host, runners)
}
