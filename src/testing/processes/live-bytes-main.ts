/** Entry point of a node that collects its garbage on SIGUSR2, and prints how much memory is still reachable. */
process.on('SIGUSR2', async () => {
  // The import changes V8's flags, which must not affect how the node starts.
  const { liveBytes } = await import('../garbage.ts')
  console.log(JSON.stringify({ liveBytes: liveBytes(), atMs: Date.now() }))
})
await import('./node-main.ts')
