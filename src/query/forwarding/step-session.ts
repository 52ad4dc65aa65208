/** The session of a forwarded step on its target (M26), which stands in for the client's session on the sender. */

import type { Principal } from '../../api/execute.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import type { QueryHost } from '../host.ts'
import { NO_CONNECTION } from '../session/session-connection.ts'
import { SessionState } from '../session/session-state.ts'
import { changesBetween, type SettingValues } from '../session/setting-map.ts'
import type { SessionValues, StepContext } from './messages.ts'
import type { ReplyStream } from './reply-stream.ts'

/** `defaults` are what RESET returns to. */
export function openStepSession(
  host: QueryHost,
  principal: Principal,
  step: StepContext,
  reply: ReplyStream,
  defaults: SettingValues,
): SessionState {
  const sendNotice = (report: ErrorReport): void => reply.notice(report)
  const notice = (report: ErrorReport): void => {
    if (!session.wants(report.severity)) return
    if (session.heldNotices === null) sendNotice(report)
    else session.heldNotices.push(report)
  }
  const session = new SessionState(principal, host.hosts.sessionDefaults, host.hosts.tables, {
    ...NO_CONNECTION,
    processId: reply.processId,
    notice,
    sendNotice,
  })
  session.changeDefaults(defaults)
  const values = new Map(step.session.settings as [string, string][])
  session.restoreSettings({ values, afterCommit: values, afterRollback: values })
  session.endTransaction(true)
  session.transactionMs = step.transactionMs
  session.isIncomplete = step.isIncomplete
  for (const [oid, value] of step.session.sequences) session.sequenceValues.set(oid, value)
  return session
}

/** The settings that the step has committed, and all sequence values. */
export function sessionChanges(session: SessionState, step: StepContext): SessionValues {
  const before = new Map(step.session.settings as [string, string][])
  return {
    settings: changesBetween(before, session.saveSettings().afterRollback),
    sequences: [...session.sequenceValues],
  }
}
