/** The largest values that can be stored leave the node through every way out, and most come back through COPY. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { MOST_ELEMENTS } from '../../sql/types/postgres/array-text.ts'
import { extendedTest } from '../../testing/extended.ts'
import { TYPED_VALUES } from '../../testing/postgres/every-type.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { mustRun, StreamDecoder, startReplication } from '../../testing/postgres/replication.ts'
import { answerOf, cellsOf, WireClient, wireMessage } from '../../testing/postgres/wire-client.ts'

const SETUP = `CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE EXTENSION ltree; CREATE EXTENSION vector;
  CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE DOMAIN code AS char(4); CREATE TYPE pair AS (a text, b text[]);
  CREATE PUBLICATION everything FOR ALL TABLES`
const LONGEST = limits.sqlChangedBytes - 1_000

interface Largest {
  readonly type: string
  /** `#` stands for a number of elements, which is lowered until the value is accepted. */
  readonly value: string
  /** Its text form, if the test knows it. */
  readonly text?: string
  readonly comesBack?: boolean
}

async function bodies(client: WireClient, text: string, type: string): Promise<Buffer[]> {
  client.socket.write(wireMessage('Q', text))
  const messages = await client.untilReady()
  const failure = messages.filter((message) => message.type === 'E')
  assert.deepEqual(
    failure.map(({ body }) => `${text}: ${body}`),
    [],
  )
  return messages.filter((message) => message.type === type).map(({ body }) => body)
}

async function checkWaysOut(t: TestContext, { type, value, text, comesBack }: Largest): Promise<void> {
  const fixture = await postgresFixtureFor(t)
  const to = { host: '127.0.0.1', port: must(fixture.frontends.postgresPort, 'port') }
  const client = await WireClient.open(to, { user: 'root', database: 'postgres', replication: 'database' })
  t.after(() => client.close())
  await mustRun(client, `${SETUP}; CREATE TABLE t (v ${type})`)
  await mustRun(client, "CREATE_REPLICATION_SLOT s LOGICAL pgoutput (SNAPSHOT 'nothing')")
  for (let count = MOST_ELEMENTS; ; count = Math.floor(0.7 * count)) {
    const inserted = await client.query(`INSERT INTO t VALUES (${value.replace('[#]', `[${count}]`)})`)
    if ('rows' in inserted) break
    assert.ok(inserted.error.C === '54000' && value.includes('[#]') && count > 10_000, inserted.error.M)
  }
  const select = async (): Promise<string> =>
    `${cellsOf(must((await bodies(client, 'TABLE t', 'D'))[0], 'row'))[0]}`
  const selected = await select()
  // A failed assert.equal() would compute the difference of the texts.
  assert.ok(selected === (text ?? selected) && selected.length > 10_000, 'SELECT')
  const answer = await fixture.http('/v1/api/sql', {
    method: 'POST',
    body: { sql: 'TABLE t', dialect: 'postgres' },
  })
  assert.equal(answer.status, 200, answer.text.slice(0, 300))
  for (const format of ['text', 'csv', 'binary']) {
    const data = await bodies(client, `COPY t TO STDOUT (FORMAT ${format})`, 'd')
    if (comesBack !== true) continue
    await mustRun(client, 'TRUNCATE t')
    client.socket.write(wireMessage('Q', `COPY t FROM STDIN (FORMAT ${format})`))
    const bytes = Buffer.concat(data)
    for (let at = 0; at < bytes.length; at += 65_536)
      client.socket.write(wireMessage('d', bytes.subarray(at, at + 65_536)))
    client.socket.write(wireMessage('c'))
    assert.match(JSON.stringify(answerOf(await client.untilReady())), /"COPY 1"/)
    assert.ok((await select()) === selected, format)
  }
  client.socket.write(startReplication('s'))
  const change = must((await new StreamDecoder().read(client, 'I ')).at(-1), 'message')
  assert.ok(change === `I public.t N('${selected}')`, change.slice(0, 300))
}

test('an array whose text is longer than any string', (t) =>
  checkWaysOut(t, {
    type: 'text[]',
    value: `ARRAY[repeat('"', 9000000)]`,
    text: `{"${'\\"'.repeat(9_000_000)}"}`,
    comesBack: true,
  }))

test('a row whose text could not be dumped is refused', async (t) => {
  const client = await (await postgresFixtureFor(t)).root()
  const columns = Array.from({ length: 9 }, (_none, at) => `c${at} char(10000000)`)
  await mustRun(client, `CREATE TABLE t (${columns}); INSERT INTO t DEFAULT VALUES`)
  for (let at = 0; at < 8; at++) await mustRun(client, `UPDATE t SET c${at} = 'a'`)
  for (const text of ["UPDATE t SET c8 = 'a'", "BEGIN; UPDATE t SET c8 = 'a'"])
    assert.match(JSON.stringify(await client.query(text)), /54000.*sqlRowTextLength/)
})

const BYTES = `convert_to(repeat('a', ${LONGEST / 2}), 'utf8')`
const LARGEST: readonly Largest[] = [
  { type: 'text', value: `repeat('\\', ${LONGEST})`, text: '\\'.repeat(LONGEST), comesBack: true },
  { type: 'varchar', value: `repeat(chr(1), ${LONGEST})`, comesBack: true },
  { type: 'char(10485760)', value: "'a'", comesBack: true },
  { type: 'bytea', value: `${BYTES} || ${BYTES}`, comesBack: true },
  { type: 'bytea[]', value: `ARRAY[${BYTES} || ${BYTES}]` },
  { type: 'text[]', value: `ARRAY[repeat('\\', ${LONGEST})]` },
  { type: 'pair', value: `ROW('a', ARRAY[repeat('\\', 4000000)])`, comesBack: true },
  { type: 'citext[]', value: `array_fill(repeat('"', 1000000)::citext, ARRAY[16])` },
  { type: 'jsonb[]', value: `array_fill(to_jsonb(repeat('"', 500000)), ARRAY[16])` },
  { type: 'hstore[]', value: `array_fill(hstore('a', repeat('"', 500000)), ARRAY[16])` },
  { type: 'varbit[]', value: `array_fill(repeat('1', 1000000)::varbit, ARRAY[16])` },
  ...Object.entries(TYPED_VALUES)
    .filter(([type]) => !type.includes('[') && !/^re(g|lation)|vector$/.test(type))
    .map(([type, text]) => ({ type: `${type}[]`, value: `array_fill($$${text}$$::${type}, ARRAY[#])` })),
]

for (const largest of LARGEST)
  extendedTest(`${largest.type} of ${largest.value.slice(0, 40)}`, (t) => checkWaysOut(t, largest))
