/**
 * Structural checks that the compiler and the linter cannot make: layers, purity, file sizes, comments, unused files
 * and documentation. A failure lists every violation.
 */
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path'
import { describe, test } from 'node:test'
import { projectRoot } from './testing/project-root.ts'
import type { SourceFile } from './testing/source-tree.ts'
import {
  codeOnly,
  filesBelow,
  importCycles,
  localImports,
  namedFiles,
  readSources,
} from './testing/source-tree.ts'

const root = projectRoot()
const sources = readSources(root)
const program = sources.filter((file) => !file.isTest)

const CORE = ['lib', 'protocol', 'sql', 'raft', 'engine', 'storage', 'transport']
const NODE = ['api', 'replica', 'services', 'backup', 'parquet', 'topics', 'query', 'files', 'node']

/** What a layer may import, besides itself. */
const LAYERS: Readonly<Record<string, readonly string[]>> = {
  lib: [],
  protocol: ['lib'],
  raft: ['lib', 'protocol'],
  lua: ['lib', 'protocol'],
  sql: ['lib', 'protocol'],
  engine: ['lib', 'protocol', 'lua', 'sql'],
  storage: ['lib', 'protocol', 'raft', 'engine'],
  transport: ['lib', 'protocol', 'raft', 'engine'],
  api: CORE,
  replica: [...CORE, 'api'],
  // These work on a Raft group through api/group.ts and cannot reach into its replica.
  services: [...CORE, 'api'],
  backup: [...CORE, 'api'],
  parquet: [...CORE, 'api'],
  topics: [...CORE, 'api'],
  query: [...CORE, 'api', 'parquet', 'topics'],
  // An upload is authorized as the statement that stores it.
  files: [...CORE, 'api', 'parquet', 'query'],
  node: [...CORE, ...NODE],
  frontends: [...CORE, 'api'],
  client: ['lib', 'protocol'],
  console: ['lib', 'protocol', 'client'],
  server: [...CORE, ...NODE, 'frontends'],
  // What commands need to work with a running cluster. It reads the files that a node on this machine has written.
  remote: [...CORE, 'api', 'frontends', 'client', 'server'],
  // `restore --missing` opens a backup as a node in its own process.
  transfer: [...CORE, ...NODE, 'client', 'server', 'remote'],
  // The command line starts the server in its own process, so it may import it.
  cli: [...CORE, ...NODE, 'frontends', 'client', 'server', 'remote', 'transfer'],
  // It runs in the application's process, so it shares only types with the server.
  embedded: ['lib', 'client', 'remote', 'cli'],
  testing: [...CORE, ...NODE, 'frontends', 'client', 'console', 'embedded'],
  // Benchmarks and development tools. Nothing imports them.
  tools: [
    ...CORE,
    ...NODE,
    'lua',
    'frontends',
    'client',
    'server',
    'remote',
    'transfer',
    'cli',
    'embedded',
    'testing',
  ],
}
/**
 * Imports of types that may cross layers: transport/network.ts uses the callback type of storage/disk.ts, and
 * console/wire.ts describes the responses of the console's routes.
 */
const TYPES_BESIDE: Readonly<Record<string, readonly string[]>> = {
  transport: ['storage'],
  frontends: ['console'],
  embedded: ['server'],
}

/** The parts of sql/ that log replay depends on. The rest runs only on the gateway node, and may change freely. */
const FROZEN_SQL = [
  'collation/',
  'environment.ts',
  'errors/',
  'executor/pipeline/',
  'expression/',
  'functions/',
  'names/',
  'rows/',
  'schema/',
  'types/',
  'write-format/',
]
/** These lie beside their frozen relatives, although no replica uses them. */
const NOT_FROZEN_SQL = [
  'functions/set-returning.ts',
  'schema/collations.ts',
  'schema/routine-signature.ts',
  'schema/view-table.ts',
  'expression/routine-access.ts',
  'types/postgres/binary-form.ts',
  'types/postgres/type-names.ts',
]

/** The constants of old cluster versions. The frozen part of sql/ may import them, although it lies below engine/. */
const OLD_VERSIONS = 'src/engine/history/versions.ts'
/** What else may import them: apply, restore, and the test support for old data. */
const READS_OLD_DATA = [
  'src/engine/',
  'src/node/restore/',
  'src/testing/engine/',
  'src/testing/released/',
  'src/cli/released-data.long.test.ts',
  'src/tools/released-record.ts',
]

