/** `kvorum demo interactive`: a prompt with the commands of KV-Store's example client. */
import { createInterface } from 'node:readline'
import type { JsonValue, KVStoreClient } from '../../client/compat/kv-store-client.ts'
import { readJson, writeJson } from '../../lib/exact-json.ts'
import { narrate, printResult } from '../exit.ts'
import { isJsonOutput } from '../output/json.ts'
import { promptedLines } from '../prompted-lines.ts'
import type { DemoCluster } from './demo-cluster.ts'

const HELP = 'Commands: set KEY VALUE, get KEY, delete KEY, status, ping, help, quit'

type PromptCommand = (client: KVStoreClient, key: string, value: string) => Promise<unknown> | string

const commands: Readonly<Record<string, PromptCommand>> = {
  set: (client, key, value) =>
    key === '' || value === '' ? 'Usage: set KEY VALUE' : client.set(key, parsed(value)),
  get: (client, key) => (key === '' ? 'Usage: get KEY' : client.get(key)),
  delete: (client, key) => (key === '' ? 'Usage: delete KEY' : client.delete(key)),
  status: (client) => client.status(),
  ping: (client) => client.ping(),
  help: () => HELP,
}

/** Reads lines until `quit` or the end of the input. */
export async function runInteractive(stage: DemoCluster): Promise<void> {
  const client = stage.client()
  await client.connect()
  narrate(HELP)
  const lines = createInterface({
    input: process.stdin,
    output: isJsonOutput() ? process.stderr : process.stdout,
  })
  try {
    for await (const line of promptedLines(lines, () => '> ')) {
      if (line.trim() === 'quit') break
      if (line.trim() === '') continue
      const text = await answer(client, line.trim())
      printResult({ answer: text }, text)
    }
  } finally {
    client.disconnect()
  }
}

async function answer(client: KVStoreClient, line: string): Promise<string> {
  const [, name = '', key = '', value = ''] = /^(\S+)\s*(\S*)\s*(.*)$/.exec(line) ?? []
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined
  if (command === undefined) return `Unknown command: ${name}. ${HELP}`
  const result = await command(client, key, value)
  return typeof result === 'string' ? result : JSON.stringify(result)
}

/** Parses the text as JSON if that preserves its numbers exactly. Otherwise returns the text. */
function parsed(text: string): JsonValue {
  try {
    const value = JSON.parse(text) as JsonValue
    return writeJson(readJson(text)) === JSON.stringify(value) ? value : text
  } catch {
    return text
  }
}
