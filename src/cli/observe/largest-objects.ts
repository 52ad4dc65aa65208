/** The `largest` check of `kvorum doctor`: names what takes the most disk space, from `system.sizes`. */
import { bytesText } from '../../lib/bytes-text.ts'
import { sqlServers } from '../../remote/sql/servers.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { SqlSession } from '../sql/session.ts'
import { type DoctorCheck, pass, type SizedObject, unchecked } from './findings.ts'

/** A cluster that is in trouble must not hold up the other findings for long. */
const ANSWER_MS = 5_000
/** An object whose size is unknown may be the largest. */
const LARGEST = `SELECT kind, namespace_id, name, bytes FROM system.sizes WHERE bytes IS NULL OR bytes > 0
  ORDER BY bytes DESC NULLS FIRST LIMIT 3`

export async function largestObjects(target: TargetOptions): Promise<readonly SizedObject[]> {
  const servers = await sqlServers(target, target.user === undefined ? {} : { user: target.user })
  const session = new SqlSession(servers, { answerMs: ANSWER_MS, connectMs: 0, silenceMs: 0 }, () => {})
  const { answer } = await session.ask(LARGEST).finally(() => session.close())
  if (answer.error) throw new Error(answer.error.message)
  return (answer.results[0]?.rows ?? []).map(([kind, namespace, name, bytes]) => ({
    label: `${kind} ${namespace === null ? '' : `${namespace}.`}${name}`,
    bytes: bytes === null ? null : Number(bytes),
  }))
}

export const largestCheck: DoctorCheck = ({ largest }) => {
  if (largest instanceof Error) return [unchecked(`could not read system.sizes: ${largest.message}`)]
  if (largest.some(({ bytes }) => bytes === null)) return [unchecked('a shard did not report its sizes')]
  const listed = largest.map(({ label, bytes }) => `${label} (${bytesText(bytes ?? 0)})`).join(', ')
  return [pass(listed === '' ? 'nothing is stored' : `${listed}; the table system.sizes lists everything`)]
}
