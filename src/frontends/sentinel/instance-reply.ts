/** The description of a master, a replica or a Sentinel in SENTINEL replies: Redis' fields, in its order, as text. */
import { mapReply, textReply } from '../../protocol/reply.ts'
import type { FrontendConfig } from '../settings/config.ts'
import {
  instanceName,
  liveMaster,
  memberId,
  type SentinelInstance,
  type SentinelTopology,
} from './topology.ts'

type InstanceFields = Readonly<Record<string, string | number>>

export function instanceReply(
  instance: SentinelInstance,
  topology: SentinelTopology,
  config: FrontendConfig,
): Buffer {
  const { kind, isDown } = instance
  const silentMs = Number.isFinite(instance.lastHeardMs) ? Math.round(instance.lastHeardMs) : 0
  const role = { 'info-refresh': silentMs, 'role-reported': kind, 'role-reported-time': silentMs }
  const fields: InstanceFields = {
    name: instanceName(instance, topology.name),
    ip: instance.host,
    port: instance.port,
    runid: memberId(instance.peerId),
    flags: isDown ? `s_down,${kind},disconnected` : kind,
    'link-pending-commands': 0,
    'link-refcount': 1,
    'last-ping-sent': 0,
    'last-ok-ping-reply': silentMs,
    'last-ping-reply': silentMs,
    ...(isDown && { 's-down-time': silentMs }),
    'down-after-milliseconds': config.electionTimeoutMs,
    ...(kind === 'master' && { ...role, ...masterFields(topology, config) }),
    ...(kind === 'slave' && { ...role, ...replicaFields(instance, topology) }),
    ...(kind === 'sentinel' && {
      'last-hello-message': silentMs,
      'voted-leader': '?',
      'voted-leader-epoch': 0,
    }),
  }
  return mapReply(
    Object.entries(fields).flatMap(([name, value]) => [textReply(name), textReply(String(value))]),
  )
}

function masterFields(topology: SentinelTopology, config: FrontendConfig): InstanceFields {
  return {
    'config-epoch': topology.term,
    'num-slaves': topology.replicas.length,
    'num-other-sentinels': topology.sentinels.length,
    quorum: topology.quorum,
    'failover-timeout': config.commandTimeoutMs,
    'parallel-syncs': 1,
  }
}

function replicaFields(
  { isDown, isVoter, offset }: SentinelInstance,
  topology: SentinelTopology,
): InstanceFields {
  return {
    'master-link-down-time': 0,
    'master-link-status': isDown || liveMaster(topology) === null ? 'err' : 'ok',
    'master-host': topology.master?.host ?? '?',
    'master-port': topology.master?.port ?? 0,
    // A replica with priority 0 is never promoted, like a learner.
    'slave-priority': isVoter ? 100 : 0,
    'slave-repl-offset': offset,
    'replica-announced': 1,
  }
}
