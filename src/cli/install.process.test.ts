/**
 * Tests of the packed package, and of the install commands in README.md. Those commands use a repository with this
 * one's package.json, scripts and bin/, but one-line sources and no dependencies, so npm needs no registry.
 */

import assert from 'node:assert/strict'
import { isAscii } from 'node:buffer'
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, test } from 'node:test'
import { blocksOfPage } from '../testing/docs/code-blocks.ts'
import { lacksExecutables } from '../testing/processes/executables.ts'
import { installPackage, withoutNpm } from '../testing/processes/installed-package.ts'
import { projectRoot } from '../testing/project-root.ts'
import { testDirectory } from '../testing/test-directory.ts'

const root = projectRoot()
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
const { version } = manifest as { version: string }

/** The sources of what bin/kvorum.js runs and of what an application imports from the package. */
const SOURCES = {
  'src/cli/main.ts': `export function runCli(words: string[]): void { console.log('runs', words.at(-1)) }\n`,
  'src/client/tsconfig.json': readFileSync(join(root, 'src/client/tsconfig.json'), 'utf8'),
  'src/client/index.ts': `export const installed = true\n`,
  'src/client/web.ts': 'export const installed = true\n',
  'src/client/keys/index.ts': 'export const installed = true\n',
  'src/client/compat/index.ts': 'export const installed = true\n',
  'src/client/react/index.ts': 'export const installed = true\n',
  'src/embedded/index.ts': 'export const installed = true\n',
  'src/server/chunk-loader.ts': readFileSync(join(root, 'src/server/chunk-loader.ts'), 'utf8'),
  'src/server/code-cache.ts': readFileSync(join(root, 'src/server/code-cache.ts'), 'utf8'),
  'src/server/embedded-main.ts': 'export {}\n',
  'src/server/job-catalog.ts': 'export {}\n',
  'src/server/file-job-catalog.ts': 'export {}\n',
  'src/server/seams/jobs-worker.ts': 'export {}\n',
  'src/server/seams/log-writer-worker.ts': 'export {}\n',
  'src/server/seams/read-ahead-worker.ts': 'export {}\n',
  'src/server/seams/read-watch-worker.ts': 'export {}\n',
}
/** Dev dependencies: this checkout's compiler and bundler, and the Node.js types that the sources need. */
const TOOLS = { typescript: 'tools/typescript', rolldown: 'tools/rolldown', '@types/node': 'tools/types' }
const BUNDLER = join(root, 'node_modules/rolldown/dist/index.mjs')
const NODE_TYPES = join(root, 'node_modules/@types/node/index.d.ts')
const TOOL_FILES = {
  'tools/typescript/bin/tsc': `import ${JSON.stringify(join(root, 'node_modules/typescript/bin/tsc'))}\n`,
  'tools/rolldown/index.js': `export { build } from ${JSON.stringify(BUNDLER)}\n`,
  'tools/types/index.d.ts': `/// <reference path=${JSON.stringify(NODE_TYPES)} />\n`,
}

describe('npm installs the program', { skip: lacksExecutables('npm', 'git') ?? false }, () => {
  const home = testDirectory()
  const env = {
    ...withoutNpm(process.env),
    HOME: home,
    npm_config_offline: 'true',
    npm_config_cache: join(home, 'cache'),
  }
  makeRepository(join(home, 'kvorum'))

  const lines = blocksOfPage(root, 'README.md')
    .filter(({ marks }) => marks.includes('install'))
    .flatMap(({ text }) => text.trim().split('\n'))
  assert.ok(lines.length >= 2)
  for (const [index, line] of lines.entries()) {
    test(line, () => {
      const project = join(home, `project${index}`)
      mkdirSync(project)
      writeFileSync(join(project, 'package.json'), '{"private":true}')
      const run = (script: string) =>
        spawnSync('bash', ['-ec', script], { cwd: project, env, encoding: 'utf8' })
      const { status, stdout, stderr } = run(line)
      assert.equal(status, 0, stdout + stderr)
      assert.equal(run('npx kvorum hello').stdout, 'runs hello\n')
      assert.equal(
        run(`node -p "import('kvorum').then(console.log), ''"`).stdout.includes('installed: true'),
        true,
      )
      assert.ok(existsSync(join(project, 'node_modules/kvorum', manifest.types)))
      assert.ok(!existsSync(join(project, 'node_modules/kvorum/src')))
    })
  }

  test('but not globally from git, where npm would leave a dead link: it says what to do', () => {
    const args = ['install', '-g', '--prefix', join(home, 'global'), `git+file://${home}/kvorum`]
    const { status, stderr } = spawnSync('npm', args, { cwd: home, env, encoding: 'utf8' })
    assert.notEqual(status, 0)
    assert.match(stderr, /npm pack, then npm install -g/)
  })
})

