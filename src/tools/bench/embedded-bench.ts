/**
 * Embedded server benchmark (`npm run bench -- --embedded`): the time that open() takes until the nodes are ready and
 * the client is connected. Each round runs in a new process, as a test file does.
 */
import { runOrThrow } from '../../testing/processes/executables.ts'
import { machineInfo, summarize } from '../../testing/processes/statistics.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'

const STEPS = ['import', 'open()', 'first write', 'close()']

export interface EmbeddedRow {
  readonly nodes: number
  /** The median time of each step. */
  readonly ms: readonly number[]
  readonly load1: number
}

function hostScript(nodes: number): string {
  return `const ms = []
    const timed = async (step) => {
      const startMs = performance.now()
      const result = await step()
      ms.push(performance.now() - startMs)
      return result
    }
    const { open } = await timed(() => import('${new URL('../../../dist/embedded/index.js', import.meta.url)}'))
    const server = await timed(() => open({ nodes: ${nodes} }))
    await timed(() => server.client.set('key', 1))
    await timed(() => server.close())
    process.stdout.write(JSON.stringify(ms))`
}

export async function embeddedBench(rounds: number, print: Print): Promise<EmbeddedRow[]> {
  const rows: EmbeddedRow[] = []
  for (const nodes of [1, 3]) {
    const runs: number[][] = []
    for (let round = 0; round < rounds; round++)
      runs.push(
        JSON.parse(await runOrThrow(process.execPath, ['--input-type=module', '-e', hostScript(nodes)])),
      )
    const ms = STEPS.map((_, step) => summarize(runs.map((run) => run[step] as number)).median)
    rows.push({ nodes, ms, load1: machineInfo().load1 })
  }
  const cells = rows.map(({ nodes, ms, load1 }) => [String(nodes), ...ms.map(withCommas), String(load1)])
  printTable(['Nodes', ...STEPS.map((step) => `${step}, ms`), 'Load'], cells, print)
  return rows
}
