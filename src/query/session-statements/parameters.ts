/** SET, RESET and SHOW of the `postgres` dialect. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import { readPostgresInterval } from '../../sql/types/postgres/interval-input.ts'
import { offsetZoneName } from '../../sql/types/postgres/time-zone.ts'
import type { RunnerOf, StatementCall, SyntaxOf } from '../call.ts'
import { changeSettings } from '../session/change-settings.ts'
import { SETTINGS } from '../session/setting-table.ts'
import { answerOf } from '../system/small-answer.ts'

export function setParameters(
  { session }: StatementCall,
  { changes }: SyntaxOf<'set parameter' | 'reset parameter'>,
): void {
  changeSettings(session, changes)
}

export function setOffset(
  { session }: StatementCall,
  { interval, unit, isLocal }: SyntaxOf<'set offset'>,
): void {
  session.set('timezone', zoneOfInterval(interval, unit), isLocal)
}

export const showParameter: RunnerOf<'show parameter'> = (call, { name }) => {
  const value = call.session.show(name)
  return answerOf(call, { [SETTINGS.get(name.toLowerCase())?.name ?? name]: 'text' }, [[value]])
}

export const showAll: RunnerOf<'show all'> = (call) => {
  const rows = call.session.listSettings().map(({ name, shown, description }) => [name, shown, description])
  return answerOf(call, { name: 'text', setting: 'text', description: 'text' }, rows)
}

function zoneOfInterval(text: string, unit: string): string {
  const { months, days, micros } = readPostgresInterval(text, unit)
  if (months === 0 && days === 0) return offsetZoneName(Math.trunc(Number(micros) / 1e6))
  throw new SqlFailure('INVALID_SETTING', ['TimeZone', text, 'the interval cannot have months or days'])
}
