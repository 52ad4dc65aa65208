/**
 * Bundles the compiled modules into a few files in dist/program/, because loading a thousand modules would take most of
 * a node's start-up time. Packages stay in node_modules/. Modules that worker threads load by name are separate files
 * in the same directory, where siblingModule() finds them.
 *
 * It also writes a CommonJS copy of the public modules to dist/cjs/, for loaders such as Jest's whose require() cannot
 * load ES modules. Node.js itself never uses the copy, because package.json lists "module-sync" first.
 */
import { readFileSync, rmSync } from 'node:fs'
import { basename, isAbsolute, join } from 'node:path'
import { build } from 'rolldown'
import { bundleConsole } from './bundle-console.mjs'

const ENTRIES = [
  'cli/main',
  'server/job-catalog',
  'server/file-job-catalog',
  'server/seams/jobs-worker',
  'server/seams/log-writer-worker',
  'server/seams/read-ahead-worker',
  'server/seams/read-watch-worker',
]

/** Node.js defines these globals as getters, which it calls on every use. An import is a plain constant. */
const IMPORTED_GLOBALS = {
  Buffer: ['node:buffer', 'Buffer'],
  performance: ['node:perf_hooks', 'performance'],
}

const dist = join(import.meta.dirname, '..', 'dist')
const outdir = join(dist, 'program')

rmSync(outdir, { recursive: true, force: true })
await bundleProgram(ENTRIES)
// On its own, the embedded node shares no chunks with the command line, so it has far fewer files to load.
await bundleProgram(['server/embedded-main'])
await bundleConsole(join(outdir, 'console'))

const { exports } = JSON.parse(readFileSync(join(dist, '..', 'package.json'), 'utf8'))
const required = [...Object.values(exports), exports['.'].browser].filter((entry) => entry.require)
rmSync(join(dist, 'cjs'), { recursive: true, force: true })
await build({
  input: Object.fromEntries(
    required.map((entry) => [basename(entry.require, '.cjs'), join(dist, '..', entry.default)]),
  ),
  platform: 'node',
  output: {
    dir: join(dist, 'cjs'),
    format: 'cjs',
    entryFileNames: '[name].cjs',
    chunkFileNames: '[name]-[hash].cjs',
    comments: { jsdoc: false },
  },
  logLevel: 'warn',
})

async function bundleProgram(entries) {
  await build({
    input: Object.fromEntries(entries.map((name) => [basename(name), join(dist, `${name}.js`)])),
    external: (name) => !name.startsWith('.') && !isAbsolute(name),
    platform: 'node',
    transform: { inject: IMPORTED_GLOBALS },
    output: {
      dir: outdir,
      format: 'esm',
      entryFileNames: '[name].js',
      chunkFileNames: '[name]-[hash].js',
      sourcemap: true,
      comments: { jsdoc: false },
    },
    logLevel: 'warn',
  })
}
