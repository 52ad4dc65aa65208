/**
 * `npm start`: runs a three-node cluster in the foreground, also from a fresh checkout. Ctrl-C stops the nodes and
 * keeps their data. So does the exit of npm, because its shell does not forward signals. Arguments after `--` go to
 * `kvorum cluster start`.
 */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { ensureBuilt, ensureInstalled, ROOT } from './prepare.mjs'

const PARENT_MS = 500

ensureInstalled()
ensureBuilt()
stopWithParent(process.ppid)
process.argv = [process.argv[0], 'kvorum', 'cluster', 'start', '--foreground', ...process.argv.slice(2)]
await import(pathToFileURL(join(ROOT, 'bin', 'kvorum.js')).href)

function stopWithParent(parent) {
  const timer = setInterval(() => {
    if (process.ppid === parent) return
    clearInterval(timer)
    process.kill(process.pid, 'SIGTERM')
  }, PARENT_MS)
  timer.unref()
}
