/** `npm run test:durations`: updates the committed durations from the test runs in this checkout. */
import { say } from './prepare.mjs'
import { COMMITTED, commitDurations } from './test-durations.mjs'

say(`${COMMITTED} has the durations of ${commitDurations()} files`)
