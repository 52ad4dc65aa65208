/**
 * `kvorum demo`: a tour of the main features, followed by primary/secondary scenes that use KV-Store's client class.
 * Every reply is checked.
 */
import { Argument, type Command } from 'commander'
import { CliError, exitCodes } from '../remote/cli-error.ts'
import { type DemoCluster, findDemoCluster, onTemporaryCluster } from './demo/demo-cluster.ts'
import { runInteractive } from './demo/interactive.ts'
import { runScenes, scenes } from './demo/scenes.ts'
import { tour } from './demo/tour.ts'
import { narrate } from './exit.ts'
import { PORT_MAX, wholeNumber, withExamples, withJson } from './subcommand.ts'

export function addDemoCommand(program: Command): void {
  const demo = program
    .command('demo')
    .description('Run a demo that shows writes, a watch, a leader failover and the JSON line protocol.')
    .addArgument(
      new Argument('[scene]', 'Part of the demo to run.')
        .choices(['tour', ...Object.keys(scenes), 'all', 'interactive'])
        .default('all'),
    )
    .option('--host <HOST>', 'Host of a node in the cluster.', '127.0.0.1')
    .option('--port <PORT>', 'Redis port of that node.', wholeNumber(1, PORT_MAX), 6379)
    .action((scene: string, options: Address, command: Command) => {
      const chosen = ['host', 'port'].some((name) => command.getOptionValueSource(name) === 'cli')
      return runDemo(scene, options, chosen)
    })
  withExamples(withJson(demo, 'Print each checked reply as one line of JSON.'), [
    'kvorum demo                       run all scenes; starts a temporary cluster when needed',
    'kvorum demo tour                  write, watch a key, kill the leader, and check that nothing is lost',
    'kvorum demo restrictions',
    'kvorum demo interactive',
  ])
}

interface Address {
  readonly host: string
  readonly port: number
}

/** The tour kills a node, so it never runs on an existing cluster. */
async function runDemo(scene: string, { host, port }: Address, chosen: boolean): Promise<void> {
  const hasTour = scene === 'tour' || scene === 'all'
  const found = scene === 'tour' ? null : await findDemoCluster(host, port, chosen)
  let failures = 0
  if (found === null || hasTour) {
    const stage = await onTemporaryCluster(async (own, layout) => {
      if (hasTour) await tour(own, layout)
      if (found === null) await perform(own, scene)
    })
    failures += stage.failures
  }
  if (found !== null) {
    await perform(found, scene)
    failures += found.failures
  }
  if (failures > 0) throw new CliError(exitCodes.failed, `${failures} replies were not as expected`)
  if (scene !== 'interactive') narrate('\nDemo complete: every reply was as expected.')
}

async function perform(stage: DemoCluster, scene: string): Promise<void> {
  if (scene === 'interactive') await runInteractive(stage)
  else if (scene !== 'tour') await runScenes(stage, scene)
}
