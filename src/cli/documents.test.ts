/** Static checks of the docs: what they name exists, and code blocks are annotated. *.docs.test.ts run the blocks. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { resolveConfig } from '../server/config.ts'
import {
  blocksOfPage,
  type CodeBlock,
  indentedBlocks,
  pagePaths,
  problemOf,
} from '../testing/docs/code-blocks.ts'
import { projectRoot } from '../testing/project-root.ts'
import { filesBelow } from '../testing/source-tree.ts'

const root = projectRoot()

const documents = pagePaths(root)
const blocks = documents.flatMap((page) => blocksOfPage(root, page))
const testFiles = filesBelow(root, 'src').filter((path) => path.endsWith('.test.ts'))

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const locationOf = ({ page, line }: CodeBlock): string => `${page}:${line}`
const marked = (mark: string): CodeBlock[] => blocks.filter(({ marks }) => marks.includes(mark))

describe('blocks of the documents', () => {
  test('have a language, and marks that mean something', () => {
    assert.ok(blocks.length > 60)
    const problems = blocks.flatMap((block) => {
      const problem = problemOf(block)
      return problem === null ? [] : [`${locationOf(block)}: ${problem}`]
    })
    assert.deepEqual(problems, [])
  })

  test('stand in fences, where they are seen', () => {
    assert.deepEqual(
      documents.flatMap((page) => indentedBlocks(page, read(page))),
      [],
    )
  })

  test('of configuration are settings of a node', () => {
    const toml = blocks.filter(({ language }) => language === 'toml')
    assert.ok(toml.length > 1)
    for (const block of toml) {
      const sources = {
        flags: { config: 'file' },
        env: { KVORUM_INSECURE: 'true' },
        readFile: () => block.text,
      }
      assert.doesNotThrow(() => resolveConfig(sources), locationOf(block))
    }
  })

  test('of alerts are the rules that are shipped', () => {
    const rules = read('deploy/prometheus/alerts.yml')
    for (const block of blocks.filter(({ language }) => language === 'promql')) {
      assert.ok(rules.includes(`expr: '${block.text.trim()}'`), locationOf(block))
    }
  })

  test('of a checkout name npm scripts, test files, and words and flags of the programs', () => {
    const shown = marked('checkout').flatMap(({ text }) => text.trim().split('\n'))
    const named = documents.flatMap((page) => [
      ...read(page).matchAll(/`(npm (?:run|test|start)\b[^`\n]*)`/g),
    ])
    const commands = [...shown, ...named.map((match) => match[1] ?? '')]
    assert.ok(shown.length > 10 && named.length > 10)
    assert.deepEqual(commands.flatMap(checkoutProblems), [])
  })

  test('of Docker name services, containers, networks and files that exist', () => {
    const { version } = JSON.parse(read('package.json')) as { version: string }
    assert.ok(read('deploy/docker/Dockerfile').includes(`org.opencontainers.image.version="${version}"`))
    const compose = read('deploy/docker/compose.yaml')
    const texts = marked('docker').map(({ text }) => text)
    assert.ok(texts.length > 0)
    for (const text of texts) {
      for (const [name = ''] of text.matchAll(/\b(?:simple-)?kv-node\d\b/g))
        assert.ok(compose.includes(name), name)
      for (const [, network = ''] of text.matchAll(/\bsimple-kv_([\w-]+)/g))
        assert.ok(compose.includes(network), network)
      for (const [, folder = ''] of text.matchAll(/^cd (\S+)/gm))
        assert.ok(existsSync(join(root, folder)), folder)
    }
  })
})

test('documents that sources, messages and scripts name exist', () => {
  const paths = ['src', 'scripts', 'deploy', 'bin'].flatMap((folder) => filesBelow(root, folder))
  const named = [...paths, 'kv-cli.sh'].flatMap((path) => {
    return [...read(path).matchAll(/\bdocs\/[\w/-]+\.md\b/g)].map(([page]) => page)
  })
  assert.ok(named.length > 30)
  assert.deepEqual(
    named.filter((page) => !documents.includes(page)),
    [],
  )
})

test('source files that documents name exist', () => {
  const paths = [...['src', 'scripts', 'examples'].flatMap((folder) => filesBelow(root, folder)), 'kv-cli.sh']
  const named = documents.flatMap((page) => {
    return [...read(page).matchAll(/`([\w./-]+\.(?:ts|mjs|sh))`/g)].map(([, name = '']) => ({ page, name }))
  })
  assert.ok(named.length > 30)
  assert.deepEqual(
    named.filter(({ name }) => !paths.some((path) => `/${path}`.endsWith(`/${name}`))),
    [],
  )
})

test('folders that the pages about the source name exist', () => {
  const paths = [...filesBelow(root, 'src'), ...documents]
  const inside = documents.filter((page) => page.startsWith('docs/internals/'))
  const named = inside.flatMap((page) =>
    [...read(page).matchAll(/`((?:[\w-]+\/)+)`/g)].map(([, name = '']) => name),
  )
  assert.ok(named.length > 30)
  assert.deepEqual(
    named.filter((name) => !paths.some((path) => `/${path}`.includes(`/${name}`))),
    [],
  )
})

/** Returns whatever `npm run NAME -- words --flags` refers to that does not exist. */
function checkoutProblems(command: string): string[] {
  const scripts = (JSON.parse(read('package.json')) as { scripts: Record<string, string> }).scripts
  const [npm, ...words] = command.replace(/\s+#.*$/, '').split(/\s+/)
  if (npm === '.ci/run') return []
  const name = words[0] === 'run' ? words[1] : words[0]
  const script = scripts[name ?? '']
  if (npm !== 'npm' || script === undefined) return [`${command}: no such npm script`]
  const given = words.includes('--') ? words.slice(words.indexOf('--') + 1) : []
  const literal = given.filter((word) => !/^(\d+|[A-Z]+|…)$/.test(word))
  const isFile = (word: string): boolean => script.includes('scripts/test.mjs') && !word.startsWith('--')
  const missing = literal.filter((word) => isFile(word) && !testFiles.some((path) => path.includes(word)))
  if (missing.length > 0) return missing
  const [, program, own] = /run\.mjs src\/(\S+)\.ts ?(\S+)?/.exec(script) ?? []
  const tool =
    program === 'tools/main' ? (own ?? (literal[0] === given[0] ? literal.shift() : undefined)) : undefined
  const entry = tool === undefined ? program : `tools/${tool}`
  const path = entry === undefined ? /scripts\/\S+\.mjs/.exec(script)?.[0] : `src/${entry}.ts`
  const source = path === undefined ? '' : read(path)
  const names = literal.filter((word) => !isFile(word)).map((word) => word.replace(/^--/, ''))
  return names
    .filter((word) => !new RegExp(`(['"\\s{,]|--)${word}\\b`).test(source))
    .map((word) => `${command}: no ${word}`)
}