/** The parts of query/, from the bottom. A part may import those of earlier lines, but none of its own line. */
const QUERY_LAYERS: readonly (readonly string[])[] = [
  ['runtime', 'effect.ts', 'parse-message.ts'],
  ['privileges'],
  ['locks', 'statistics'],
  ['host.ts', 'waits.ts'],
  ['scans'],
  ['transaction/state', 'shards'],
  ['session'],
  ['call.ts', 'gateway-times.ts'],
  ['authorization.ts', 'execute-as.ts', 'file-placeholders.ts'],
  ['authorize-change.ts', 'code-actor.ts', 'newest-grants.ts'],
  ['plan-cache.ts', 'system'],
  ['catalogs'],
  ['gateway-context.ts', 'results'],
  ['backfill', 'replication', 'sequences'],
  ['vectors'],
  ['reads', 'transaction', 'live'],
  ['home'],
  ['write'],
  ['long-values'],
  ['explain.ts'],
  ['execute.ts'],
  ['schema'],
  [
    'accounts',
    'check',
    'export-statements',
    'maintenance',
    'routines',
    'session-statements',
    'topic-statements',
  ],
  ['roles'],
  ['policies', 'forwarding'],
  ['statements'],
  ['connection'],
  ['request'],
  ['query-service.ts'],
]

const PURE = ['lib', 'protocol', 'raft', 'lua', 'sql', 'engine']
const WITHOUT_PROMISES = [...PURE, 'storage', 'transport', ...NODE]
const LINE_COLUMNS = 120
const FILE_LINES = 1000

function layerOf(path: string): string {
  return path.split('/')[1] ?? ''
}

function isFrozen(path: string): boolean {
  const isIn = (parts: readonly string[]) => parts.some((part) => path.startsWith(`src/sql/${part}`))
  return isIn(FROZEN_SQL) && !isIn(NOT_FROZEN_SQL)
}

/** The programs that tests start may import any layer. */
function isEntryPoint(path: string): boolean {
  return /^src\/testing\/.*-main\.ts$/.test(path)
}

/** Fails with every finding, one per line. */
function none(findings: readonly string[]): void {
  assert.ok(findings.length === 0, `${findings.length} found:\n  ${findings.join('\n  ')}`)
}

/** The matches of a pattern in a file's code, without its comments and strings. */
function matches(file: SourceFile, pattern: RegExp): string[] {
  return codeOnly(file.text)
    .split('\n')
    .flatMap((line, index) => {
      const match = pattern.exec(line)
      return match === null ? [] : [`${file.path}:${index + 1}: ${match[0].trim()}`]
    })
}

