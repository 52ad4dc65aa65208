/** The settings of the `classic` dialect, which clients set and query on connecting. A request is a session. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { message } from '../runtime/outcome.ts'
import { WIDE_STATEMENTS } from '../session/setting-table.ts'

/** Each of these has a fixed value, which is followed by its aliases. */
const FIXED: Readonly<Record<string, readonly string[]>> = {
  timezone: ['UTC', 'Etc/UTC', 'GMT', '+00:00', '0'],
  client_encoding: ['UTF8', 'utf-8', 'unicode'],
  names: ['UTF8', 'utf-8', 'utf8mb4', 'unicode'],
  standard_conforming_strings: ['on', 'true', '1'],
  transaction_isolation: ['serializable'],
  transaction: ['serializable'],
}

export function settingValue(
  { host, namespace, session, isRequest }: StatementCall,
  name: string,
  at: number,
): string {
  if (name === 'search_path') return namespace
  if (name === WIDE_STATEMENTS) return session.setting(name) ?? ''
  if (name === 'transaction_isolation' && !isRequest) return session.isolation
  if (name === 'server_version') return host.status().version
  return allowedFor(name, at)[0] ?? ''
}

/** Accepts only the fixed value of a setting. The exception is wide_statements, which a request may choose. */
export const set: RunnerOf<'set'> = ({ session }, { name, value, at }) => {
  if (name === WIDE_STATEMENTS) {
    const mode = value.toLowerCase() === 'default' ? 'refuse' : value.toLowerCase()
    if (mode !== 'refuse' && mode !== 'batches') {
      throw new SqlFailure('INVALID_OPTION', [`${name} must be 'refuse' or 'batches'`], at)
    }
    session.set(name, mode, false)
    return message('SET')
  }
  const values = allowedFor(name, at)
  if (value !== 'default' && !values.some((each) => each.toLowerCase() === value.toLowerCase())) {
    throw new SqlFailure('INVALID_OPTION', [`${name} cannot be changed; it is always ${values[0]}`], at)
  }
  return message('SET')
}

function allowedFor(name: string, at: number): readonly string[] {
  const values = Object.hasOwn(FIXED, name) ? FIXED[name] : undefined
  if (values !== undefined) return values
  throw new SqlFailure('SETTING_NOT_FOUND', [name], at)
}
