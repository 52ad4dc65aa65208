/** No list of the SQL grammar stalls a node for long, whether it is refused or has the largest accepted size. */
import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { extendedTest } from '../testing/extended.ts'
import { realClock } from '../testing/frontends/real-clock.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'
import {
  formsOf,
  LIST_SCHEMA,
  mostItems,
  mostParsedItems,
  POSTGRES_LISTS,
  QUERY_LISTS,
  withItems,
} from '../testing/sql/grammar-lists.ts'

/** The aim is 250 ms. A machine's speed varies by half, and this process collects garbage on one thread. */
const STALL_MS = 400
/** ORMs send 30,000 conditions such as `id = 1`, so these have a higher limit, and they are bound in one pass. */
const KEY_MATCHES = /«.*\b(?:a|id) = #/
const KEY_MATCHES_STALL_MS = 600
/** A collection of earlier garbage, or code that is not compiled yet, can slow down one attempt. */
const ATTEMPTS = 3
const IN_GATE = [
  'SELECT id FROM t ORDER BY «a + #»',
  'SELECT count(*) FROM t GROUP BY «a + #»',
  'SELECT id FROM t WHERE «a = #¦ OR »',
  'DROP TABLE IF EXISTS «n#»',
  "INSERT INTO t (id, a, s) VALUES «(100#, #, 'a')»",
]

/** A time slice ends only on a clock that advances. */
const session = new LocalSession(new SqlNode({ clock: realClock }).withBackfill())
before(async () => assert.ok('rows' in (await session.query(LIST_SCHEMA))))

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

async function query(text: string): Promise<string> {
  const answer = await session.query(text)
  return 'error' in answer ? `${answer.error.C}` : ''
}

async function prepare(text: string): Promise<string> {
  const connection = await session.connection()
  return new Promise((resolve) => connection.prepare('', text, [], (error) => resolve(error?.code ?? '')))
}

/** Returns the most CPU time of one event-loop iteration, and the SQLSTATE of a failure. */
async function run(text: string, send = query): Promise<{ stallMs: number; state: string }> {
  await session.query('BEGIN')
  let [lastMs, stallMs] = [cpuMs(), 0]
  const sample = (): void => {
    const nowMs = cpuMs()
    stallMs = Math.max(stallMs, nowMs - lastMs)
    lastMs = nowMs
  }
  const timer = setInterval(sample, 1)
  const state = await send(text)
  clearInterval(timer)
  sample()
  await session.query('ROLLBACK; DEALLOCATE ALL')
  return { stallMs, state }
}

async function check(form: string, send = query): Promise<void> {
  const mostMs = KEY_MATCHES.test(form) ? KEY_MATCHES_STALL_MS : STALL_MS
  const usual = await run(withItems(form, 2), send)
  assert.doesNotMatch(usual.state, /^(XX|54)/)
  const stateAt = async (count: number): Promise<string> => {
    const text = withItems(form, count)
    let best = await run(text, send)
    for (let attempt = 1; attempt < ATTEMPTS && best.stallMs > mostMs; attempt++) best = await run(text, send)
    assert.ok(
      best.stallMs <= mostMs,
      `${count} items stall for ${Math.round(best.stallMs)} ms (${best.state})`,
    )
    assert.doesNotMatch(best.state, /^XX/)
    return best.state
  }
  const parsed = mostParsedItems(form)
  if (parsed < mostItems(form)) await stateAt(mostItems(form))
  for (let count = parsed; /^5[34]/.test(await stateAt(count)) && count > 100;)
    count = Math.floor(count * 0.7)
}

for (const form of formsOf(QUERY_LISTS + POSTGRES_LISTS))
  (IN_GATE.includes(form) ? test : extendedTest)(form, () => check(form))

test('the types of many parameters', () => check('INSERT INTO u VALUES «($#, $#)»', prepare))
