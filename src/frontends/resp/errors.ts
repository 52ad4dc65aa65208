/** Error replies of the RESP frontend, worded as in Redis 7 because clients and users know those texts. */
import { errorReply } from '../../protocol/reply.ts'

/** How many bytes of the client's input an error echoes, as in Redis. */
const ECHO_BYTES = 128

export const NOAUTH = errorReply('NOAUTH Authentication required.')
export const NESTED_MULTI = errorReply('ERR MULTI calls can not be nested')

export function unknownCommand(name: Buffer, args: readonly Buffer[]): Buffer {
  let echo = ''
  for (const arg of args) {
    if (echo.length >= ECHO_BYTES) break
    echo += `'${arg.toString('latin1', 0, ECHO_BYTES - echo.length)}' `
  }
  const shown = name.toString('latin1', 0, ECHO_BYTES)
  return latin1Error(`ERR unknown command '${shown}', with args beginning with: ${echo}`)
}

export function unknownSubcommand(container: string, sub: Buffer): Buffer {
  const shown = sub.toString('latin1', 0, ECHO_BYTES)
  return latin1Error(`ERR unknown subcommand '${shown}'. Try ${container.toUpperCase()} HELP.`)
}

/** The error for a known subcommand with invalid arguments. */
export function wrongSubcommand(container: string, sub: string): Buffer {
  const help = `Try ${container.toUpperCase()} HELP.`
  return errorReply(`ERR unknown subcommand or wrong number of arguments for '${sub}'. ${help}`)
}

/** The client's bytes come back unchanged, except for line ends. */
function latin1Error(text: string): Buffer {
  return Buffer.from(`-${text.replace(/[\r\n]/g, ' ')}\r\n`, 'latin1')
}
