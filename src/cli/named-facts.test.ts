/** Tests that the errors, commands, limits and cluster versions in the docs match the tables in the source. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ENGINE_LEVEL } from '../engine/level.ts'
import { errors } from '../protocol/errors.ts'
import { limits } from '../protocol/limits.ts'
import { pagePaths } from '../testing/docs/code-blocks.ts'
import { projectRoot } from '../testing/project-root.ts'
import { readSources } from '../testing/source-tree.ts'
import { publicSpecs } from './compatibility.ts'

const root = projectRoot()
const pages = pagePaths(root).map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }))
const rows = Object.entries(errors).map(([code, { resp, http }]) => ({ code, word: firstWord(resp), http }))

function textOf(path: string): string {
  return pages.find((page) => page.path === path)?.text ?? ''
}

function firstWord(text: string): string {
  return text.split(' ')[0] ?? ''
}

test('an error that is named with its HTTP status has that status', () => {
  const named = pages.flatMap(({ path, text }) =>
    [...text.matchAll(/`([A-Z_]+)\b[^`]*`\s\((\d{3}) over\sHTTP\)/g)].map((match) => {
      return { path, word: match[1] ?? '', http: Number(match[2]) }
    }),
  )
  assert.ok(named.length > 2)
  assert.deepEqual(
    named.filter(
      ({ word, http }) => !rows.some((row) => [row.code, row.word].includes(word) && row.http === http),
    ),
    [],
  )
})

test('words in capitals of runbooks are errors, commands, or what a node itself calls so', () => {
  const commands = publicSpecs().flatMap(({ name }) => name.toUpperCase().split(/[ |]/))
  const known = new Set([...rows.flatMap(({ code, word }) => [code, word]), ...commands])
  const program = readSources(root).filter(({ isTest, path }) => !isTest && !path.startsWith('src/testing/'))
  const isSaid = (word: string): boolean => program.some(({ text }) => text.includes(`'${word}'`))
  const named = pages
    .filter(({ path }) => path.startsWith('docs/runbooks/'))
    .flatMap(({ path, text }) =>
      [...text.matchAll(/`-?([A-Z][A-Z_]+)\b[^`]*`/g)].map((match) => ({ path, word: match[1] ?? '' })),
    )
  assert.ok(named.length > 8)
  assert.deepEqual(
    named.filter(({ word }) => !known.has(word) && !isSaid(word)),
    [],
  )
})

/** Patterns for limits that the docs repeat in prose. The capture group is the number. */
const REPEATED: readonly (readonly [keyof typeof limits, RegExp])[] = [
  ['keyBytes', /\bkeys (?:of|have up to) (\d+ KiB)/gi],
  ['valueBytes', /\bvalues? (?:of up to|up to|of|over|beyond) (\d+ MiB)/gi],
  ['jsonBodyBytes', /\b(?:JSON over|bodies of|requests of) (\d+ MiB)/g],
  ['trackedKeys', /\bremembers (\d[\d,]*) keys/g],
]
const UNITS: Readonly<Record<string, number>> = { KiB: 1024, MiB: 1024 ** 2, million: 1e6 }

test('limits that documents repeat are those of the table', () => {
  for (const [limit, pattern] of REPEATED) {
    const said = pages.flatMap(({ path, text }) =>
      [...text.replace(/\s+/g, ' ').matchAll(pattern)].map((match) => ({ path, said: match[1] ?? '' })),
    )
    assert.ok(said.length > 0, limit)
    assert.deepEqual(
      said.filter((one) => numberOf(one.said) !== limits[limit]),
      [],
      limit,
    )
  }
})

test('checks of readiness are explained in the metrics, and those in the runbook exist', () => {
  const source = ['status', 'group-status']
    .map((name) => readFileSync(join(root, `src/replica/${name}.ts`), 'utf8'))
    .join('')
  const checks = [...source.matchAll(/(?:\bcheck\(\s*|\{ name: )'(\w+)'/g)].map((match) => match[1] ?? '')
  const [, table = ''] =
    /^\| Check \|.*\n.*\n((?:\|.*\n)+)/m.exec(textOf('docs/operations/monitoring.md')) ?? []
  const explained = [...table.matchAll(/^\| `(\w+)`/gm)].map((match) => match[1] ?? '')
  assert.deepEqual(explained.sort(), [...checks].sort())
  const lines = textOf('docs/runbooks/KvorumNotReady.md').match(/^- `\w+`[^:]*:/gm) ?? []
  const named = lines.flatMap((line) => [...line.matchAll(/`(\w+)`/g)].map((match) => match[1] ?? ''))
  assert.ok(named.length > 4)
  assert.deepEqual(
    named.filter((name) => !checks.includes(name)),
    [],
  )
})

test('every engine level has a row in CHANGELOG.md', () => {
  const changelog = readFileSync(join(root, 'CHANGELOG.md'), 'utf8')
  assert.deepEqual(
    [...changelog.matchAll(/^\| (\d+) \| /gm)].map(([, level]) => Number(level)),
    Array.from({ length: ENGINE_LEVEL }, (_, index) => index + 1),
  )
})

/** '4,000,000', '10 million', '64 KiB'. */
function numberOf(text: string): number {
  const [, digits = '', unit = ''] = /^([\d,]*\d) ?(\w*)$/.exec(text) ?? []
  return Number(digits.replaceAll(',', '')) * (UNITS[unit] ?? 1)
}
