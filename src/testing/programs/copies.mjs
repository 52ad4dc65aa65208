/** Fills a queue of Bull or BullMQ quickly, with copies of a job that the library itself has brought into a state. */

export const JOBS = Number(process.env.JOBS ?? 50_000)

const BATCH = 2_000
const COPY = `
  local prefix, state, original = KEYS[1], KEYS[1] .. ARGV[1], ARGV[2]
  local score = redis.call('type', state).ok == 'zset' and redis.call('zscore', state, original)
  for i = ARGV[3], ARGV[4] do
    local id = 'copy' .. i
    redis.call('copy', prefix .. original, prefix .. id)
    if score then redis.call('zadd', state, score, id) else redis.call('lpush', state, id) end
  end`

/** `state` names the list or sorted set that holds only the job `id`; afterwards it holds `count` jobs. */
export async function copyJob(client, prefix, state, id, count = JOBS) {
  for (let from = 1; from < count; from += BATCH) {
    await client.eval(COPY, 1, prefix, state, id, from, Math.min(from + BATCH, count) - 1)
  }
}
