/** Tests of the send window on an overloaded link with a given bandwidth and latency. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SendWindow } from './send-window.ts'

const KiB = 1024

/** Sends as much as allowed for `ms`. Returns the bytes in flight at the end and the last frame's latency. */
function saturate(window: SendWindow, bytesPerMs: number, latencyMs: number, ms: number) {
  const onTheWay: { to: number; dueMs: number; sentMs: number; bytes: number }[] = []
  let freeMs = 0
  let to = 0
  let tookMs = 0
  let carried = 0
  for (let nowMs = 0; nowMs < ms; nowMs++) {
    while ((onTheWay[0]?.dueMs ?? Number.POSITIVE_INFINITY) <= nowMs) {
      const frame = onTheWay.shift()
      if (frame === undefined) break
      tookMs = nowMs - frame.sentMs
      carried += frame.bytes
      window.settled(frame.to - 1, nowMs)
    }
    for (let bytes = window.room(); bytes > 0; bytes = window.room()) {
      freeMs = Math.max(freeMs, nowMs) + bytes / bytesPerMs
      window.sent({ number: to, from: to, to: ++to, bytes, sentMs: nowMs })
      onTheWay.push({ to, dueMs: freeMs + latencyMs, sentMs: nowMs, bytes })
    }
  }
  return { tookMs, share: carried / (bytesPerMs * ms) }
}

test('the window lets a slow way be used, and nothing wait for long', () => {
  for (const [bytesPerMs, latencyMs] of [
    [2_500, 10],
    [2_500, 600],
    [500, 100],
    [25_000, 300],
  ] as const) {
    const { tookMs, share } = saturate(new SendWindow(), bytesPerMs, latencyMs, 20_000)
    const what = `${bytesPerMs} bytes/ms, ${latencyMs} ms: ${tookMs} ms, ${share}`
    assert.ok(tookMs <= latencyMs + 1_600, what)
    assert.ok(share > 0.85, what)
  }
})

test('it follows a way that becomes slower, and one frame may always leave', () => {
  const window = new SendWindow()
  saturate(window, 100_000, 1, 1_000)
  window.clear()
  assert.ok(saturate(window, 2_500, 1, 20_000).tookMs < 1_600)
  window.clear()
  assert.ok(window.room() >= 64 * KiB)
})

test('what was on the way in a stream is found by the number of its frame until it is settled', () => {
  const window = new SendWindow()
  window.sent({ number: 0, from: 1, to: 4, bytes: 10, sentMs: 0 })
  window.sent({ number: 1, from: 4, to: 9, bytes: 10, sentMs: 0 })
  assert.deepEqual([window.firstOf(0), window.firstOf(1), window.firstOf(2)], [1, 4, null])
  window.settled(3, 1)
  assert.deepEqual([window.firstOf(0), window.firstOf(1)], [null, 4])
})