test('the bundle is ASCII, which V8 stores with one byte per character', () => {
  const files = globSync('dist/program/*.js', { cwd: root })
  assert.notEqual(files.length, 0)
  assert.deepEqual(
    files.filter((file) => !isAscii(readFileSync(join(root, file)))),
    [],
  )
})

test('the real package runs with only the files that it ships', {
  skip: lacksExecutables('npm', 'tar') ?? false,
}, () => {
  const project = testDirectory()
  const modules = join(project, 'node_modules')
  const run = (command: string, ...args: string[]) =>
    execFileSync(command, args, {
      cwd: project,
      env: withoutNpm(process.env),
      encoding: 'utf8',
      stdio: 'pipe',
    })
  installPackage(root, project)
  assert.equal(run(process.execPath, join(modules, 'kvorum/bin/kvorum.js'), '--version').trim(), version)
  // kvorum/react is only for projects that have this peer dependency.
  symlinkSync(join(root, 'node_modules/react'), join(modules, 'react'))
  const imports = Object.keys(manifest.exports)
    .filter((entry) => !entry.endsWith('.json'))
    .map((entry) => `import 'kvorum${entry.slice(1)}'`)
  for (const condition of ['node', 'browser'])
    run(process.execPath, `--conditions=${condition}`, '--input-type=module', '-e', imports.join('\n'))
  // Node.js must load one copy for both forms, or instanceof would fail. Other loaders get the CommonJS copy.
  const isSame = `import('kvorum').then((it) => console.log(it.KvorumError === require('kvorum').KvorumError))`
  assert.equal(run(process.execPath, '-e', isSame), 'true\n')
  const requires = imports.map((line) => line.replace(/import (.*)/, 'require($1)'))
  for (const condition of ['node', 'browser'])
    run(
      process.execPath,
      `--conditions=${condition}`,
      '--no-experimental-require-module',
      '-e',
      requires.join('\n'),
    )
})

test('types are found without "exports", too, as moduleResolution node10 looks for them', () => {
  const { exports, types, typesVersions } = manifest
  assert.equal(types, exports['.'].types)
  for (const [name, { types: wanted }] of Object.entries<{ types?: string }>(exports)) {
    if (wanted === undefined || name === '.') continue
    assert.deepEqual(typesVersions['*'][name.replace('./', '')], [wanted])
  }
})

function makeRepository(folder: string): void {
  for (const name of ['bin', 'scripts', 'tsconfig.json', '.npmrc', '.gitignore', 'README.md', 'LICENSE'])
    cpSync(join(root, name), join(folder, name), { recursive: true })
  const tools = Object.entries(TOOLS)
  const devDependencies = Object.fromEntries(tools.map(([name, place]) => [name, `file:${place}`]))
  const packages = tools.flatMap(([name, place]) => [
    [`node_modules/${name}`, { resolved: place, link: true }],
    [place, { name, version, dev: true }],
  ])
  const files = {
    ...SOURCES,
    ...TOOL_FILES,
    ...Object.fromEntries(
      tools.map(([name, place]) => [
        `${place}/package.json`,
        JSON.stringify({
          name,
          version,
          type: 'module',
          ...(name === 'rolldown' && { exports: './index.js' }),
        }),
      ]),
    ),
    'package.json': JSON.stringify({ ...manifest, dependencies: {}, devDependencies }),
    'package-lock.json': JSON.stringify({
      lockfileVersion: 3,
      packages: { '': { name: manifest.name, version, devDependencies }, ...Object.fromEntries(packages) },
    }),
  }
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  const git = (...args: string[]) => execFileSync('git', ['-C', folder, ...args])
  git('init', '-q')
  git('add', '-A')
  git('-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '-qm', `kvorum ${version}`)
}
