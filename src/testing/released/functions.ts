/** Fixtures of cluster version 15: function libraries in the stored data directories and backups. */
import assert from 'node:assert/strict'
import { replyText } from '../../client/reply.ts'
import { libraryCode } from '../engine/function-cases.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'

/** The top-level code must still give the same result when a later version loads the library again. */
export function fixtureLibrary(part: string): string {
  const prelude = `local words = {} for word in ('stored in ${part}'):gmatch('%a+') do words[#words + 1] = word end`
  return libraryCode(part, { [`${part}_text no-writes`]: "return table.concat(words, ' ')" }, prelude)
}

/** Checks that the stored libraries can be called and replaced. */
export async function useFunctions(node: NodeEndpoint, parts: readonly string[]): Promise<void> {
  const connection = await node.connect()
  for (const part of parts) {
    assert.equal(replyText(await connection.command('FCALL_RO', `${part}_text`, 0)), `stored in ${part}`)
    assert.equal(
      replyText(await connection.command('FUNCTION', 'LOAD', 'REPLACE', fixtureLibrary(part))),
      part,
    )
  }
  connection.close()
}
