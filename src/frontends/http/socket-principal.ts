/** The account that is charged for the bodies and responses of an HTTP connection: that of its last request. */

import type { Socket } from 'node:net'
import { type Principal, ROOT } from '../../api/execute.ts'

export const clientsBySocket = new WeakMap<Socket, { readonly principal: Principal }>()

export function principalOfSocket(socket: Socket): Principal {
  return clientsBySocket.get(socket)?.principal ?? ROOT
}
