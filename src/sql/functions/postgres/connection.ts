/** Functions of the `postgres` dialect on the notifications and the messages of a connection. */

import type { StatementContext } from '../../expression/expression.ts'
import { gatewayOf, notify } from '../../expression/gateway-state.ts'
import { type CompileCall, define } from '../function.ts'
import { defineSet } from '../set-function.ts'
import type { FunctionSet } from './function-set.ts'

export const STATEMENT_TIMESTAMP = 2171
/** The same in a default, which replicas evaluate. */
export const STORED_STATEMENT_TIMESTAMP = 2172

const statementTime: CompileCall =
  () =>
  (_row, { context }) =>
    context.statementMicros ?? context.nowMicros

export const connectionSet: FunctionSet = {
  title: 'Connection',
  functions: [
    define(
      2170,
      'pg_notify',
      'text text -> void',
      (_call, args) => (row, frame) => {
        const [channel = '', payload = ''] = args.map((arg) => (arg(row, frame) ?? '') as string)
        notify(gatewayOf(frame.context, 'pg_notify'), channel, payload)
        return ''
      },
      { isFrozen: false, stability: 'never', steps: { call: 5_000, character: 10 } },
    ),
    define(STATEMENT_TIMESTAMP, 'statement_timestamp', '-> datetime', statementTime, {
      isFrozen: false,
      stability: 'statement',
    }),
    define(STORED_STATEMENT_TIMESTAMP, 'statement_timestamp', '-> datetime', statementTime, {
      isSpecialForm: true,
      stability: 'statement',
    }),
  ],
  hides: [],
  setFunctions: [
    defineSet('pg_listening_channels', '-> text', (_args, _call, _spend, context: StatementContext) =>
      gatewayOf(context, 'pg_listening_channels')
        .session.connection.channels()
        .map((channel) => [channel]),
    ),
  ],
}
