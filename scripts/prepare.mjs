/**
 * Install and build steps: bring node_modules/ in line with package-lock.json, and dist/ with src/. This file has no
 * dependencies, because it runs before anything is installed. Each step is announced on stdout.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { writeBuildDate } from './build-date.mjs'

export const ROOT = dirname(dirname(fileURLToPath(import.meta.url)))
const DIST = join(ROOT, 'dist')
const STAMP = join(DIST, '.built')
const TYPES_CACHE = '.types'
const COMPILER = join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc')
const BUNDLER = 'scripts/bundle.mjs'
/** The build depends on these as well as on the sources. */
const BUILD_SETTINGS = [
  'tsconfig.json',
  'package-lock.json',
  'scripts/prepare.mjs',
  'scripts/bundle-console.mjs',
  'scripts/chunk-scripts.mjs',
  BUNDLER,
]
/** Tests and tools run from the source, and are no part of the build. */
const NOT_BUILT = /\/(testing|tools)\/|\.test\.ts$/
/** The console runs in browsers, so it is type-checked separately. */
const CONSOLE = 'src/console/'
const NODE_WANTED = 26

/** The environment of tests and tools. Node.js caches their stripped and compiled code, also for what they start. */
export function withCompileCache() {
  return { NODE_COMPILE_CACHE: join(ROOT, '.tmp', 'compile-cache'), ...process.env }
}

/** Prints a step as it begins, so that the user can see what a slow one is doing. */
export function say(text) {
  process.stdout.write(`kvorum: ${text}\n`)
}

/** Runs a program with inherited stdio and returns its exit status, or 1 if a signal killed it. */
export function run(program, args, options = {}) {
  const result = spawnSync(program, args, { cwd: ROOT, stdio: 'inherit', ...options })
  if (result.error) say(`cannot run ${program}: ${result.error.message}`)
  return result.status ?? 1
}

export function runOrExit(program, args, options) {
  const status = run(program, args, options)
  if (status !== 0) process.exit(status)
}

export function requireNode() {
  if (Number.parseInt(process.versions.node, 10) >= NODE_WANTED) return
  say(`needs Node.js ${NODE_WANTED} or newer; this is ${process.versions.node}`)
  process.exit(1)
}

/** Installs the locked packages when node_modules is missing or differs from package-lock.json. */
export function ensureInstalled() {
  requireNode()
  const reason = whyInstall()
  if (reason === null) return
  say(`installing packages (${reason})...`)
  const started = Date.now()
  const npm = process.env.npm_execpath
  // No dependency needs an install script, and our own would only build, which the caller does next.
  const args = ['ci', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund']
  if (npm?.endsWith('.js')) runOrExit(process.execPath, [npm, ...args])
  else runOrExit('npm', args, { shell: process.platform === 'win32' })
  say(`packages installed in ${seconds(started)}`)
}

function whyInstall() {
  const installedFile = join(ROOT, 'node_modules', '.package-lock.json')
  if (!existsSync(installedFile)) return 'none are installed yet'
  const wanted = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')).packages
  const installed = JSON.parse(readFileSync(installedFile, 'utf8')).packages
  for (const [path, entry] of Object.entries(wanted)) {
    if (path === '') continue
    const found = installed[path]
    if (found === undefined && entry.optional) continue
    if (found?.version !== entry.version || found?.integrity !== entry.integrity) return `${path} has changed`
  }
  return null
}

/** Whether the sources and the compiler are present. */
export function canBuild() {
  return existsSync(join(ROOT, 'src')) && existsSync(COMPILER)
}

/** Checks the types of all sources. The build does not, so that a test can start soon after an edit. */
export function checkTypes() {
  say('checking types...')
  runCompiler('.', '--incremental', '--tsBuildInfoFile', join(DIST, TYPES_CACHE))
  for (const project of [CONSOLE, 'examples']) if (existsSync(join(ROOT, project))) runCompiler(project)
}

function runCompiler(project, ...flags) {
  runOrExit(process.execPath, [COMPILER, '--pretty', 'false', '--project', project, ...flags])
}

/**
 * Brings dist/ up to date: compiles the client and bundles the server. dist/.built holds a hash of the inputs of the
 * last complete build. Returns whether anything changed.
 */
export function ensureBuilt() {
  const hash = hashOf([...BUILD_SETTINGS, ...filesUnder('src').filter((file) => !NOT_BUILT.test(file))])
  const isBuilt = [STAMP, join(DIST, 'program', 'main.js')].every((path) => existsSync(path))
  const isCurrent = isBuilt && readFileSync(STAMP, 'utf8') === hash
  if (!isCurrent) {
    say('building...')
    const started = Date.now()
    // The output of deleted sources must not be published. The stamp goes too, in case this build fails halfway.
    mkdirSync(DIST, { recursive: true })
    for (const name of readdirSync(DIST))
      if (name !== TYPES_CACHE) rmSync(join(DIST, name), { recursive: true })
    runCompiler('src/client')
    runOrExit(process.execPath, [BUNDLER])
    writeFileSync(STAMP, hash)
    say(`built in ${seconds(started)}`)
  }
  writeBuildDate(ROOT)
  return !isCurrent
}

function hashOf(files) {
  const hash = createHash('sha256')
  for (const file of files) hash.update(`${file}\0`).update(readFileSync(join(ROOT, file)))
  return hash.digest('base64')
}

/** Paths of all files under a project directory, relative to the project, sorted. */
export function filesUnder(folder) {
  const top = join(ROOT, folder)
  if (!existsSync(top)) return []
  return readdirSync(top, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(ROOT, join(entry.parentPath ?? entry.path, entry.name)).replaceAll('\\', '/'))
    .sort()
}

export function seconds(startedMs) {
  return `${((Date.now() - startedMs) / 1000).toFixed(1)} s`
}
