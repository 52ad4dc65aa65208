/**
 * Extended tests: those that are too slow for the gate. Only `.ci/run` leaves them out, and every other way to run a
 * test file includes them. docs/internals/testing.md says what belongs here.
 */
import { type TestFn, type TestOptions, test } from 'node:test'

export interface DeclareTest {
  (name: string, body: TestFn): unknown
  (name: string, options: TestOptions, body: TestFn): unknown
}

/** Set by `scripts/test.mjs --gate`. */
const IS_GATE = process.env.TEST_GATE !== undefined

/**
 * Like `test`, but it declares nothing in the gate, so the test does not count as skipped there. A file that has only
 * such tests imports it under the name `test`, and the gate then does not load that file.
 */
export const extendedTest: DeclareTest = IS_GATE ? () => undefined : test

/** The size of a test, such as its number of seeds: `inGate` in the gate, and `full` in every other run. */
export function sized<T>(inGate: T, full: T): T {
  return IS_GATE ? inGate : full
}
