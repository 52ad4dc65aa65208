/** `kvorum inspect DIR`: reports a data directory's contents and any corruption. It is read-only. */

import { existsSync, readdirSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Command } from 'commander'
import { errorCode } from '../lib/coded-error.ts'
import type { NodeReport } from '../node/inspect/node-inspection.ts'
import { exitCodes, usageError } from '../remote/cli-error.ts'
import { visibleText } from '../remote/text-width.ts'
import { note, print } from './exit.ts'
import { listOrEmpty } from './optional-files.ts'
import { shellQuote } from './shell-quote.ts'
import { withExamples } from './subcommand.ts'

const NAMES_SHOWN = 5

export function addInspectCommand(program: Command): void {
  const inspect = program
    .command('inspect <directory>')
    .description(
      'Show the contents of the data directory of a stopped node, and report any damage by file and offset. ' +
        'Reads every file and changes nothing. Exits with status 1 if data is damaged or missing.',
    )
    .option('--json', 'Print JSON.')
    .action((directory: string, { json }: { json?: true }) =>
      inspectDirectory(resolve(directory), json === true),
    )
  withExamples(inspect, [
    'kvorum inspect ./kvorum-data               inspect one node',
    'kvorum inspect ./kvorum-data/cluster       inspect all nodes of a local cluster',
  ])
}

async function inspectDirectory(directory: string, isJson: boolean): Promise<void> {
  const directories = nodesIn(directory)
  // Imported lazily, so that other subcommands do not load the storage code.
  const { inspectOffline } = await import('./inspect-node.ts')
  const { reportOf, jsonOf } = await import('./inspect-report.ts')
  const found: NodeReport[] = []
  for (const one of directories) {
    const facts = await inspectOffline(one)
    found.push(facts)
    if (!isJson) print(reportOf(facts))
  }
  if (isJson) print(JSON.stringify({ nodes: found.map(jsonOf) }, null, 2))
  const bad = found.filter(({ findings }) => findings.count > 0)
  if (bad.length === 0) return
  if (!isJson) note(`Found problems in ${bad.length} of ${found.length} data directories`)
  process.exitCode = exitCodes.failed
}

/** Returns this directory if it is a node's, or else the node directories in it. Throws if there are none. */
function nodesIn(directory: string): readonly string[] {
  const names = namesIn(directory)
  const shown = visibleText(directory)
  if (isNode(directory, names)) return [directory]
  if (names.some((name) => name.endsWith('.backup')))
    throw usageError(
      `${shown} is a backup destination, not a data directory`,
      visibleText(`kvorum backup verify ${shellQuote(directory)}`),
    )
  const nodes = names.map((name) => `${directory}/${name}`).filter((path) => isNode(path, listOrEmpty(path)))
  if (nodes.length > 0) return nodes.toSorted()
  if (names.length === 0) throw usageError(`${shown} is empty. A node that starts with it has no data`)
  const some = names.toSorted().slice(0, NAMES_SHOWN).join(', ')
  throw usageError(
    `${shown} is not a Kvorum data directory. It contains ${visibleText(some)}${names.length > NAMES_SHOWN ? ', …' : ''}`,
  )
}

function namesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory)
  } catch (error) {
    const code = errorCode(error)
    const shown = visibleText(directory)
    if (code === 'ENOENT') throw usageError(`Directory ${shown} does not exist`)
    if (code === 'ENOTDIR')
      throw usageError(`${shown} is a file. Give the path of the data directory instead`)
    throw error
  }
}

/** Any one of a node's files is enough, because the others may be lost. */
function isNode(directory: string, names: readonly string[]): boolean {
  return (
    names.includes('IDENTITY') ||
    names.includes('formation') ||
    existsSync(`${directory}/store/manifest`) ||
    listOrEmpty(`${directory}/log`).some((name) => /^log-\d{10}\.seg$/.test(name))
  )
}
