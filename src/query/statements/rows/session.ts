/** The rows of the statement table for transaction control, settings, and what belongs to a connection. */

import type { StatementResult } from '../../../api/sql.ts'
import { notSupported } from '../../../sql/errors/failure.ts'
import { notify } from '../../../sql/expression/gateway-state.ts'
import type { StatementCall, SyntaxOf } from '../../call.ts'
import { LOCKING_PRIVILEGES } from '../../privileges/object-access.ts'
import { message } from '../../runtime/outcome.ts'
import { set } from '../../schema/session-settings.ts'
import { discardTemporary } from '../../schema/temporary-objects.ts'
import { WIDE_STATEMENTS } from '../../session/setting-table.ts'
import { analyze } from '../../session-statements/analyze.ts'
import { deallocate, discardAll } from '../../session-statements/discard.ts'
import { lockTable } from '../../session-statements/lock-table.ts'
import { setOffset, setParameters, showAll, showParameter } from '../../session-statements/parameters.ts'
import { setConstraints } from '../../session-statements/set-constraints.ts'
import { setSnapshot } from '../../session-statements/set-snapshot.ts'
import { commit, unpairedBegin, unpairedRollback } from '../../session-statements/transaction-control.ts'
import { useNamespace } from '../../session-statements/use-namespace.ts'
import type { StatementRows, StatementSpec } from '../spec.ts'
import { signatureUses } from './schema-uses.ts'

const PLAIN = { role: 'none', changes: 'nothing' } as const
/** PostgreSQL's utility statements. */
const UTILITY = {
  ...PLAIN,
  transaction: 'ignored',
  fixesModes: false,
  refusedIn: ['routine', 'execute'],
} as const
const NESTABLE = { ...UTILITY, refusedIn: ['execute'] } as const
const USE_INTERACTIVE = 'use an interactive transaction'

/** The tag and the runner of a statement that finishes at once, and answers with its tag. */
function immediate<S>(
  tag: string | ((statement: S) => string),
  act?: (call: StatementCall, statement: S) => void,
) {
  const run = (call: StatementCall, statement: S): StatementResult => {
    act?.(call, statement)
    return message(typeof tag === 'string' ? tag : tag(statement))
  }
  return { tag, run }
}

/** The row of a statement that a request cannot run. */
function connectionAction(tag: string, hint?: string): StatementSpec {
  return { ...UTILITY, tag, isConnectionAction: true, run: () => refuseInRequest(tag, hint) }
}

function refuseInRequest(what: string, hint = "connect with PostgreSQL's protocol"): never {
  throw notSupported(`${what} in a request`, hint)
}

function fetchTag({ isMove }: SyntaxOf<'fetch'>): string {
  return isMove ? 'MOVE' : 'FETCH'
}

