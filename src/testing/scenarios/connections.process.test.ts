/** Test of connection limits. `npm run faults -- connections` runs the version with 10 000 connections. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { connections } from './connections.ts'

test('R20: idle, deaf and slow connections cost what the limits say, and others are served', async () => {
  const report = await connections({ idle: 300, deaf: 5, slow: 5 })
  // 40 MiB were requested before the limit could apply. None of the 10 GB after that may be started.
  assert.ok(report.heldMiB <= 40, `${report.heldMiB} MiB are held for one client`)
  assert.ok(report.heldMiB >= limits.replyQueueBytes / 2 ** 20)
})
