/** Rails' Active Record, with the features for PostgreSQL that Redmine does not use. */
import { workerSteps } from './service.mjs'
import { finish } from './steps.mjs'

await workerSteps(['ruby', 'active_record_uses.rb'])
finish()
