/** Implementation of `kvorum txn`: reads a transaction, runs it once despite failovers, and prints like etcdctl. */
import { createInterface } from 'node:readline'
import type { ItemJson } from '../../client/keys/entry.ts'
import type { KeyJson } from '../../client/keys/key.ts'
import { queryOf } from '../../client/link/bytes.ts'
import { hasCode } from '../../client/link/error.ts'
import type { Link } from '../../client/link/link.ts'
import { bytesText } from '../../lib/bytes-text.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { note, print, printBytes, printError, printResult } from '../exit.ts'
import { isJsonOutput } from '../output/json.ts'
import { contentOf, keyOf } from './items.ts'
import { openLink } from './open-link.ts'
import { EtcdctlParser, type ParsedTransaction, parseTransaction, type TxnSection } from './txn-parser.ts'

interface TxnResponse {
  readonly succeeded: boolean
  readonly failed_compare: number | null
  readonly results: readonly (KeyJson & { op: string; found: boolean; item?: ItemJson | null })[]
}

/** Nodes reject larger bodies. */
const INPUT_BYTES = 32 * 1024 * 1024

const PROMPTS: Readonly<Record<TxnSection, string>> = {
  compare: 'comparisons, such as value("key") = "text" (an empty line ends each section):',
  then: 'success requests (get, put, del):',
  else: 'failure requests (get, put, del):',
}

export async function runTransaction(target: TargetOptions, isInteractive: boolean): Promise<void> {
  // Connect first, so that the user does not type a transaction for an unreachable server.
  const link = await openLink(target)
  const text = isInteractive ? await promptForTransaction() : parseTransaction(await readInput())
  const answer = await send(link, text)
  if (isJsonOutput()) printResult(answer)
  else show(answer)
  if (answer.succeeded) return
  const line = text.lines.get(`compare[${answer.failed_compare}]`)
  throw new CliError(exitCodes.precondition, `The comparison on line ${line} failed`)
}

async function send(link: Link, { body, isRead, lines }: ParsedTransaction): Promise<TxnResponse> {
  const path = `/v1/txn?${queryOf({ db: link.settings.database })}`
  try {
    return await link.ask<TxnResponse>({ path, body, kind: isRead ? 'read' : 'once' })
  } catch (error) {
    if (!hasCode(error, 'BAD_REQUEST')) throw error
    const { message } = error as Error
    const line = lines.get(/\w+\[\d+\]/.exec(message)?.[0] ?? '')
    throw line === undefined ? error : usageError(`line ${line}: ${message}`)
  }
}

function show({ succeeded, results }: TxnResponse): void {
  print(succeeded ? 'SUCCESS' : 'FAILURE')
  for (const result of results) {
    print('')
    if (result.op === 'set') print('OK')
    else if (result.op === 'delete') print(result.found ? '1' : '0')
    else if (result.item) for (const bytes of [keyOf(result), contentOf(result.item)]) printBytes(bytes)
  }
}

async function readInput(): Promise<Buffer> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of process.stdin) {
    size += chunk.length
    if (size > INPUT_BYTES)
      throw usageError(`The transaction exceeds the size limit of ${bytesText(INPUT_BYTES)}`)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

/** On a terminal, an invalid line can be retyped, and nothing runs unless all three sections were ended. */
async function promptForTransaction(): Promise<ParsedTransaction> {
  const parser = new EtcdctlParser()
  const isTyped = process.stdin.isTTY === true
  note(PROMPTS.compare)
  const lines = createInterface({
    input: process.stdin,
    ...(isTyped && { output: process.stderr }),
    prompt: '',
  })
  try {
    for await (const line of lines) {
      const before = parser.part
      try {
        parser.add(Buffer.from(line))
      } catch (error) {
        if (!isTyped) throw error
        printError(error)
      }
      if (parser.part === null) return parser.text
      if (parser.part !== before) note(PROMPTS[parser.part])
    }
  } finally {
    lines.close()
  }
  if (isTyped) throw new CliError(exitCodes.interrupted, 'The transaction was canceled')
  return parser.text
}
