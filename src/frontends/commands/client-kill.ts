/** CLIENT KILL: the old form with one address, and the new form with filters that must all match. */

import { SYNTAX_ERROR } from '../../protocol/arguments.ts'
import { parseInteger } from '../../protocol/integers.ts'
import { errorReply, integerReply, OK_REPLY } from '../../protocol/reply.ts'
import type { ConnectedClient } from '../connection/client.ts'
import type { FrontendContext } from '../context.ts'
import type { RedisClient } from '../local-command.ts'
import { parseClientType, typeOf, visibleClients } from './client-list.ts'

type Test = (client: ConnectedClient, frontend: FrontendContext) => boolean

interface Filters {
  readonly tests: Test[]
  skipsSelf: boolean
}

/** `args` are the arguments after CLIENT KILL. */
export function killClients(self: RedisClient, args: readonly Buffer[], frontend: FrontendContext): Buffer {
  if (args.length === 1) return killOne(self, (args[0] as Buffer).toString('latin1'), frontend)
  const filters = parseFilters(args, frontend)
  if (Buffer.isBuffer(filters)) return filters
  const chosen = visibleClients(self, frontend).filter((client) => {
    return (
      !(filters.skipsSelf && client.id === self.id) && filters.tests.every((test) => test(client, frontend))
    )
  })
  for (const client of chosen) kill(self, client)
  return integerReply(chosen.length)
}

function killOne(self: RedisClient, address: string, frontend: FrontendContext): Buffer {
  const client = visibleClients(self, frontend).find((one) => one.peer === address)
  if (client === undefined) return errorReply('ERR No such client')
  kill(self, client)
  return OK_REPLY
}

/** A client that kills itself still gets the reply. */
function kill(self: RedisClient, client: ConnectedClient): void {
  if (client.id === self.id) self.closeAfterReply()
  else client.destroy()
}

function parseFilters(args: readonly Buffer[], frontend: FrontendContext): Filters | Buffer {
  const filters: Filters = { tests: [], skipsSelf: true }
  for (let i = 0; i < args.length; i += 2) {
    const value = args[i + 1]
    if (value === undefined) return SYNTAX_ERROR
    const refusal = addFilter(filters, (args[i] as Buffer).toString('latin1').toLowerCase(), value, frontend)
    if (refusal !== null) return refusal
  }
  return filters
}

/** Adds one filter, or returns the error reply. */
function addFilter(filters: Filters, name: string, value: Buffer, frontend: FrontendContext): Buffer | null {
  const text = value.toString('latin1')
  switch (name) {
    case 'id':
      return addNumber(
        filters,
        value,
        'ERR client-id should be greater than 0',
        (id) => (one) => one.id === id,
      )
    case 'maxage':
      return addNumber(filters, value, 'ERR maxage is not an integer or out of range', (seconds) => {
        return (one) => frontend.clock.monotonicMs() - one.connectedAtMs >= seconds * 1000
      })
    case 'type': {
      const type = parseClientType(value)
      if (Buffer.isBuffer(type)) return type
      filters.tests.push((one) => typeOf(one, frontend) === type)
      return null
    }
    case 'user':
      filters.tests.push((one) => one.principal.name === text)
      return null
    case 'addr':
      filters.tests.push((one) => one.peer === text)
      return null
    case 'laddr':
      filters.tests.push((one) => one.local === text)
      return null
    case 'skipme':
      if (!/^(yes|no)$/i.test(text)) return SYNTAX_ERROR
      filters.skipsSelf = text.toLowerCase() === 'yes'
      return null
    default:
      return SYNTAX_ERROR
  }
}

function addNumber(
  filters: Filters,
  value: Buffer,
  refusal: string,
  test: (number: number) => Test,
): Buffer | null {
  const number = parseInteger(value)
  if (number === null || number < 1) return errorReply(refusal)
  filters.tests.push(test(Number(number)))
  return null
}
