/** The dialog with what an account owns and has been granted in one database, also through its roles. */
import { useState } from 'preact/hooks'
import { textRunner } from '../cluster/sql.ts'
import { type CellValue, MAIN_DATABASE, readDatabases } from '../model/catalog.ts'
import { readPrivileges } from '../model/privileges.ts'
import { Dialog, Field } from '../ui/dialog.tsx'
import { useLoad } from '../ui/hooks.ts'
import { Button, Empty, Shown, Text } from '../ui/parts.tsx'
import { Table, type TableColumn } from '../ui/table.tsx'

const COLUMNS: readonly TableColumn<readonly CellValue[]>[] = ['Kind', 'Name', 'Privileges', 'Through'].map(
  (title, at) => ({ title, cell: (row) => <Text of={row[at] ?? ''} max={200} /> }),
)

export function AccountPrivileges({ name, onClose }: { name: string; onClose: () => void }) {
  const [database, setDatabase] = useState(MAIN_DATABASE)
  const databases = useLoad('databases', (signal) => readDatabases(textRunner(MAIN_DATABASE, signal)))
  const privileges = useLoad(`privileges ${JSON.stringify([name, database])}`, (signal) =>
    readPrivileges(textRunner(database, signal), name),
  )
  const hint = 'Grants to PUBLIC, and what the account role allows, are not listed.'
  return (
    <Dialog title={`Privileges of ${name}`} placement="side" onClose={onClose}>
      <Shown of={databases}>
        {(names) => (
          <Field label="Database" choices={names} value={database} onInput={setDatabase} hint={hint} />
        )}
      </Shown>
      <Shown of={privileges}>
        {(rows) =>
          rows.length === 0 ? (
            <Empty title="It owns nothing here, and has no grants" />
          ) : (
            <Table label="Privileges" columns={COLUMNS} rows={rows} />
          )
        }
      </Shown>
      <div class="actions">
        <Button onClick={onClose}>Close</Button>
      </div>
    </Dialog>
  )
}
