/** `npm run tool -- routes-record`: records the routes of writes again, after a change that is meant to alter them. */

import { writeFileSync } from 'node:fs'
import { pathOfScript, ROUTE_SCRIPTS, recordRoutes } from '../testing/queries/route-recording.ts'

for (const script of ROUTE_SCRIPTS) writeFileSync(pathOfScript(script), await recordRoutes(script))
