/** Dialogs that create, change and drop an account. Each sends one statement or command, so it is atomic. */

import { useState } from 'preact/hooks'
import { submitCommand } from '../cluster/api.ts'
import { session } from '../cluster/session.ts'
import { runSql } from '../cluster/sql.ts'
import { bytesOf } from '../text/bytes.ts'
import { literal } from '../text/statements.ts'
import { ConfirmDialog, Field, FormDialog } from '../ui/dialog.tsx'
import { AccountPrivileges } from './account-privileges.tsx'

const ROLES = ['user', 'service', 'dba', 'system']
const ROLE_HINT =
  'The user and service roles can access keys only through ACL rules. The dba and system roles can access all keys.'
/** Revokes all privileges but keeps the passwords. */
const NO_PRIVILEGES = ['resetkeys', 'resetchannels', 'clearselectors', '-@all']

export interface AccountSummary {
  readonly name: string
  readonly role: string
  /** null if the current user may not read them. */
  readonly rules: string | null
  /** A problem with the account's login, or ''. */
  readonly warning: string
  readonly isLocked: boolean
}

export type AccountTask =
  | { readonly kind: 'create' }
  | { readonly kind: 'role' | 'rules'; readonly account: AccountSummary }
  | { readonly kind: 'password' | 'privileges' | 'unlock' | 'drop'; readonly name: string }

interface DialogCallbacks {
  readonly onClose: () => void
  readonly onDone: () => void
}

export function AccountDialog({ task, ...ends }: DialogCallbacks & { task: AccountTask }) {
  switch (task.kind) {
    case 'create':
      return <Create {...ends} />
    case 'role':
      return <Role account={task.account} {...ends} />
    case 'rules':
      return <Rules account={task.account} {...ends} />
    case 'password':
      return <Password name={task.name} {...ends} />
    case 'privileges':
      return <AccountPrivileges name={task.name} onClose={ends.onClose} />
    case 'unlock':
      return <Unlock name={task.name} {...ends} />
    case 'drop':
      return <Drop name={task.name} {...ends} />
  }
}

function Create({ onClose, onDone }: DialogCallbacks) {
  const [name, setName] = useState('')
  const [password, setPassword] = useState('')
  const [role, setRole] = useState('user')
  const create = (signal: AbortSignal) =>
    runSql(`CREATE USER ${literal(name)} WITH PASSWORD ${literal(password)} ROLE ${role}`, { signal }).then(
      onDone,
    )
  return (
    <FormDialog title="New account" submitLabel="Create" onClose={onClose} onSubmit={create}>
      <Field label="Name" value={name} onInput={setName} isRequired />
      <Field label="Password" kind="new-password" value={password} onInput={setPassword} isRequired />
      <Field label="Role" choices={ROLES} value={role} onInput={setRole} hint={ROLE_HINT} />
    </FormDialog>
  )
}

function Role({ account, onClose, onDone }: DialogCallbacks & { account: AccountSummary }) {
  const [role, setRole] = useState(account.role)
  const save = (signal: AbortSignal) =>
    runSql(`ALTER USER ${literal(account.name)} SET ROLE ${role}`, { signal }).then(onDone)
  const hint = `${ROLE_HINT} Switching between these two groups resets the account's rules.`
  return (
    <FormDialog title={`Role for ${account.name}`} submitLabel="Save" onClose={onClose} onSubmit={save}>
      <Field label="Role" choices={ROLES} value={role} onInput={setRole} hint={hint} />
    </FormDialog>
  )
}

function Rules({ account, onClose, onDone }: DialogCallbacks & { account: AccountSummary }) {
  const [rules, setRules] = useState(account.rules ?? '')
  const words = rules
    .split(/[ \t\n]+/)
    .filter(Boolean)
    .map(bytesOf)
  const save = (signal: AbortSignal) =>
    submitCommand(signal, 'ACL', 'SETUSER', account.name, ...NO_PRIVILEGES, ...words).then(onDone)
  const hint =
    'Redis ACL rules: ~cart:* grants keys, &news grants a channel, and +@read or +set grants commands. They replace the current rules.'
  return (
    <FormDialog title={`Rules for ${account.name}`} submitLabel="Save" onClose={onClose} onSubmit={save}>
      <Field label="Rules" kind="lines" value={rules} onInput={setRules} hint={hint} />
    </FormDialog>
  )
}

function Password({ name, onClose, onDone }: DialogCallbacks & { name: string }) {
  const [password, setPassword] = useState('')
  const [again, setAgain] = useState('')
  const save = (signal: AbortSignal) =>
    runSql(`ALTER USER ${literal(name)} SET PASSWORD ${literal(password)}`, { signal }).then(onDone)
  const cut =
    `This revokes the account's tokens${name === session.value?.user ? ', and ends this console session' : ''}. ` +
    'Its open connections are closed only if it has a lockout.'
  const hint = password.startsWith(again) ? cut : 'The passwords do not match.'
  return (
    <FormDialog
      title={`Password for ${name}`}
      submitLabel="Save"
      isOff={password !== again}
      onClose={onClose}
      onSubmit={save}
    >
      <Field label="New password" kind="new-password" value={password} onInput={setPassword} isRequired />
      <Field label="Confirm password" kind="new-password" value={again} onInput={setAgain} hint={hint} />
    </FormDialog>
  )
}

function Unlock({ name, onClose, onDone }: DialogCallbacks & { name: string }) {
  // Any ALTER USER unlocks, and this one changes nothing else.
  const unlock = (signal: AbortSignal) =>
    runSql(`ALTER USER ${literal(name)} SET LOCKOUT ON`, { signal }).then(onDone)
  return (
    <FormDialog title={`Unlock ${name}`} submitLabel="Unlock" onClose={onClose} onSubmit={unlock}>
      <p>Five wrong passwords in a row have locked this account, and five more will lock it again.</p>
    </FormDialog>
  )
}

function Drop({ name, onClose, onDone }: DialogCallbacks & { name: string }) {
  const drop = (signal: AbortSignal) => runSql(`DROP USER ${literal(name)}`, { signal }).then(onDone)
  return (
    <ConfirmDialog title="Drop an account" name={name} submitLabel="Drop" onClose={onClose} onSubmit={drop}>
      The account loses access immediately. You can undo this for 30 days with{' '}
      <code>ALTER USER … RESTORE</code>. After that, the rows that it owns are erased.
    </ConfirmDialog>
  )
}