describe('layers', () => {
  test('every file belongs to a layer', () => {
    none(program.filter((file) => LAYERS[layerOf(file.path)] === undefined).map((file) => file.path))
  })

  test('imports only point down', () => {
    none(
      sources
        .filter((file) => LAYERS[layerOf(file.path)] !== undefined)
        .flatMap((file) => {
          const layer = layerOf(file.path)
          const allowed = [
            layer,
            ...(LAYERS[layer] ?? []),
            ...(file.isTest ? ['testing', ...(NODE.includes(layer) ? NODE : [])] : []),
          ]
          return localImports(file)
            .filter(({ path }) => path !== OLD_VERSIONS)
            .filter((entry) => {
              const target = layerOf(entry.path)
              const beside = entry.typeOnly && (file.isTest || (TYPES_BESIDE[layer] ?? []).includes(target))
              return !allowed.includes(target) && !beside && !isEntryPoint(file.path)
            })
            .map((entry) => `${file.path} imports ${entry.path}`)
        }),
    )
  })

  test('the engine reaches exactly the frozen parts of sql/', () => {
    const imports = program
      .filter(({ path }) => layerOf(path) === 'engine' || isFrozen(path))
      .flatMap((file) => localImports(file).map(({ path }) => ({ from: file.path, to: path })))
    const reached = new Set(imports.map(({ to }) => to))
    none([
      ...imports
        .filter(({ to }) => layerOf(to) === 'sql' && !isFrozen(to))
        .map(({ from, to }) => `${from} runs at apply, but imports ${to}`),
      ...program
        .filter(({ path }) => isFrozen(path) && !reached.has(path))
        .map(({ path }) => `${path} is in a frozen folder, but the engine does not use it`),
    ])
  })

  test('only what reads old data imports a cluster version up to the minimum', () => {
    none(
      sources
        .filter(({ path }) => !isFrozen(path) && !READS_OLD_DATA.some((part) => path.startsWith(part)))
        .filter((file) => localImports(file).some(({ path }) => path === OLD_VERSIONS))
        .map(({ path }) => `${path} imports ${OLD_VERSIONS}`),
    )
  })

  test('imports between the parts of query/ only point down', () => {
    const partOf = (path: string): string => /^src\/query\/(transaction\/state|[^/]+)/.exec(path)?.[1] ?? ''
    const heightOf = (path: string): number => QUERY_LAYERS.findIndex((parts) => parts.includes(partOf(path)))
    const files = program.filter(({ path }) => layerOf(path) === 'query')
    none(files.filter(({ path }) => heightOf(path) < 0).map(({ path }) => `${path} is not in QUERY_LAYERS`))
    none(
      files.flatMap((file) =>
        localImports(file)
          .filter(({ path }) => layerOf(path) === 'query' && partOf(path) !== partOf(file.path))
          .filter(({ path }) => heightOf(path) >= heightOf(file.path))
          .map(({ path }) => `${file.path} imports ${path}`),
      ),
    )
  })

  test('a running node enters replica/ only through RaftGroup', () => {
    const entrances = ['raft-group', 'timing', 'apply-trace'].map((name) => `src/replica/${name}.ts`)
    // These work on the files of a node that is not running.
    const offline = /^src\/node\/(restore|inspect)\//
    none(
      program
        .filter(({ path }) => !['replica', 'testing', 'tools'].includes(layerOf(path)) && !offline.test(path))
        .flatMap((file) => [
          ...localImports(file)
            .filter(({ path }) => layerOf(path) === 'replica' && !entrances.includes(path))
            .map(({ path }) => `${file.path} imports ${path}`),
          ...matches(file, /\bgroup\.replica\b/),
        ]),
    )
  })

  test('only node/ opens the log of a fixed group', () => {
    none(
      program
        .filter(({ path }) => !['node', 'testing', 'tools'].includes(layerOf(path)))
        .flatMap((file) => matches(file, /\.group\((\d|META_GROUP)/)),
    )
  })

  test('value imports make no cycles', () => {
    none(importCycles(sources).map((cycle) => cycle.join(' -> ')))
  })

  test('type imports make no cycles either', () => {
    const exempt = [
      // Lua's values, tables and machine are recursive by nature.
      'src/lua/',
      // A blocked client and the queues that it is in refer to each other, and so do a replica and its loop.
      'src/services/blocking/waiter.ts',
      'src/replica/replica-loop.ts',
      'src/testing/',
      'src/tools/',
    ]
    const files = program.filter(({ path }) => !exempt.some((prefix) => path.startsWith(prefix)))
    none(importCycles(files, true).map((cycle) => cycle.join(' -> ')))
  })

  test('pure layers import no built-in module', () => {
    const exempt = [
      'src/lib/crc32.ts',
      'src/lib/digests.ts',
      'src/sql/functions/postgres/pgcrypto.ts',
      'src/sql/functions/postgres/text-search/stemmers.ts',
    ]
    none(
      program
        .filter((file) => PURE.includes(layerOf(file.path)) && !exempt.includes(file.path))
        .flatMap((file) =>
          file.imports
            .filter((entry) => !entry.from.startsWith('.') && entry.from !== 're2js')
            .map((entry) => `${file.path}: ${entry.from}`),
        ),
    )
  })

  test('below the server nothing reads a clock, draws randomness or touches the process but through a seam', () => {
    const names = 'Date|performance|setTimeout|setInterval|setImmediate|queueMicrotask|process'
    const impure = new RegExp(`(?<![.\\w#'])(${names})\\b(?=[.(])|\\bMath\\.random\\b`)
    none(
      program
        .filter((file) => WITHOUT_PROMISES.includes(layerOf(file.path)))
        .flatMap((file) => matches(file, impure)),
    )
  })

  test('below the server nothing reaches files or the network but through a seam', () => {
    const real = /^node:(fs|net|http|https|dgram|tls|child_process|worker_threads|timers|os)\b/
    none(
      program
        .filter((file) => WITHOUT_PROMISES.includes(layerOf(file.path)))
        .flatMap((file) =>
          file.imports.filter((entry) => real.test(entry.from)).map((entry) => `${file.path}: ${entry.from}`),
        ),
    )
  })

  test('the layers below the frontends use callbacks, not promises', () => {
    const promise = /(?<![.\w])(Promise|async|await)\b/
    none(
      program
        .filter((file) => WITHOUT_PROMISES.includes(layerOf(file.path)))
        .flatMap((file) => matches(file, promise)),
    )
  })
})

describe('files', () => {
  test('every file opens with a comment that says what it is', () => {
    none(sources.filter((file) => !file.text.startsWith('/**')).map((file) => file.path))
  })

  test('no file is too long', () => {
    none(
      sources
        .filter((file) => file.lines.length > FILE_LINES)
        .map((file) => `${file.path}: ${file.lines.length} lines`),
    )
  })

  test('no line is too long', () => {
    none(
      sources.flatMap((file) =>
        file.lines.flatMap((line, index) => (isTooLong(line) ? [`${file.path}:${index + 1}`] : [])),
      ),
    )
  })

  test('nothing is left to do, and nothing is switched off', () => {
    // The words are split so that this file does not match itself.
    const marks = ['TO' + 'DO', 'FIX' + 'ME', 'XX' + 'X', 'HA' + 'CK'].join('|')
    const words = new RegExp(`\\b(${marks})\\b|@ts-${'(ignore|expect-error|nocheck)'}`)
    none(
      sources.flatMap((file) =>
        file.lines.flatMap((line, index) =>
          words.test(line) ? [`${file.path}:${index + 1}: ${line.trim()}`] : [],
        ),
      ),
    )
  })

  test('only the command line, tools and entry points use the console', () => {
    none(
      program
        .filter(({ path }) => !['cli', 'tools'].includes(layerOf(path)) && !path.endsWith('-main.ts'))
        .flatMap((file) => matches(file, /\bconsole\.\w+/)),
    )
  })

  test('every file is used', () => {
    const entries = [
      'src/cli/main.ts',
      'src/client/index.ts',
      'src/client/compat/index.ts',
      'src/client/link/node-socket-absent.ts',
      'src/client/react/index.ts',
      'src/embedded/index.ts',
      'src/console/main.tsx',
      'src/server/chunk-loader.ts',
      'src/tools/main.ts',
    ]
    const used = new Set(
      sources.flatMap((file) => [...localImports(file).map((entry) => entry.path), ...namedFiles(file)]),
    )
    none(
      program
        .map((file) => file.path)
        .filter((path) => !used.has(path) && !entries.includes(path) && !path.endsWith('-main.ts')),
    )
  })

  test("no two exported types have one name, except the client's public ones", () => {
    const declared = program
      .filter(({ path }) => layerOf(path) !== 'client')
      .flatMap(({ path, text }) =>
        [...text.matchAll(/^export (?:type|interface|class) (\w+)/gm)].map(([, name]) => ({ name, path })),
      )
    const last = new Map(declared.map(({ name, path }) => [name, path]))
    none(
      declared
        .filter(({ name, path }) => last.get(name) !== path)
        .map(({ name, path }) => `${name}: ${path}, ${last.get(name)}`),
    )
  })

  test('classes inherit from nothing but Error', () => {
    none(program.flatMap((file) => matches(file, /\bclass \w+(<[^>]+>)? extends (?!Error\b)\w+/)))
  })
})

describe('documents', () => {
  const documents = [
    'README.md',
    'CHANGELOG.md',
    'CONTRIBUTING.md',
    ...filesBelow(root, 'docs').filter((path) => path.endsWith('.md')),
  ]
  const texts = new Map(documents.map((path) => [path, readFileSync(join(root, path), 'utf8')]))

  test('links lead somewhere', () => {
    none(documents.flatMap((path) => brokenLinks(path, texts.get(path) ?? '')))
  })

  test('paths named in documents exist', () => {
    const named = /`((?:src|scripts|docs|bin)\/[\w./-]*[\w/])`/g
    none(
      documents.flatMap((path) =>
        [...(texts.get(path) ?? '').matchAll(named)]
          .filter((match) => !existsSync(join(root, match[1] ?? '')))
          .map((match) => `${path} names ${match[1]}`),
      ),
    )
  })

  test('each has one title', () => {
    none(
      documents.filter((path) => {
        const prose = (texts.get(path) ?? '').replace(/^```[\s\S]*?^```/gm, '')
        return [...prose.matchAll(/^# /gm)].length !== 1
      }),
    )
  })

  test('every dependency has its reason in docs/dependencies.md', () => {
    const text = texts.get('docs/dependencies.md') ?? ''
    none(dependencyNames().filter((name) => !text.includes(`\`${name}\``)))
  })

  test('the glossary defines each term once, in alphabetical order, and only terms that the source uses', () => {
    const glossary = texts.get('docs/reference/glossary.md') ?? ''
    const words = [...glossary.matchAll(/^\| ([\w ]+) \| \S/gm)].map((match) => match[1] ?? '').slice(1)
    assert.ok(words.length > 30)
    assert.deepEqual(
      words,
      [...new Set(words)].sort((a, b) => a.toLowerCase().localeCompare(b.toLowerCase())),
    )
    none(
      words.filter(
        (word) => !program.some(({ text }) => new RegExp(word.replace(' ', ' ?'), 'i').test(text)),
      ),
    )
  })

  function brokenLinks(path: string, text: string): string[] {
    const links = [...text.matchAll(/\]\(([^)\s]+)\)/g)].map((match) => match[1] ?? '')
    return links
      .filter((link) => !/^[a-z]+:/.test(link))
      .filter((link) => {
        const [file = '', anchor] = link.split('#')
        const target = file === '' ? path : normalize(join(dirname(path), file))
        if (!existsSync(join(root, target))) return true
        return anchor !== undefined && !anchorsOf(readFileSync(join(root, target), 'utf8')).includes(anchor)
      })
      .map((link) => `${path}: ${link}`)
  }
})

describe('docs/internals/spec.md', () => {
  const spec = readFileSync(join(root, 'docs/internals/spec.md'), 'utf8')
  const numbers = [...spec.matchAll(/^### ([A-Z]\d+) \S/gm)].map(([, rule = '']) => rule)

  test('has one heading for each rule, and every rule that is cited has one', () => {
    none(numbers.filter((rule, index) => numbers.indexOf(rule) !== index))
    const documents = filesBelow(root, 'docs').filter((path) => path.endsWith('.md'))
    const texts = documents.map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }))
    none(
      [...sources, ...texts].flatMap(({ path, text }) =>
        [...text.matchAll(/\b(?!P0|P50|P99)[CFGLMPQR]\d{1,2}\b/g)]
          .filter(([rule]) => !numbers.includes(rule))
          .map(([rule]) => `${path} cites ${rule}`),
      ),
    )
  })

  test('has only rules that a source and the title of a test cite', () => {
    const citedBy = (texts: readonly string[]) =>
      new Set(texts.flatMap((text) => text.match(/\b[A-Z]\d{1,2}\b/g) ?? []))
    const inSources = citedBy(program.map(({ text }) => text))
    const inTitles = citedBy(sources.filter(({ isTest }) => isTest).flatMap(({ text }) => titlesOf(text)))
    none(numbers.filter((rule) => !inSources.has(rule)).map((rule) => `no source cites ${rule}`))
    none(numbers.filter((rule) => !inTitles.has(rule)).map((rule) => `no test title cites ${rule}`))
  })

  test('is where comments lead: none cites a design that the repository does not hold', () => {
    none(
      sources.flatMap((file) =>
        file.lines.flatMap((line, index) =>
          /\bdesign (section )?[R\d]/i.test(line) ? [`${file.path}:${index + 1}: ${line.trim()}`] : [],
        ),
      ),
    )
  })
})

