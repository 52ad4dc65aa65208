/**
 * node-main.js with injected bugs. A command whose first argument is `fault:KIND` misbehaves whenever it executes:
 * `throw`, `hang`, or a number of milliseconds for which it blocks.
 */
import { readdirSync, readFileSync } from 'node:fs'
import type { KvEngine } from '../../engine/engine.ts'
import { must } from '../../lib/assert.ts'
import { patch } from '../patch.ts'

/** The bundle has its own copy of the class, exported by one of its files under a generated name. */
async function bundledEngine(): Promise<typeof KvEngine> {
  const folder = new URL('../../../dist/program/', import.meta.url)
  const { load } = await import(new URL('chunk-loader.js', folder).href)
  for (const file of readdirSync(folder).filter((name) => name.endsWith('.chunk.js'))) {
    const url = new URL(file, folder)
    const [, name] = /^return \{.* ([\w$]+): KvEngine\b/m.exec(readFileSync(url, 'latin1')) ?? []
    if (name !== undefined) return must((await load(`./${file}`))[name], 'engine')
  }
  throw new Error('The bundle does not export KvEngine')
}

function misbehave(args: readonly Buffer[]): void {
  const [, kind] = /^fault:(\w+)/.exec(args[0]?.toString('latin1', 0, 20) ?? '') ?? []
  if (kind === undefined) return
  if (kind === 'throw') throw new Error('injected bug')
  if (kind === 'hang') process.stdout.write('injected hang\n')
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, kind === 'hang' ? undefined : Number(kind))
}

const { prototype } = await bundledEngine()
patch(
  prototype,
  'executeWrite',
  (executeWrite) =>
    function (this: KvEngine, command, session, sequence, isOwn) {
      const wasExecuted = (): boolean => this.storedReply(session, sequence) !== null
      const isDuplicate = wasExecuted()
      const reply = executeWrite.call(this, command, session, sequence, isOwn)
      if (!isDuplicate && wasExecuted()) misbehave(command.args)
      return reply
    },
)
patch(
  prototype,
  'executeRead',
  (executeRead) =>
    function (this: KvEngine, command, ...rest) {
      misbehave(command.args)
      return executeRead.call(this, command, ...rest)
    },
)
await import(import.meta.resolve('./node-main.js'))
