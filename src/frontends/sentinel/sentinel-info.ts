/** INFO on the Sentinel port. It needs no password, so it says nothing about the machine, the clients or the data. */
import { formatHostPort } from '../../lib/host-port.ts'
import { verbatimReply } from '../../protocol/reply.ts'
import { chosenSections, type InfoFields, sectionText } from '../commands/info.ts'
import { type LocalCommand, localCommand } from '../local-command.ts'
import { REDIS_VERSION } from '../version.ts'
import { noteInfoFrom } from './event-publisher.ts'
import { memberId, type SentinelTopology } from './topology.ts'
import type { TopologyWatcher } from './topology-watcher.ts'

export function sentinelInfo(watcher: TopologyWatcher): LocalCommand {
  return localCommand('info', {
    syntax: '[section:string]...',
    summary: 'Returns the server and sentinel sections.',
    run: (client, args, frontend) => {
      noteInfoFrom(client)
      const topology = watcher.viewFor(client)
      const server: InfoFields = [
        ['redis_version', REDIS_VERSION],
        ['redis_mode', 'sentinel'],
        ['run_id', memberId(topology.self)],
        ['tcp_port', frontend.sentinelPort ?? 0],
      ]
      const texts = chosenSections(args, ['server', 'sentinel']).map((name) =>
        sectionText(name, name === 'server' ? server : sentinelFields(topology)),
      )
      return verbatimReply('txt', texts.join('\r\n'))
    },
  })
}

function sentinelFields({ name, master, replicas, sentinels }: SentinelTopology): InfoFields {
  const address = master === null ? '?:0' : formatHostPort(master.host, master.port)
  const state = `name=${name},status=${master?.isDown === false ? 'ok' : 'sdown'},address=${address}`
  return [
    ['sentinel_masters', 1],
    ['sentinel_tilt', 0],
    ['sentinel_tilt_since_seconds', -1],
    ['sentinel_running_scripts', 0],
    ['sentinel_scripts_queue_length', 0],
    ['sentinel_simulate_failure_flags', 0],
    ['master0', `${state},slaves=${replicas.length},sentinels=${sentinels.length + 1}`],
  ]
}
