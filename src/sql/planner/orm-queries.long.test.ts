/** Tests of the forms in which ORMs write cursors and aggregates: they read as few rows as a handwritten query. */
import assert from 'node:assert/strict'
import { before, describe, test } from 'node:test'
import { CountingSession } from '../../testing/queries/counting-session.ts'

const valueAt = (column: string, id: number): string => `(SELECT ${column} FROM events WHERE id = ${id})`

/** Prisma's condition for the rows from a cursor on. It passes the cursor's id separately to each subquery. */
function cursor(column: string, sign: '<' | '>', id: number, otherId = id): string {
  const direction = sign === '<' ? 'DESC' : 'ASC'
  return `((${column} = ${valueAt(column, id)} AND id ${sign}= ${valueAt('id', id)})
    OR ${column} ${sign} ${valueAt(column, otherId)}) ORDER BY ${column} ${direction}, id ${direction} LIMIT 3`
}

for (const size of [300, 3_000]) {
  describe(`${size} rows`, () => {
    const session = new CountingSession()
    const rowsOf = async (text: string, most = 2 * size): Promise<string> =>
      (await session.assertReads(text, most)).join(' ')
    const page = (where: string, most?: number) => rowsOf(`SELECT id FROM events WHERE ${where}`, most)
    before(() =>
      session.run(
        'CREATE TABLE events (id int PRIMARY KEY, kind int, day int NOT NULL, rank int NOT NULL)',
        'CREATE INDEX ON events (day)',
        'CREATE INDEX ON events (kind, rank)',
        `INSERT INTO events SELECT g, 1, g / 2, g / 2 FROM generate_series(1, ${size}) g`,
        'ANALYZE',
      ),
    )

    test('a cursor with several sort keys starts at its row', async () => {
      assert.equal(await page(cursor('day', '<', 100), 80), '100 99 98')
      assert.equal(await page(cursor('day', '>', 201), 80), '201 202 203')
      assert.equal(await page(`kind = 1 AND ${cursor('rank', '<', 100)}`, 80), '100 99 98')
    })

    test('the subqueries of a cursor may differ, or find no row', async () => {
      assert.equal(await page(cursor('day', '<', 100, 50)), '100 49 48')
      assert.equal(await page(cursor('day', '>', 100, 50)), '52 53 54')
      assert.equal(await page(cursor('day', '<', 0, 50)), '49 48 47')
      assert.equal(await page(cursor('day', '<', 0)), '')
    })

    test('OFFSET 0 below an aggregate costs nothing, and the cached plan serves no other offset', async () => {
      const count = 'SELECT count(*) FROM (SELECT id FROM events WHERE 1 = 1 OFFSET 0) sub'
      const max = 'SELECT max(rank) FROM (SELECT rank FROM events WHERE kind = 1 OFFSET 0) sub'
      assert.equal(await rowsOf(max, 4), `${size / 2}`)
      assert.equal(await rowsOf(count, 0), `${size}`)
      assert.equal(await rowsOf(count.replace('OFFSET 0', 'OFFSET 7')), `${size - 7}`)
      assert.equal(await rowsOf(count.replace('1 = 1', '1 = 0')), '0')
    })
  })
}