export const SESSION_ROWS = {
  begin: {
    ...PLAIN,
    tag: (_statement, text) => (/^start/i.test(text) ? 'START TRANSACTION' : 'BEGIN'),
    refusedIn: ['routine', 'request transaction'],
    run: unpairedBegin,
  },
  commit: { ...PLAIN, refusedIn: ['routine'], endsFailure: true, countsAsWrite: true, run: commit },
  rollback: { ...PLAIN, refusedIn: ['routine'], endsFailure: true, run: unpairedRollback },
  'commit and chain': {
    ...connectionAction('AND CHAIN'),
    tag: 'COMMIT',
    endsFailure: true,
    countsAsWrite: true,
  },
  'rollback and chain': { ...connectionAction('AND CHAIN'), tag: 'ROLLBACK', endsFailure: true },
  savepoint: {
    ...connectionAction('SAVEPOINT', USE_INTERACTIVE),
    refusedIn: [...UTILITY.refusedIn, 'request'],
  },
  release: connectionAction('RELEASE', USE_INTERACTIVE),
  'rollback to': { ...connectionAction('ROLLBACK TO', USE_INTERACTIVE), tag: 'ROLLBACK', endsFailure: true },
  'set constraints': { ...PLAIN, run: setConstraints },
  'lock table': {
    placement: 'shard',
    ...PLAIN,
    fixesModes: false,
    // P13: only a shared lock leaves the other users of a table alone. A reader's is authorized when it is taken.
    uses: ({ tables, mode }) =>
      tables.map((name) => ({
        name,
        use: mode === 'read' ? 'read' : mode === 'shared' ? 'write to' : 'alter',
        privileges: LOCKING_PRIVILEGES[mode === 'read' || mode === 'shared' ? mode : 'stronger'],
      })),
    run: lockTable,
  },

  'use namespace': {
    ...PLAIN,
    tag: 'SET',
    transaction: 'ignored',
    refusedIn: ['request transaction'],
    run: useNamespace,
  },
  set: {
    // This setting only affects the user's own writes.
    role: ({ name }) => (name === WIDE_STATEMENTS ? 'none' : ['dba', 'SET commands']),
    changes: 'nothing',
    fixesModes: false,
    run: set,
  },
  'set parameter': { ...NESTABLE, ...immediate('SET', setParameters) },
  'set offset': { ...NESTABLE, ...immediate('SET', setOffset) },
  'set snapshot': {
    ...UTILITY,
    tag: 'SET',
    transaction: 'required',
    refusedIn: [...UTILITY.refusedIn, 'request'],
    run: setSnapshot,
  },
  'reset parameter': { ...NESTABLE, ...immediate('RESET', setParameters) },
  'reset all': { ...NESTABLE, ...immediate('RESET', ({ session }) => session.resetAll()) },
  'show parameter': { ...NESTABLE, tag: 'SHOW', columns: 'run', run: showParameter },
  'show all': { ...NESTABLE, tag: 'SHOW', columns: 'run', run: showAll },
  'discard all': {
    ...UTILITY,
    refusedIn: [...UTILITY.refusedIn, 'connection block', 'interactive transaction'],
    run: discardAll,
  },
  'discard plans': { ...UTILITY, ...immediate('DISCARD PLANS') },
  'discard sequences': {
    ...UTILITY,
    ...immediate('DISCARD SEQUENCES', ({ session }) => session.sequenceValues.clear()),
  },
  'discard temp': { ...UTILITY, run: discardTemporary },
  vacuum: {
    ...UTILITY,
    run: analyze,
    refusedIn: [...UTILITY.refusedIn, 'connection block'],
  },
  analyze: { ...NESTABLE, run: analyze },
  'no effect': { ...UTILITY, ...immediate<SyntaxOf<'no effect'>>(({ tag }) => tag), transaction: 'optional' },

  declare: { ...connectionAction('DECLARE CURSOR'), transaction: 'optional' },
  fetch: {
    ...connectionAction('FETCH'),
    tag: fetchTag,
    run: (_call, statement) => refuseInRequest(fetchTag(statement)),
  },
  close: {
    ...UTILITY,
    ...immediate<SyntaxOf<'close'>>(
      ({ name }) => (name === null ? 'CLOSE CURSOR ALL' : 'CLOSE CURSOR'),
      (_call, { name }) => name === null || refuseInRequest('CLOSE CURSOR'),
    ),
    isConnectionAction: true,
  },
  prepare: connectionAction('PREPARE'),
  execute: { ...connectionAction('EXECUTE'), countsAsWrite: true },
  deallocate: {
    ...UTILITY,
    ...immediate(({ name }) => (name === null ? 'DEALLOCATE ALL' : 'DEALLOCATE'), deallocate),
  },

  listen: connectionAction('LISTEN'),
  unlisten: { ...UTILITY, ...immediate('UNLISTEN'), isConnectionAction: true },
  notify: {
    ...NESTABLE,
    ...immediate<SyntaxOf<'notify'>>('NOTIFY', (call, { channel, payload }) =>
      notify(call, channel, payload),
    ),
    transaction: 'required',
    countsAsWrite: true,
  },

  'copy from': {
    ...connectionAction('COPY', "use an interactive transaction, or connect with PostgreSQL's protocol"),
    transaction: 'required',
    countsAsWrite: true,
  },
  'copy to': { ...connectionAction('COPY'), transaction: 'optional', countsAsWrite: true },
  'temporary routine': {
    ...connectionAction('a temporary function'),
    tag: ({ change }) => change.kind.replace('routine', change.word).toUpperCase(),
    uses: signatureUses,
    transaction: 'optional',
  },
} satisfies Partial<StatementRows>
