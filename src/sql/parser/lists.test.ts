/** The statements of grammar-lists.ts, whose stalls another test measures, go through every list of the parser. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { test } from 'node:test'
import { getCallSites } from 'node:util'
import { formsOf, POSTGRES_LISTS, QUERY_LISTS, withItems } from '../../testing/sql/grammar-lists.ts'
import { parse } from './parse.ts'
import { TokenReader } from './token-reader.ts'

/** It has a reader of its own, and its lists are not bound. */
const EXEMPT = 'replication-commands.ts'

test('each loop over commas has a statement', (t) => {
  const loops = readdirSync(import.meta.dirname)
    .filter((name) => name.endsWith('.ts') && !name.includes('.test.') && name !== EXEMPT)
    .flatMap((name) =>
      readFileSync(join(import.meta.dirname, name), 'utf8')
        .split('\n')
        .flatMap((line, at) => (/while \(.*take\(.,.\)/.test(line) ? `${name}:${at + 1}` : [])),
    )
  assert.ok(loops.length > 50)
  const reached = new Set<string>()
  const { take } = TokenReader.prototype
  t.mock.method(TokenReader.prototype, 'take', function (this: TokenReader, word: string) {
    if (word === ',')
      for (const { scriptName, lineNumber } of getCallSites(4))
        reached.add(`${basename(scriptName)}:${lineNumber}`)
    return take.call(this, word)
  })
  for (const form of formsOf(QUERY_LISTS + POSTGRES_LISTS)) {
    for (const dialect of ['postgres', 'classic'] as const) {
      try {
        parse(withItems(form, 2), dialect)
      } catch {
        // Most statements belong to one dialect, and some lists may not repeat an item.
      }
    }
  }
  assert.deepEqual(
    loops.filter((loop) => !reached.has(loop)),
    [],
  )
})
