/**
 * Migrations: the steps that convert a state when its cluster version rises. They run at apply, for a new cluster too,
 * so a step never changes, and one that is added goes to the end.
 */

import type { CommandContext } from '../context.ts'
import {
  COLLECTIONS_LEVEL,
  CREATIONS_LEVEL,
  LAYERS_LEVEL,
  POSTGRES_LEVEL,
  REPLICATION_LEVEL,
  SQL_LEVEL,
  TRANSACTION_IDS_LEVEL,
} from './versions.ts'

/** The state's position, and the salt of the entry that raises the version. */
interface Upgrade {
  readonly revision: number
  readonly stampMs: number
  readonly salt: Buffer
}

const MIGRATIONS: readonly (readonly [
  level: number,
  step: (context: CommandContext, at: Upgrade) => void,
])[] = [
  [COLLECTIONS_LEVEL, ({ collections }, { salt }) => collections.begin(salt)],
  [CREATIONS_LEVEL, ({ presence }, { revision }) => presence.creations.begin(revision)],
  [SQL_LEVEL, ({ tables }, { stampMs }) => tables.begin(stampMs)],
  [POSTGRES_LEVEL, ({ tables }) => tables.assignOids()],
  [LAYERS_LEVEL, ({ lockTable }) => lockTable.addOwnerLocks()],
  [TRANSACTION_IDS_LEVEL, ({ tables }) => tables.beginTransactionIds()],
  [
    REPLICATION_LEVEL,
    ({ tables, replication }) => {
      if (tables.newCounterFloor > 0) replication.beginAfterRestore(tables.newCounterFloor)
    },
  ],
]

/** Runs the steps of the versions above `from`, up to and including `to`. */
export function migrate(context: CommandContext, from: number, to: number, at: Upgrade): void {
  for (const [level, step] of MIGRATIONS) if (from < level && level <= to) step(context, at)
}
