/** The commands that the gateway proposes for writes, against those in the recorded scripts. */

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { pathOfScript, ROUTE_SCRIPTS, recordRoutes } from '../testing/queries/route-recording.ts'

for (const script of ROUTE_SCRIPTS)
  test(`writes take the routes in ${script.name}`, async () => {
    assert.deepEqual(
      (await recordRoutes(script)).split('\n'),
      readFileSync(pathOfScript(script), 'utf8').split('\n'),
    )
  })
