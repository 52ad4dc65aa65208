/** Table-driven command tests: each step is a command and the exact reply that the engine must give. */
import assert from 'node:assert/strict'
import { EngineClient, type TestArgument } from './engine-client.ts'

/** A command, as a list or a space-separated string, and its reply without the final CRLF. */
export type ScriptStep = readonly [command: TestArgument | readonly TestArgument[], reply: string]

/** Runs the steps on a new engine. SELECT is not an engine command and is handled here. */
export function script(steps: readonly ScriptStep[], client = new EngineClient()): EngineClient {
  for (const [command, reply] of steps) {
    const words: TestArgument[] =
      typeof command === 'string' ? command.split(' ') : ([command].flat() as TestArgument[])
    if (words[0] === 'SELECT') client.database = Number(words[1])
    else assert.equal(client.run(...words), `${reply}\r\n`, words.join(' '))
  }
  return client
}