describe('package', () => {
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const lock = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'))

  test('versions are exact', () => {
    const all = { ...manifest.dependencies, ...manifest.devDependencies }
    none(
      Object.entries<string>(all)
        .filter(([, wanted]) => !/^(npm:\w+@)?\d+\.\d+\.\d+(-[\w.]+)?$/.test(wanted))
        .map(String),
    )
  })

  test('the lock file names no registry and no package with an install script', () => {
    const entries = Object.entries<Record<string, unknown>>(lock.packages)
    none(
      entries
        .filter(([path]) => path !== '')
        .filter(([, entry]) => entry.resolved !== undefined || entry.hasInstallScript === true)
        .map(([path]) => path),
    )
  })

  test('the lock file has every optional package, or npm ci refuses it (npm run lock)', () => {
    const wanted = Object.values<{ optionalDependencies?: object }>(lock.packages).flatMap((entry) =>
      Object.keys(entry.optionalDependencies ?? {}),
    )
    none(wanted.filter((name) => lock.packages[`node_modules/${name}`] === undefined))
  })
})

/** A string that is alone on its line is exempt, because the formatter cannot break it. */
function isTooLong(line: string): boolean {
  return [...line].length > LINE_COLUMNS && !/^\s*(\w+: |\? |: )?(['"`]).*\2,?$/.test(line)
}

/** Titles of tests and groups, template literals included. */
function titlesOf(text: string): string[] {
  return [...text.matchAll(/\b(?:test|extendedTest|it|describe)\(\s*(['"`])([\s\S]*?)\1/g)].map(
    (match) => match[2] ?? '',
  )
}

function dependencyNames(): string[] {
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  return Object.keys({ ...manifest.dependencies, ...manifest.devDependencies, ...manifest.overrides })
}

/** The anchors that GitHub generates for the headings. */
function anchorsOf(markdown: string): string[] {
  return [...markdown.matchAll(/^#+ (.+)$/gm)].map((match) =>
    (match[1] ?? '')
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\s_-]/gu, '')
      .trim()
      .replace(/\s/g, '-'),
  )
}
