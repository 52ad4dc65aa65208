/** Script errors: tables with a field `err` inside scripts, and error replies for clients. */

import type { LuaMachine } from '../../lua/machine.ts'
import { numberText } from '../../lua/numbers.ts'
import { LuaTable } from '../../lua/table.ts'
import type { LuaError, LuaValue } from '../../lua/values.ts'

const [CR, LF, SPACE] = [0x0d, 0x0a, 0x20]
/** In units of the cost meter: a byte that onOneLine() visits and copies. */
const LINE_BYTE_COST = 5

/** {err = text} */
export function errorTable(machine: LuaMachine, text: string): LuaTable {
  return machine.recordOf('err', text)
}

/** Raises an error in the form that redis.call() raises. */
export function fail(machine: LuaMachine, text: string): never {
  throw machine.errorOf(errorTable(machine, `ERR ${text}`))
}

/** The table for redis.error_reply(). As in Redis, a single word gets the generic code ERR. */
export function errorTableOf(machine: LuaMachine, text: string): LuaTable {
  machine.budget.charge(text.length * LINE_BYTE_COST)
  let end = text.length
  while (end > 0 && (text[end - 1] === '\r' || text[end - 1] === '\n')) end--
  const line = text.slice(text.startsWith('-') ? 1 : 0, end)
  return errorTable(machine, line.includes(' ') ? line : `ERR ${line}`)
}

/** Makes a text fit one line as Redis does: it ends at a zero byte, and line breaks become spaces. */
export function onOneLine(machine: LuaMachine, text: string): string {
  machine.budget.charge(text.length * LINE_BYTE_COST)
  machine.budget.borrow(text.length)
  const end = text.indexOf('\0')
  const bytes = Buffer.from(end < 0 ? text : text.slice(0, end), 'latin1')
  for (let at = 0; at < bytes.length; at++) {
    if (bytes[at] === CR || bytes[at] === LF) bytes[at] = SPACE
  }
  return bytes.toString('latin1')
}

/** The reply to a script that ended with an error it did not catch. */
export function uncaught(machine: LuaMachine, { value, line }: LuaError, name: string): Buffer {
  const text = onOneLine(machine, uncaughtText(value))
  machine.budget.borrow(2 * text.length)
  return Buffer.from(`-${text} script: ${name}, on @${machine.chunk}:${line}.\r\n`, 'latin1')
}

export function uncaughtText(value: LuaValue): string {
  if (typeof value === 'string') return `ERR ${value}`
  if (value instanceof LuaTable) {
    const text = value.get('err')
    return typeof text === 'string' ? text : 'ERR unknown error'
  }
  return `ERR ${typeof value === 'number' ? numberText(value) : String(value ?? 'nil')}`
}
