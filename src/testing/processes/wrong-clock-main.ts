/** node-main.js with a wall clock that is ahead by CLOCK_AHEAD_MS from the environment, or by a thousand days. */
const AHEAD_MS = Number(process.env.CLOCK_AHEAD_MS ?? 1_000 * 86_400_000)
const rightNow = Date.now

Date.now = () => rightNow() + AHEAD_MS
await import(import.meta.resolve('./node-main.js'))
