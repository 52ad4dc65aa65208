/** The rows of the statement table for queries, writes, and the statements that contain them. */

import type { StatementResult } from '../../../api/sql.ts'
import { must } from '../../../lib/assert.ts'
import { notSupported } from '../../../sql/errors/failure.ts'
import { callProcedure, doBlock } from '../../routines/do-block.ts'
import { subscribe } from '../../schema/subscribe.ts'
import type { StatementRows, StatementSpec } from '../spec.ts'

const QUERY = {
  role: 'none',
  placement: 'by names',
  columns: 'bind',
  takesSnapshot: true,
  fitsCommand: true,
  fitsBatch: true,
  isBound: true,
} as const

function write(tag: string): StatementSpec {
  return {
    ...QUERY,
    changes: 'rows',
    countedTag: ({ count }) => `${tag} ${count}`,
    run: (call, _statement, { dispatcher }) => dispatcher.write(call),
  }
}

export const DATA_ROWS = {
  select: {
    ...QUERY,
    changes: 'nothing',
    countedTag: ({ count }) => `SELECT ${count}`,
    isRead: true,
    mayPause: true,
    run: (call, _statement, { dispatcher }) => dispatcher.query(call),
  },
  insert: write('INSERT 0'),
  update: write('UPDATE'),
  delete: write('DELETE'),
  merge: write('MERGE'),
  explain: {
    role: ['dba', 'EXPLAIN commands'],
    byGrants: 'in database',
    changes: 'nothing',
    columns: 'bind',
    takesSnapshot: true,
    isRead: true,
    placement: 'by names',
    run: (call, _statement, { dispatcher }) => dispatcher.explain(call),
  },
  // It has the tag and the changes of its inner statement, which is authorized and run as the target user's.
  'execute as': {
    role: ['user', 'use EXECUTE AS USER'],
    changes: 'nothing',
    takesSnapshot: true,
    fitsCommand: true,
    fitsBatch: true,
    placement: 'by names',
    run: () => must<StatementResult>(null, 'inner statement in place of EXECUTE AS USER'),
  },
  do: {
    role: 'none',
    tag: ({ tag = 'DO' }) => tag,
    changes: 'nested',
    transaction: 'required',
    refusedIn: ['execute'],
    fixesModes: false,
    fitsBatch: true,
    mayPause: true,
    countsAsWrite: true,
    placement: 'shard',
    run: doBlock,
  },
  call: {
    ...QUERY,
    changes: 'nested',
    transaction: 'required',
    refusedIn: ['execute'],
    fitsCommand: false,
    mayPause: true,
    countsAsWrite: true,
    placement: 'shard',
    run: callProcedure,
  },
  // Its runner authorizes the equivalent SELECT.
  subscribe: {
    role: 'none',
    changes: 'nothing',
    columns: 'run',
    refusedIn: ['request transaction'],
    run: subscribe,
  },
  unsupported: {
    role: 'none',
    changes: 'nothing',
    columns: 'run',
    refusedIn: ['request'],
    // Its own error says more than that of a batch.
    fitsBatch: true,
    run: (_call, { what, hint, at }) => {
      throw notSupported(what, hint, at)
    },
  },
} satisfies Partial<StatementRows>
