/** WriteContext: the state that a write plan runs on, at apply or privately in a transaction (P11). */

import type { ByteString } from '../../lib/bytes.ts'
import type { ForeignKeyDefinition } from '../../sql/schema/definition.ts'
import type { CommandContext } from '../context.ts'
import type { LockCheck } from '../locks/lock-request.ts'
import type { Tables } from '../tables/tables.ts'

export interface WriteContext
  extends Pick<CommandContext, 'rows' | 'meter' | 'work' | 'stampMs' | 'isMetered'> {
  readonly tables: Pick<
    Tables,
    'catalogue' | 'rowsOf' | 'changesOf' | 'count' | 'expiredSeq' | 'takeSeq' | 'takeIds'
  >
  readonly locks: LockCheck
  /** P12: the choice of SET CONSTRAINTS. If absent, each key has the timing that it was declared with. */
  readonly isDeferred?: ((key: ForeignKeyDefinition) => boolean) | undefined
  /** Null in a local run, which keeps no change log, tombstones or export counters, and emits no events. */
  readonly replicated: CommandContext | null
  /** P17: is told each row that the statement relies on, and throws SqlFailure if its snapshot has another version. */
  readonly observe?: ((storageKey: ByteString, row: Buffer | null) => void) | undefined
}
