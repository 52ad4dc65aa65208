/** Entry point of a node that collects its garbage on SIGUSR2, and prints how much memory is still reachable. */
import { getHeapCodeStatistics } from 'node:v8'

process.on('SIGUSR2', async () => {
  // The import changes V8's flags, which must not affect how the node starts.
  const { liveBytes } = await import('../garbage.ts')
  const live = liveBytes()
  const code = getHeapCodeStatistics()
  const codeBytes = code.code_and_metadata_size + code.bytecode_and_metadata_size
  console.log(JSON.stringify({ liveBytes: live, codeBytes, atMs: Date.now() }))
})
await import(import.meta.resolve('./node-main.js'))
