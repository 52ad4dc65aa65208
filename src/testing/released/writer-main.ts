/**
 * Entry point of a node that writes fixtures. It uses layers and trains vector indexes for smaller tables than
 * usual, which keeps the fixtures small. Only gateways and leaders read these limits, so every node replays
 * the result. The bundled program does not export them, so this runs the modules.
 */
import { runCli } from '../../cli/main.ts'
import { lowerLimits } from '../node-sim/transactions/row-limit.ts'

lowerLimits({ sqlTrainedVectors: 2_000, sqlLayerCost: 15_000_000 })
// The IPC channel closes when the parent exits, for whatever reason.
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))
process.channel?.unref()
await runCli(process.argv)
