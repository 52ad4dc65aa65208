/** The session statements of the `postgres` dialect: SET, RESET, SHOW, DISCARD and DEALLOCATE. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import { notify } from '../../sql/expression/gateway-state.ts'
import type { SessionSyntax } from '../../sql/parser/session-syntax.ts'
import { readPostgresInterval } from '../../sql/types/postgres/interval-input.ts'
import { offsetZoneName } from '../../sql/types/postgres/time-zone.ts'
import { type RunnerOf, type StatementCall, tableOf } from '../call.ts'
import { messageResult, type StatementOutcome } from '../runtime/outcome.ts'
import { changeSettings } from '../session/change-settings.ts'
import { SETTINGS } from '../session/setting-table.ts'
import { answerOf } from '../system/small-answer.ts'

export const runSessionStatement: RunnerOf<'session'> = (_host, call, statement, done) => {
  const outcome = perform(call, statement) ?? messageResult(statement.tag)
  const { holder } = call.session
  if (statement.action.kind === 'discard all' && holder !== null) holder.unlockAll(() => done(outcome))
  else done(outcome)
}

/** Returns null if the statement has no rows. */
function perform(call: StatementCall, { tag, action }: SessionSyntax): StatementOutcome | null {
  const { session } = call
  switch (action.kind) {
    case 'show':
      return show(call, action.name)
    case 'show all': {
      const rows = session.listSettings().map(({ name, shown, description }) => [name, shown, description])
      return answerOf(call, { name: 'text', setting: 'text', description: 'text' }, rows)
    }
    case 'set':
      changeSettings(session, action.changes)
      break
    case 'set offset':
      session.set('timezone', zoneOfInterval(action.interval, action.unit), action.isLocal)
      break
    case 'reset all':
      session.resetAll()
      break
    case 'discard all':
      session.resetAll()
      session.sequenceValues.clear()
      session.connection.discard()
      break
    case 'discard sequences':
      session.sequenceValues.clear()
      break
    case 'discard temp':
      break
    case 'deallocate':
      if (!session.connection.deallocate(action.name))
        throw new SqlFailure('PREPARED_NOT_FOUND', [action.name ?? ''])
      break
    case 'notify':
      notify(call, action.channel, action.payload)
      break
    case 'nothing':
      for (const name of action.tables) tableOf(call, name)
      break
    default:
      // A connection performs the others itself. A request has no channels, and no cursors to close.
      if (action.kind === 'unlisten' || (action.kind === 'close' && action.name === null)) break
      throw new SqlFailure('NOT_SUPPORTED', [
        `${action.kind === 'chain' ? 'AND CHAIN' : action.kind === 'rollback to' ? 'ROLLBACK TO' : tag} in a request`,
        ['savepoint', 'release', 'rollback to'].includes(action.kind)
          ? 'use an interactive transaction'
          : "connect with PostgreSQL's protocol",
      ])
  }
  return null
}

function show(call: StatementCall, name: string): StatementOutcome {
  const value = call.session.setting(name)
  if (value === null) throw new SqlFailure('UNKNOWN_SETTING', [name])
  return answerOf(call, { [SETTINGS.get(name.toLowerCase())?.name ?? name]: 'text' }, [[value]])
}

function zoneOfInterval(text: string, unit: string): string {
  const { months, days, micros } = readPostgresInterval(text, unit)
  if (months === 0 && days === 0) return offsetZoneName(Math.trunc(Number(micros) / 1e6))
  throw new SqlFailure('INVALID_SETTING', ['TimeZone', text, 'the interval cannot have months or days'])
}
