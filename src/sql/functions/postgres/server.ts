/** Functions of the `postgres` dialect that describe the server, for monitoring and administration tools. */

import { plainHost, splitHostPort } from '../../../lib/host-port.ts'
import { isOtherTemporary, ownTemporary } from '../../schema/temporary.ts'
import { readInet } from '../../types/inet.ts'
import type { Value } from '../../types/value.ts'
import { define, type SqlFunction, strict } from '../function.ts'
import { columnSize } from './column-size.ts'
import type { FunctionSet } from './function-set.ts'
import { onGateway } from './session.ts'

function constant(number: number, names: string, signatures: string, value: Value): SqlFunction {
  return define(
    number,
    names,
    signatures,
    strict(() => value),
    { isFrozen: false, stability: 'statement' },
  )
}

/** An HTTP request gets NULL, as a connection through a Unix socket does in PostgreSQL. */
function socketFunction(number: number, end: 'client' | 'server', part: 'addr' | 'port'): SqlFunction {
  const signature = part === 'addr' ? '-> inet' : '-> int'
  return onGateway(number, `inet_${end}_${part}`, signature, 'statement', ({ session }) => {
    const address = session.connection.socket?.[end]
    if (address === undefined) return null
    const { host, port } = splitHostPort(address)
    return part === 'addr' ? readInet(plainHost(host)) : Number(port)
  })
}

export const serverSet: FunctionSet = {
  title: 'Server',
  hides: [],
  functions: [
    onGateway(
      3402,
      'pg_postmaster_start_time',
      '-> datetime',
      'statement',
      (_gateway, _args, context) => context.startedMicros ?? null,
    ),
    socketFunction(3403, 'client', 'addr'),
    socketFunction(3404, 'client', 'port'),
    socketFunction(3405, 'server', 'addr'),
    socketFunction(3406, 'server', 'port'),
    constant(3407, 'getdatabaseencoding', '-> name', 'UTF8'),
    columnSize,
    // No node is a standby, and there is no compiler.
    constant(3414, 'pg_last_xact_replay_timestamp', '-> datetime', null),
    onGateway(3415, 'pg_my_temp_schema', '-> oid', 'statement', (gateway) => ownTemporary(gateway)?.oid ?? 0),
    onGateway(3416, 'pg_is_other_temp_schema', 'oid -> boolean', 'statement', (gateway, [oid]) => {
      const { name = '' } = gateway.definitions.namespaces.find((each) => each.oid === oid) ?? {}
      return oid === null ? null : isOtherTemporary(gateway.environment, name)
    }),
    constant(3417, 'pg_jit_available', '-> boolean', false),
    // Every statement reads the statistics again.
    constant(3418, 'pg_stat_clear_snapshot', '-> void', ''),
  ],
}
