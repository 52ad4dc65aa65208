/**
 * Checker for the writes of one account to a table that feeds a topic. A write appends a unique mark to a row, or
 * deletes a row that no other write deletes. The topic thus shows which writes were applied, and replaying it must
 * give the table.
 */
import assert from 'node:assert/strict'

export interface MarkedWrite {
  readonly id: number
  /** A word with a leading space, or null for a deletion. */
  readonly mark: string | null
  outcome: 'acknowledged' | 'refused' | 'unknown'
}

/** The marks of each row, by id. */
export type MarkedRows = ReadonlyMap<number, string>

/** A message of the topic. `marks` is null for a deletion. */
export interface MarkedChange {
  readonly id: number
  readonly marks: string | null
}

/** `writes` are in the order in which they were sent, each after the answer to the one before. */
export function checkAccountHistory(
  name: string,
  writes: readonly MarkedWrite[],
  changes: readonly MarkedChange[],
  rows: MarkedRows,
): void {
  const replayed = new Map<number, string>()
  const applied = new Set<MarkedWrite>()
  for (const { id, marks } of changes) {
    const mark = marks?.slice(marks.lastIndexOf(' ')) ?? null
    const write = writes.find((one) => one.id === id && one.mark === mark)
    const what = `${name}: the change of row ${id} to ${JSON.stringify(marks)}`
    assert.ok(write !== undefined, `${what} was never sent`)
    assert.ok(write.outcome !== 'refused', `${what} was refused`)
    assert.ok(!applied.has(write), `${what} is doubled`)
    applied.add(write)
    if (marks === null) replayed.delete(id)
    else {
      assert.ok(marks === (replayed.get(id) ?? '') + mark, `${what} does not extend "${replayed.get(id)}"`)
      replayed.set(id, marks)
    }
  }
  const isAcknowledged = ({ outcome }: MarkedWrite): boolean => outcome === 'acknowledged'
  const acknowledged = writes.filter(isAcknowledged)
  for (const write of acknowledged) assert.ok(applied.has(write), `${name}: ${JSON.stringify(write)} is lost`)
  assert.deepEqual([...applied].filter(isAcknowledged), acknowledged, `${name}: the changes are out of order`)
  assert.deepEqual(rows, replayed, `${name}: the table differs from the topic`)
}
