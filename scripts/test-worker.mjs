/** The test worker: a process that runs test files one after another, as test-jobs.mjs hands them out. */
import { once } from 'node:events'
import { describe } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

/** A module is never unloaded, so the fixtures of finished files pile up. Above this size a new worker takes over. */
const MAX_RSS_BYTES = 2 * 1024 ** 3

let file = process.argv[2]
while (file !== null) {
  const before = process.cpuUsage()
  // Each file is a suite, so that its top-level hooks apply to its own tests only.
  await describe(file, () => import(pathToFileURL(file)))
  // The reporters write the file's results, and set the exit code if it failed and may have left shared state changed.
  await setImmediate()
  const { user, system } = process.cpuUsage(before)
  const isReusable = !process.exitCode && process.memoryUsage.rss() < MAX_RSS_BYTES
  process.send({ cpuSeconds: (user + system) / 1e6, isReusable })
  const [answer] = await once(process, 'message')
  file = answer.file
}
