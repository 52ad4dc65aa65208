/**
 * `npm run lock [-- DIRECTORY]`: regenerates package-lock.json from package.json. npm omits optional packages that it
 * cannot look up, such as builds for other platforms that the registry lacks, and `npm ci` then rejects the file. This
 * script adds them by name and version, without a checksum.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT, runOrExit } from './prepare.mjs'

const folder = join(ROOT, process.argv[2] ?? '')
const path = join(folder, 'package-lock.json')
rmSync(path, { force: true })
rmSync(join(folder, 'node_modules'), { recursive: true, force: true })
const quiet = ['--ignore-scripts', '--no-audit', '--no-fund']
const withoutAddresses = '--omit-lockfile-registry-resolved'
runOrExit('npm', ['install', '--package-lock-only', ...quiet, withoutAddresses], { cwd: folder })
const lock = JSON.parse(readFileSync(path, 'utf8'))
for (const entry of Object.values(lock.packages)) addOptional(entry)
lock.packages = Object.fromEntries(Object.entries(lock.packages).sort(([a], [b]) => (a < b ? -1 : 1)))
writeFileSync(path, `${JSON.stringify(lock, null, 2)}\n`)

function addOptional(parent) {
  for (const [name, version] of Object.entries(parent.optionalDependencies ?? {})) {
    const platform = /-(android|darwin|linux|win32)-(arm64|x64)(?:-(musl))?$/.exec(name)
    const key = `node_modules/${name}`
    if (lock.packages[key] !== undefined || platform === null) continue
    const [, os, cpu, libc] = platform
    const conditions = { os: [os], cpu: [cpu], ...(libc && { libc: [libc] }) }
    lock.packages[key] = { version, ...conditions, dev: true, optional: true }
  }
}
