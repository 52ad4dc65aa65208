/** Codec of the section of a `commit` command that has the notifications of its transaction (P19). */

import type { ByteReader } from '../../lib/byte-reader.ts'
import { encodeSection } from './commit-request.ts'

export interface ChannelMessage {
  readonly channel: string
  readonly payload: string
}

export interface CommittedNotifications {
  /** Only listeners with the same scope get them. */
  readonly scope: string
  /** That of the sender. */
  readonly processId: number
  readonly messages: readonly ChannelMessage[]
}

export function encodeNotifications({ scope, processId, messages }: CommittedNotifications): Buffer {
  return encodeSection('notifications', (writer) => {
    writer.text(scope)
    writer.u32(processId)
    writer.list(messages, ({ channel, payload }) => {
      writer.text(channel)
      writer.text(payload)
    })
  })
}

export function readNotifications(reader: ByteReader): CommittedNotifications {
  const [scope, processId] = [reader.text(), reader.u32()]
  return {
    scope,
    processId,
    messages: reader.list(() => ({ channel: reader.text(), payload: reader.text() })),
  }
}
