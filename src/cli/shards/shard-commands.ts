/** `kvorum shards ...`: shows the placement, waits for its moves, and changes the balancer's settings (M24). */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Command, InvalidArgumentError } from 'commander'
import type { Argument } from '../../client/connection.ts'
import type { PlacementReport } from '../../protocol/placement-status.ts'
import { MOVE_RATE_MIN, REPLICAS_MAX } from '../../protocol/shards.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { statusOf } from '../../remote/probe.ts'
import { bytes } from '../../server/config-values.ts'
import { sendCommand } from '../data-commands.ts'
import { note, printResult } from '../exit.ts'
import { deadlineOf, targetOf, wholeNumber, withExamples, withJson } from '../subcommand.ts'
import { MoveDisplay, PLACEMENT_POLL_MS } from './move-display.ts'
import { balancerState, describePlacement } from './placement-text.ts'

const RATE = bytes(MOVE_RATE_MIN, 2 ** 40)

export function addShardCommands(program: Command): void {
  const shards = program
    .command('shards')
    .description('Show where the shards are, and control how they move.')
  withExamples(shards, [
    'kvorum shards status',
    'kvorum shards wait                    after kvorum node add',
    'kvorum shards set --move-rate 200mb',
  ])
  const add = (name: string, description: string): Command =>
    withJson(shards.command(name), 'Print the result as JSON.').description(description)
  add('status', 'Show the nodes, the replicas of each shard, and the moves in progress.').action(
    async (_options: object, command: Command) => {
      const placement = await placementOf(command)
      printResult(placement, describePlacement(placement))
    },
  )
  add('wait', 'Show the moves until the shards are balanced.').action((_options: object, command: Command) =>
    wait(command),
  )
  add(
    'pause',
    'Begin no further moves. A move in progress finishes, and a removed node is still drained.',
  ).action((_options: object, command: Command) => configure(command, ['PAUSE']))
  add('resume', 'Let the shards move again.').action((_options: object, command: Command) =>
    configure(command, ['RESUME']),
  )
  add('set', 'Change the number of replicas or the speed of moves, for the whole cluster.')
    .option('--replicas <COUNT>', 'Number of nodes that store each shard.', wholeNumber(1, REPLICAS_MAX))
    .option(
      '--move-rate <BYTES>',
      'Bytes per second at which a node receives the snapshots of new replicas, or 0 for no limit.',
      parseRate,
    )
    .action(({ replicas, moveRate }: { replicas?: number; moveRate?: number }, command: Command) => {
      if (replicas === undefined && moveRate === undefined) throw usageError('Give --replicas or --move-rate')
      return configure(command, [
        'SET',
        ...(replicas === undefined ? [] : ['REPLICAS', replicas]),
        ...(moveRate === undefined ? [] : ['MOVERATE', moveRate]),
      ])
    })
}

function parseRate(text: string): number {
  const rate = text === '0' ? 0 : RATE.parse(text.replace(/\/s$/, ''))
  if (rate === undefined) throw new InvalidArgumentError(`Expected 0, or ${RATE.wanted}.`)
  return rate
}

async function placementOf(command: Command): Promise<PlacementReport> {
  const { placement, clusterId } = await statusOf(targetOf(command))
  if (placement !== undefined) return placement
  if (clusterId === '') throw new CliError(exitCodes.noQuorum, 'This node is not in a cluster yet')
  throw usageError('The cluster has no shards', 'To add them, restore a backup with --shards')
}

async function configure(command: Command, words: readonly Argument[]): Promise<void> {
  await sendCommand(targetOf(command), 'KVORUM', 'SHARDS', ...words)
  printResult({ ok: true }, 'OK')
}

async function wait(command: Command): Promise<void> {
  const target = targetOf(command)
  const endMs = deadlineOf(command)
  // After a linearizable read, the node knows every earlier change of the members and the settings.
  await sendCommand(target, 'DBSIZE')
  const display = new MoveDisplay()
  const explained = new Set(['moving', 'not balanced'])
  try {
    for (;;) {
      const placement = await placementOf(command)
      const state = balancerState(placement)
      if (placement.isBalanced) {
        display.clear()
        return printResult({ ok: true }, `The shards are ${state}`)
      }
      if (placement.settings.isPaused && placement.shards.every(({ move }) => move === null))
        throw usageError('The shards are not balanced, and moves are paused', 'Run kvorum shards resume')
      if (performance.now() >= endMs) throw new CliError(exitCodes.noQuorum, `The shards are still ${state}`)
      if (!explained.has(state)) {
        explained.add(state)
        display.clear()
        note(`the shards are ${state}`)
      }
      display.show(placement)
      await sleep(PLACEMENT_POLL_MS)
    }
  } finally {
    display.clear()
  }
}
