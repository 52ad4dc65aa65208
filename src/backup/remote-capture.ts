/** Remote capture (M21, M26): a group capture on another node, which holds its files while the tunnel is open. */

import type { AcceptedTunnel } from '../api/shard-tunnels.ts'
import type { Callback } from '../storage/disk.ts'
import { mapValue } from '../storage/steps.ts'
import type { CapturedTail, GroupCapture } from './group-capture.ts'
import { answerCalls, type CallAnswer, TunnelCaller, type TunnelCallerOptions } from './tunnel-calls.ts'

export const CAPTURE_SERVICE = 'backup'
const TIMEOUT_MS = 60_000

type CaptureCall =
  | { readonly kind: 'checkpoint' }
  | { readonly kind: 'tail'; readonly restorePoint: number; readonly name: string }
  | { readonly kind: 'read'; readonly name: string; readonly offset: number; readonly length: number }

export function remoteCapture(
  options: Pick<TunnelCallerOptions, 'tunnels' | 'meta' | 'clock' | 'shard'>,
): GroupCapture {
  const target = `shard ${options.shard} from another node`
  const caller = new TunnelCaller<CaptureCall>({
    ...options,
    service: CAPTURE_SERVICE,
    timeoutMs: TIMEOUT_MS,
    target,
  })
  const bytesOf = (answer: CallAnswer): Buffer => answer.bytes
  return {
    checkpoint: (done) => caller.call({ kind: 'checkpoint' }, mapValue(done, bytesOf)),
    tail: (restorePoint, name, done) =>
      caller.call<CapturedTail>(
        { kind: 'tail', restorePoint, name },
        mapValue(done, (answer: CallAnswer<CapturedTail>) => answer.value),
      ),
    read: (name, offset, length, done) =>
      caller.call({ kind: 'read', name, offset, length }, mapValue(done, bytesOf)),
    release: () => caller.close(),
  }
}

export function serveCapture({ tunnel, payload }: AcceptedTunnel, capture: GroupCapture): void {
  tunnel.onClose(() => capture.release())
  answerCalls<CaptureCall>(tunnel, payload, (call, answer) => {
    const withBytes: Callback<Buffer> = (error, bytes) =>
      error === null ? answer(null, null, bytes) : answer(error)
    if (call.kind === 'checkpoint') capture.checkpoint(withBytes)
    else if (call.kind === 'tail') capture.tail(call.restorePoint, call.name, answer)
    else capture.read(call.name, call.offset, call.length, withBytes)
  })
}
