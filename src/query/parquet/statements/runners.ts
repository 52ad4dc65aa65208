/** The dispatch table for statements about storages and jobs. */
import type { QueryHost, RunStatement } from '../../host.ts'
import { bindRunners, type SchemaRunner, type StatementKind } from '../../schema/runner.ts'
import { checkStorage } from './check-storage.ts'
import { flush, killJob } from './flush.ts'
import { alterStorage, createStorage, dropStorage } from './storages.ts'

const runners: { readonly [K in StatementKind]?: SchemaRunner<K> } = {
  'create storage': createStorage,
  'alter storage': alterStorage,
  'drop storage': dropStorage,
  'check storage': checkStorage,
  flush,
  'kill job': killJob,
}

export function storageRunners(host: QueryHost): [StatementKind, RunStatement][] {
  return bindRunners(host, runners)
}
