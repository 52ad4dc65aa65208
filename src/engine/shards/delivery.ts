/** Delivery (M13): the meta group takes the items of a shard's outbox, each once and in order. */

import { sectionReader } from '../../sql/write-format/commit-request.ts'
import { readNotifications } from '../../sql/write-format/committed-notifications.ts'
import { auditKeys, writeAuditRecord } from '../accounts/audit-log.ts'
import type { CommandContext } from '../context.ts'
import { receivePublished } from '../effects/publish.ts'
import { tooNew } from '../too-new.ts'
import { receiveMessage } from '../topics/outbox-messages.ts'
import { type AddressedMessage, appendMessages } from '../topics/partitions.ts'
import { decodeItems } from './numbered-log.ts'
import { OutboxKind } from './outbox.ts'
import { applyTaskAnswer } from './tasks.ts'

/** Returns false, and changes nothing, if the batch would leave a gap. */
export function deliverItems(context: CommandContext, shard: number, batch: Buffer): boolean {
  const { sharding, rows, effects, wallTime, stampMs } = context
  const { delivered } = sharding.reportOf(shard)
  const items = decodeItems(batch).filter(({ number }) => number > delivered)
  if (items.some(({ number }, at) => number !== delivered + 1 + at)) return false
  if (items.length === 0) return true
  // C2: the audit records together cause a single miss, and so do the topic messages.
  rows.need(items.flatMap(({ body }) => (body[0] === OutboxKind.audit ? auditKeys(body.subarray(1)) : [])))
  const messages: AddressedMessage[] = []
  for (const { body, wallMs } of items) {
    const content = body.subarray(1)
    switch (body[0]) {
      case OutboxKind.topicMessage: {
        const message = receiveMessage(context, content)
        if (message !== null) messages.push(message)
        break
      }
      case OutboxKind.notifications:
        effects.notified(readNotifications(sectionReader(content)))
        break
      case OutboxKind.published:
        receivePublished(context, content)
        break
      case OutboxKind.audit:
        writeAuditRecord(context, content, Math.min(stampMs, wallTime.toLog(wallMs)))
        break
      case OutboxKind.task:
        applyTaskAnswer(context, shard, content)
        break
      default:
        throw tooNew(`outbox item of kind ${body[0]}`)
    }
  }
  appendMessages(context, messages)
  if (messages.length > 0) context.touch()
  sharding.updateReport(shard, { delivered: delivered + items.length })
  return true
}
