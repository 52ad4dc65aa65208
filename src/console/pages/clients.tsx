/** The Clients page: lists and disconnects the clients of the node that serves the page. */
import { useState } from 'preact/hooks'
import type { Key } from '../../client/web.ts'
import { command, linkTo } from '../cluster/api.ts'
import { view } from '../cluster/monitor.ts'
import { counted, NONE, size, span } from '../text/format.ts'
import { ConfirmDialog } from '../ui/dialog.tsx'
import { useLoad } from '../ui/hooks.ts'
import { Button, Empty, PageHead, Shown, Text } from '../ui/parts.tsx'
import { Table, type TableColumn } from '../ui/table.tsx'
import { NodeChoice } from './node-choice.tsx'

const EVERY_MS = 3_000

/** The fields of a line of CLIENT LIST. */
type Connected = Readonly<Record<string, string>> & { readonly id: string; readonly addr: string }

const field = (name: string) => (client: Connected) => <Text of={client[name] || NONE} max={100} />

const COLUMNS: readonly TableColumn<Connected>[] = [
  { title: 'Address', kind: 'code', cell: field('addr') },
  { title: 'Name', cell: field('name') },
  { title: 'Account', cell: field('user') },
  { title: 'Protocol', cell: field('speaks') },
  { title: 'Last command', kind: 'code', cell: field('cmd') },
  { title: 'Age', kind: 'number', cell: ({ age }) => span(Number(age) * 1_000) },
  { title: 'Idle', kind: 'number', cell: ({ idle }) => span(Number(idle) * 1_000) },
  { title: 'Memory', kind: 'number', cell: (client) => size(Number(client['tot-mem'])) },
]

export function Clients() {
  const list = useLoad('clients', listClients, EVERY_MS)
  const [search, setSearch] = useState('')
  const [chosen, setChosen] = useState<Connected | null>(null)
  const cutOff: TableColumn<Connected> = {
    title: 'Actions',
    kind: 'actions',
    cell: (client) => (
      <Button kind="quiet" label={`Disconnect ${client.addr}`} onClick={() => setChosen(client)}>
        Disconnect
      </Button>
    ),
  }
  const matches = ({ addr, name, user, speaks, cmd }: Connected): boolean =>
    [addr, name, user, speaks, cmd].join(' ').toLowerCase().includes(search.toLowerCase())
  const text = list.value ? `${counted(list.value.length, 'connection')} to ${view.value.own}.` : ''
  return (
    <>
      <PageHead title="Clients" text={text}>
        <input
          type="search"
          aria-label="Filter clients"
          placeholder="Filter"
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
        <NodeChoice />
      </PageHead>
      <div class="card">
        <Shown of={list}>
          {(clients) =>
            clients.some(matches) ? (
              <Table
                label="Clients"
                columns={[...COLUMNS, cutOff]}
                rows={clients.filter(matches)}
                keyOf={({ id }) => id}
              />
            ) : (
              <Empty title="No matching clients" />
            )
          }
        </Shown>
      </div>
      {chosen && (
        <ConfirmDialog
          title="Disconnect a client"
          name={chosen.name || chosen.addr}
          submitLabel="Disconnect"
          onClose={() => setChosen(null)}
          onSubmit={(signal) => disconnect(chosen, signal).then(list.reload)}
        >
          The client will not receive replies to its commands in progress. It can reconnect.
        </ConfirmDialog>
      )}
    </>
  )
}

async function listClients(): Promise<Connected[]> {
  const reply = await command<Key>('CLIENT', 'LIST')
  const lines = (typeof reply === 'string' ? reply : new TextDecoder().decode(reply))
    .split('\n')
    .filter(Boolean)
  // Reversed so that the first of two fields with one name wins, whatever name a client has set.
  const fieldsOf = (line: string): string[][] =>
    [...line.matchAll(/([\w-]+)=(\S*)/g)].map((one) => one.slice(1)).reverse()
  const clients: Connected[] = lines.map((line) => Object.fromEntries(fieldsOf(line)))
  // Redis' user `default` is the account that the other pages call root.
  return clients.map((client) => (client.user === 'default' ? { ...client, user: 'root' } : client))
}

/** Also matches the address: behind a load balancer, the id may belong to another node's client. */
async function disconnect({ id, addr }: Connected, signal: AbortSignal): Promise<void> {
  const body = JSON.stringify(['CLIENT', 'KILL', 'ID', id, 'ADDR', addr])
  const { result } = await linkTo().ask<{ result: number }>(
    { path: '/v1/command', body, kind: 'risky' },
    { signal },
  )
  if (result === 0) throw new Error('The client is no longer connected to this node')
}
