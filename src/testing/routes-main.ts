/** `npm run routes:record`: records the routes of writes again, after a change that is meant to alter them. */

import { writeFileSync } from 'node:fs'
import { ROUTE_SCRIPT, recordRoutes } from './queries/route-recording.ts'

writeFileSync(ROUTE_SCRIPT, await recordRoutes())
