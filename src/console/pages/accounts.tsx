/** The Accounts page: accounts with their roles and ACL rules, the roles without login, and the recent audit log. */
import { useState } from 'preact/hooks'
import type { Key } from '../../client/web.ts'
import { asConsoleQuery } from '../../protocol/console-queries.ts'
import { clientOf, command } from '../cluster/api.ts'
import { session } from '../cluster/session.ts'
import { textRunner, unpositioned } from '../cluster/sql.ts'
import { type CellValue, MAIN_DATABASE } from '../model/catalog.ts'
import { readRolesWithoutLogin } from '../model/privileges.ts'
import { editableText } from '../text/bytes.ts'
import { dateTime, NONE } from '../text/format.ts'
import { useLoad } from '../ui/hooks.ts'
import { Badge, Button, Card, Empty, isForbidden, PageHead, Shown, Text } from '../ui/parts.tsx'
import { Table, type TableColumn } from '../ui/table.tsx'
import { AccountDialog, type AccountSummary, type AccountTask } from './account-dialogs.tsx'

const ROOT = 'root'
const USERS = `SELECT username, role, locked_until FROM system.users
  WHERE deleted_at IS NULL ORDER BY username`
const AUDIT = `SELECT last_timestamp, actor_username, action, target, details, ip_address
  FROM system.audit_log ORDER BY last_timestamp DESC LIMIT 50`

type AuditRow = Readonly<Record<string, string | null>> & { readonly last_timestamp: Date }

const auditCell = (name: string) => (done: AuditRow) => <Text of={done[name] || NONE} max={200} />

const AUDIT_COLUMNS: readonly TableColumn<AuditRow>[] = [
  { title: 'Time', cell: (done) => dateTime(done.last_timestamp.getTime()) },
  { title: 'Account', cell: auditCell('actor_username') },
  { title: 'Action', kind: 'code', cell: auditCell('action') },
  { title: 'Target', cell: auditCell('target') },
  { title: 'Details', kind: 'wide', cell: auditCell('details') },
  { title: 'Address', kind: 'code', cell: auditCell('ip_address') },
]

export function Accounts() {
  const accounts = useLoad('accounts', listAccounts)
  const roles = useLoad('roles', (signal) => readRolesWithoutLogin(textRunner(MAIN_DATABASE, signal)))
  const audit = useLoad('audit', (signal) => query<AuditRow>(AUDIT, signal))
  const [task, setTask] = useState<AccountTask | null>(null)
  const { user = ROOT, hasPassword } = session.value ?? {}
  const changed = (): void => {
    accounts.reload()
    roles.reload()
    audit.reload()
  }
  return (
    <>
      <PageHead
        title="Accounts"
        text="The role and grants control SQL privileges. The ACL rules control access to keys and commands."
      >
        {user !== ROOT && (
          <Button onClick={() => setTask({ kind: 'password', name: user })}>Change my password</Button>
        )}
        <Button
          kind="primary"
          isOff={isForbidden(accounts.error)}
          onClick={() => setTask({ kind: 'create' })}
        >
          New account
        </Button>
      </PageHead>
      {!hasPassword && (
        <p class="notice warn">
          root has no password, so anyone who can reach this cluster has full access. Set --password on every
          node.
        </p>
      )}
      <div class="card">
        <Shown of={accounts}>
          {(rows) => (
            <Table label="Accounts" columns={columnsOf(setTask)} rows={rows} keyOf={({ name }) => name} />
          )}
        </Shown>
      </div>
      {roles.value?.length !== 0 && !isForbidden(accounts.error) && (
        <Card title="Roles without login" aside={<code>pg_roles</code>}>
          <Shown of={roles}>
            {(rows) => <Table label="Roles without login" columns={roleColumnsOf(setTask)} rows={rows} />}
          </Shown>
        </Card>
      )}
      {!isForbidden(audit.error) && (
        <Card title="Recent activity" aside={<code>system.audit_log</code>}>
          <Shown of={audit}>
            {(rows) =>
              rows.length === 0 ? (
                <Empty title="No activity yet" />
              ) : (
                <Table label="Audit log" columns={AUDIT_COLUMNS} rows={rows} />
              )
            }
          </Shown>
        </Card>
      )}
      {task && <AccountDialog task={task} onClose={() => setTask(null)} onDone={changed} />}
    </>
  )
}

