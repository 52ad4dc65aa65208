/**
 * Bundles the program's sources into a few files in dist/program/, because loading a thousand modules would take most of
 * a node's start-up time. Their bytecode is stored in dist/code-cache/, which is not part of the package.
 *
 * It also writes a CommonJS copy of the public modules to dist/cjs/, for loaders such as Jest's whose require() cannot
 * load ES modules. Node.js itself never uses the copy, because package.json lists "module-sync" first.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { basename, isAbsolute, join } from 'node:path'
import { build } from 'rolldown'
import { bundleConsole, licenses } from './bundle-console.mjs'
import { chunkScripts } from './chunk-scripts.mjs'

const PROGRAMS = ['cli/main', 'server/embedded-main']
/** Each of these becomes one ES module without chunks. Worker threads find theirs with siblingModule(). */
const MODULES = [
  'server/chunk-loader',
  'server/job-catalog',
  'server/file-job-catalog',
  'server/seams/jobs-worker',
  'server/seams/log-writer-worker',
  'server/seams/read-ahead-worker',
  'server/seams/read-watch-worker',
]

/** Every start loads these packages. All others stay in node_modules/. */
const BUNDLED_PACKAGES = ['aws4fetch', 'commander', 'fastify', 'fflate', 'pino', 're2js', 'smol-toml']
/** Fastify loads these only for schemas and injected requests. */
const UNUSED_PACKAGES = ['@fastify/ajv-compiler', '@fastify/fast-json-stringify-compiler', 'light-my-request']

/** Node.js defines these globals as getters, which it calls on every use. An import is a plain constant. */
const IMPORTED_GLOBALS = {
  Buffer: ['node:buffer', 'Buffer'],
  performance: ['node:perf_hooks', 'performance'],
}

const source = join(import.meta.dirname, '..', 'src')
const dist = join(import.meta.dirname, '..', 'dist')
const outdir = join(dist, 'program')

const { output: chunks } = await bundle(PROGRAMS, '.chunk.js', [chunkScripts])
for (const chunk of chunks) if (chunk.isEntry) writeEntry(chunk)
writeFileSync(join(outdir, 'licenses.txt'), licenses(chunks.flatMap((chunk) => chunk.moduleIds)))
for (const name of MODULES) await bundle([name], '.js')
const { fillCache } = await import('../dist/program/chunk-loader.js')
fillCache()
await bundleConsole(join(outdir, 'console'))

const { exports, peerDependencies = {} } = JSON.parse(readFileSync(join(dist, '..', 'package.json'), 'utf8'))
const required = [...Object.values(exports), exports['.'].browser].filter((entry) => entry.require)
await build({
  input: Object.fromEntries(
    required.map((entry) => [basename(entry.require, '.cjs'), join(dist, '..', entry.default)]),
  ),
  external: Object.keys(peerDependencies),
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

function bundle(entries, suffix, plugins = []) {
  return build({
    input: Object.fromEntries(entries.map((name) => [basename(name), join(source, `${name}.ts`)])),
    external: isExternal,
    platform: 'node',
    // Types are only erased, as when Node.js runs the sources in tests.
    tsconfig: false,
    transform: { inject: IMPORTED_GLOBALS, typescript: { onlyRemoveTypeImports: true } },
    plugins,
    output: {
      dir: outdir,
      format: 'esm',
      entryFileNames: `[name]${suffix}`,
      chunkFileNames: `[name]-[hash]${suffix}`,
      // V8 keeps the source in memory, with two bytes for every character if a single one needs them.
      charset: 'ascii',
      comments: { jsdoc: false },
    },
    logLevel: 'warn',
  })
}

function isExternal(name, importer) {
  if (name.startsWith('.') || isAbsolute(name)) return false
  return importer.startsWith(source) ? !BUNDLED_PACKAGES.includes(name) : UNUSED_PACKAGES.includes(name)
}

/** Writes the ES module through which an entry chunk is imported or run. */
function writeEntry({ name, fileName, exports }) {
  const lines = [
    "import { load } from './chunk-loader.js'",
    `export const { ${exports.join(', ')} } = await load('./${fileName}')`,
  ]
  writeFileSync(join(outdir, `${name}.js`), `${lines.join('\n')}\n`)
}
