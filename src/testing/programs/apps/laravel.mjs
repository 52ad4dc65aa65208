/** Laravel's database layer, on PDO. */
import { workerSteps } from './service.mjs'
import { finish } from './steps.mjs'

await workerSteps(['php', 'laravel_uses.php'])
finish()
