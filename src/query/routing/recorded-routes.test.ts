/** The commands that the gateway proposes for writes, against those in recorded-routes.sql. */

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { ROUTE_SCRIPT, recordRoutes } from '../../testing/queries/route-recording.ts'

test('P11: writes take their recorded routes, and encode to the recorded bytes', async () => {
  assert.deepEqual((await recordRoutes()).split('\n'), readFileSync(ROUTE_SCRIPT, 'utf8').split('\n'))
})
