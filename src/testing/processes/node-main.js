/**
 * Entry point of a node under test: runs `kvorum` with the given arguments, and never outlives its parent. It is not
 * TypeScript, because the type stripper would add to the start-up time and the memory that tests measure.
 */

// The IPC channel closes when the parent exits, for whatever reason.
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))
process.channel?.unref()
const { runCli } = await import('../../../dist/program/main.js')
await runCli(process.argv)
