/** Short fuzz tests. `npm run tool -- fuzz` runs the long version. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixtureFor, openFixture } from '../frontends/frontend-fixture.ts'
import { corpus } from './corpus.ts'
import { ListenerFuzz } from './listener-fuzz.ts'
import { ParserFuzz } from './parser-fuzz.ts'
import { PostgresFuzz } from './postgres-fuzz.ts'

const PARSER_CASES = 4_000
const LISTENER_CASES = 150

test('the parser takes any bytes, however they are cut', () => {
  const fuzz = new ParserFuzz(1)
  for (const text of corpus) fuzz.check(Buffer.from(text, 'latin1'))
  for (let i = 0; i < PARSER_CASES; i++) fuzz.step()
  assert.ok(fuzz.commands > PARSER_CASES / 2, `only ${fuzz.commands} commands were found`)
  assert.ok(fuzz.errors > PARSER_CASES / 20, `only ${fuzz.errors} streams were refused`)
})

test('a door outlives hostile connections and keeps nothing of them', async () => {
  const fixture = await openFixture()
  const fuzz = new ListenerFuzz(fixture, 2)
  for (let i = 0; i < LISTENER_CASES; i++) await fuzz.step()
  await fuzz.finish()
  await fixture.close()
})

test('P24: the PostgreSQL port answers any sequence of messages and keeps nothing of them', async (t) => {
  const fuzz = new PostgresFuzz(await fixtureFor(t, { postgresPort: 0 }), 3)
  for (let i = 0; i < LISTENER_CASES; i++) await fuzz.step()
  await fuzz.finish()
  assert.ok(fuzz.errors.size >= 10, `only ${[...fuzz.errors]} were seen`)
})
