/** Entry point of a node under test: runs `kvorum` with the given arguments, and never outlives its parent. */
import type * as Program from '../../cli/main.ts'

const bundled = new URL('../../program/main.js', import.meta.url)
// The IPC channel closes when the parent exits, for whatever reason.
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))
process.channel?.unref()
const { runCli } = (await import(bundled.href)) as typeof Program
await runCli(process.argv)