function columnsOf(begin: (task: AccountTask) => void): TableColumn<AccountSummary>[] {
  const button = (title: string, { name }: AccountSummary, task: AccountTask) => (
    <Button kind="quiet" label={`${title}: ${name}`} onClick={() => begin(task)}>
      {title}
    </Button>
  )
  const actions = (account: AccountSummary) =>
    account.name === ROOT ? (
      <small>Managed in the node configuration</small>
    ) : (
      <>
        {account.isLocked && button('Unlock', account, { kind: 'unlock', name: account.name })}
        {button('Role', account, { kind: 'role', account })}
        {button('Privileges', account, { kind: 'privileges', name: account.name })}
        {account.rules !== null && button('Rules', account, { kind: 'rules', account })}
        {button('Password', account, { kind: 'password', name: account.name })}
        {button('Drop', account, { kind: 'drop', name: account.name })}
      </>
    )
  return [
    {
      title: 'Name',
      cell: ({ name }) => (
        <b>
          <Text of={name} />
        </b>
      ),
    },
    {
      title: 'Role',
      cell: ({ role, warning }) => (
        <>
          <Badge>{role}</Badge> {warning && <Badge tone="bad">{warning}</Badge>}
        </>
      ),
    },
    { title: 'Rules', kind: 'wide', cell: ({ rules }) => <Text of={rules ?? NONE} /> },
    { title: 'Actions', kind: 'actions', cell: actions },
  ]
}

function roleColumnsOf(begin: (task: AccountTask) => void): TableColumn<readonly CellValue[]>[] {
  return [
    {
      title: 'Name',
      cell: ([name]) => (
        <b>
          <Text of={`${name}`} />
        </b>
      ),
    },
    { title: 'Attributes', kind: 'code', cell: ([, attributes]) => attributes || NONE },
    { title: 'Members', kind: 'wide', cell: ([, , members]) => <Text of={members ?? NONE} /> },
    {
      title: 'Actions',
      kind: 'actions',
      cell: ([name]) => (
        <Button
          kind="quiet"
          label={`Privileges: ${name}`}
          onClick={() => begin({ kind: 'privileges', name: `${name}` })}
        >
          Privileges
        </Button>
      ),
    },
  ]
}

function query<Row>(text: string, signal: AbortSignal): Promise<Row[]> {
  return clientOf().query<Row>(asConsoleQuery(text), { signal }).catch(unpositioned)
}

async function listAccounts(signal: AbortSignal): Promise<AccountSummary[]> {
  const [users, lines] = await Promise.all([
    query<{ username: string; role: string; locked_until: Date | null }>(USERS, signal),
    command<Key[]>('ACL', 'LIST').catch((error: unknown) =>
      isForbidden(error) ? [] : Promise.reject(error),
    ),
  ])
  // 'user NAME on #… ~cart:* +@read'
  const acl = new Map(
    lines.map((line) => editableText(line).split(' ')).map(([, name, ...words]) => [name, words]),
  )
  return users.map(({ username: name, role, locked_until: lockedUntil }) => {
    const words = acl.get(name === ROOT ? 'default' : editableText(name))
    const rules = words?.filter((word) => !/^(on|off|nopass|resetchannels|#.*)$/.test(word)).join(' ') ?? null
    const isLocked = (lockedUntil?.getTime() ?? 0) > Date.now()
    const isOpen = words?.includes('nopass') === true
    const warning = words?.includes('off') ? 'off' : isLocked ? 'locked' : isOpen ? 'no password' : ''
    return { name, role, rules, warning, isLocked }
  })
}
