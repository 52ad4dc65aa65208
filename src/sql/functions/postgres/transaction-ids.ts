/** Functions of transaction ids and snapshots (D21). Each has an older twin, which uses bigint in place of xid8. */

import { SqlFailure } from '../../errors/failure.ts'
import type { StatementContext } from '../../expression/expression.ts'
import type { TransactionAccess } from '../../expression/lock-access.ts'
import { snapshotParts, snapshotText, xidOf } from '../../types/kinds/transaction-ids.ts'
import type { Integer, Value } from '../../types/value.ts'
import { define, type SqlFunction, type Stability, strict, strictInContext } from '../function.ts'
import { defineSet } from '../set-function.ts'
import type { FunctionSet } from './function-set.ts'

const PARSES = { steps: { character: 150 } }
/** The age of the ids that are older than all others. */
const [FIRST_XID, GREATEST_AGE] = [3, 0x7fff_ffff]

function outsideStatement(): never {
  throw new SqlFailure('NOT_SUPPORTED', ['a function of transaction ids outside a statement', ''])
}

function onGateway(
  number: number,
  name: string,
  signature: string,
  stability: Stability,
  evaluate: (access: TransactionAccess, ...args: never[]) => Value,
): SqlFunction {
  const compile = strictInContext(({ transactions }, ...args) =>
    evaluate(transactions ?? outsideStatement(), ...args),
  )
  return define(number, name, signature, compile, { isFrozen: false, stability, steps: { call: 5_000 } })
}

/** Replicas evaluate it in a column's default. */
function currentId(context: StatementContext): number {
  return context.transactionId?.() ?? outsideStatement()
}

/** As in PostgreSQL, xmax follows the last id that has ended, and the list leaves out the transaction's own id. */
function currentSnapshot({ idSnapshot, assignedId }: TransactionAccess): string {
  const running = idSnapshot.running.toSorted((a, b) => a - b)
  let xmax = idSnapshot.nextId
  while (running.at(-1) === xmax - 1) xmax = running.pop() as number
  return snapshotText({ xmin: running[0] ?? xmax, xmax, running: running.filter((id) => id !== assignedId) })
}

function isVisible(id: Integer, snapshot: string): boolean {
  const { xmax, running } = snapshotParts(snapshot)
  return id < xmax && !running.includes(id)
}

function ageOf({ assignedId, idSnapshot }: TransactionAccess, xid: number): number {
  return xid < FIRST_XID ? GREATEST_AGE : (xidOf(assignedId || idSnapshot.nextId) - xid) | 0
}

const TWINS = [
  { first: 5000, prefix: 'pg', current: 'pg_current_xact_id', id: 'xid8' },
  { first: 5010, prefix: 'txid', current: 'txid_current', id: 'bigint' },
] as const

/** The statement needs an id before it runs. */
export const TAKES_ID = TWINS.map(({ first, current, id }) =>
  define(first, current, `-> ${id}`, strictInContext(currentId), { stability: 'never' }),
)

export const SHOWS_ID = TWINS.map(({ first, current, id }) =>
  onGateway(first + 1, `${current}_if_assigned`, `-> ${id}`, 'never', ({ assignedId }) => assignedId || null),
)

/** Their results depend on the state that the statement reads. */
export const SHOWS_SNAPSHOT = [
  ...TWINS.map(({ first, prefix }) =>
    onGateway(first + 2, `${prefix}_current_snapshot`, `-> ${prefix}_snapshot`, 'statement', currentSnapshot),
  ),
  onGateway(5020, 'age', 'xid -> int', 'statement', ageOf),
]

/** D6: the statement exports its snapshot before it runs. */
export const EXPORTS_SNAPSHOT = [
  onGateway(3023, 'pg_export_snapshot', '-> text', 'never', ({ exportedSnapshot }) => {
    if (exportedSnapshot !== undefined) return exportedSnapshot
    throw new SqlFailure('NOT_SUPPORTED', [
      'pg_export_snapshot() at this point',
      'call it in a SELECT of its own',
    ])
  }),
]

export const transactionIdSet: FunctionSet = {
  title: 'Transaction ids',
  hides: [],
  functions: [
    ...TAKES_ID,
    ...SHOWS_ID,
    ...SHOWS_SNAPSHOT,
    ...TWINS.flatMap(({ first, prefix, id }) => [
      ...(['xmin', 'xmax'] as const).map((part, at) =>
        define(
          first + 3 + at,
          `${prefix}_snapshot_${part}`,
          `${prefix}_snapshot -> ${id}`,
          strict((snapshot: string) => snapshotParts(snapshot)[part]),
          PARSES,
        ),
      ),
      define(
        first + 5,
        `${prefix}_visible_in_snapshot`,
        `${id} ${prefix}_snapshot -> boolean`,
        strict(isVisible),
        PARSES,
      ),
    ]),
  ].concat(EXPORTS_SNAPSHOT),
  setFunctions: TWINS.map(({ prefix, id }) =>
    defineSet(
      `${prefix}_snapshot_xip`,
      `${prefix}_snapshot -> ${id}`,
      ([snapshot]: [string], _call, spend) => {
        spend(PARSES.steps.character * snapshot.length)
        return snapshotParts(snapshot).running.map((running) => [running])
      },
    ),
  ),
}
