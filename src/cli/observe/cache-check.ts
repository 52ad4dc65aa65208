/** The `kvorum doctor` check of the cache limit. With shards, it has one result for each group that refuses writes. */
import { bytesText } from '../../lib/bytes-text.ts'
import { type DoctorCheck, isMeasured, pass, unchecked, warn } from './findings.ts'

const REMEDY = 'Raise maxmemory, delete keys, or choose a maxmemory-policy that can evict them'

export const cacheCheck: DoctorCheck = ({ nodes }) => {
  const seen = nodes.filter(isMeasured)
  if (seen.length === 0) return [unchecked('no metrics are available')]
  const all = (name: string) => seen.flatMap(({ metrics }) => metrics.series(`kvorum_maxmemory_${name}`))
  const largest = (name: string): number => Math.max(0, ...all(name).map(({ value }) => value))
  const limit = largest('bytes')
  if (limit === 0) return [pass('there is no maxmemory limit')]
  const isSharded = new Set(all('bytes').map(({ labels }) => labels.group)).size > 1
  const full = new Set(
    all('refusing_writes').flatMap(({ labels, value }) => (value === 1 ? [labels.group] : [])),
  )
  const used = `${bytesText(largest('used_bytes'))} of ${bytesText(limit)}`
  if (full.size === 0) return [pass(`the keys${isSharded ? ' of the largest group' : ''} use ${used}`)]
  return [...full].map((group) =>
    warn(
      `writes${isSharded ? ` to ${group}` : ''} fail with OOM, because the keys exceed ${bytesText(limit)}`,
      REMEDY,
      'KvorumCacheFull',
    ),
  )
}
