/** The HTTP side of an interactive transaction: its id, and the connection that it is bound to. */
import { randomUUID } from 'node:crypto'
import type { InteractiveClient } from '../../../api/sql.ts'
import { redactSql } from '../../../sql/parser/redact.ts'
import { peerOf } from '../../connection/addresses.ts'
import type { ApiCall } from '../call.ts'

/**
 * A transaction that begins on a multiplexed connection ends with it. An HTTP connection proves nothing about its
 * client, because pools and proxies open and close them at will.
 */
export function transactionClientOf(
  call: ApiCall,
  id: string | null,
  isMultiplexed: boolean,
): InteractiveClient | undefined {
  if (id === null) return undefined
  const { socket } = call.request.raw
  const { executor } = call.frontend
  return {
    id: id === 'new' ? randomUUID() : id,
    isNew: id === 'new',
    peer: peerOf(socket),
    isGone: () => isMultiplexed && socket.destroyed,
    openSession: () => executor.openSession(),
    closeSession: (session) => executor.closeSession(session),
    redact: redactSql,
  }
}
